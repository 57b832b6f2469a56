//! Turns the registers of a call into the arguments of the function that answers it.

use crate::call::{Address, Call, Result};
use crate::state::SimulatedSyscalls;
use misrule_tracer::Syscall;
use syscalls::Sysno as S;

/// A path in the caller's memory.
#[derive(Clone, Copy)]
pub(crate) struct PathArgument {
    pub(crate) address: Address,
    /// Which argument it is, so that a real call can get another path.
    pub(crate) position: usize,
}

trait Argument {
    fn decode(register: u64, position: usize) -> Self;
}

impl Argument for PathArgument {
    fn decode(address: u64, position: usize) -> Self {
        Self { address, position }
    }
}

macro_rules! integers {
    ($($type:ty),*) => {$(
        impl Argument for $type {
            fn decode(register: u64, _: usize) -> Self {
                register as Self
            }
        }
    )*};
}

integers!(i32, u32, i64, u64, usize);

/// A method that takes the call, and then its arguments in the order of the man page. It may leave out the
/// last ones.
pub(crate) trait Function<Arguments> {
    fn apply(self, program: &mut SimulatedSyscalls, call: &mut Call<'_>) -> Result;
}

macro_rules! function {
    ($($type:ident $position:literal),*) => {
        impl<T, $($type: Argument),*> Function<($($type,)*)> for T
        where
            T: FnOnce(&mut SimulatedSyscalls, &mut Call<'_>, $($type),*) -> Result,
        {
            fn apply(self, program: &mut SimulatedSyscalls, call: &mut Call<'_>) -> Result {
                let _registers = call.arguments;
                self(program, call, $($type::decode(_registers[$position], $position)),*)
            }
        }
    };
}

function!();
function!(A 0);
function!(A 0, B 1);
function!(A 0, B 1, C 2);
function!(A 0, B 1, C 2, D 3);
function!(A 0, B 1, C 2, D 3, E 4);
function!(A 0, B 1, C 2, D 3, E 4, F 5);

/// The first arguments of a call that is refused, with its paths as text.
pub(crate) fn shown(name: S, call: &Syscall) -> String {
    let paths: &[usize] = match name {
        S::execve | S::umount2 | S::swapon | S::swapoff | S::acct | S::uselib | S::mq_open | S::mq_unlink => {
            &[0]
        }
        S::execveat
        | S::inotify_add_watch
        | S::quotactl
        | S::open_tree
        | S::move_mount
        | S::fspick
        | S::mount_setattr => &[1],
        S::mount | S::pivot_root => &[0, 1],
        _ => &[],
    };
    let [first, second, third] = [0, 1, 2].map(|position| {
        let register = call.arguments[position];
        match paths.contains(&position).then(|| call.memory.text(register)).flatten() {
            Some(path) => format!("{:?}", String::from_utf8_lossy(&path)),
            None => format!("{register:#x}"),
        }
    });
    format!("{first}, {second}, {third}, ...")
}
