//! Two tiny targets for checking the harness itself: `canary-fails` violates its checker in every schedule
//! that delivers a few messages, `canary-passes` never does. A harness that cannot tell them apart is broken.
//!
//! Both are two nodes that pass a counter to and fro. The counter must not exceed a bound: the failing one
//! counts on without end, the passing one starts again at zero.
//!
//! ```
//! use misrule_world::{Choice, MessageId, Report, Watch};
//!
//! let targets = misrule_canary::targets();
//! let setup = targets[0].setup(&[], "", &[]).unwrap();
//! let mut failed = Vec::new();
//! for target in &targets {
//!     let mut run = target.open(&setup).unwrap();
//!     let mut report = Report::default();
//!     run.reset(1, Watch::default(), &mut report);
//!     for step in 0..20 {
//!         let (from, to) = if step % 2 == 0 { (0, 1) } else { (1, 0) };
//!         run.step(Choice::Deliver(MessageId::new(from, to, 0, 1 + step / 2)), &mut report);
//!         if report.violation.is_some() {
//!             failed.push(target.name);
//!             break;
//!         }
//!     }
//! }
//! assert_eq!(failed, ["canary-fails"]);
//! ```

use misrule_models::{Key, Lens, LensSet};
use misrule_world::{
    BootError, Checker, Context, Fields, Input, Report, Seen, Setting, System, Target, Violation, Vocabulary,
    cancel, outside, target,
};
use std::fmt::Display;
use std::sync::Once;
use std::time::{Duration, Instant};

/// The counter's bound.
pub const COUNT_MAX: u32 = 4;

const RESEND: u8 = 0;

/// What the counter does at its bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AtBound {
    GoesOn,
    StartsAgain,
}

/// Two nodes that pass a counter to and fro.
struct PingPong {
    vocabulary: Vocabulary,
    at_bound: AtBound,
    misbehavior: Option<Misbehavior>,
    dawdles: bool,
}

/// A node.
struct Node {
    /// The last count that it has had.
    count: u32,
    /// How often the same count came twice in a row.
    repeats: u32,
}

/// A node misbehaves at this many repeats since its start, which few executions reach.
const REPEATS_MAX: u32 = 150;

/// The projection of a node.
#[derive(Clone, Copy, Debug, Default)]
struct View {
    count: u32,
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("count", &self.count);
    }
}

/// The counter on its way.
#[derive(Clone, Copy, Debug)]
struct Count(u32);

impl PingPong {
    fn new(at_bound: AtBound, misbehavior: Option<Misbehavior>, dawdles: bool) -> Self {
        let vocabulary =
            Vocabulary { nodes: 2, kinds: vec!["Count"], timers: vec!["resend"], ..Vocabulary::default() };
        Self { vocabulary, at_bound, misbehavior, dawdles }
    }
}

impl System for PingPong {
    type Node = Node;
    type Message = Count;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<Count>) -> Result<Node, BootError> {
        if cx.me() == 0 {
            cx.send(1, Count(1));
        }
        cx.set_timer(RESEND);
        Ok(Node { count: 0, repeats: 0 })
    }

    fn handle(&self, node: &mut Node, input: Input<Count>, cx: &mut Context<Count>) {
        let peer = 1 - cx.me();
        if self.dawdles {
            dawdle();
        }
        match input {
            Input::Message { message: Count(count), .. } => {
                node.repeats += u32::from(node.count == count);
                node.count = count;
                if let Some(misbehavior) = self.misbehavior.filter(|_| node.repeats == REPEATS_MAX) {
                    misbehavior();
                }
                let next =
                    if self.at_bound == AtBound::StartsAgain && count >= COUNT_MAX { 0 } else { count + 1 };
                cx.send(peer, Count(next));
            }
            // The counter may have been lost.
            Input::Timer(_) => {
                cx.send(peer, Count(node.count));
                cx.set_timer(RESEND);
            }
            Input::Local(_) | Input::Request { .. } => {}
        }
    }

    fn view(&self, node: &Node, out: &mut View) {
        out.count = node.count;
    }

    fn kind(&self, _: &Count) -> u8 {
        0
    }
}

/// The checker: no count beyond the bound.
struct Bound {
    lenses: LensSet<[View]>,
    /// Whether such a count stands for a call that is not simulated.
    is_unsupported: bool,
}

/// The lens `counts@impl`: the two counts, cut at twice the bound.
struct Counts;

impl Lens<[View]> for Counts {
    fn keys(&self, view: &[View], _touched: u64, out: &mut Vec<Key>) {
        let code = view.iter().fold(0, |code, node| code << 8 | u64::from(node.count.min(2 * COUNT_MAX)));
        out.push(Key { lens: 0, facet: 0, code });
    }
}

impl Checker<PingPong> for Bound {
    fn reads_io(&self) -> bool {
        false
    }

    fn reset(&mut self, seen: &Seen<'_, PingPong>, report: &mut Report) {
        self.after(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, PingPong>, report: &mut Report) {
        if seen.watch.keys && !self.lenses.is_empty() {
            self.lenses.keys(seen.views, seen.touched, &mut report.keys);
        }
        if let Some(view) = seen.views.iter().find(|view| view.count > COUNT_MAX) {
            if self.is_unsupported {
                let text = "a node calls `fork` at its bound, which is not simulated";
                report.violation = Some(misrule_world::unsupported(text.to_owned()));
            }
            let text = format!("a node counts {}, more than {COUNT_MAX}", view.count);
            report.violation.get_or_insert(Violation::new("count", "count-bounded", text));
        }
    }
}

/// The ways in which a target can harm its process, by name.
const MISBEHAVIORS: [(&str, Misbehavior); 7] = [
    ("aborts", || std::process::abort()),
    ("overflows-stack", || {
        std::hint::black_box(deeper(0));
    }),
    ("exhausts-memory", allocate),
    ("hangs", || {
        loop {
            std::hint::spin_loop();
        }
    }),
    ("searches", || search(Duration::from_secs(2))),
    ("searches-forever", || search(Duration::MAX)),
    ("starts-thread", || {
        #[expect(clippy::disallowed_methods, reason = "what a target must not do")]
        drop(std::thread::spawn(|| ()));
    }),
];

type Misbehavior = fn();

/// A misbehavior that leaves the process alone: a count beyond the bound is then an error, not a failure.
const UNSUPPORTED: &str = "calls-unsupported";

/// Another one: no step hangs, but a few thousand of them outlast a short `--hang-after`.
const DAWDLES: &str = "dawdles";

#[expect(clippy::disallowed_methods, reason = "it must take this long on any machine")]
fn dawdle() {
    outside(|| std::thread::sleep(Duration::from_micros(300)));
}

fn deeper(depth: u64) -> u64 {
    let frame = std::hint::black_box([depth; 64]);
    if frame[0] == u64::MAX { 0 } else { deeper(frame[0] + 1) + frame[1] }
}

/// Runs for a long time, once per process, and polls for cancellation as a checker does. That must not count
/// as a hang.
#[expect(clippy::disallowed_methods, reason = "it must outlast --hang-after on any machine")]
fn search(time: Duration) {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let begun = outside(Instant::now);
        while outside(|| begun.elapsed()) < time && !cancel::requested() {}
    });
}

fn allocate() {
    let mut all = Vec::new();
    loop {
        all.push(std::hint::black_box(vec![1_u8; 1 << 24]));
    }
}

fn canary(name: &'static str, at_bound: AtBound) -> Target {
    target(name, move |setup| {
        let mut lenses = LensSet::default();
        for (position, lens) in setup.lenses.iter().enumerate() {
            match lens.as_str() {
                "counts@impl" => lenses.push(position as u8, Box::new(Counts)),
                _ => return Err(misrule_world::SetupError(format!("{name} has no lens `{lens}`"))),
            }
        }
        let word = setup.settings.word("misbehaves");
        let misbehavior =
            MISBEHAVIORS.iter().find(|(name, _)| *name == word).map(|(_, misbehavior)| *misbehavior);
        let system = PingPong::new(at_bound, misbehavior, word == DAWDLES);
        Ok((system, Bound { lenses, is_unsupported: word == UNSUPPORTED }))
    })
    .version(env!("CARGO_PKG_VERSION"))
    .contract("reorder+loss+dup")
    .properties(&[("count-bounded", "No node counts beyond the bound.")])
    .setting(Setting::words(
        "misbehaves",
        std::iter::once("no")
            .chain(MISBEHAVIORS.map(|(name, _)| name))
            .chain([UNSUPPORTED, DAWDLES])
            .collect(),
        "no",
        "what the target does to its process after some repeated messages",
    ))
    .lenses(&["counts@impl"])
}

/// The targets: `canary-fails` and `canary-passes`.
pub fn targets() -> Vec<Target> {
    vec![
        canary("canary-fails", AtBound::GoesOn)
            .description("two nodes pass a counter that exceeds its bound: always fails"),
        canary("canary-passes", AtBound::StartsAgain)
            .description("two nodes pass a counter that stays in its bound: never fails"),
    ]
}

#[cfg(test)]
mod tests {
    use super::targets;
    use misrule_world::{Choice, ChoiceKind, Keep, Report, Rng, Run, Watch};

    /// Steps of random schedules, each of 200 steps, until the checker fails.
    fn steps_to_violation(run: &mut dyn Run, seed: u64, steps_max: u32) -> Option<u32> {
        let mut rng = Rng::new(seed);
        let mut report = Report::default();
        for step in 0..steps_max {
            if step % 200 == 0 {
                run.reset(rng.next(), Watch { keys: true, ..Watch::default() }, &mut report);
            }
            let node = rng.below(2) as u8;
            let message = run.enabled().links.message(node, 1 - node, 0);
            let choice = match (rng.below(20), message) {
                (1, Some(id)) => Choice::Drop(id),
                (2, Some(id)) => Choice::Duplicate(id),
                (3, _) => Choice::Crash { node, keep: Keep::NONE },
                (8.., Some(id)) => Choice::Deliver(id),
                _ => Choice::Restart { node },
            };
            run.step(choice, &mut report);
            if let Some(violation) = &report.violation {
                assert_eq!(violation.property, "count-bounded");
                return Some(step);
            }
        }
        let faults = run.about().faults;
        assert!(
            faults[ChoiceKind::Crash as usize].applied > 0 && faults[ChoiceKind::Drop as usize].applied > 0
        );
        None
    }

    #[test]
    fn told_apart_from_every_seed() {
        for seed in 0..20 {
            for target in targets() {
                let setup = target.setup(&[], "", &["counts@impl"]).unwrap();
                let mut run = target.open(&setup).unwrap();
                let found = steps_to_violation(run.as_mut(), seed, 20_000);
                assert_eq!(found.is_some(), target.name == "canary-fails", "{}, seed {seed}", target.name);
            }
        }
    }

    #[test]
    fn unknown_lens_is_an_error() {
        let target = &targets()[0];
        let setup = target.setup(&[], "", &["pairs@model"]).unwrap();
        assert!(target.open(&setup).is_err());
    }
}
