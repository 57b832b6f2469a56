//! C programs under the tracer.

#![cfg(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable)))]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use misrule_tracer::{Cause, Clock, End, Identity, Inexact, Step, Stepped, Traced};
use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

/// Each test has a binary of its own, since they run in parallel.
fn built(source: &str, test: &str, flags: &[&str]) -> String {
    let program = format!("{}/{test}", env!("CARGO_TARGET_TMPDIR"));
    let source = format!("{}/tests/{source}.c", env!("CARGO_MANIFEST_DIR"));
    assert!(
        Command::new("gcc")
            .args([&source, "-pthread", "-o", &program])
            .args(flags)
            .status()
            .unwrap()
            .success()
    );
    program
}

fn input(text: &str) -> Step {
    Step::of(Cause::Input(text.into()))
}

fn run(traced: &mut Traced, step: Step) -> (String, Stepped) {
    let stepped = traced.step(step, &|| false).unwrap();
    (String::from_utf8(stepped.output.clone()).unwrap(), stepped)
}

/// With what it has printed at its start.
fn started(program: &str, seed: u64) -> (Traced, String) {
    let identity = Identity { seed, number: seed as u32, ..Identity::default() };
    let mut traced =
        Traced::start(misrule_tracer::command(program), &Clock::new(seed).unwrap(), identity).unwrap();
    let (text, stepped) = run(&mut traced, input(""));
    assert_eq!((stepped.end, stepped.inexact), (None, None), "{text}");
    (traced, text)
}

#[test]
#[ignore = "slow"]
fn every_wait_ends_at_its_simulated_deadline() {
    assert!(misrule_tracer::is_available().unwrap());
    for flags in [&[][..], &["-static"]] {
        let program = built("waits", "waits", flags);
        for order in [None, Some(0), Some(1), Some(2)] {
            let clock = Clock::new(0).unwrap();
            let mut traced =
                Traced::start(misrule_tracer::command(&program), &clock, Identity::default()).unwrap();
            let (mut text, mut stepped) = run(&mut traced, input(""));
            while let Some(due) = stepped.due {
                clock.advance_to(due);
                let (more, next) = run(&mut traced, Step { order, ..Step::of(Cause::Time) });
                text += &more;
                stepped = next;
            }
            assert_eq!((text.as_str(), stepped.inexact), ("done\n", None), "{order:?}: {stepped:?}");
            assert!(clock.now() > Duration::from_secs(1_000));
        }
    }
}

#[test]
fn the_seed_decides_all_that_is_random() {
    for flag in ["-pie", "-static-pie"] {
        let program = built("chance", "seeded", &["-fPIE", flag]);
        let [first, again, other] = [1, 1, 2].map(|seed| started(&program, seed).1);
        assert_eq!((&first, first.lines().count()), (&again, 14));
        for (one, other) in first.lines().zip(other.lines()) {
            assert_eq!(one == other, one.starts_with("same"), "{one}, {other}");
        }
    }
}

#[test]
fn threads_race_only_if_a_step_says_how() {
    let program = built("chance", "races", &[]);
    let sums = |order| run(&mut started(&program, 1).0, Step { order, ..input("\n\n") }).0;
    assert_eq!(sums(None), "1\n2\n");
    let all: Vec<String> = (0..30).map(Some).map(sums).collect();
    assert!(all.contains(&"1\n1\n".to_owned()) && all.contains(&"1\n2\n".to_owned()), "{all:?}");
    assert_eq!(all, (0..30).map(Some).map(sums).collect::<Vec<_>>());

    let held = |call| {
        let (mut traced, _) = started(&program, 1);
        let steps = [Step { hold: Some(call), ..input("\n") }, input("\n"), Step::of(Cause::Release)];
        steps.map(|step| run(&mut traced, step).0)
    };
    let all: BTreeSet<_> = (0..8).map(held).collect();
    assert!(all.contains(&["", "1\n", "1\n"].map(str::to_owned)), "{all:?}");
    assert!(all.iter().all(|texts| texts.concat().lines().count() == 2), "{all:?}");
}

#[test]
fn a_thread_that_spins_is_paused_and_then_nothing_is_exact() {
    let program = built("chance", "spins", &[]);
    let brief =
        |text| Step { slice: Duration::from_millis(5), busy_max: Duration::from_millis(50), ..input(text) };
    let (mut traced, _) = started(&program, 1);
    let (_, stepped) = run(&mut traced, brief("s"));
    assert_eq!((stepped.has_spun, stepped.inexact, stepped.end), (true, Some(Inexact::Spin), None));
    assert_eq!(run(&mut traced, brief("\n")).1.end, Some(End::Busy));
    let (mut traced, _) = started(&program, 1);
    let stepped = traced.step(input("s"), &|| true).unwrap();
    assert_eq!((stepped.end, stepped.inexact), (Some(End::Canceled), None));
}

#[test]
#[ignore = "slow"]
fn nightly_a_loop_of_calls_is_paused_exactly_and_hangs_only_after_its_time() {
    let program = built("chance", "loops", &[]);
    for letter in ["y", "r"] {
        let (mut traced, _) = started(&program, 1);
        let (_, stepped) = run(&mut traced, input(letter));
        assert!(stepped.due.is_some() && (stepped.inexact, stepped.end) == (None, None), "{stepped:?}");
        let brief = Step { busy_max: Duration::from_millis(5), ..input("\n") };
        assert_eq!(run(&mut traced, brief).1.end, Some(End::Busy));
    }
}

#[test]
fn a_step_ends_though_each_nap_starts_another_thread() {
    let (_, stepped) = run(&mut started(&built("chance", "chains", &[]), 1).0, input("c"));
    assert!(stepped.due.is_some() && (stepped.inexact, stepped.end) == (None, None), "{stepped:?}");
}

#[test]
#[ignore = "slow"]
fn nightly_only_a_thread_that_polls_rests_longer_after_a_silence() {
    let program = built("chance", "rests", &[]);
    for (letter, polls_steadily, is_urgent, milliseconds) in
        [("y", false, false, 50), ("y", true, false, 10), ("y", false, true, 10), ("r", false, false, 10)]
    {
        let clock = Clock::new(0).unwrap();
        let identity = Identity { polls_steadily, ..Identity::default() };
        let mut traced = Traced::start(misrule_tracer::command(&program), &clock, identity).unwrap();
        run(&mut traced, input(letter));
        clock.advance_to(clock.now() + Duration::from_secs(10));
        let (_, stepped) = run(&mut traced, Step { is_urgent, ..Step::of(Cause::Time) });
        assert_eq!(stepped.due, Some(clock.now() + Duration::from_millis(milliseconds)), "{letter}");
    }
}

/// All that a program does in its first two steps. `between` runs after the first.
fn story(mut traced: Traced, clock: &Clock, order: Option<u64>, between: impl FnOnce(&mut Traced)) -> String {
    let first = run(&mut traced, input(""));
    between(&mut traced);
    // It leaves most of this unread.
    let second = run(&mut traced, Step { order, ..input(&"\n".repeat(9_000)) });
    assert!(second.0.ends_with("done\n"), "{second:?}");
    format!("{first:?} {second:?} {:?}", clock.now())
}

#[test]
fn a_copy_does_what_a_fresh_start_does() {
    let program = built("copied", "copies", &[]);
    let identity = Identity::default();
    let start = |clock: &Clock| Traced::start(misrule_tracer::command(&program), clock, identity).unwrap();
    let clocks = || [(); 2].map(|()| Clock::new(1).unwrap());
    let mut image = None;
    let [one, other] = clocks();
    let original = story(start(&one), &one, None, |traced| image = traced.image());
    assert_eq!(original, story(start(&other), &other, None, |_| {}));
    let image = image.unwrap();
    for order in [None].into_iter().chain((0..12).map(Some)) {
        let [one, other] = clocks();
        let copy = image.start(&one, identity, b"").unwrap();
        assert!(image.start(&other, identity, b"").is_none(), "only one runs at a time");
        assert_eq!(story(copy, &one, order, |_| {}), story(start(&other), &other, order, |_| {}));
    }
    for (date, seed, input) in [(2, 0, ""), (1, 1, ""), (1, 0, "x")] {
        let identity = Identity { seed, ..identity };
        assert!(image.start(&Clock::new(date).unwrap(), identity, input.as_bytes()).is_none());
    }
}

#[test]
fn a_program_that_cannot_be_copied_goes_on_as_it_would() {
    let program = built("copied", "uncopied", &[]);
    for how in [
        "child",
        "zombie",
        "shared",
        "write",
        "remove",
        "lock",
        "socket",
        "unread",
        "semaphore",
        "range",
        "mode",
        "reaper",
    ] {
        let [asked, unasked] = [true, false].map(|asks| {
            let mut command = misrule_tracer::command(&program);
            command.arg(how);
            let clock = Clock::new(1).unwrap();
            let traced = Traced::start(command, &clock, Identity::default()).unwrap();
            story(traced, &clock, None, |traced| assert!(!asks || traced.image().is_none(), "{how}"))
        });
        assert_eq!(asked, unasked, "{how}");
    }
}

#[test]
fn a_core_file_has_the_memory_and_changes_nothing() {
    let program = built("copied", "dumped", &[]);
    let [dumped, plain] = [true, false].map(|dumps| {
        let mut command = misrule_tracer::command(&program);
        command.env("MARK", "on the stack");
        let clock = Clock::new(1).unwrap();
        story(Traced::start(command, &clock, Identity::default()).unwrap(), &clock, None, |traced| {
            if dumps {
                let [core] = &traced.cores().unwrap()[..] else { panic!("it has one process") };
                assert_eq!(
                    object::Object::kind(&object::File::parse(&*core.bytes).unwrap()),
                    object::ObjectKind::Core
                );
                assert!(String::from_utf8_lossy(&core.bytes).contains("MARK=on the stack"));
            }
        })
    });
    assert_eq!(dumped, plain);
}
