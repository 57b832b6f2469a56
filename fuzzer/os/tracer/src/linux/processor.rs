//! The processor that programs see through `cpuid`. Leaves and bits are those of Intel's manual, and the
//! names of features are those of `/proc/cpuinfo`.

use super::sys::{allow_cpuid, is_cpuid_allowed};
use std::arch::x86_64::{__cpuid_count, CpuidResult};
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

mod leaf {
    pub(super) const VENDOR: u32 = 0;
    pub(super) const BASIC: u32 = 1;
    pub(super) const CACHE_DESCRIPTORS: u32 = 2;
    pub(super) const CACHES: u32 = 4;
    pub(super) const STRUCTURED: u32 = 7;
    pub(super) const TOPOLOGY: u32 = 0xb;
    pub(super) const SAVED_STATE: u32 = 0xd;
    pub(super) const TOPOLOGY_V2: u32 = 0x1f;
    pub(super) const EXTENDED_MAX: u32 = 0x8000_0000;
    pub(super) const EXTENDED: u32 = 0x8000_0001;
    pub(super) const BRAND: u32 = 0x8000_0002;
    pub(super) const SECOND_CACHE: u32 = 0x8000_0006;
    pub(super) const POWER: u32 = 0x8000_0007;
    pub(super) const ADDRESS_SIZES: u32 = 0x8000_0008;
}

/// A register of a leaf whose bits are features.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Word {
    BasicEcx,
    BasicEdx,
    StructuredEbx,
    StructuredEcx,
    ExtendedEcx,
    ExtendedEdx,
}

/// For each word, the names of features and their bits.
type Features = &'static [(Word, &'static [(&'static str, u32)])];

/// What servers see: x86-64-v3 with AES, which nearly all machines since 2015 have.
#[rustfmt::skip]
const FIXED: Features = &[
    (Word::BasicEdx, &[
        ("fpu", 0), ("tsc", 4), ("cx8", 8), ("cmov", 15), ("clflush", 19), ("mmx", 23), ("fxsr", 24),
        ("sse", 25), ("sse2", 26),
    ]),
    (Word::BasicEcx, &[
        ("pni", 0), ("pclmulqdq", 1), ("ssse3", 9), ("fma", 12), ("cx16", 13), ("sse4_1", 19), ("sse4_2", 20),
        ("movbe", 22), ("popcnt", 23), ("aes", 25), ("xsave", 26), ("osxsave", 27), ("avx", 28), ("f16c", 29),
    ]),
    (Word::StructuredEbx, &[("bmi1", 3), ("avx2", 5), ("bmi2", 8)]),
    (Word::ExtendedEcx, &[("lahf_lm", 0), ("abm", 5)]),
    (Word::ExtendedEdx, &[("syscall", 11), ("nx", 20), ("rdtscp", 27), ("lm", 29)]),
];

/// Instructions whose results differ in each run. No program sees them if `cpuid` traps.
#[rustfmt::skip]
const RANDOM: Features = &[
    (Word::BasicEcx, &[("rdrand", 30)]),
    (Word::StructuredEbx, &[("rdseed", 18)]),
    (Word::StructuredEcx, &[("rdpid", 22)]),
];

/// Other features by which libraries choose their code.
#[rustfmt::skip]
const NEWER: Features = &[
    (Word::StructuredEbx, &[
        ("hle", 4), ("rtm", 11), ("avx512f", 16), ("avx512dq", 17), ("adx", 19), ("avx512ifma", 21),
        ("clflushopt", 23), ("clwb", 24), ("avx512cd", 28), ("sha_ni", 29), ("avx512bw", 30),
        ("avx512vl", 31),
    ]),
    (Word::StructuredEcx, &[
        ("avx512vbmi", 1), ("pku", 3), ("waitpkg", 5), ("avx512_vbmi2", 6), ("gfni", 8), ("vaes", 9),
        ("vpclmulqdq", 10),
    ]),
];

const NOTHING: CpuidResult = CpuidResult { eax: 0, ebx: 0, ecx: 0, edx: 0 };
const CORES: u32 = 2;
const LINE_BYTES: u32 = 64;

/// Makes `cpuid` trap on the tracer's thread too. Linux writes a register at each switch between threads that
/// differ in this, and under a hypervisor that takes four times as long as the rest of a stop.
pub(super) fn trap_cpuid() {
    // The standard library caches the result of `cpuid`. Fill that cache while the instruction still works.
    std::hint::black_box(is_x86_feature_detected!("tbm"));
    allow_cpuid(false);
}

/// The machine's own answer.
fn real(leaf: u32, part: u32) -> CpuidResult {
    // Cached, because `cpuid` is slow under a hypervisor.
    static KNOWN: Mutex<BTreeMap<(u32, u32), CpuidResult>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    *known.entry((leaf, part)).or_insert_with(|| {
        let was_allowed = is_cpuid_allowed();
        allow_cpuid(true);
        let real = __cpuid_count(leaf, part);
        allow_cpuid(was_allowed);
        real
    })
}

impl Word {
    fn real(self) -> u32 {
        match self {
            Self::BasicEcx => real(leaf::BASIC, 0).ecx,
            Self::BasicEdx => real(leaf::BASIC, 0).edx,
            Self::StructuredEbx | Self::StructuredEcx if real(leaf::VENDOR, 0).eax < leaf::STRUCTURED => 0,
            Self::StructuredEbx => real(leaf::STRUCTURED, 0).ebx,
            Self::StructuredEcx => real(leaf::STRUCTURED, 0).ecx,
            Self::ExtendedEcx => real(leaf::EXTENDED, 0).ecx,
            Self::ExtendedEdx => real(leaf::EXTENDED, 0).edx,
        }
    }

    fn mask(self, features: Features) -> u32 {
        let own = features.iter().filter(|(word, _)| *word == self).flat_map(|(_, bits)| *bits);
        own.fold(0, |mask, (_, bit)| mask | 1 << bit)
    }

    fn fixed(self) -> u32 {
        self.real() & self.mask(FIXED)
    }
}

/// The names of the processor's features that servers see on this machine, sorted. They are the same on all
/// machines that have x86-64-v3 and AES, and that can trap `cpuid`.
pub fn processor_features() -> Vec<&'static str> {
    let can_trap = allow_cpuid(is_cpuid_allowed());
    let seen = if can_trap { FIXED.to_vec() } else { [FIXED, RANDOM, NEWER].concat() };
    let mut names = Vec::new();
    for (word, bits) in seen {
        names.extend(bits.iter().filter(|(_, bit)| word.real() >> bit & 1 != 0).map(|(name, _)| *name));
    }
    names.sort_unstable();
    names
}

/// The real processor, without the number of the core and without the [`RANDOM`] features.
pub(super) fn masked(leaf: u32, part: u32) -> CpuidResult {
    const APIC_ID: u32 = 0xff00_0000;
    let mut result = real(leaf, part);
    match (leaf, part) {
        (leaf::BASIC, _) => {
            result.ebx &= !APIC_ID;
            result.ecx &= !Word::BasicEcx.mask(RANDOM);
        }
        (leaf::STRUCTURED, 0) => {
            result.ebx &= !Word::StructuredEbx.mask(RANDOM);
            result.ecx &= !Word::StructuredEcx.mask(RANDOM);
        }
        // This register has the APIC ID too.
        (leaf::TOPOLOGY | leaf::TOPOLOGY_V2, _) => result.edx = 0,
        _ => {}
    }
    result
}

/// The processor of servers: a Haswell with two cores, less the features that the machine lacks.
pub(super) fn fixed(leaf: u32, part: u32) -> CpuidResult {
    /// Family 6, model 60, stepping 3.
    const HASWELL: u32 = 0x0003_06c3;
    const SEE_LEAF_CACHES: u32 = 0xff01;
    /// It only says that `rep movsb` is fast, so it is safe on any machine.
    const ERMS: u32 = 1 << 9;
    const INVARIANT_TSC: u32 = 1 << 8;
    /// 256 KiB in eight ways.
    const SECOND_CACHE: u32 = 0x0100_6000 | LINE_BYTES;
    let text = |letters: &[u8; 4]| u32::from_le_bytes(*letters);
    match (leaf, part) {
        (leaf::VENDOR, _) => {
            CpuidResult { eax: leaf::SAVED_STATE, ebx: text(b"Genu"), edx: text(b"ineI"), ecx: text(b"ntel") }
        }
        (leaf::BASIC, _) => CpuidResult {
            eax: HASWELL,
            ebx: CORES << 16 | (LINE_BYTES / 8) << 8,
            ecx: Word::BasicEcx.fixed(),
            edx: Word::BasicEdx.fixed(),
        },
        (leaf::CACHE_DESCRIPTORS, _) => CpuidResult { eax: SEE_LEAF_CACHES, ..NOTHING },
        (leaf::CACHES, _) => cache(part),
        (leaf::STRUCTURED, 0) => CpuidResult { ebx: Word::StructuredEbx.fixed() | ERMS, ..NOTHING },
        (leaf::TOPOLOGY, _) => topology(part),
        // `xsave` does not trap, and would overrun a buffer of a made-up size.
        (leaf::SAVED_STATE, _) => real(leaf, part),
        (leaf::EXTENDED_MAX, _) => CpuidResult { eax: leaf::ADDRESS_SIZES, ..NOTHING },
        (leaf::EXTENDED, _) => {
            CpuidResult { ecx: Word::ExtendedEcx.fixed(), edx: Word::ExtendedEdx.fixed(), ..NOTHING }
        }
        (leaf::BRAND, _) => CpuidResult { eax: text(b"misr"), ebx: text(b"ule\0"), ..NOTHING },
        (leaf::SECOND_CACHE, _) => CpuidResult { ecx: SECOND_CACHE, ..NOTHING },
        (leaf::POWER, _) => CpuidResult { edx: INVARIANT_TSC, ..NOTHING },
        (leaf::ADDRESS_SIZES, _) => {
            let physical_bits = 39;
            let virtual_bits = 48;
            CpuidResult { eax: virtual_bits << 8 | physical_bits, ..NOTHING }
        }
        _ => NOTHING,
    }
}

fn cache(part: u32) -> CpuidResult {
    const DATA: u32 = 1;
    const CODE: u32 = 2;
    const UNIFIED: u32 = 3;
    const WAYS: u32 = 8;
    let (kind, level, bytes, sharers) = match part {
        0 => (DATA, 1, 32 << 10, 1),
        1 => (CODE, 1, 32 << 10, 1),
        2 => (UNIFIED, 2, 256 << 10, 1),
        3 => (UNIFIED, 3, 8 << 20, CORES),
        _ => return NOTHING,
    };
    let sets = bytes / WAYS / LINE_BYTES;
    CpuidResult {
        eax: (CORES - 1) << 26 | (sharers - 1) << 14 | level << 5 | kind,
        ebx: (WAYS - 1) << 22 | (LINE_BYTES - 1),
        ecx: sets - 1,
        edx: 0,
    }
}

fn topology(level: u32) -> CpuidResult {
    const OF_THREADS: u32 = 1 << 8;
    const OF_CORES: u32 = 2 << 8;
    match level {
        0 => CpuidResult { ebx: 1, ecx: OF_THREADS, ..NOTHING },
        1 => CpuidResult { eax: CORES.ilog2(), ebx: CORES, ecx: OF_CORES | level, edx: 0 },
        _ => CpuidResult { ecx: level & 0xff, ..NOTHING },
    }
}
