//! A target from a system and closures.

use crate::checker::{Checker, Seen};
use crate::recovery::Recovers;
use crate::report::{Report, Violation};
use crate::setup::Setup;
use crate::stale::StaleViews;
use crate::system::System;
use crate::tally::Tally;
use crate::target::{Control, Target, target_with};
use crate::world::CloneNode;
use misrule_models::Fields;
use misrule_models::predicates::Tracker;
use std::any::{Any, TypeId};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;

type Holds<S> = dyn Fn(&[<S as System>::View]) -> bool + Send + Sync;

/// Starts a target from a function that makes its [`System`]. It needs no checker: a panic of a node is a
/// failure by itself.
///
/// ```
/// # use misrule_world::{BootError, Context, Input, Kinds, Setup, System, Vocabulary, names, system};
/// # use misrule_models::fields;
/// names! {
///     enum Message { Count(u32) }
///     enum Timer { Resend }
/// }
///
/// struct Counter(Vocabulary);
///
/// #[derive(Clone, Default)]
/// struct View { count: u32 }
/// fields!(View { count });
///
/// impl System for Counter {
///     type Node = u32;
///     type Message = Message;
///     type View = View;
///
///     fn vocabulary(&self) -> &Vocabulary {
///         &self.0
///     }
///     fn boot(&self, cx: &mut Context<Message>) -> Result<u32, BootError> {
///         cx.set(Timer::Resend);
///         Ok(0)
///     }
///     fn handle(&self, count: &mut u32, input: Input<Message>, cx: &mut Context<Message>) {
///         if let Some(Timer::Resend) = input.timer() {
///             cx.send(1 - cx.me(), Message::Count(*count + 1));
///         } else if let Input::Message { message: Message::Count(number), .. } = input {
///             *count = number;
///         }
///     }
///     fn view(&self, count: &u32, out: &mut View) {
///         out.count = *count;
///     }
///     fn kind(&self, message: &Message) -> u8 {
///         message.number()
///     }
/// }
///
/// let target = system("counter", |_setup| Counter(Vocabulary::of::<Message, Timer>(2)))
///     .invariant("count-bounded", |views| views.iter().all(|view| view.count <= 4))
///     .snapshots()
///     .target();
/// assert_eq!(target.properties[0].0, "count-bounded");
/// ```
///
/// # Panics
/// Unless `name` is one word.
#[track_caller]
pub fn system<S: System>(
    name: &'static str,
    make: impl Fn(&Setup) -> S + Send + Sync + 'static,
) -> TargetBuilder<S> {
    assert_word(name);
    let parts = Parts { name, make: Box::new(make), invariants: Vec::new(), clone_node: None, controls: &[] };
    TargetBuilder { parts, checker: () }
}

/// Schedules, flags and file names carry the names of targets and properties.
#[track_caller]
fn assert_word(name: &str) {
    let is_plain = |sign: char| sign.is_ascii_alphanumeric() || sign == '-' || sign == '_';
    let is_word = name.starts_with(|sign: char| sign.is_ascii_alphanumeric()) && name.chars().all(is_plain);
    assert!(is_word, "`{name}` is not one word of letters, digits, `-` and `_`, such as `one-leader`");
}

/// Builds a [`Target`]. Get one from [`system`] or [`cluster`](crate::cluster).
#[must_use = "call `target` to get the target"]
pub struct TargetBuilder<S: System, C = ()> {
    parts: Parts<S>,
    checker: C,
}

struct Parts<S: System> {
    name: &'static str,
    make: Box<dyn Fn(&Setup) -> S + Send + Sync>,
    invariants: Vec<(&'static str, Arc<Holds<S>>)>,
    clone_node: Option<CloneNode<S>>,
    controls: &'static [Control],
}

impl<S: System> TargetBuilder<S> {
    /// Adds a checker, for a property that needs memory or more than the nodes' states. Snapshots clone it.
    /// If it counts over all executions in [`Checker::tally`], it needs its own `save` and `load`.
    pub fn checker<C: Checker<S> + Clone + Send + Sync>(self, checker: C) -> TargetBuilder<S, C> {
        TargetBuilder { parts: self.parts, checker }
    }
}

impl<S: System, C: Checker<S> + Clone + Send + Sync> TargetBuilder<S, C> {
    /// Adds a property that must hold after every step. `holds` gets the state of each node, by the node's
    /// number. A node that has crashed keeps its last state until it restarts.
    ///
    /// # Panics
    /// Unless `name` is one word of letters, digits, `-` and `_`, and new.
    #[track_caller]
    pub fn invariant(
        mut self,
        name: &'static str,
        holds: impl Fn(&[S::View]) -> bool + Send + Sync + 'static,
    ) -> Self {
        assert_word(name);
        let is_new = self.parts.invariants.iter().all(|(known, _)| *known != name);
        assert!(is_new, "two invariants have the name `{name}`");
        self.parts.invariants.push((name, Arc::new(holds)));
        self
    }

    /// Lets the search return to a state by cloning the nodes, which is faster than a replay. A clone must
    /// share nothing that changes with its original, so no `Rc<RefCell<_>>`.
    pub fn snapshots(mut self) -> Self
    where
        S::Node: Clone,
    {
        self.parts.clone_node = Some(S::Node::clone);
        self
    }

    pub(super) fn controls(mut self, controls: &'static [Control]) -> Self {
        self.parts.controls = controls;
        self
    }

    /// Builds the target. The methods of [`Target`] then set the [contract](Target::contract), settings and
    /// more.
    pub fn target(self) -> Target {
        let Parts { name, make, invariants, clone_node, controls } = self.parts;
        let properties: Vec<_> = invariants.iter().map(|(name, _)| (*name, "")).collect();
        let checker = self.checker;
        let make = move |setup: &Setup| {
            let checks =
                Checks { invariants: invariants.clone(), own: checker.clone(), stale: StaleViews::default() };
            Ok((make(setup), checks))
        };
        let mut target = target_with(name, make, clone_node).properties(&properties).controls(controls);
        target.must_talk = true;
        target.has_no_checker = properties.is_empty() && TypeId::of::<C>() == TypeId::of::<()>();
        target
    }
}

/// The invariants of a target, and its own checker.
struct Checks<S: System, C> {
    invariants: Vec<(&'static str, Arc<Holds<S>>)>,
    own: C,
    stale: StaleViews,
}

impl<S: System, C> Checks<S, C> {
    fn check(&self, views: &[S::View], report: &mut Report) {
        if let Some((name, _)) = self.invariants.iter().find(|(_, holds)| !holds(views)) {
            let views: Vec<&dyn Fields> = views.iter().map(|view| view as &dyn Fields).collect();
            report.violation.get_or_insert(Violation::new("invariant", *name, message(&views)));
        }
    }
}

/// A report shows the steps that wrote the fields which the message names. A closure cannot say which ones
/// are to blame, so this names all.
fn message(views: &[&dyn Fields]) -> String {
    /// Longer states would bury the steps. The failure's page has them.
    const BYTES_MAX: usize = 240;
    let mut nodes = Vec::new();
    let mut states = Vec::new();
    let mut names = BTreeSet::new();
    for (number, view) in (1..).zip(views) {
        let mut fields = Vec::new();
        view.fields(&mut |name, value| {
            // The outer name stands for all fields nested in it.
            names.insert(name.split_once('.').map_or(name, |(outer, _)| outer).to_owned());
            fields.push(format!("{name}={value}"));
        });
        nodes.push(format!("n{number}"));
        states.push(format!("n{number} ({})", fields.join(" ")));
    }
    let states = states.join(", ");
    if states.len() <= BYTES_MAX {
        return format!("false for {states}");
    }
    format!("false for the fields {} of {}", Vec::from_iter(names).join(", "), nodes.join(", "))
}

impl<S: System, C: Checker<S> + Clone> Checker<S> for Checks<S, C> {
    fn reset(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        self.stale = StaleViews::default();
        self.check(seen.views, report);
        self.own.reset(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        // Only a step of a node changes a view.
        if seen.node.is_some() && !self.stale.any_after(seen) {
            self.check(seen.views, report);
        }
        self.own.after(seen, report);
    }

    fn recovers(&self) -> Option<&dyn Recovers<S>> {
        self.own.recovers()
    }

    fn reads_input(&self) -> bool {
        self.own.reads_input()
    }

    fn reads_io(&self) -> bool {
        self.own.reads_io()
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        // Prefer the checker's own `save`. Restoring a clone would also roll back its counts over all
        // executions.
        let saved = self.own.save().map_or_else(|| Saved::Whole(self.own.clone()), Saved::Own);
        Some(Box::new((saved, self.stale)))
    }

    fn load(&mut self, saved: &dyn Any) {
        let (saved, stale) =
            saved.downcast_ref::<(Saved<C>, StaleViews)>().expect("a snapshot comes from the same target");
        self.stale = *stale;
        match saved {
            Saved::Own(saved) => self.own.load(&**saved),
            Saved::Whole(saved) => self.own.clone_from(saved),
        }
    }

    fn tally(&self) -> Tally {
        self.own.tally()
    }

    fn model_fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        self.own.model_fields(visit);
    }

    fn tracker(&self) -> Option<&Tracker> {
        self.own.tracker()
    }
}

/// A checker in a snapshot.
enum Saved<C> {
    Own(Box<dyn Any>),
    Whole(C),
}
