//! `Campaign::vary` and `Batches`, on a counter that loses an update only under three conditions.

use misrule::{
    Argument, Batches, BootError, Campaign, Context, Input, Operation, Setting, System, Target, Vocabulary,
    fields, system,
};

struct Counter {
    vocabulary: Vocabulary,
    batches: Batches,
    coalesces: bool,
    ignores_batches: bool,
}

#[derive(Clone, Default)]
struct Counts {
    asked: u32,
    waiting: u32,
    written: u32,
}

fields!(Counts { asked, waiting, written });

impl System for Counter {
    type Node = Counts;
    type Message = ();
    type View = Counts;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, _: &mut Context<()>) -> Result<Counts, BootError> {
        Ok(Counts::default())
    }

    fn handle(&self, node: &mut Counts, input: Input<()>, cx: &mut Context<()>) {
        if let Input::Request { operation, .. } = input {
            let adds = u32::from(self.vocabulary.operations[usize::from(operation)].name == "add");
            node.asked += adds;
            node.waiting += adds;
            if !self.ignores_batches && self.batches.defers(cx) {
                return;
            }
        }
        let waiting = std::mem::take(&mut node.waiting);
        node.written += if self.coalesces && cx.restarts() { waiting.min(1) } else { waiting };
    }

    fn view(&self, node: &Counts, out: &mut Counts) {
        out.clone_from(node);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

fn counter() -> Target {
    system("counter", |setup| {
        // A setting that the failure does not need moves its operation to another position.
        let names: &[_] = if setup.settings.is_on("pings") { &["ping", "add"] } else { &["add"] };
        let operations = names.iter().map(|name| Operation::new(name, Argument::None)).collect();
        let nodes = setup.settings.integer("nodes") as u8;
        let mut vocabulary = Vocabulary { nodes, operations, ..Vocabulary::default() };
        let batches = Batches::new(setup, &mut vocabulary);
        let coalesces = setup.settings.is_on("coalesce");
        let ignores_batches = setup.settings.is_on("ignore-batches");
        Counter { vocabulary, batches, coalesces, ignores_batches }
    })
    .invariant("adds-count", |nodes| nodes.iter().all(|node| node.asked == node.waiting + node.written))
    .target()
    .setting(Setting::integer("nodes", 1, 3, 1, ""))
    .setting(Setting::switch("pings", false, ""))
    .setting(Setting::switch("coalesce", false, ""))
    .setting(Setting::switch("ignore-batches", false, ""))
    .batches()
    .contract("no-crash")
    .survives("nodes", &["2"])
    .survives("pings", &["on"])
    .survives("coalesce", &["on"])
    .survives_contracts(&["down=any"])
    .survives_contracts(&["posix-min"])
    .steps_max(200)
}

#[test]
fn a_failure_names_the_settings_that_it_needs() {
    let campaign = Campaign::new(counter()).steps(20_000);
    let passed = campaign.clone().seed(1).vary("nodes,pings,coalesce,contract").run();
    passed.assert_ok();
    assert!(passed.to_string().contains("pairs of values ran"), "{passed}");
    for seed in 1..=6 {
        let result = campaign.clone().seed(seed).vary("all").run();
        let failure = &result.failures()[0];
        assert!(
            failure.report.contains("drawn: coalesce=on batches=on contract=down=any\n"),
            "{}",
            failure.report
        );
        assert!(
            !failure.schedule.contains("set pings") && !failure.schedule.contains("posix-min"),
            "{}",
            failure.schedule
        );
    }
}

#[test]
fn a_saved_failure_guards_the_campaigns_that_could_draw_it() {
    let directory = tempfile::tempdir().unwrap();
    let campaign = Campaign::new(counter()).seed(1).regressions(directory.path());
    let found = campaign.clone().vary("all").run();
    std::fs::create_dir(directory.path().join("counter")).unwrap();
    std::fs::write(directory.path().join("counter/saved.schedule"), &found.failures()[0].schedule).unwrap();
    let replays = |what| campaign.clone().vary(what).steps_max(1).steps(1).run().failures().len();
    assert_eq!(["all", "coalesce,batches", "coalesce,contract"].map(replays), [1, 0, 0]);
}

#[test]
fn an_adapter_that_never_defers_gets_a_warning() {
    let sound = Campaign::new(counter()).seed(1).steps(40_000);
    let ignoring = sound.clone().set("ignore-batches", "on");
    let campaigns = [
        ignoring.clone().set("batches", "on"),
        ignoring.clone().vary("batches"),
        ignoring,
        sound.vary("batches"),
    ];
    let warns = campaigns.map(|campaign| campaign.run().to_string().contains("does `handle` call `defers`?"));
    assert_eq!(warns, [true, true, false, false]);
}
