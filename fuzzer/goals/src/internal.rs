//! The items that the macros expand to and that misrule reads.

pub use inventory::submit;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// The longest name, in bytes.
pub const NAME_MAX: usize = 100;

/// Which macro was called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A goal.
    Sometimes,
    /// An invariant.
    Always,
}

/// One call of a macro in the source.
#[derive(Debug)]
pub struct Site {
    /// Which macro.
    pub kind: Kind,
    /// Its name.
    pub name: &'static str,
    /// The [`id`] of the name.
    pub id: u64,
    /// The path of its module.
    pub module: &'static str,
    /// File and line.
    pub place: (&'static str, u32),
}

impl Site {
    /// # Panics
    /// At compile time, if the name is not valid.
    pub const fn new(
        kind: Kind,
        name: &'static str,
        module: &'static str,
        place: (&'static str, u32),
    ) -> Self {
        assert!(
            is_name(name),
            "a name has 1 to 100 bytes, no control characters, and no space at either end"
        );
        Self { kind, name, id: id(name), module, place }
    }
}

/// Whether a goal or an invariant can have this name.
pub const fn is_name(name: &str) -> bool {
    let mut rest = name.as_bytes();
    if rest.is_empty() || rest.len() > NAME_MAX || rest.trim_ascii().len() < rest.len() {
        return false;
    }
    while let [byte, tail @ ..] = rest {
        if byte.is_ascii_control() {
            return false;
        }
        rest = tail;
    }
    true
}

/// A hash of a name that is the same in every build: 64-bit FNV-1a.
pub const fn id(name: &str) -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    let mut rest = name.as_bytes();
    while let [byte, tail @ ..] = rest {
        hash = (hash ^ *byte as u64).wrapping_mul(0x0100_0000_01b3);
        rest = tail;
    }
    hash
}

/// An entry of the catalog.
pub struct Listed(pub &'static Site);
inventory::collect!(Listed);

/// A call of `goals_for!`.
pub struct Owner {
    /// The name of a target.
    pub target: &'static str,
    /// The path of a crate or module.
    pub module: &'static str,
}
inventory::collect!(Owner);

impl Owner {
    fn covers(&self, site: &Site) -> bool {
        site.module.strip_prefix(self.module).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
    }
}

/// The calls in this program that belong to a target, in the order of the linker.
pub fn catalog(target: &str) -> impl Iterator<Item = &'static Site> {
    inventory::iter::<Listed>().map(|listed| listed.0).filter(move |site| {
        let mut owners = inventory::iter::<Owner>().filter(|owner| owner.covers(site)).peekable();
        owners.peek().is_none() || owners.any(|owner| owner.target == target)
    })
}

/// misrule's side of the macros.
pub struct Listener {
    /// Whether this thread runs code under test.
    pub is_listening: fn() -> bool,
    /// Takes a goal that was reached, or an invariant that is false.
    pub hear: fn(&'static Site),
}

static LISTENER: OnceLock<Listener> = OnceLock::new();
/// Whether there is a listener. Outside misrule, the macros read nothing else.
static HAS_LISTENER: AtomicBool = AtomicBool::new(false);

/// Sets the listener of this process, unless it has one.
pub fn listen(listener: Listener) {
    LISTENER.get_or_init(|| listener);
    HAS_LISTENER.store(true, Ordering::Relaxed);
}

/// Whether conditions are to be evaluated.
#[inline]
pub fn is_watched() -> bool {
    HAS_LISTENER.load(Ordering::Relaxed) && LISTENER.get().is_some_and(|listener| (listener.is_listening)())
}

/// Hands a call to the listener.
pub fn tell(site: &'static Site) {
    if let Some(listener) = LISTENER.get() {
        (listener.hear)(site);
    }
}

#[cfg(test)]
mod tests {
    use super::{catalog, id, is_name};

    mod wal {
        crate::goals_for!("store");
        crate::goals_for!("cache");

        pub(super) fn run() {
            crate::sometimes!("torn");
        }
    }

    mod wallet {
        pub(super) fn run(evaluated: &mut u32) {
            let mut count = || {
                *evaluated += 1;
                false
            };
            crate::sometimes!("empty", count());
            crate::always!("balanced", count());
        }
    }

    #[test]
    fn outside_misrule_no_condition_is_evaluated() {
        let mut evaluated = 0;
        wal::run();
        wallet::run(&mut evaluated);
        assert_eq!(evaluated, 0);
    }

    #[test]
    fn a_target_has_its_own_calls_and_those_that_nobody_owns() {
        let names = |target| {
            let mut names: Vec<_> = catalog(target).map(|site| site.name).collect();
            names.sort_unstable();
            names
        };
        assert_eq!(names("store"), ["balanced", "empty", "torn"]);
        assert_eq!(names("cache"), names("store"));
        assert_eq!(names("bank"), ["balanced", "empty"]);
    }

    #[test]
    fn a_name_is_one_short_line() {
        assert!(["a", "crash in a snapshot", "größe", &"x".repeat(100)].into_iter().all(is_name));
        assert!(!["", " a", "a ", "a\nb", "\x1b[0m", &"x".repeat(101)].into_iter().any(is_name));
        assert_eq!(id("a"), 0xaf63_dc4c_8601_ec8c);
    }
}
