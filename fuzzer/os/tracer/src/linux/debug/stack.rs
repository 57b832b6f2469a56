//! The stack of a thread. It is unwound by the tables in `.eh_frame`, which stripped programs have too, and
//! otherwise by frame pointers.

use crate::linux::maps::Mapping;
use crate::linux::sys::Tid;
use gimli::{BaseAddresses, CfaRule, EhFrame, RegisterRule, UnwindContext, UnwindSection, X86_64};
use object::read::elf::ElfFile64;
use object::{LittleEndian, Object, ObjectSection, ObjectSegment, ObjectSymbol};
use std::collections::BTreeMap;
use std::mem::offset_of;
use std::{fs, io};

const FRAMES_MAX: usize = 32;
const WORD: u64 = 8;

type Elf<'a> = ElfFile64<'a, LittleEndian>;

#[derive(Clone, Copy)]
struct Frame {
    rip: u64,
    rsp: u64,
    rbp: u64,
    /// Whether `rip` is a return address, which may already belong to the next function.
    is_caller: bool,
}

fn word(tid: Tid, address: u64) -> Option<u64> {
    tid.read(address).ok().map(u64::from_le_bytes)
}

impl Frame {
    /// `address` is the frame's place among the file's own addresses.
    fn caller_by_table(self, tid: Tid, elf: &Elf<'_>, address: u64) -> Option<Self> {
        let section = elf.section_by_name(".eh_frame")?;
        let table = EhFrame::new(section.data().ok()?, gimli::LittleEndian);
        let bases = BaseAddresses::default().set_eh_frame(section.address());
        let function = table.fde_for_address(&bases, address, EhFrame::cie_from_offset).ok()?;
        if function.is_signal_trampoline() {
            return self.interrupted(tid);
        }
        let mut context = UnwindContext::new();
        let row = function.unwind_info_for_address(&table, &bases, &mut context, address).ok()?;
        let rsp = match *row.cfa() {
            CfaRule::RegisterAndOffset { register: X86_64::RSP, offset } => {
                self.rsp.wrapping_add_signed(offset)
            }
            CfaRule::RegisterAndOffset { register: X86_64::RBP, offset } => {
                self.rbp.wrapping_add_signed(offset)
            }
            _ => return None,
        };
        let saved = |register| match row.register(register) {
            Some(RegisterRule::Offset(offset)) => word(tid, rsp.wrapping_add_signed(offset)),
            _ => None,
        };
        // The outermost frame has no return address.
        let rip = saved(X86_64::RA).unwrap_or(0);
        Some(Self { rip, rsp, rbp: saved(X86_64::RBP).unwrap_or(self.rbp), is_caller: true })
    }

    /// The frame below that of a signal handler.
    fn interrupted(self, tid: Tid) -> Option<Self> {
        let registers = self.rsp.checked_add(offset_of!(libc::ucontext_t, uc_mcontext.gregs) as u64)?;
        let saved = |register: libc::c_int| word(tid, registers.wrapping_add(WORD * register as u64));
        Some(Self {
            rip: saved(libc::REG_RIP)?,
            rsp: saved(libc::REG_RSP)?,
            rbp: saved(libc::REG_RBP)?,
            is_caller: false,
        })
    }

    fn caller_by_pointer(self, tid: Tid) -> Option<Self> {
        let rbp = word(tid, self.rbp)?;
        Some(Self { rip: word(tid, self.rbp + WORD)?, rsp: self.rbp + 2 * WORD, rbp, is_caller: true })
    }

    /// After a call through a bad pointer, the return address is on top of the stack.
    fn caller_on_top(self, tid: Tid) -> Option<Self> {
        Some(Self { rip: word(tid, self.rsp)?, rsp: self.rsp + WORD, is_caller: true, ..self })
    }
}

/// The address that a file gives to the byte at this offset.
fn address_in(elf: &Elf<'_>, offset: u64) -> Option<u64> {
    elf.segments().find_map(|segment| {
        let (start, length) = segment.file_range();
        offset.checked_sub(start).filter(|inside| *inside < length).map(|inside| segment.address() + inside)
    })
}

fn function_at<'a>(elf: &Elf<'a>, address: u64) -> Option<&'a str> {
    let mut all = elf.symbols().chain(elf.dynamic_symbols());
    all.find(|symbol| symbol.is_definition() && address.wrapping_sub(symbol.address()) < symbol.size())?
        .name()
        .ok()
}

/// A line for each frame, innermost first: `#1 main (server+0x1139)`. `addr2line` takes that address.
pub(in crate::linux) fn stack_of(tid: Tid) -> io::Result<Vec<String>> {
    let registers = tid.registers()?;
    let mappings = Mapping::all_of(tid)?;
    let mut files = BTreeMap::new();
    let mut lines = Vec::new();
    let mut next =
        Some(Frame { rip: registers.rip, rsp: registers.rsp, rbp: registers.rbp, is_caller: false });
    while let Some(frame) =
        next.filter(|frame| lines.len() < FRAMES_MAX && (frame.rip != 0 || !frame.is_caller))
    {
        let at = frame.rip - u64::from(frame.is_caller);
        let mapping = mappings.iter().find(|mapping| mapping.range.contains(&at) && mapping.has('x'));
        let mut place = format!("{at:#x}");
        next = if mapping.is_none() && !frame.is_caller {
            frame.caller_on_top(tid)
        } else {
            frame.caller_by_pointer(tid)
        };
        if let Some(Mapping { name, range, offset, .. }) = mapping.filter(|mapping| mapping.is_of_file())
            && let Ok(bytes) = files.entry(name).or_insert_with(|| fs::read(name))
            && let Ok(elf) = Elf::parse(bytes)
            && let Some(address) = address_in(&elf, at - range.start + offset)
        {
            let file = name.rsplit('/').next().unwrap_or_default();
            place = format!("{} ({file}+{address:#x})", function_at(&elf, address).unwrap_or("??"));
            next = frame.caller_by_table(tid, &elf, address).or(next);
        }
        lines.push(format!("#{} {place}", lines.len()));
    }
    Ok(lines)
}
