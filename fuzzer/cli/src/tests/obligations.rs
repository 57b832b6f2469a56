//! A campaign that has checked nothing does not pass, and says what to change.

use super::{Ran, Sandbox};
use misrule_history::specifications::Cell;
use misrule_models::{Event, Model, Step};
use misrule_world::histories::Linearizable;
use misrule_world::{
    Answer, Argument, BootError, Checker, Context, Fields, Input, Mapping, Operation, Report, Seen, Setting,
    System, Tally, Target, Vocabulary, target,
};
use std::fmt::Display;

const READ: u8 = 0;
const FUZZ: &str = "fuzz --seed 1 --executions 30 --steps-max 100";

/// A register on one node. Its flaw leaves something unchecked, and breaks no property.
struct Register {
    vocabulary: Vocabulary,
    flaw: String,
}

#[derive(Clone, Default)]
struct Value(Option<u32>);

impl Fields for Value {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("is-set", &self.0.is_some());
    }
}

impl System for Register {
    type Node = Value;
    type Message = ();
    type View = Value;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, _: &mut Context<()>) -> Result<Value, BootError> {
        Ok(Value::default())
    }

    fn handle(&self, value: &mut Value, input: Input<()>, cx: &mut Context<()>) {
        let Input::Request { operation, argument, call: Some(call), .. } = input else { return };
        match (self.flaw.as_str(), operation == READ) {
            ("mute", _) | ("ignores-reads", true) => {}
            ("refuses", _) | ("refuses-reads", true) | ("refuses-writes", false) => {
                cx.answer(call, Answer::Failed);
            }
            (_, true) => cx.answer(call, value.0.map_or(Answer::Nothing, Answer::Number)),
            (_, false) => {
                value.0 = Some(argument);
                cx.answer(call, Answer::Nothing);
            }
        }
    }

    fn view(&self, value: &Value, out: &mut Value) {
        out.clone_from(value);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

struct Watched {
    history: Linearizable<Cell>,
    /// The executions that it has given up on, if it gives up on all.
    given_up: Option<u64>,
}

impl Checker<Register> for Watched {
    fn reset(&mut self, _: &Seen<'_, Register>, _: &mut Report) {
        self.history.reset();
        self.given_up = self.given_up.map(|count| count + 1);
    }

    fn after(&mut self, seen: &Seen<'_, Register>, report: &mut Report) {
        self.history.after(seen.clients, report);
    }

    fn tally(&self) -> Tally {
        let undecided = self.given_up.map(|count| ("order", count)).into_iter().collect();
        Tally { undecided, sometimes: vec![("overflows", 0)], ..Tally::default() }
    }
}

/// A model that allows anything.
#[derive(Clone)]
struct Lenient;

impl Model for Lenient {
    type State = Nothing;
    type Action = ();

    fn initial(&self, out: &mut Vec<Nothing>) {
        out.push(Nothing);
    }

    fn step(&self, _: &mut Nothing, (): &()) -> Step<Nothing> {
        Step::Taken
    }

    fn enabled(&self, _: &Nothing, out: &mut Vec<()>) {
        out.push(());
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Nothing;

impl Fields for Nothing {
    fn fields(&self, _: &mut dyn FnMut(&str, &dyn Display)) {}
}

/// Makes this many actions of each step.
#[derive(Clone)]
struct Actions(usize);

impl Mapping<Register> for Actions {
    type Model = Lenient;

    fn events(&mut self, _: &Seen<'_, Register>, out: &mut Vec<Event<()>>) {
        out.extend((0..self.0).map(|_| Event::Action(())));
    }
}

fn register() -> Target {
    let flaws = vec![
        "none",
        "mute",
        "ignores-reads",
        "refuses",
        "refuses-reads",
        "refuses-writes",
        "gives-up",
        "idle",
    ];
    target("register", |setup| {
        let flaw = setup.settings.word("flaw").to_owned();
        let mut vocabulary = Vocabulary { nodes: 1, ..Vocabulary::default() };
        vocabulary.operations =
            vec![Operation::new("read", Argument::None), Operation::new("write", Argument::Fresh)];
        vocabulary.clients = 2;
        let history = Linearizable::new(&vocabulary, Cell::register());
        let checker = Watched { history, given_up: (flaw == "gives-up").then_some(0) };
        if flaw == "idle" {
            vocabulary = Vocabulary { nodes: 1, ..Vocabulary::default() };
        }
        Ok((Register { vocabulary, flaw }, checker))
    })
    .setting(Setting::words("flaw", flaws, "none", "what leaves something unchecked"))
    .contract("reorder,no-crash")
}

fn fuzz(sandbox: &Sandbox, target: &Target, flags: &str) -> Ran {
    sandbox.run_with(std::slice::from_ref(target), &format!("{FUZZ} {flags}"))
}

/// The names of the unmet obligations.
fn unmet(ran: &Ran) -> Vec<&str> {
    ran.err.lines().filter_map(|line| line.split_once("--waive ")?.1.strip_suffix(')')).collect()
}

#[test]
fn a_sound_target_passes_and_says_what_was_checked() {
    let ran = fuzz(&Sandbox::new(), &register().model(Lenient, Actions(1)), "");
    let line = ran.out.lines().find(|line| line.starts_with("checked ")).unwrap_or_default();
    let names = ["executions 30", "request:read", "request:write", "model"];
    assert!(ran.code == 0 && ran.err.is_empty() && names.iter().all(|it| line.contains(it)), "{ran:?}");
}

#[test]
fn no_way_to_check_nothing_passes_unless_it_is_waived() {
    let plain = register();
    let unmapped = register().model(Lenient, Actions(0));
    for (target, flags, name) in [
        (&plain, "--set flaw=mute", "requests"),
        (&plain, "--set flaw=refuses", "requests"),
        (&plain, "--set flaw=ignores-reads", "request:read"),
        (&plain, "--set flaw=refuses-reads", "request:read"),
        (&plain, "--set flaw=refuses-writes", "request:write"),
        (&plain, "--set flaw=gives-up", "checker:order"),
        (&plain, "--set flaw=idle", "steps"),
        (&plain, "--faults crash=80", "fault:crash"),
        (&plain, "--faults drop=900", "fault:drop"),
        (&plain, "--goal overflows", "goal:overflows"),
        (&plain, "--until recovers-after-heal", "until:recovers-after-heal"),
        (&unmapped, "", "model"),
    ] {
        let sandbox = Sandbox::new();
        let ran = fuzz(&sandbox, target, &format!("{flags} --junit junit.xml"));
        let names = unmet(&ran);
        assert!(ran.code == 2 && names.contains(&name), "{flags}: {ran:?}");
        assert!(sandbox.read("junit.xml").contains("errors=\"1\""), "{flags}");
        let page = sandbox.read(&format!("{}/report.html", ran.last("run")));
        assert!(page.contains(", but inconclusive") && page.contains("Inconclusive: "), "{flags}");
        let waivers: Vec<_> = names.iter().map(|name| format!("--waive {name}")).collect();
        fuzz(&sandbox, target, &format!("{flags} {}", waivers.join(" "))).expect_out(0, "\nwaived     ");
    }
}

#[test]
fn a_guard_that_is_missing_prevents_a_pass() {
    let bug = "format = 1\nstate = \"fixed\"\nschedules = [\"lost.schedule\"]\n";
    let sandbox = Sandbox::with("corpus/register/lost.bug.toml", bug);
    let ran = fuzz(&sandbox, &register(), "");
    assert!(ran.code == 2 && unmet(&ran) == ["guards"] && !ran.out.contains("guards pass"), "{ran:?}");
    sandbox.run_with(&[register()], "regress").expect_out(65, "lost.schedule");
}

#[test]
fn a_guard_that_has_drifted_prevents_a_pass() {
    let bug = "format = 1\nstate = \"fixed\"\nschedules = [\"lost.schedule\"]\n";
    let sandbox = Sandbox::with("corpus/register/lost.bug.toml", bug);
    let header =
        "misrule schedule 7\ntarget register 0.0.0\ncontract reorder,no-crash\nseed 1\nexpect pass\n";
    for (step, code) in [("request 1 read client=1", 0), ("abandon client=1", 2)] {
        sandbox.write("corpus/register/lost.schedule", &format!("{header}\n{step}\n"));
        let ran = fuzz(&sandbox, &register(), "");
        assert!(ran.code == code && ran.out.contains("guards pass") == (code == 0), "{ran:?}");
    }
}

#[test]
fn a_misspelled_waiver_is_refused() {
    fuzz(&Sandbox::new(), &register(), "--waive reqest:read").expect_err(64, "did you mean `request`?");
}
