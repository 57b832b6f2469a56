//! Every mutator changes what is executed.

use crate::common::{setup, two_phase_commit};
use misrule_engine::{
    ChoiceGenerator, Execution, IfDisabled, Mode, TailChooser, Unwatched, execute, execute_explicit,
};
use misrule_search::{MUTATORS, MutationContext};
use misrule_world::{Choice, ChoiceKind, FaultKind, FaultProfile, Report, Rng, Run, Schedule, Tail, Watch};

const MODE: Mode = Mode {
    seed: 1,
    watch: Watch { keys: false, model: false, conformance: false, trace: false },
    if_disabled: IfDisabled::Repair,
};

/// Executes `choices` and a tail of 20 drawn steps, as a campaign does with a mutant.
fn executed(run: &mut dyn Run, choices: &[Choice], tail: u32) -> Vec<Choice> {
    let tail = Schedule {
        choices: Vec::new(),
        tail: Some(Tail { seed: 9, steps: tail, faults: FaultProfile::Default }),
    };
    let mut chooser = TailChooser::of(&tail).expect("the schedule has a tail");
    let mut execution = Execution::default();
    execute(run, MODE, choices, Some(&mut chooser), &mut Unwatched, &mut Report::default(), &mut execution);
    execution.choices
}

fn random_schedule(run: &mut dyn Run, seed: u64, faults: FaultProfile) -> Vec<Choice> {
    let mut rng = Rng::new(seed);
    let mut generator = ChoiceGenerator::new(faults);
    let mut report = Report::default();
    run.reset(1, Watch::default(), &mut report);
    generator.reset(run.enabled(), &mut rng);
    let mut choices = Vec::new();
    while choices.len() < 150 {
        let choice = generator.pick(run.enabled(), &mut rng).expect("something can happen");
        run.step(choice, &mut report);
        choices.push(report.choice);
    }
    choices
}

#[test]
fn every_mutator_changes_most_executions() {
    let target = two_phase_commit();
    let setup = setup(&target, &[], &[]);
    let mut run = target.open(&setup).unwrap();
    let contract = run.enabled().contract;
    for (name, mutate) in MUTATORS {
        let mut changed = 0;
        for seed in 0..100 {
            let original = random_schedule(&mut *run, seed, FaultProfile::Default);
            let other = random_schedule(&mut *run, seed + 1_000, FaultProfile::Default);
            let cells = [10, 60, 120];
            let enabled = run.enabled();
            let context = MutationContext {
                nodes: enabled.nodes,
                clients: enabled.clients,
                contract,
                faults: FaultProfile::Default,
                cells: &cells,
                other: (&other, &cells),
            };
            let mut mutant = original.clone();
            if !mutate(&mut mutant, &context, &mut Rng::new(seed)) {
                continue;
            }
            let mut execution = Execution::default();
            execute_explicit(&mut *run, MODE, &original, &mut execution);
            let before = execution.choices.clone();
            changed += u32::from(executed(&mut *run, &mutant, 20) != before);
        }
        assert!(changed >= 90, "{name} changed {changed} of 100 executions");
    }
}

/// Of a schedule without faults, mutants have only those faults that the profile draws and the contract
/// allows; and each of those that mutators know, where the profile draws nothing else.
#[test]
#[ignore = "slow"]
fn nightly_mutators_insert_only_faults_that_are_drawn_and_allowed() {
    let target = two_phase_commit();
    let none = FaultProfile::None.weights(&mut Rng::new(0));
    let single = FaultKind::all().map(|kind| FaultProfile::of(none.with(kind, 100)));
    for contract in ["reorder", "reorder+loss+dup"] {
        let mut run = target.open(&target.setup(&[], contract, &[]).unwrap()).unwrap();
        let enabled = run.enabled().clone();
        for faults in single.clone().chain([FaultProfile::None]) {
            let mut inserted = [false; ChoiceKind::COUNT];
            for (seed, (_, mutate)) in (0..200).zip(MUTATORS.iter().cycle()) {
                let mut mutant = random_schedule(&mut *run, seed, FaultProfile::None);
                let other = random_schedule(&mut *run, seed + 1_000, FaultProfile::None);
                let context = MutationContext {
                    nodes: enabled.nodes,
                    clients: enabled.clients,
                    contract: enabled.contract,
                    faults,
                    cells: &[10, 60, 120],
                    other: (&other, &[10, 60, 120]),
                };
                mutate(&mut mutant, &context, &mut Rng::new(seed));
                for choice in &mutant {
                    inserted[choice.kind() as usize] = true;
                }
            }
            for (kind, word) in
                ChoiceKind::all().filter(|kind| kind.is_fault()).map(|kind| (kind, kind.word()))
            {
                let begins = !matches!(
                    kind,
                    ChoiceKind::Disk | ChoiceKind::Restart | ChoiceKind::Heal | ChoiceKind::Unclog
                );
                let expected = faults.draws(kind) && enabled.contract.allows(kind);
                if begins || !expected {
                    assert_eq!(inserted[kind as usize], expected, "{word} with {faults} over {contract}");
                }
            }
        }
    }
}

#[test]
fn mutants_ask_again_and_give_up() {
    let target = two_phase_commit();
    let mut run = target.open(&setup(&target, &[], &[])).expect("a valid setup");
    let choices = random_schedule(&mut *run, 1, FaultProfile::None);
    let (_, mutate) = MUTATORS.iter().find(|(name, _)| *name == "insert-fault").expect("a mutator");
    for (clients, expected) in [(4, true), (0, false)] {
        let mut inserted = [0, 0];
        for seed in 0..400 {
            let contract = run.enabled().contract;
            let faults = FaultProfile::Default;
            let context =
                MutationContext { nodes: 2, clients, contract, faults, cells: &[], other: (&[], &[]) };
            let mut mutant = choices.clone();
            if mutate(&mut mutant, &context, &mut Rng::new(seed)) {
                let count = |of: &[Choice], kind| of.iter().filter(|choice| choice.kind() == kind).count();
                for (at, kind) in [ChoiceKind::Retry, ChoiceKind::Abandon].into_iter().enumerate() {
                    inserted[at] += count(&mutant, kind) - count(&choices, kind);
                }
            }
        }
        assert_eq!(inserted.map(|count| count > 10), [expected; 2], "{inserted:?}");
    }
}
