//! The macro that declares the planted bugs of an adapter.

/// Declares the enum `Bug`, the table `BUGS` with each bug's name and sentence, and `Bug::named`. A variant's
/// doc comment is its sentence. The variant `Bug::None` is added, and is the default.
///
/// ```
/// misrule_world::planted_bugs! {
///     enum Bug {
///         /// A vote is sent
///         /// before it is synced.
///         EarlyVote = "early-vote",
///     }
/// }
/// assert_eq!(BUGS, [(Bug::EarlyVote, "early-vote", "A vote is sent before it is synced.")]);
/// assert_eq!(["early-vote", "none"].map(Bug::named), [Bug::EarlyVote, Bug::None]);
/// ```
#[macro_export]
macro_rules! planted_bugs {
    ($visibility:vis enum Bug { $($(#[doc = $line:literal])+ $bug:ident = $name:literal,)+ }) => {
        /// A planted bug.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
        $visibility enum Bug {
            /// No bug is planted.
            #[default]
            None,
            $($(#[doc = $line])+ $bug,)+
        }

        /// Every bug with its name and one sentence.
        $visibility const BUGS: [(Bug, &str, &str); [$($name),+].len()] =
            [$((Bug::$bug, $name, concat!($($line),+).trim_ascii_start())),+];

        impl Bug {
            /// The bug with this name, or [`Bug::None`].
            $visibility fn named(name: &str) -> Self {
                BUGS.iter().find(|(_, known, _)| *known == name).map_or(Self::None, |(bug, ..)| *bug)
            }
        }
    };
}
