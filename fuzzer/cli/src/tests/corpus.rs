//! The coverage corpus: `fuzz --corpus`, `corpus coverage` and `corpus minimize`, over builds of one target.

use super::Sandbox;
use crate::toy_builds::{Build, FIRST};
use misrule_campaign::corpus::coverage::renamed;
use misrule_world::Rng;
use std::fs;

const FIXED: Build = Build { is_wrong: false, ..FIRST };
const RENAMED: Build = Build { names: ("Request", "timeout"), ..FIXED };
const GREETING: Build = Build { greets: true, ticks: 3, ..FIXED };

impl Sandbox {
    fn grown(&self, seed: u64, directory: &str) -> serde_json::Value {
        let line = format!(
            "fuzz lock --strategy frontier --lens shape,trace --seed {seed} --steps 2000 \
             --corpus {directory} --json"
        );
        let ran = self.on(FIXED, &line);
        assert_eq!(ran.code, 0, "{ran:?}");
        ran.json()
    }
}

fn cells(told: &serde_json::Value) -> u64 {
    told["cells"].as_object().unwrap().values().map(|count| count.as_u64().unwrap()).sum()
}

#[test]
fn a_campaign_starts_with_all_that_the_last_one_reached() {
    let sandbox = Sandbox::new();
    let first = sandbox.grown(1, "seeds");
    let files = sandbox.files("seeds");
    assert_eq!(first["corpus"]["added"], files.len());
    // Another seed: the files bring their own draws.
    let second = sandbox.grown(2, "seeds");
    assert!(second["corpus"]["points"] == cells(&first) && second["corpus"]["repaired"] == 0, "{second}");
    assert!(second["steps"].as_u64() >= Some(2_000), "seeds count toward no budget");
    assert!(files.iter().all(|(name, text)| sandbox.files("seeds")[name] == *text));
    let coverage = sandbox.on(FIXED, "corpus coverage seeds --json").json();
    assert_eq!((&coverage["points"], &coverage["lost"]), (&cells(&second).into(), &0.into()));
    assert_eq!(sandbox.on(FIXED, "regress seeds").code, 0, "they are plain schedules");
}

#[test]
fn merged_directories_are_minimized_to_a_fixed_point_with_equal_coverage() {
    let sandbox = Sandbox::new();
    for seed in 1..=3 {
        sandbox.grown(seed, &format!("all/machine-{seed}"));
    }
    let before = sandbox.on(FIXED, "corpus coverage all --json").json();
    let minimized = sandbox.on(FIXED, "corpus minimize all --per-point 1 --json").json();
    assert!(
        minimized["after"]["schedules"].as_u64() < minimized["before"]["schedules"].as_u64(),
        "{minimized}"
    );
    let after = sandbox.on(FIXED, "corpus coverage all --json").json();
    assert_eq!(
        (&after["points"], &after["schedules"]),
        (&before["points"], &minimized["after"]["schedules"])
    );
    let is_directory = |entry: std::io::Result<fs::DirEntry>| entry.unwrap().path().is_dir();
    assert!(
        fs::read_dir(sandbox.0.join("all")).unwrap().all(is_directory),
        "files stay in their directories"
    );
    let lenses = after["groups"][0]["lenses"].as_array().unwrap();
    assert!(lenses.iter().all(|lens| lens["recorded"] == lens["points"]), "{after}");
    let again = sandbox.on(FIXED, "corpus minimize all --per-point 1 --json").json();
    assert_eq!([&again["before"], &again["after"]], [&minimized["after"]; 2]);
}

#[test]
fn another_build_repairs_the_seeds_and_tells_what_is_lost() {
    for (build, lost) in [(RENAMED, true), (GREETING, true), (Build { ticks: 4, ..FIXED }, false)] {
        let sandbox = Sandbox::new();
        sandbox.on(FIXED, "fuzz lock --seed 1 --steps 3000 --set old=on --corpus seeds");
        let old = sandbox.on(FIXED, "corpus coverage seeds --json").json();
        let new = sandbox.on(build, "corpus coverage seeds --json").json();
        assert!(
            new["points"].as_u64() >= old["points"].as_u64().map(|points| points - 1),
            "{build:?}: {old} {new}"
        );
        assert!(!lost || new["groups"][0]["lost"][0]["line"].as_u64() > Some(5), "{build:?}: {new}");
        let ran = sandbox.on(build, "fuzz lock --seed 1 --steps 1 --corpus seeds --json");
        assert!(ran.code == 0 && ran.json()["corpus"]["repaired"].as_u64() > Some(0), "{ran:?}");
        assert_eq!(sandbox.on(build, "corpus minimize seeds --force").code, 0);
        let minimized = sandbox.on(build, "corpus coverage seeds --json").json();
        assert_eq!((&minimized["lost"], &minimized["groups"][0]["repaired"]), (&0.into(), &0.into()));
        assert_eq!(sandbox.on(build, "regress seeds").code, 0);
    }
}

#[test]
fn a_seed_that_fails_now_is_a_failure_with_the_seeds_own_draws() {
    let sandbox = Sandbox::new();
    let steps = "timer 1 tick\ntimer 1 tick\ndeliver 1->2 Ask 1\ndeliver 2->1 Answer 1\n\
                 timer 2 tick\ntimer 2 tick\ndeliver 2->1 Ask 1\ndeliver 1->2 Answer 1\n";
    let header = "misrule schedule 2\ntarget lock 0\ncontract fifo\nseed 77";
    sandbox.write("seeds/mine.schedule", &format!("{header}\n\n{steps}"));
    let told = sandbox.on(FIRST, "fuzz lock --seed 1 --corpus seeds --json").json();
    assert_eq!((&told["verdict"], &told["executions"]), (&"fail".into(), &0.into()));
    let path = told["failures"][0]["path"].as_str().unwrap();
    assert!(sandbox.read(path).contains("\nseed 77\n"));
    assert_eq!(sandbox.on(FIRST, &format!("replay {path}")).last("verdict"), "fail");
    for command in ["coverage", "minimize"] {
        sandbox
            .on(FIRST, &format!("corpus {command} seeds"))
            .expect_err(1, "mine.schedule fails: one-holder");
    }
    assert!(sandbox.files("seeds").contains_key("mine.schedule"));
    sandbox.write("guards/mine.schedule", &format!("{header}\nexpect pass\n\n{steps}"));
    sandbox.on(FIRST, "corpus coverage guards").expect(1);
}

#[test]
fn seeds_have_only_the_faults_of_the_campaign() {
    let sandbox = Sandbox::new();
    let fuzz = "fuzz lock --strategy random --lens trace --faults heavy --seed 1 --steps 3000 --corpus seeds";
    sandbox.on(FIXED, fuzz);
    assert!(sandbox.files("seeds").values().any(|text| text.contains("\ndrop ")));
    let told = sandbox.on(FIXED, "fuzz lock --faults none --seed 1 --steps 1 --corpus seeds --json").json();
    assert!(told["faults"].as_array().unwrap().iter().all(|fault| fault["drawn"] == 0), "{told}");
}

#[test]
fn bad_files_are_named_and_left_alone_and_the_others_are_used() {
    let sandbox = Sandbox::new();
    let first = sandbox.grown(1, "seeds");
    let header = "misrule schedule 2\ntarget lock 0\ncontract fifo\nseed 0\n";
    let bad = [
        ("empty", String::new(), "empty.schedule:1:1"),
        ("other", header.replace("lock", "stranger"), "other.schedule:2:8"),
        ("cut", format!("{header}deliver 1->"), "cut.schedule:5:"),
        ("newer", header.replace(" 2\n", " 99\n"), "newer.schedule:1:"),
    ];
    for (name, text, _) in &bad {
        sandbox.write(&format!("seeds/{name}.schedule"), text);
    }
    let test = format!("{header}expect pass\ntimer 1 tick\n");
    sandbox.write("seeds/test.schedule", &test);
    let fuzzed = sandbox.on(FIXED, "fuzz lock --lens shape,trace --steps 1 --seed 1 --corpus seeds --json");
    assert!(
        fuzzed.code == 0 && fuzzed.json()["corpus"]["points"].as_u64() >= Some(cells(&first)),
        "{fuzzed:?}"
    );
    let minimized = sandbox.on(FIXED, "corpus minimize seeds");
    assert_eq!((minimized.code, minimized.last("unused")), (65, "4"));
    for (name, text, place) in &bad {
        assert!(
            fuzzed.err.contains(place) && minimized.err.contains(place),
            "{place}: {fuzzed:?} {minimized:?}"
        );
        assert_eq!(sandbox.read(&format!("seeds/{name}.schedule")), *text);
    }
    assert_eq!(sandbox.read("seeds/test.schedule"), test);
    assert_eq!(sandbox.on(FIXED, "corpus coverage missing").code, 65);
    assert_eq!(sandbox.on(FIXED, "fuzz lock --corpus seeds/test.schedule").code, 65);
}

#[test]
fn the_regression_corpus_may_be_the_coverage_corpus_too() {
    let sandbox = Sandbox::new();
    sandbox.grown(1, "corpus/lock");
    let ran = sandbox.on(RENAMED, "fuzz lock --seed 1 --steps 1 --corpus corpus/lock");
    ran.expect_out(0, "corpus      0 schedules");
}

#[test]
fn any_choice_of_any_target_is_a_harmless_seed() {
    let (sandbox, mut rng) = (Sandbox::new(), Rng::new(1));
    let lines = [
        "deliver N->N K C",
        "drop N->N K C",
        "duplicate N->N K copy-C",
        "timer N K",
        "local N K",
        "request N K",
        "request N K C",
        "request N K kC=C->C client=N",
        "retry N client=N",
        "abandon client=N",
        "crash N keep=C",
        "crash N at=C",
        "restart N",
        "disk N sync-fails",
        "cut N->N",
        "heal N->N",
        "clog N->N",
        "unclog N->N",
        "jump N +C",
        "draw N K C",
    ];
    for file in 0..60 {
        let mut text = "misrule schedule 2\ntarget lock 0\ncontract fifo\nseed 0\n".to_owned();
        for _ in 0..40 {
            for letter in lines[rng.below(lines.len() as u32) as usize].chars().chain(['\n']) {
                let words: &[&str] = match letter {
                    'N' => &["1", "2", "1", "2", "3", "64"],
                    'K' => &["Ask", "Answer", "tick", "guess", "luck", "Gone"],
                    'C' => &["1", "1", "2", "200"],
                    _ => &[&letter.to_string()],
                };
                text.push_str(words[rng.below(words.len() as u32) as usize]);
            }
        }
        sandbox.write(&format!("seeds/{file}.schedule"), &text);
    }
    let ran = sandbox.on(FIXED, "fuzz lock --seed 1 --steps 1 --corpus seeds --json");
    assert!(ran.code == 0 && ran.json()["corpus"]["replayed"] == 60, "{ran:?}");
}

#[test]
fn minimizing_relies_on_no_link_and_spares_what_people_wrote() {
    let sandbox = Sandbox::new();
    sandbox.grown(1, "seeds");
    let points = || sandbox.on(FIXED, "corpus coverage seeds --json").json()["points"].clone();
    let (before, files) = (points(), sandbox.files("seeds"));
    for name in files.keys() {
        std::os::unix::fs::symlink(name, sandbox.0.join(format!("seeds/0-{name}"))).unwrap();
    }
    let text = files.values().next().unwrap();
    let bare: Vec<&str> = text.lines().filter_map(|line| line.split('#').next()).collect();
    let own = [
        ("seeds/copy.schedule", text.clone()),
        ("seeds/bare.schedule", bare.join("\n")),
        ("seeds/0123456789abcdef.schedule", text.clone()),
    ];
    let noted = text.replace("# lenses ", "# my story\n# lenses gone@impl,");
    sandbox.write("seeds/story.schedule", &noted);
    for (path, text) in &own {
        sandbox.write(path, text);
    }
    let held = fs::File::open(sandbox.0.join("seeds")).unwrap();
    held.lock().unwrap();
    assert_eq!(sandbox.on(FIXED, "corpus minimize seeds").code, 64);
    drop(held);
    let untouched = sandbox.files("seeds");
    let refused = sandbox.on(FIXED, "corpus minimize seeds");
    assert_eq!((refused.code, sandbox.files("seeds")), (65, untouched), "{refused:?}");
    sandbox.on(FIXED, "corpus minimize seeds --force").expect_err(0, "no lens `gone@impl`");
    assert_eq!(sandbox.read("seeds/story.schedule"), noted);
    assert!(own.iter().all(|(path, text)| sandbox.read(path) == *text));
    assert_eq!(points(), before);
}

#[test]
fn a_copy_is_none_of_the_schedules_of_a_point() {
    let sandbox = Sandbox::new();
    sandbox.grown(1, "seeds");
    let minimized = || sandbox.on(FIXED, "corpus minimize seeds --json").json()["after"].take();
    let size = minimized();
    for (name, text) in sandbox.files("seeds") {
        let copy = format!("{text}\n");
        let name = renamed(name.as_ref(), &text, &copy).unwrap();
        sandbox.write(&format!("seeds/{}", name.display()), &copy);
    }
    assert_eq!(minimized()["steps"], size["steps"]);
}
