//! The lenses `predicates` and `branches` on the targets of this repository.

use crate::common::Folder;
use misrule_testing::{Drive, Driver, FOLLOWED, open};
use misrule_world::{Choice, FaultProfile, Key, Report, Run, Target, Watch};
use std::collections::BTreeSet;

const KEYS: Watch = Watch { keys: true, conformance: false, ..FOLLOWED };
const SEED: u64 = 5;

/// The choices of one execution.
fn draw(run: &mut dyn Run, steps: u64) -> Vec<Choice> {
    let (mut choices, drive) =
        (Vec::new(), Drive { seed: SEED, steps, length: steps, watch: KEYS, also: None });
    let driven =
        Driver::new(FaultProfile::Default).drive_seen(run, drive, &mut |_, choice| choices.push(choice));
    assert_eq!(driven.violation, None);
    choices
}

/// The keys of each step.
fn walk(run: &mut dyn Run, choices: &[Choice]) -> Vec<Vec<Key>> {
    let mut report = Report::default();
    let keys = choices.iter().map(|choice| {
        run.step(*choice, &mut report);
        report.keys.clone()
    });
    keys.collect()
}

/// The facets and codes that each lens reaches in one execution.
fn cells<const N: usize>(
    target: &Target,
    contract: &str,
    lenses: [&str; N],
    steps: u64,
) -> [BTreeSet<(u8, u64)>; N] {
    let mut run = open(target, &[], contract, &lenses);
    let choices = draw(&mut *run, steps);
    run.reset(SEED, KEYS, &mut Report::default());
    let mut cells = lenses.map(|_| BTreeSet::new());
    for key in walk(&mut *run, &choices).concat() {
        cells[usize::from(key.lens)].insert((key.facet, key.code));
    }
    cells
}

#[test]
fn a_model_only_adds_cells() {
    for (target, contract) in [(misrule_raft::raft(), ""), (misrule_omnipaxos::omnipaxos(), "fifo")] {
        let lenses = ["predicates@impl", "predicates@model", "branches@model", "predicates:log:1@model"];
        let [at_impl, at_model, branches, coarse] = cells(&target, contract, lenses, 1_500);
        assert!(at_impl.len() > 20 && at_model.len() > at_impl.len(), "{}: {}", target.name, at_impl.len());
        assert!(at_impl.is_subset(&at_model) && coarse.is_subset(&at_model), "{}", target.name);
        assert!(!coarse.is_empty() && coarse.iter().all(|(facet, _)| [0, 3].contains(facet)));
        assert!(branches.iter().filter(|(facet, _)| *facet == 0).count() > 15, "{}", target.name);
    }
}

#[test]
fn a_restored_execution_reports_the_keys_of_a_replay() {
    let at_model = ["predicates@model", "branches@model"];
    let targets = [
        (misrule_small_raft::small_raft(), &["predicates@impl"][..]),
        (misrule_two_phase_commit::two_phase_commit(), &at_model),
    ];
    for (target, lenses) in targets {
        let (mut run, mut other) = (open(&target, &[], "", lenses), open(&target, &[], "", lenses));
        let choices = draw(&mut *run, 1_500);
        for cut in [30, 200, 600] {
            run.reset(SEED, KEYS, &mut Report::default());
            walk(&mut *run, &choices[..cut]);
            let snapshot = run.save().unwrap();
            let replayed = walk(&mut *run, &choices[cut..]);
            assert!(!replayed.concat().is_empty(), "{} after {cut}", target.name);
            for world in [&mut run, &mut other] {
                assert!(world.restore(&snapshot, KEYS));
                assert_eq!(walk(&mut **world, &choices[cut..]), replayed, "{} after {cut}", target.name);
            }
        }
    }
}

#[test]
fn cells_level_off() {
    let lenses = ["predicates@impl"];
    let [short] = cells(&misrule_small_raft::small_raft(), "", lenses, 5_000);
    let [long] = cells(&misrule_small_raft::small_raft(), "", lenses, 15_000);
    let (short, long) = (short.len(), long.len());
    assert!(short > 50 && long < 2 * short && long < 2_000, "{short} {long}");
}

#[test]
fn the_command_line_lists_and_picks_predicates() {
    let folder = Folder::new("predicates");
    let run = |line: &str| {
        let output = folder.run(line);
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let (kv, raft) = (run("list kv").1, run("list raft").1);
    assert!(kv.contains("predicates@impl") && kv.contains("deposed"), "{kv}");
    assert!(raft.contains("predicates@model") && raft.contains("bare-election"), "{raft}");
    let pairs = raft.lines().find(|line| line.starts_with("  pairs@")).unwrap();
    assert!(pairs.contains("the roles of two nodes"), "{raft}");
    let (code, text) = run("fuzz raft --lens predicates:guard+deposed:2 --steps 200 --seed 1");
    assert!(code == Some(0) && text.contains("predicates:guard+deposed:2@model"), "{text}");
    for (target, lens, why) in [
        ("kv --set model=off", "predicates:guard", "no predicate or class is called `guard`"),
        ("two-phase-commit", "predicates:4", "1 to 3 predicates"),
        ("redb", "predicates:2", "unknown lens `predicates:2`: predicates come from a model"),
    ] {
        let (code, text) = run(&format!("fuzz {target} --lens {lens} --steps 200"));
        assert!(code == Some(misrule::exit::USAGE.into()) && text.contains(why), "{text}");
    }
}
