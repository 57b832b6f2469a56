//! Compiles rules to a seccomp filter. Each jump is the length of the code that it skips.

use super::layout::bytes_of;
use libc::{BPF_ABS, BPF_ALU, BPF_AND, BPF_JEQ, BPF_JMP, BPF_LD, BPF_RET, BPF_W, c_int, c_long};
use libc::{seccomp_data, sock_filter, sock_fprog};
use std::mem::offset_of;

const AUDIT_ARCH_X86_64: u32 = 0xc000_003e;

#[derive(Clone, Copy)]
pub(super) enum Action {
    Allow,
    /// The thread stops for the tracer.
    Stop,
    Fail(c_int),
}

/// A condition on the low half of an argument, whose position counts from 0.
#[derive(Clone, Copy)]
pub(super) enum When {
    Always,
    Equals { argument: usize, value: c_int },
    HasAll { argument: usize, flags: c_int },
}

/// The first rule that matches a call decides.
#[derive(Default)]
pub(super) struct Rules(Vec<sock_filter>);

fn statement(code: u32, k: u32) -> sock_filter {
    sock_filter { code: code as u16, jt: 0, jf: 0, k }
}

fn load(offset: usize) -> sock_filter {
    statement(BPF_LD | BPF_W | BPF_ABS, offset as u32)
}

fn load_number() -> sock_filter {
    load(offset_of!(seccomp_data, nr))
}

fn finish(action: Action) -> sock_filter {
    let verdict = match action {
        Action::Allow => libc::SECCOMP_RET_ALLOW,
        Action::Stop => libc::SECCOMP_RET_TRACE,
        Action::Fail(error) => libc::SECCOMP_RET_ERRNO | error as u32,
    };
    statement(BPF_RET, verdict)
}

/// Runs `body` only if the comparison of the loaded word with `value` has this outcome.
fn only_if(comparison: u32, value: u32, outcome: bool, body: &[sock_filter]) -> Vec<sock_filter> {
    let length = u8::try_from(body.len()).expect("a rule is short");
    let mut jump = statement(BPF_JMP | comparison, value);
    if outcome {
        jump.jf = length;
    } else {
        jump.jt = length;
    }
    [&[jump], body].concat()
}

impl Rules {
    pub(super) fn add(&mut self, calls: &[c_long], when: When, action: Action) {
        let test = |argument: usize, mask: Option<c_int>, value: c_int| {
            let mut code = vec![load(offset_of!(seccomp_data, args) + argument * size_of::<u64>())];
            code.extend(mask.map(|mask| statement(BPF_ALU | BPF_AND, mask as u32)));
            code.extend(only_if(BPF_JEQ, value as u32, true, &[finish(action)]));
            // The next rule compares the number again.
            code.push(load_number());
            code
        };
        let body = match when {
            When::Always => vec![finish(action)],
            When::Equals { argument, value } => test(argument, None, value),
            When::HasAll { argument, flags } => test(argument, Some(flags), flags),
        };
        self.0.extend(calls.iter().flat_map(|call| only_if(BPF_JEQ, *call as u32, true, &body)));
    }

    /// A `sock_fprog` that lies at `address`, with its instructions behind it. `otherwise` applies if no rule
    /// matches, and to the calls of other architectures.
    pub(super) fn compile(self, otherwise: Action, address: u64) -> Vec<u8> {
        let mut code = vec![load(offset_of!(seccomp_data, arch))];
        code.extend(only_if(BPF_JEQ, AUDIT_ARCH_X86_64, false, &[finish(otherwise)]));
        code.push(load_number());
        code.extend(self.0);
        code.push(finish(otherwise));
        let first = address + size_of::<sock_fprog>() as u64;
        let mut bytes = bytes_of!(sock_fprog { len: code.len() as u64, filter: first });
        for it in code {
            bytes.extend(bytes_of!(sock_filter { code: it.code, jt: it.jt, jf: it.jf, k: it.k }));
        }
        bytes
    }
}
