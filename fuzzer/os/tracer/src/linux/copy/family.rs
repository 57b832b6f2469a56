//! Forks the processes of a program, and gives the forks the same relatives.

use crate::linux::clock::SCRATCH;
use crate::linux::fdinfo;
use crate::linux::injector::{Injector, SIBLING, copyable_if};
use crate::linux::namespace::{Life, Member};
use crate::linux::proxy::{self, Proxy};
use crate::linux::signals::bit;
use crate::linux::sys::Tid;
use crate::linux::thread::Id;
use crate::linux::tracer::Tracer;
use libc::c_int;
use rustix::process::{child_subreaper, getpid, set_child_subreaper};
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::{fs, io};

/// The new processes. They are killed unless the copy is completed.
#[derive(Default)]
pub(super) struct Forks {
    by_id: BTreeMap<Id, Injector>,
    death_signals: BTreeMap<Id, c_int>,
    proxies: Vec<Injector>,
}

fn option(process: &Injector, name: c_int) -> io::Result<c_int> {
    process.call(libc::SYS_prctl, &[name as u64, SCRATCH])?;
    process.tid.read(SCRATCH).map(c_int::from_le_bytes)
}

/// A fork that is no child of any of the program's processes, since those could wait for it.
fn fork_apart(process: &Injector) -> io::Result<Injector> {
    /// The flag for adopting orphans belongs to the whole process.
    static ADOPTING: Mutex<()> = Mutex::new(());
    if process.tid.is_own_child() {
        return process.spawn(SIBLING);
    }
    // The end of this child sends no signal, and makes the fork an orphan.
    let between = process.spawn(libc::CLONE_VM | libc::CLONE_FILES)?;
    let fork = between.spawn(libc::SIGCHLD);
    let adopting = ADOPTING.lock().unwrap_or_else(PoisonError::into_inner);
    // If these calls are refused, the copy works all the same, and may only leave a zombie.
    let before = child_subreaper().unwrap_or(None);
    // Otherwise `init` gets the fork, and in a container it may never reap it.
    _ = set_child_subreaper(Some(getpid()));
    between.kill();
    _ = set_child_subreaper(before);
    drop(adopting);
    process.call(libc::SYS_wait4, &[between.tid.0 as u64, 0, libc::__WALL as u64])?;
    fork
}

/// If the original leads a session or a group, so does the copy. Other copies stay in the original's real
/// group, which has the same virtual ID.
fn lead_like(original: Tid, copy: &Injector) -> io::Result<()> {
    let status = original.status().ok_or(io::ErrorKind::NotFound)?;
    if status.session == original {
        copy.call(libc::SYS_setsid, &[])?;
    } else if status.group == original {
        copy.call(libc::SYS_setpgid, &[])?;
    }
    Ok(())
}

/// The status that `wait` will return for a zombie.
fn exit_status(zombie: Tid) -> io::Result<c_int> {
    let stat = fs::read(format!("/proc/{}/stat", zombie.0))?;
    let stat = String::from_utf8_lossy(&stat);
    // It is field 52, and field 2 is the name, in parentheses.
    let status = stat.rsplit(')').next().and_then(|rest| rest.split_whitespace().nth(49));
    status.unwrap_or_default().parse().map_err(io::Error::other)
}

impl Forks {
    /// Parents must come before their children.
    pub(super) fn add(&mut self, id: Id, process: &Injector) -> io::Result<Injector> {
        let adopts = option(process, libc::PR_GET_CHILD_SUBREAPER)? != 0;
        copyable_if(!adopts, "a process that adopts orphans (`PR_SET_CHILD_SUBREAPER`)")?;
        self.death_signals.insert(id, option(process, libc::PR_GET_PDEATHSIG)?);
        let fork = fork_apart(process)?;
        self.by_id.insert(id, fork);
        lead_like(process.tid, &fork).map(|()| fork)
    }

    pub(super) fn of(&self, process: Id) -> Injector {
        self.by_id[&process]
    }

    /// Makes the forks the processes of `copy`, which still has the original's real IDs.
    pub(super) fn relate(&mut self, copy: &mut Tracer) -> io::Result<()> {
        let program = copy.server().program;
        let namespace = copy.server().namespace.clone();
        copy.tasks.ids.clear();
        for member in namespace.members().into_iter().filter(|member| member.program == program) {
            let proxy = self.proxy_for(&member)?;
            let tid = if let Some(process) = copy.tasks.processes.get_mut(&member.id) {
                let asked = self.death_signals[&member.id];
                let death_signal = process.proxy.filter(|_| asked == 0).map_or(asked, |it| it.death_signal);
                process.proxy = proxy.map(|tid| Proxy { tid, death_signal });
                process.tid = self.of(member.id).tid;
                process.tid
            } else {
                proxy.expect("a zombie has a parent")
            };
            copy.tasks.ids.insert(tid, member.id);
            namespace.move_process(member.id, tid);
        }
        if let Some(first) = self.by_id.get(&program) {
            copy.tasks.root = first.tid;
        }
        Ok(())
    }

    fn proxy_for(&mut self, child: &Member) -> io::Result<Option<Tid>> {
        let Some(parent) = self.by_id.get(&child.parent) else { return Ok(None) };
        let proxy = parent.spawn(libc::SIGCHLD)?;
        self.proxies.push(proxy);
        lead_like(child.memory.0, &proxy)?;
        if child.life == Life::Zombie {
            proxy::end(proxy.tid, exit_status(child.memory.0)?)?;
            // The original has had its `SIGCHLD`. The set is followed by a timeout of zero.
            let set = parent.put(&[&bit(libc::SIGCHLD).to_le_bytes()[..], &[0; 16]].concat())?;
            parent.call(libc::SYS_rt_sigtimedwait, &[set, 0, set + 8, 8])?;
        } else if proxy.call(libc::SYS_close_range, &[0, u32::MAX.into()]).is_err() {
            // It must not keep its parent's pipes open, and Linux before 5.9 lacks that call.
            for number in fdinfo::numbers(proxy.tid)? {
                proxy.call(libc::SYS_close, &[number])?;
            }
        }
        Ok(Some(proxy.tid))
    }

    pub(super) fn keep(mut self) {
        self.by_id.clear();
        self.proxies.clear();
    }
}

impl Drop for Forks {
    fn drop(&mut self) {
        self.by_id.values().chain(&self.proxies).for_each(Injector::kill);
    }
}
