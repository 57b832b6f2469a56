//! Turns the registers of a call into the arguments of the function that answers it.

use crate::buffer::Buffer;
use crate::call::{Address, Call, Result, fail};
use crate::state::SimulatedSyscalls;
use libc::{AT_FDCWD, c_int};
use misrule_kernel::net::control::Name;
use misrule_tracer::Syscall;
use syscalls::Sysno as S;

/// No address or option of a socket is longer.
const VALUE_MAX: usize = 256;

/// The registers of a call that no argument has taken yet.
pub(crate) struct Registers<'a, 'b> {
    pub(crate) call: &'a Call<'b>,
    position: usize,
}

impl<'a, 'b> Registers<'a, 'b> {
    pub(crate) fn of(call: &'a Call<'b>) -> Self {
        Self { call, position: 0 }
    }

    pub(crate) fn take<T: Argument>(&mut self) -> Result<T> {
        T::decode(self)
    }
}

/// A value in one register, or in several adjacent ones.
pub(crate) trait Argument: Sized {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self>;
}

macro_rules! integers {
    ($($type:ty),*) => {$(
        impl Argument for $type {
            fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
                registers.position += 1;
                Ok(registers.call.arguments[registers.position - 1] as Self)
            }
        }
    )*};
}

integers!(i32, u32, i64, u64, usize);

/// The descriptor of a directory, and then a path that starts there.
#[derive(Clone, Copy)]
pub(crate) struct PathArgument {
    pub(crate) at: c_int,
    pub(crate) address: Address,
    /// Which register has the address, so that a real call can get another path.
    pub(crate) position: usize,
}

impl Argument for PathArgument {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok(Self { at: registers.take()?, position: registers.position, address: registers.take()? })
    }
}

/// A path alone, which starts at the working directory.
pub(crate) struct InCwd(pub(crate) PathArgument);

impl Argument for InCwd {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok(Self(PathArgument { at: AT_FDCWD, position: registers.position, address: registers.take()? }))
    }
}

impl Argument for Buffer {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok(Self::at(registers.take()?, registers.take()?))
    }
}

/// A list of `iovec`, and then its length.
pub(crate) struct Vectors(pub(crate) Buffer);

impl Argument for Vectors {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Buffer::of_vectors(registers.call, registers.take()?, registers.take()?).map(Self)
    }
}

/// The three sets of `select`.
impl Argument for [Address; 3] {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok([registers.take()?, registers.take()?, registers.take()?])
    }
}

impl Argument for Name {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok((registers.take()?, registers.take()?))
    }
}

/// An address or an option of a socket that the caller gives.
#[derive(Clone, Copy, Default)]
pub(crate) struct Input {
    pub(crate) address: Address,
    pub(crate) length: u32,
}

impl Input {
    pub(crate) fn is_absent(self) -> bool {
        self.address == 0 || self.length == 0
    }

    pub(crate) fn read(self, call: &Call<'_>) -> Result<Vec<u8>> {
        call.bytes(self.address, VALUE_MAX.min(self.length as usize))
    }
}

impl Argument for Input {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok(Self { address: registers.take()?, length: registers.take()? })
    }
}

/// The caller's buffer for such a value. The address 0 stands for none.
#[derive(Clone, Copy, Default)]
pub(crate) struct Output {
    pub(crate) address: Address,
    pub(crate) length_at: Address,
}

impl Output {
    /// The size of the buffer before a write, and that of the whole value afterward.
    pub(crate) fn length(self, call: &Call<'_>) -> Result<u32> {
        call.array(self.length_at).map(u32::from_le_bytes)
    }

    /// Writes as much of the value as fits.
    pub(crate) fn write(self, call: &Call<'_>, value: &[u8]) -> Result<()> {
        if self.address == 0 {
            return Ok(());
        }
        let room = usize::try_from(self.length(call)? as c_int).or(fail(libc::EINVAL))?;
        call.write(self.address, &value[..value.len().min(room)])?;
        call.write(self.length_at, &(value.len() as u32).to_le_bytes())
    }
}

impl Argument for Output {
    fn decode(registers: &mut Registers<'_, '_>) -> Result<Self> {
        Ok(Self { address: registers.take()?, length_at: registers.take()? })
    }
}

/// A method that takes the call, and then its arguments in the order of the man page. It may leave out the
/// last ones.
pub(crate) trait Function<Arguments> {
    fn apply(self, program: &mut SimulatedSyscalls, call: &mut Call<'_>) -> Result;
}

macro_rules! function {
    ($($name:ident: $type:ident),*) => {
        impl<T, $($type: Argument),*> Function<($($type,)*)> for T
        where
            T: FnOnce(&mut SimulatedSyscalls, &mut Call<'_>, $($type),*) -> Result,
        {
            fn apply(self, program: &mut SimulatedSyscalls, call: &mut Call<'_>) -> Result {
                let _registers = &mut Registers::of(call);
                $(let $name = _registers.take()?;)*
                self(program, call, $($name),*)
            }
        }
    };
}

function!();
function!(first: A);
function!(first: A, second: B);
function!(first: A, second: B, third: C);
function!(first: A, second: B, third: C, fourth: D);
function!(first: A, second: B, third: C, fourth: D, fifth: E);
function!(first: A, second: B, third: C, fourth: D, fifth: E, sixth: F);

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
