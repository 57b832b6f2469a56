//! Checks our lists of functions against the machine code of the libc that this test runs with.
//!
//! An exported function reaches the machine if direct calls and jumps lead from it to a system call that is
//! not [`HARMLESS`]. Each such function must be replaced, or be listed with its reason in `exports.txt`.

#![expect(clippy::unwrap_used, reason = "helpers of a test")]

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

/// System calls on the caller's own memory, threads and identity, and on descriptors that it already has.
#[rustfmt::skip]
const HARMLESS: &[i64] = {
    use libc::*;
    &[
        SYS_futex, SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_brk, SYS_mincore,
        SYS_remap_file_pages, SYS_mlock, SYS_mlock2, SYS_munlock, SYS_mlockall, SYS_munlockall,
        SYS_pkey_alloc, SYS_pkey_free, SYS_pkey_mprotect, SYS_memfd_create, SYS_rt_sigprocmask,
        SYS_rt_sigpending, SYS_sigaltstack, SYS_set_robust_list, SYS_rseq, SYS_exit, SYS_exit_group,
        SYS_tgkill, SYS_sched_yield, SYS_clock_getres, SYS_getcpu, SYS_gettid, SYS_getpid, SYS_getuid,
        SYS_geteuid, SYS_getgid, SYS_getegid, SYS_getresuid, SYS_getresgid, SYS_getgroups,
        SYS_sched_get_priority_max, SYS_sched_get_priority_min, SYS_sched_getparam, SYS_sched_getscheduler,
        SYS_read, SYS_write, SYS_writev, SYS_close, SYS_lseek, SYS_fstat, SYS_newfstatat, SYS_fcntl,
        SYS_ioctl,
    ]
};

/// Nearly every function calls these. What they do is not the caller's request.
const COMMON: &str = "malloc calloc realloc free abort exit __libc_fatal __assert_fail \
    __stack_chk_fail __fortify_fail __dcgettext \
    pthread_mutex_lock pthread_mutex_trylock pthread_mutex_unlock __pthread_mutex_unlock";

fn objdump(flags: &[&str], file: &str) -> String {
    let output = Command::new("objdump").args(flags).arg(file).output().expect("objdump runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn hex(text: &str) -> Option<u64> {
    u64::from_str_radix(text, 16).ok()
}

/// The code of a library, by the address of each function.
#[derive(Default)]
struct Code {
    starts: BTreeSet<u64>,
    callees: BTreeMap<u64, BTreeSet<u64>>,
    /// Functions that make a system call that is not harmless, or whose number is not a constant.
    harmful: BTreeSet<u64>,
}

impl Code {
    fn read(library: &str) -> Self {
        // The library has no symbols for its private functions, but each has an entry for unwinding.
        let frames = objdump(&["--dwarf=frames"], library);
        let starts = frames.lines().filter_map(|line| hex(line.split_once("pc=")?.1.split_once("..")?.0));
        let mut code = Self { starts: starts.collect(), ..Self::default() };
        let mut constants: BTreeMap<String, u64> = BTreeMap::new();
        for line in objdump(&["-d", "--no-show-raw-insn"], library).lines() {
            let Some((address, instruction)) = line.trim_start().split_once(":\t") else { continue };
            let Some(address) = hex(address) else { continue };
            if code.starts.contains(&address) {
                constants.clear();
            }
            code.add(code.function_at(address), instruction, &mut constants);
        }
        code
    }

    fn add(&mut self, function: u64, instruction: &str, constants: &mut BTreeMap<String, u64>) {
        let mut words = instruction.split_whitespace();
        match (words.next().unwrap_or_default(), words.next().unwrap_or_default()) {
            ("syscall", _) => {
                let number = constants.get("%eax").map(|number| number.cast_signed());
                let is_harmless = number.is_some_and(|number| HARMLESS.contains(&number));
                self.harmful.extend((!is_harmless).then_some(function));
            }
            ("xor", "%eax,%eax") => _ = constants.insert("%eax".to_owned(), 0),
            ("mov", operands) => {
                let (from, to) = operands.rsplit_once(',').unwrap_or_default();
                let value = from.strip_prefix("$0x").and_then(hex).or_else(|| constants.get(from).copied());
                constants.extend(value.map(|value| (to.to_owned(), value)));
            }
            (name, to) if name == "call" || name.starts_with('j') => {
                let callee = hex(to).map(|to| self.function_at(to));
                self.callees.entry(function).or_default().extend(callee);
            }
            _ => {}
        }
    }

    fn function_at(&self, address: u64) -> u64 {
        self.starts.range(..=address).next_back().copied().unwrap_or_default()
    }

    /// The functions that reach the machine, other than through those in `common`.
    fn reaching(&self, common: &BTreeSet<u64>) -> BTreeSet<u64> {
        let mut reaching = &self.harmful - common;
        loop {
            let callers = self.callees.iter().filter(|(_, callees)| !callees.is_disjoint(&reaching));
            let more: BTreeSet<u64> = callers.map(|(caller, _)| *caller).collect();
            let before = reaching.len();
            reaching.extend(&more - common);
            if reaching.len() == before {
                return reaching;
            }
        }
    }
}

#[test]
#[ignore = "needs objdump"]
fn every_function_of_libc_that_reaches_the_machine_is_replaced_or_has_a_reason() {
    assert!(std::hint::black_box(misrule_interpose::IS_ACTIVE));
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap();
    let library = maps.split_whitespace().find(|word| word.ends_with("/libc.so.6")).unwrap();
    let code = Code::read(library);

    let symbols = objdump(&["-T"], library);
    let symbols: Vec<Vec<&str>> = symbols.lines().map(|line| line.split_whitespace().collect()).collect();
    let functions = || symbols.iter().filter(|words| words.len() == 7 && words[3] == ".text");
    let address = |words: &[&str]| code.function_at(hex(words[0]).unwrap());
    let named = |names: &BTreeSet<&str>| -> BTreeSet<u64> {
        functions().filter(|words| names.contains(words[6])).map(|words| address(words)).collect()
    };
    let reaching = code.reaching(&named(&COMMON.split_whitespace().collect()));
    let listed = include_str!("exports.txt").lines().filter(|line| !line.starts_with('#'));
    let excused = named(&listed.flat_map(str::split_whitespace).collect());

    let own = objdump(&["-t"], std::env::current_exe().unwrap().to_str().unwrap());
    let own = own.lines().filter(|line| line.contains(" .text"));
    let replaced: BTreeSet<&str> = own.filter_map(|line| line.split_whitespace().last()).collect();

    // A new program cannot link a private symbol, or one whose version stands in parentheses.
    let linkable = functions().filter(|words| words[2] == "DF" && words[5].starts_with("GLIBC_2"));
    let reach: Vec<_> = linkable.filter(|words| reaching.contains(&address(words))).collect();
    for name in ["mknod", "shm_open", "timespec_get", "usleep"] {
        assert!(reach.iter().any(|words| words[6] == name), "the analysis misses `{name}`");
    }
    let is_open = |words: &[&str]| !replaced.contains(words[6]) && !excused.contains(&address(words));
    let open: BTreeSet<&str> = reach.iter().filter(|words| is_open(words)).map(|words| words[6]).collect();
    assert!(open.is_empty(), "add to `diverted.rs` or `exports.txt`: {}", Vec::from_iter(open).join(" "));
}
