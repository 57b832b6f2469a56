//! Makes a process stop at the calls that change its mappings. The tracer lets those through, because they
//! are frequent, and matter only in a process that has a shared mapping of one of the node's files.

use crate::call::{Call, Error, Result};
use crate::layout::record;
use libc::{BPF_ABS, BPF_JEQ, BPF_JMP, BPF_JSET, BPF_LD, BPF_RET, BPF_W, c_int};
use std::mem::offset_of;
use syscalls::Sysno as S;

/// For which of these calls a process stops. Its children do too, whatever program they load.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stops {
    Never,
    /// For those that can make a mapping writable.
    ForProtection,
    /// Also for those that take pages out of its page table.
    ForUnmapping,
}

/// An argument that must have a flag.
#[derive(Clone, Copy)]
struct Condition {
    position: usize,
    flag: c_int,
}

type Instruction = Vec<u8>;

fn load(offset: usize) -> Instruction {
    record!(libc::sock_filter { code: BPF_LD | BPF_W | BPF_ABS, k: offset })
}

fn verdict(verdict: u32) -> Instruction {
    record!(libc::sock_filter { code: BPF_RET, k: verdict })
}

/// Runs `body` if the word at `offset` passes the test.
fn when(offset: usize, test: u32, value: c_int, body: Vec<Instruction>) -> Vec<Instruction> {
    let jump = record!(libc::sock_filter { code: BPF_JMP | test, k: value, jf: body.len() });
    [load(offset), jump].into_iter().chain(body).collect()
}

fn stop_at(name: S, condition: Option<Condition>) -> Vec<Instruction> {
    let mut body = vec![verdict(libc::SECCOMP_RET_TRACE)];
    if let Some(Condition { position, flag }) = condition {
        body = when(offset_of!(libc::seccomp_data, args) + position * size_of::<u64>(), BPF_JSET, flag, body);
    }
    when(offset_of!(libc::seccomp_data, nr), BPF_JEQ, name.id(), body)
}

/// Adds a seccomp filter to all threads of the caller.
pub(crate) fn install(call: &mut Call<'_>, stops: Stops) -> Result<()> {
    let writes = || Some(Condition { position: 2, flag: libc::PROT_WRITE });
    let mut all = [stop_at(S::mprotect, writes()), stop_at(S::pkey_mprotect, writes())].concat();
    if stops == Stops::ForUnmapping {
        all.extend([S::munmap, S::mremap, S::madvise].into_iter().flat_map(|name| stop_at(name, None)));
        all.extend(stop_at(S::mmap, Some(Condition { position: 3, flag: libc::MAP_FIXED })));
    }
    all.push(verdict(libc::SECCOMP_RET_ALLOW));
    let address = call.put(&[])?;
    let header =
        record!(libc::sock_fprog { len: all.len(), filter: address + size_of::<libc::sock_fprog>() as u64 });
    call.put(&[header, all.concat()].concat())?;
    // Only a filter of the program's own could keep a thread from taking this one, and then Linux names it.
    match call
        .real(S::seccomp, &[libc::SECCOMP_SET_MODE_FILTER.into(), libc::SECCOMP_FILTER_FLAG_TSYNC, address])
    {
        Ok(0) => Ok(()),
        Err(lost @ Error::Lost(_)) => Err(lost),
        _ => Err(Error::Unsupported("shared mappings in a program with a seccomp filter of its own")),
    }
}
