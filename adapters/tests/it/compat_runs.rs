//! Run folders and coverage corpora of earlier releases open.

use crate::common::{Folder, json, text};
use crate::compat::unpack;
use std::fs;

#[test]
#[ignore = "slow"]
fn every_command_opens_a_run_folder_of_each_release() {
    let releases = [
        ("fe8df99", "15c9efe1", 7),
        ("0101add", "193df816", 1),
        ("b62cabf", "193df816", 1),
        ("aff9d82", "193df816", 2),
        ("7a93cb2", "193df816", 2),
        ("fc500408", "193df816", 2),
    ];
    for (release, id, executions) in releases {
        let folder = Folder::new(&format!("run-{release}"));
        let files = unpack(&format!("{release}/run.txt"), &folder);
        let run = files.keys().find_map(|name| name.strip_suffix("/manifest.json")).unwrap();
        let ran = |line: &str, code| folder.expect(line, code);
        let open = || {
            let replay = json(&ran(&format!("replay {id} --json"), 1));
            assert!(replay["verdict"] == "fail" && replay["property"] == "leader-has-committed", "{replay}");
            assert!(text(&ran(&format!("show {id}"), 0).stdout).contains("RequestVote"));
            // So few executions say nothing about a lens.
            assert_eq!(json(&ran(&format!("lens {run} --json"), 2))["runs"][0]["executions"], executions);
            let status = json(&ran(&format!("status {run} --json"), 0));
            assert!(status["executions"] == executions && status["failures"][0]["id"] == id, "{status}");
            ran(&format!("plot {run}"), 0);
            let page = fs::read_to_string(folder.at(run).join("report.html")).unwrap();
            assert!(page.contains("1 failure") && page.contains("cause: "), "{release}");
        };
        open();
        let kept = json(&ran(&format!("keep {id} --json"), 0));
        let kept = folder.read(kept["file"].as_str().unwrap());
        assert!(!kept.contains("# Breaks"), "the comment is the failure's message: {kept}");
        ran("regress", 0);
        let outcomes = &json(&ran(&format!("migrate {run} --json"), 0))["outcomes"];
        assert_eq!(outcomes["migrated"], 2, "{release}: {outcomes}");
        open();
    }
}

#[test]
fn a_coverage_corpus_of_each_release_reaches_all_its_points_and_seeds_a_campaign() {
    for (release, schedules, points) in
        [("b62cabf", 8, 128), ("aff9d82", 11, 114), ("7a93cb2", 8, 128), ("fc500408", 8, 142)]
    {
        let folder = Folder::new(&format!("seeds-{release}"));
        let files = unpack(&format!("{release}/seeds.txt"), &folder);
        let coverage = folder.json("corpus coverage seeds --json");
        assert_eq!(
            [&coverage["schedules"], &coverage["points"], &coverage["lost"]],
            [schedules, points, 0],
            "{coverage}"
        );
        let fuzz = "fuzz two-phase-commit --strategy frontier --seed 2 --steps 3000 --workers 0 \
            --corpus seeds --json";
        let campaign = folder.json(fuzz);
        assert_eq!(campaign["corpus"]["replayed"], schedules, "{campaign}");
        for (name, text) in files {
            assert_eq!(folder.read(&name), text, "{name}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_bugs_the_scenario_and_the_campaign_of_fc500408_keep_their_meaning() {
    let folder = Folder::new("bugs-fc500408");
    unpack("fc500408/bugs.txt", &folder);
    for _ in 0..2 {
        let regress = folder.run("regress");
        assert!(text(&regress.stdout).contains("fails_as_recorded=1 passes_as_recorded=2"), "{regress:?}");
        // This campaign has keys and a lens that today's command line lacks.
        let campaign =
            folder.expect("fuzz nightly --set bug=ignore-no-vote --seed 1 --steps 5000 --allow-known", 0);
        assert!(text(&campaign.stdout).contains("ignore-no-vote: ongoing, found"), "{campaign:?}");
        folder.expect("migrate corpus", 0);
    }
}
