//! The calls that would show a server the real machine's user, priorities or clock.

use crate::linux::ids::SENDS;
use crate::linux::layout::bytes_of;
use crate::linux::sys::{Registers, Tid, number};
use crate::linux::thread::{Id, Next, State, Thread};
use crate::linux::tracer::Tracer;
use libc::{EFAULT, EINVAL, EPERM, c_int};
use std::io;
use std::mem::offset_of;

/// `_LINUX_CAPABILITY_VERSION_1` and its successors, each with the size of its sets.
const CAPABILITY_VERSIONS: [(u32, usize); 3] = [(0x1998_0330, 12), (0x2007_1026, 24), (0x2008_0522, 24)];

impl Tracer {
    /// Returns false if a server's call is handled like that of any program.
    pub(in crate::linux) fn call_of_server(&mut self, id: Id) -> io::Result<bool> {
        let Thread { call: call @ Registers { rdi, rsi, rdx, r10, r8, .. }, tid, process, .. } =
            *self.thread(id);
        let result = match number(&call) {
            _ if let Some(result) = self.answer_early(id, tid, &call) => result,
            libc::SYS_ptrace => self.trace(id)?,
            libc::SYS_futex_waitv => {
                self.wait_for_futexes(id);
                return Ok(true);
            }
            libc::SYS_getrlimit => self.limit(tid, process, rdi as u32, 0, rsi),
            libc::SYS_setrlimit => self.limit(tid, process, rdi as u32, rsi, 0),
            libc::SYS_prlimit64 if rdi as Id == 0 => self.limit(tid, process, rsi as u32, rdx, r10),
            libc::SYS_prlimit64 => self.limit(tid, rdi as Id, rsi as u32, rdx, r10),
            libc::SYS_adjtimex => self.adjust_clock(tid, libc::CLOCK_REALTIME, rdi),
            libc::SYS_clock_adjtime => self.adjust_clock(tid, rdi as c_int, rsi),
            libc::SYS_settimeofday | libc::SYS_clock_settime => Err(EPERM),
            libc::SYS_capget => get_capabilities(tid, rdi, rsi),
            libc::SYS_capset => set_capabilities(tid, rdi, rsi),
            libc::SYS_sched_getscheduler => Ok(libc::SCHED_OTHER.into()),
            libc::SYS_ioprio_get => Ok(0),
            libc::SYS_wait4 => return self.call_and_clean(id, 0, r10).map(|()| true),
            libc::SYS_waitid => return self.call_and_clean(id, rdx, r8).map(|()| true),
            libc::SYS_rt_sigtimedwait => return self.call_and_clean(id, rsi, 0).map(|()| true),
            libc::SYS_prctl if [rdi as c_int, rsi as c_int] == [libc::PR_SET_PDEATHSIG, libc::SIGKILL] => {
                self.server().kills.arranged.insert(process);
                return Ok(false);
            }
            libc::SYS_pidfd_open => {
                let server = self.server();
                if let Some(member) = server.namespace.member(rdi as Id) {
                    server.namespace.link(server.program, member.program);
                    return Ok(false);
                }
                Err(if rdi as c_int > 0 { libc::ESRCH } else { EINVAL })
            }
            other if SENDS.contains(&other) => return self.send_in_node(id).map(|()| true),
            _ => return Ok(false),
        };
        self.answer(id, result.unwrap_or_else(|error| (-error).into()));
        Ok(true)
    }

    /// The answer to an invalid call, or to one about job control, scheduling or privileges.
    fn answer_early(&mut self, id: Id, tid: Tid, call: &Registers) -> Option<Result<i64, c_int>> {
        if let Err(error) = self.check_call(id, tid, call) {
            return Some(Err(error));
        }
        match number(call) {
            libc::SYS_wait4 | libc::SYS_waitid => self.report_stop(id),
            // A policy is not stored.
            libc::SYS_sched_setscheduler => Some(Ok(0)),
            libc::SYS_sched_getaffinity | libc::SYS_sched_setaffinity | libc::SYS_getcpu => {
                self.use_processor(id)
            }
            libc::SYS_prctl => self.use_processor(id).or_else(|| self.use_privileges(id)),
            _ => None,
        }
    }

    /// Makes a call that fills a `siginfo_t` and a `rusage` at these addresses, unless they are 0, and takes
    /// the real machine's values out of them.
    fn call_and_clean(&mut self, id: Id, info: u64, usage: u64) -> io::Result<()> {
        self.call(id)?;
        let thread = self.thread(id);
        let tid = thread.tid;
        if matches!(thread.state, State::Ready(Next::Return(0..))) {
            // Linux has just written to both places, so only a kill can make this fail. The next stop shows
            // that.
            if usage != 0 {
                _ = tid.write(usage, &[0; size_of::<libc::rusage>()]);
            }
            if info != 0 {
                _ = self.translate_info_at(tid, info);
            }
        }
        Ok(())
    }

    /// `adjtimex` shows a clock that NTP keeps within a millisecond. It knows nothing of jumps.
    fn adjust_clock(&self, tid: Tid, clock: c_int, address: u64) -> Result<i64, c_int> {
        let modes = tid.read(address.wrapping_add(offset_of!(libc::timex, modes) as u64)).or(Err(EFAULT))?;
        if clock != libc::CLOCK_REALTIME {
            return Err(libc::EOPNOTSUPP);
        }
        if !matches!(u32::from_le_bytes(modes), 0 | libc::ADJ_OFFSET_SS_READ) {
            return Err(EPERM);
        }
        let now = self.clock.read(clock);
        let state = bytes_of!(libc::timex {
            modes: u32::from_le_bytes(modes),
            maxerror: 1_000,
            esterror: 100,
            status: libc::STA_PLL,
            constant: 2,
            precision: 1,
            tolerance: 500 << 16,
            time.tv_sec: now.as_secs(),
            time.tv_usec: now.subsec_micros(),
            tick: 10_000,
        });
        tid.write(address, &state).or(Err(EFAULT))?;
        Ok(libc::TIME_OK.into())
    }
}

/// The size of the sets of capabilities. For an unknown version, Linux writes its own to the header.
fn size_of_capabilities(tid: Tid, header: u64) -> Result<usize, c_int> {
    let version = u32::from_le_bytes(tid.read(header).or(Err(EFAULT))?);
    if let Some((_, size)) = CAPABILITY_VERSIONS.into_iter().find(|(known, _)| *known == version) {
        return Ok(size);
    }
    let [.., (newest, _)] = CAPABILITY_VERSIONS;
    tid.write(header, &newest.to_le_bytes()).or(Err(EFAULT))?;
    Err(EINVAL)
}

/// A server has none, even if misrule runs as root.
fn get_capabilities(tid: Tid, header: u64, sets: u64) -> Result<i64, c_int> {
    match size_of_capabilities(tid, header) {
        Ok(_) | Err(EINVAL) if sets == 0 => Ok(0),
        size => tid.write(sets, &vec![0; size?]).map(|()| 0).or(Err(EFAULT)),
    }
}

fn set_capabilities(tid: Tid, header: u64, sets: u64) -> Result<i64, c_int> {
    let mut wanted = vec![0; size_of_capabilities(tid, header)?];
    tid.read_into(sets, &mut wanted).or(Err(EFAULT))?;
    if wanted.iter().all(|byte| *byte == 0) { Ok(0) } else { Err(EPERM) }
}
