//! Message kinds and timers as enums.

use crate::adapter::context::Context;
use crate::adapter::system::Input;
use crate::schedule::vocabulary::{TIMERS_MAX, Vocabulary};
use misrule_models::NodeId;

/// A type whose values come in named kinds. [`names!`](crate::names!) implements it for a new enum, or
/// for a wrapper around the type of another crate.
///
/// Implement it yourself if the `Debug` text does not name the kind, or is too slow:
///
/// ```
/// # mod raft { #[derive(Clone, Debug)] pub enum Message { Vote(u64), Append(u64) } }
/// #[derive(Clone, Debug)]
/// struct Wire(raft::Message);
///
/// # use misrule_world as misrule;
/// impl misrule::Kinds for Wire {
///     const NAMES: &[&str] = &["Vote", "Append"];
///
///     fn number(&self) -> u8 {
///         match self.0 {
///             raft::Message::Vote(_) => 0,
///             raft::Message::Append(_) => 1,
///         }
///     }
/// }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no names for its kinds",
    note = "declare it inside `names! {{ enum Message {{ Ping }} }}`, or implement `Kinds` for it"
)]
pub trait Kinds {
    /// One word for each kind. Schedules store these words, so a saved schedule does not survive a new name.
    const NAMES: &[&str];

    /// The position of this value's kind in [`NAMES`](Self::NAMES).
    fn number(&self) -> u8;
}

/// The timers of a node: an enum from [`names!`](crate::names!) whose variants have no fields, or `()` for
/// none.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a set of timers",
    note = "declare timers inside `names! {{ enum Timer {{ Resend }} }}`, and give the variants no fields"
)]
pub trait Timers: Kinds + Copy + 'static {
    /// Each timer, in the order of [`Kinds::NAMES`].
    const ALL: &[Self];
}

impl Kinds for () {
    const NAMES: &[&str] = &["Message"];

    fn number(&self) -> u8 {
        0
    }
}

impl Timers for () {
    const ALL: &[Self] = &[];
}

/// Declares enums of messages or timers. Schedules and reports call each by the name of its variant.
///
/// ```
/// # use misrule_world::{Kinds, Vocabulary, names};
/// names! {
///     enum Message { Ping(u32), Pong { number: u32 } }
///     enum Timer { Resend }
/// }
///
/// assert_eq!(Message::Pong { number: 7 }.number(), 1);
/// assert_eq!(Vocabulary::of::<Message, Timer>(2).timers, ["Resend"]);
/// ```
///
/// It derives `Clone` and `Debug`. If no variant has fields, it also derives `Copy`, `PartialEq` and `Eq`,
/// and the enum can be a [set of timers](Timers).
///
/// A struct wraps the messages or timers of another crate. A value's kind is the first of the listed words in
/// its `Debug` text, so the variants may be private or nested. The last name stands for all other values.
///
/// ```
/// # use misrule_world::{Kinds, names};
/// # mod swim {
/// #     #[derive(Clone, Debug)] pub enum Body { Ping(u32), PingReq, Ack }
/// #     #[derive(Clone, Debug)] pub struct Packet { pub body: Body }
/// # }
/// names! { struct Wire(swim::Packet) { Ping, Ack, _ => Other } }
///
/// assert_eq!(Wire(swim::Packet { body: swim::Body::Ack }).number(), 1);
/// assert_eq!(Wire(swim::Packet { body: swim::Body::PingReq }).number(), 2);
/// ```
#[macro_export]
macro_rules! names {
    ($($(#[$attribute:meta])* $visibility:vis enum $name:ident { $($body:tt)* })+) => {
        $($crate::names!(@one $(#[$attribute])* $visibility enum $name { $($body)* });)+
    };
    ($(#[$attribute:meta])* $visibility:vis enum $name:ident { $($body:tt)* } $($rest:tt)+) => {
        $crate::names!(@one $(#[$attribute])* $visibility enum $name { $($body)* });
        $crate::names!($($rest)+);
    };
    ($(#[$attribute:meta])* $visibility:vis struct $name:ident($inner:ty) {
        $($kind:ident,)* _ => $other:ident $(,)?
    } $($rest:tt)*) => {
        #[derive(Clone)]
        $(#[$attribute])*
        $visibility struct $name($visibility $inner);

        impl ::core::fmt::Debug for $name {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                ::core::fmt::Debug::fmt(&self.0, f)
            }
        }

        impl $crate::Kinds for $name {
            const NAMES: &[&str] = &[$(stringify!($kind),)* stringify!($other)];

            fn number(&self) -> u8 {
                $crate::debug_kind(&self.0, &[$(stringify!($kind)),*])
            }
        }

        $crate::names!($($rest)*);
    };
    () => {};
    (@one $(#[$attribute:meta])* $visibility:vis enum $name:ident {
        $($(#[$inner:meta])* $variant:ident),+ $(,)?
    }) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        $(#[$attribute])*
        $visibility enum $name { $($(#[$inner])* $variant),+ }

        impl $crate::Timers for $name {
            const ALL: &[Self] = &[$(Self::$variant),+];
        }

        $crate::names!(@named $name $($variant)+);
    };
    (@one $(#[$attribute:meta])* $visibility:vis enum $name:ident {
        $($(#[$inner:meta])* $variant:ident $(($($tuple:tt)*))? $({ $($fields:tt)* })?),+ $(,)?
    }) => {
        #[derive(Clone, Debug)]
        $(#[$attribute])*
        $visibility enum $name { $($(#[$inner])* $variant $(($($tuple)*))? $({ $($fields)* })?),+ }

        $crate::names!(@named $name $($variant)+);
    };
    (@named $name:ident $($variant:ident)+) => {
        impl $crate::Kinds for $name {
            const NAMES: &[&str] = &[$(stringify!($variant)),+];

            fn number(&self) -> u8 {
                #[repr(u8)]
                enum Position { $($variant),+ }
                match self {
                    $(Self::$variant { .. } => Position::$variant as u8),+
                }
            }
        }
    };
}

impl Vocabulary {
    /// The vocabulary of `nodes` nodes that send `M` and set the timers `T`.
    pub fn of<M: Kinds, T: Timers>(nodes: NodeId) -> Self {
        // `()` is one kind of message, but no timer.
        let timers = T::NAMES[..T::ALL.len()].to_vec();
        Self { nodes, kinds: M::NAMES.to_vec(), timers, ..Self::default() }
    }
}

impl<M> Context<M> {
    /// Sets a timer, like [`set_timer`](Self::set_timer). It fires once, at a step that the schedule picks.
    ///
    /// # Panics
    /// If the value is of another enum than the system's timers.
    #[track_caller]
    pub fn set(&mut self, timer: impl Timers) {
        self.set_timer(self.number_of(timer));
    }

    /// Cancels a timer, like [`cancel_timer`](Self::cancel_timer).
    ///
    /// # Panics
    /// If the value is of another enum than the system's timers.
    #[track_caller]
    pub fn cancel(&mut self, timer: impl Timers) {
        self.cancel_timer(self.number_of(timer));
    }

    #[track_caller]
    fn number_of<T: Timers>(&self, timer: T) -> u8 {
        const { assert!(!T::ALL.is_empty() && T::ALL.len() <= TIMERS_MAX, "a node has 1 to 32 timers") };
        let number = timer.number();
        let name = T::NAMES[usize::from(number)];
        // An enum of messages without fields has the trait too, and its number would set some timer.
        let timers = &self.call_state.timer_names;
        assert!(
            timers.get(usize::from(number)) == Some(&name),
            "`{name}` is not one of the timers {timers:?}"
        );
        number
    }
}

impl<M> Input<M> {
    /// The timer that fired, if this input is one.
    pub fn timer<T: Timers>(&self) -> Option<T> {
        let Self::Timer(number) = self else { return None };
        T::ALL.get(usize::from(*number)).copied()
    }
}
