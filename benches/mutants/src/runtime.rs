//! Becomes the module `mutant` of the mutated crate.
//!
//! `MUTANT=CRATE:N` turns one mutant on. `MUTANT=CRATE:probe` watches all, and changes nothing. At its exit
//! the process writes `mutants.log`, with a line for each watched mutant that was reached: its number, and
//! whether it was infected. Infected means that it changed a value, or would have. A deleted call counts as a
//! change.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU8};

const COUNT: usize = 8;

const WATCHED: u8 = 1;
const ACTIVE: u8 = 2;
const REACHED: u8 = 4;
const INFECTED: u8 = 8;

/// On pages of their own, which `before` shares with the process that runs branches from snapshots.
#[repr(C, align(4096))]
struct Flags([AtomicU8; COUNT]);

static SHARED: Flags = Flags([const { AtomicU8::new(0) }; COUNT]);
static FLAGS: &[AtomicU8; COUNT] = &SHARED.0;
/// Whether the active mutant has just dropped a left operand that would have decided.
static OVERRULED: AtomicBool = AtomicBool::new(false);

// Inside an execution, the environment and the files are simulated. These two run before and after `main`.
#[used]
#[unsafe(link_section = ".init_array")]
static BEFORE: extern "C" fn() = before;
#[used]
#[unsafe(link_section = ".fini_array")]
static AFTER: extern "C" fn() = after;

fn asked() -> Option<String> {
    Some(std::env::var("MUTANT").ok()?.strip_prefix(concat!(env!("CARGO_PKG_NAME"), ":"))?.to_owned())
}

extern "C" fn before() {
    unsafe extern "C" {
        fn mmap(
            at: *const Flags,
            size: usize,
            access: i32,
            flags: i32,
            file: i32,
            offset: i64,
        ) -> *const Flags;
    }
    const READ_WRITE: i32 = 3;
    const SHARED_FIXED_ANONYMOUS: i32 = 0x31;
    // SAFETY: the pages hold nothing but the flags, which are zero before and after.
    let mapped = unsafe { mmap(&SHARED, size_of::<Flags>(), READ_WRITE, SHARED_FIXED_ANONYMOUS, -1, 0) };
    assert!(std::ptr::eq(mapped, &SHARED));
    match asked().as_deref() {
        None => {}
        Some("probe") => FLAGS.iter().for_each(|flags| flags.store(WATCHED, Relaxed)),
        Some(number) => {
            FLAGS[number.parse::<usize>().expect("a mutant's number")].store(WATCHED | ACTIVE, Relaxed)
        }
    }
}

extern "C" fn after() {
    if asked().is_some() {
        let reached = (0..COUNT).filter(|number| has(*number, REACHED));
        let lines: Vec<String> =
            reached.map(|number| format!("{number} {}\n", has(number, INFECTED))).collect();
        std::fs::write("mutants.log", lines.concat()).expect("the directory is writable");
    }
}

#[inline]
fn has(number: usize, flag: u8) -> bool {
    FLAGS[number].load(Relaxed) & flag != 0
}

/// Notes that a mutant was reached, and whether it `differs` here. Returns whether it is on.
#[inline]
pub(crate) fn visit(number: usize, differs: bool) -> bool {
    let flags = FLAGS[number].load(Relaxed);
    if flags != 0 {
        FLAGS[number].store(flags | REACHED | if differs { INFECTED } else { 0 }, Relaxed);
    }
    flags & ACTIVE != 0
}

#[inline]
pub(crate) fn force(number: usize, forced: bool, value: bool) -> bool {
    if visit(number, value != forced) { forced } else { value }
}

/// This mutant makes a condition true, and the next one false.
#[inline]
pub(crate) fn condition(number: usize, value: bool) -> bool {
    force(number + 1, false, force(number, true, value))
}

/// Dropping a left operand matters only if the right one disagrees. A probe must not evaluate that, so it
/// counts too many. The active mutant leaves the count to [`both`].
#[inline]
pub(crate) fn left(number: usize, neutral: bool, value: bool) -> bool {
    if has(number, ACTIVE) {
        OVERRULED.store(value != neutral, Relaxed);
        return neutral;
    }
    force(number, neutral, value)
}

#[inline]
pub(crate) fn both(left: usize, neutral: bool, value: bool) -> bool {
    if has(left, ACTIVE) {
        visit(left, OVERRULED.load(Relaxed) && value == neutral);
    }
    value
}

#[inline]
pub(crate) fn compare<T: PartialOrd + ?Sized>(
    number: usize,
    holds: fn(&T, &T) -> bool,
    one: &T,
    other: &T,
) -> bool {
    holds(one, other) ^ (has(number, WATCHED) && visit(number, one == other) && one == other)
}

/// A mutant's number, and the field whose assignment it deletes.
pub(crate) struct Place<'a, T>(pub(crate) usize, pub(crate) &'a mut T);

impl<T: PartialEq> Place<'_, T> {
    #[inline]
    pub(crate) fn assign(self, value: T) {
        if !(has(self.0, WATCHED) && visit(self.0, *self.1 != value)) {
            *self.1 = value;
        }
    }
}

/// The compiler falls back on this for types that cannot be compared.
pub(crate) trait Assign<T> {
    fn assign(self, value: T);
}

impl<T> Assign<T> for Place<'_, T> {
    #[inline]
    fn assign(self, value: T) {
        if !visit(self.0, true) {
            *self.1 = value;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mutant_is_infected_only_once_it_changes_a_value() {
        // Each returns whether the mutant has changed its result.
        let sites: [&dyn Fn(bool) -> bool; 4] = [
            &|differs| both(0, true, left(0, true, false) && differs),
            &|differs| compare(1, PartialOrd::lt, &1, &u8::from(differs)),
            &|differs| {
                let mut field = differs;
                Place(2, &mut field).assign(false);
                field
            },
            &|differs| condition(3, !differs) && differs,
        ];
        for (number, site) in sites.iter().enumerate() {
            assert!(!site(true) && !has(number, REACHED));
            FLAGS[number].store(WATCHED | ACTIVE, Relaxed);
            assert!(!site(false) && has(number, REACHED) && !has(number, INFECTED));
            assert!(site(true) && has(number, INFECTED));
        }
    }

    #[test]
    fn a_field_that_cannot_be_compared_counts_as_changed() {
        struct Opaque;
        FLAGS[7].store(WATCHED, Relaxed);
        Place(7, &mut Opaque).assign(Opaque);
        assert!(has(7, INFECTED));
    }
}
