//! Checks that the samplers can draw each step of the failing schedules in this repository.

use misrule_engine::ChoiceGenerator;
use misrule_engine::sampler::arbitrary;
use misrule_world::text::{parse_body, parse_header};
use misrule_world::{
    Argument, Choice, Effect, Enabled, Expectation, FaultProfile, Keep, Keyed, Report, Rng, Target, Watch,
};
use std::path::{Path, PathBuf};

const FOLDERS: [&str; 4] = ["adapters/tests/planted", "adapters/tests/checkers", "corpus", "trophies"];
/// A crash point late in a long call has a chance of about one in 100,000.
const DRAWS_MAX: u32 = 3_000_000;

/// Replays each failing schedule of the target, and draws choices before each step until one equals that
/// step.
///
/// # Panics
/// If a step is never drawn, or the target has no failing schedule.
pub fn assert_drawable(target: &Target) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut steps = 0;
    let mut missed = Vec::new();
    for path in FOLDERS.iter().flat_map(|folder| schedules(&root.join(folder))) {
        let text = std::fs::read_to_string(&path).expect("the file was listed");
        let (header, body) =
            parse_header(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        if header.target != target.name
            || header.version != target.version
            || !matches!(header.expect, Expectation::Fail { .. })
        {
            continue;
        }
        let settings: Vec<_> = header.settings.iter().map(|(name, value)| (&**name, &**value)).collect();
        let mut run = crate::open(target, &settings, &header.contract, &[]);
        let file = parse_body(header, body, run.vocabulary())
            .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        misrule_engine::apart(&mut *run, |run| {
            let mut report = Report::default();
            run.reset(file.header.seed, Watch::default(), &mut report);
            for (choice, line) in file.schedule.choices.iter().zip(&file.lines) {
                let before = run.enabled().clone();
                run.step(*choice, &mut report);
                // The world does not step a liveness phase.
                if report.effect == Effect::Applied {
                    steps += 1;
                    missed
                        .extend((!is_drawn(*choice, &before)).then(|| format!("{}:{line}", path.display())));
                }
            }
        });
    }
    assert!(steps > 0, "{} has no failing schedule", target.name);
    assert!(missed.is_empty(), "no sampler draws these steps: {missed:#?}");
}

fn schedules(path: &Path) -> Vec<PathBuf> {
    if path.is_file() || path.ends_with("target") {
        let is_schedule = path.extension().is_some_and(|it| it == "schedule");
        return Vec::from_iter(is_schedule.then(|| path.to_owned()));
    }
    let entries = std::fs::read_dir(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    entries.flatten().flat_map(|entry| schedules(&entry.path())).collect()
}

fn is_drawn(wanted: Choice, enabled: &Enabled) -> bool {
    let mut rng = Rng::new(1);
    let mut generator = ChoiceGenerator::new(FaultProfile::Default);
    (0..DRAWS_MAX).any(|_| {
        generator.reset(enabled, &mut rng);
        arbitrary(wanted.kind(), &mut generator, enabled, &mut rng)
            .is_some_and(|drawn| essence(drawn, enabled) == essence(wanted, enabled))
    })
}

/// The choice without the arguments that have too many equivalent values to wait for one: the client and the
/// fresh value of a request, and the units that a crash keeps. The tests of `draw_keep` cover the last.
fn essence(mut choice: Choice, enabled: &Enabled) -> Choice {
    match &mut choice {
        Choice::Crash { keep, .. } | Choice::CrashAt { keep, .. } => *keep = Keep::NONE,
        Choice::Request { operation, argument, client, .. } => {
            *client = 0;
            *argument = match enabled.operations[usize::from(*operation)].1 {
                Argument::Fresh => 0,
                Argument::Keyed { .. } => Keyed::of(*argument).key.into(),
                _ => *argument,
            };
        }
        _ => {}
    }
    choice
}
