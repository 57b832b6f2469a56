//! Tasks: the result of a campaign depends neither on who runs them nor on when, and a campaign goes on from
//! what is left of it.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{run, setup, two_phase_commit};
use misrule_engine::Budget;
use misrule_search::{Campaign, Checkpoint, Done, Options, Place, Snapshots, Summary, Tasks, Work};
use misrule_world::{Rng, Setup, Target};
use std::collections::BTreeMap;
use std::time::Duration;

/// What tells two campaigns apart.
type Told = (u64, u64, Vec<(String, u64, usize)>, String);

fn told(tasks: &Tasks<'_>) -> Told {
    let outcome = tasks.outcome(false);
    let failures = outcome.failures.iter();
    let failures = failures.map(|one| (one.fingerprint.to_string(), one.count, one.minimized.len()));
    let Summary { corpus_digest, executions, tally, choices, calls, mutators, .. } = &outcome.summary;
    (*corpus_digest, *executions, failures.collect(), format!("{tally:?} {choices:?} {calls:?} {mutators:?}"))
}

/// As a worker does it: all that goes in and comes out is bytes.
fn done(campaign: &Campaign<'_>, tasks: &mut Tasks<'_>, work: Work, snapshots: &mut Snapshots) -> Vec<u8> {
    let job = postcard::to_vec(&tasks.job(work).unwrap()).unwrap();
    let job: misrule_search::Job = postcard::from_bytes(&job).unwrap();
    postcard::to_vec(&job.run(campaign, snapshots, &mut ()).unwrap()).unwrap()
}

/// Runs a campaign with this many workers that finish in random order, and now and then loses all but what
/// was stored.
fn with_workers(campaign: &Campaign<'_>, workers: usize, seed: u64, kills: bool) -> Told {
    let mut rng = Rng::new(seed);
    let mut stored: BTreeMap<Work, Vec<u8>> = BTreeMap::new();
    let mut checkpoint: Option<Vec<u8>> = None;
    let mut tasks = Tasks::new(*campaign);
    let mut running = Vec::new();
    let mut snapshots: Vec<_> = (0..workers).map(|_| Snapshots::default()).collect();
    loop {
        while running.len() < workers {
            let Some(work) = tasks.next_work() else { break };
            running.push(work);
        }
        if running.is_empty() {
            return told(&tasks);
        }
        let work = running.swap_remove(rng.below(running.len() as u32) as usize);
        let bytes = done(campaign, &mut tasks, work, &mut snapshots[rng.below(workers as u32) as usize]);
        tasks.put(work, postcard::from_bytes(&bytes).unwrap(), Duration::ZERO);
        stored.insert(work, bytes);
        if rng.chance(1, 4) {
            checkpoint = tasks.checkpoint().map(|one| postcard::to_vec(&one).unwrap());
        }
        if kills && rng.chance(1, 6) {
            running.clear();
            snapshots.fill_with(Snapshots::default);
            tasks = match &checkpoint {
                Some(bytes) => Tasks::resume(*campaign, postcard::from_bytes::<Checkpoint>(bytes).unwrap()),
                None => Tasks::new(*campaign),
            };
            // In the order of names, as a folder gives them.
            for (work, bytes) in &stored {
                if !tasks.has(*work) {
                    tasks.put(*work, postcard::from_bytes::<Done>(bytes).unwrap(), Duration::ZERO);
                }
            }
        }
    }
}

fn options(executions: u64) -> Options {
    Options {
        shards: 4,
        steps_max: 300,
        minimize: Budget { stop_after_executions: 100, ..Budget::default() },
        stop_after_executions: Some(executions),
        stop_after_failures: 0,
        ..Options::default()
    }
}

fn failing(target: &Target) -> Setup {
    setup(target, &[("bug", "stale-vote-counted")], &["pairs@model", "shape"])
}

#[test]
#[ignore = "slow"]
fn workers_and_kills_do_not_change_the_result() {
    let target = two_phase_commit();
    let setup = failing(&target);
    let options = options(2_500);
    let campaign = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let alone = run(&target, &setup, &options);
    assert!(!alone.failures.is_empty() && alone.summary.executions == 2_500, "{:?}", alone.summary);
    let one = with_workers(&campaign, 1, 1, false);
    assert_eq!((one.0, one.1), (alone.summary.corpus_digest, 2_500));
    for seed in 0..4 {
        assert_eq!(with_workers(&campaign, 1 + seed as usize % 4, seed, seed % 2 == 1), one, "seed {seed}");
    }
}

#[test]
fn totals_count_tasks_that_end_out_of_order_or_are_stopped() {
    let target = two_phase_commit();
    let setup = setup(&target, &[], &["shape"]);
    let options = Options { steps_max: 20, ..options(400) };
    let campaign = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let mut tasks = Tasks::new(campaign);
    let [first, second, third] = [(); 3].map(|()| tasks.next_work().unwrap());
    for (work, is_stopped) in [(second, false), (third, true), (first, false)] {
        let before = tasks.totals();
        let bytes = done(&campaign, &mut tasks, work, &mut Snapshots::default());
        let Ok(Done::Task(mut result)) = postcard::from_bytes(&bytes) else { panic!("not a task") };
        result.is_stopped = is_stopped;
        tasks.put(work, Done::Task(result), Duration::ZERO);
        let summary = tasks.outcome(true).summary;
        assert!(tasks.totals() > before);
        assert_eq!(tasks.totals(), (summary.executions, summary.steps));
    }
}

#[test]
#[ignore = "slow"]
fn workers_do_not_change_a_guided_campaign_with_or_without_snapshots() {
    let target = misrule_kv::kv();
    let setup = setup(&target, &[], &["delivery@impl", "shape"]);
    for (guidance, replays) in [("frontier", false), ("frontier-without-snapshots", true)] {
        let options = Options { guidance: guidance.to_owned(), shards: 2, steps_max: 100, ..options(300) };
        let campaign = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
        let alone = run(&target, &setup, &options).summary;
        assert_eq!(alone.steps_returning > 0, replays, "{guidance}");
        let one = with_workers(&campaign, 1, 1, false);
        let three = with_workers(&campaign, 3, 2, true);
        assert_eq!((one.0, &one), (alone.corpus_digest, &three), "{guidance}");
    }
}

#[test]
fn a_campaign_ends_with_the_first_failure_in_the_order_of_tasks() {
    let target = two_phase_commit();
    let setup = failing(&target);
    let options = Options { stop_after_failures: 1, ..options(100_000) };
    let campaign = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let one = with_workers(&campaign, 1, 1, false);
    assert!(one.1 < 100_000 && one.2.len() == 1, "{one:?}");
    for workers in 2..=4 {
        assert_eq!(with_workers(&campaign, workers, 7, false), one);
    }
}

#[test]
fn no_worker_waits_for_the_slowest() {
    let target = two_phase_commit();
    let setup = setup(&target, &[], &["pairs@model"]);
    let options = options(100_000);
    let campaign = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let mut tasks = Tasks::new(campaign);
    let first: Vec<Work> = std::iter::from_fn(|| tasks.next_work()).collect();
    let place = |generation, shard| Work::Task(Place { generation, shard });
    assert_eq!(first, (0..4).map(|shard| place(1, shard)).collect::<Vec<_>>());
    // Shard 0 still runs; the others begin the next generation, and then wait.
    for work in &first[1..] {
        let bytes = done(&campaign, &mut tasks, *work, &mut Snapshots::default());
        tasks.put(*work, postcard::from_bytes(&bytes).unwrap(), Duration::ZERO);
    }
    let second: Vec<Work> = std::iter::from_fn(|| tasks.next_work()).collect();
    assert_eq!(second, (1..4).map(|shard| place(2, shard)).collect::<Vec<_>>());
    assert_eq!(tasks.next_place(), Place { generation: 1, shard: 0 });
}

/// A campaign near its limit has no checkpoint, so short campaigns resume from their stored results alone.
#[test]
#[ignore = "slow"]
fn a_checkpoint_resumes_to_the_same_result() {
    let target = two_phase_commit();
    let setup = setup(&target, &[], &["shape"]);
    let options = Options { shards: 1, steps_max: 10, ..options(20_000) };
    let campaign = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let mut tasks = Tasks::new(campaign);
    let mut stored = Vec::new();
    let mut last_checkpoint = None;
    while let Some(work) = tasks.next_work() {
        let bytes = done(&campaign, &mut tasks, work, &mut Snapshots::default());
        tasks.put(work, postcard::from_bytes(&bytes).unwrap(), Duration::ZERO);
        stored.push((work, bytes));
        last_checkpoint = tasks.checkpoint().or(last_checkpoint);
    }
    let bytes = postcard::to_vec(&last_checkpoint.unwrap()).unwrap();
    let mut resumed = Tasks::resume(campaign, postcard::from_bytes(&bytes).unwrap());
    assert!(resumed.totals().0 > 0, "the checkpoint holds executions");
    for (work, bytes) in &stored {
        if !resumed.has(*work) {
            resumed.put(*work, postcard::from_bytes(bytes).unwrap(), Duration::ZERO);
        }
    }
    assert_eq!(told(&resumed), told(&tasks));
}
