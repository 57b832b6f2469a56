//! The report on the rows of an experiment.

use super::{TINY, write};
use crate::common::{Folder, text};

#[test]
#[ignore = "slow"]
fn a_report_says_what_was_found_out_and_what_is_missing() {
    let folder = Folder::new("report");
    write(&folder, "tiny.toml", TINY);
    folder.expect("experiment tiny.toml --out r --tier seconds", 0);
    let out = text(&folder.expect("report r", 0).stdout);
    for expected in [
        "missing             canary-fails: `frontier` against `random`: 0 and 0 of 3 campaigns have a \
         result; 0 were lost.",
        "not enough to tell  commit-on-first-yes: `frontier` against `random`: 3 and 3 campaigns are too \
         few for a test (",
        "comparisons=2 sooner=0 later=0 unknown=1 missing=1 campaigns=6 page=r/report.html",
    ] {
        assert!(out.contains(expected), "{expected}\n{out}");
    }
    let read = |name: &str| std::fs::read_to_string(folder.at("r").join(name)).unwrap();
    let page = read("report.html");
    for expected in [
        "Which is sooner?",
        "class=\"curve c1 d1\"",
        "class=\"missing\"",
        "misrule experiment tiny.toml --out r",
    ] {
        assert!(page.contains(expected), "{expected}");
    }
    assert!(!page.contains("http:") && !page.contains("https:") && !page.contains("<script"), "no network");
    let (cells, comparisons) = (read("cells.csv"), read("comparisons.csv"));
    assert_eq!((cells.lines().count(), comparisons.lines().count()), (5, 3));
    // The same rows make the same page, and JSON has the figures of the CSV files.
    let told = folder.json("report r --json");
    assert_eq!((read("report.html"), read("cells.csv")), (page, cells));
    assert!(told["cells"][2]["found"] == 3 && told["cells"][0]["campaigns_run"] == 0, "{told}");
    let median = told["cells"][2]["median"].to_string();
    assert!(read("cells.csv").contains(&median) && median != "null", "{median}");
    assert_eq!(folder.json("report r --against frontier --json")["comparisons"][1]["arm"], "random");
    assert!(read("report.html").contains("chosen afterwards"));
    folder.expect("report r --against pct", 64);
    folder.expect("report nowhere", 65);
}

#[test]
fn saved_rows_give_the_figures_of_their_directory() {
    let folder = Folder::new("saved-rows");
    write(&folder, "tiny.toml", &TINY.replace("campaigns = 3", "campaigns = 2"));
    folder.run("experiment tiny.toml --out r");
    let expected = folder.json("report r --json");
    assert!(expected["rates"][1]["rate_low"].is_number(), "{expected}");
    std::fs::copy(folder.at("r/rows.csv"), folder.at("r/tiny.csv")).unwrap();
    for line in ["report r/tiny.csv --json", "report r/rows.csv --experiment tiny.toml --out page --json"] {
        let told = folder.json(line);
        for field in ["registration", "rates", "bugs", "comparisons"] {
            assert_eq!(told[field], expected[field], "{field}");
        }
        let page = folder.read(told["page"].as_str().unwrap());
        assert!(page.contains("<h2>Rates</h2>") && !page.contains("may have changed"), "{page}");
    }
    write(&folder, "tiny.toml", &TINY.replace("20s", "30s"));
    assert!(text(&folder.run("report r/tiny.csv").stdout).contains("may have changed since they ran"));
    folder.expect("report r/rows.csv", 65);
}

#[test]
#[ignore = "slow"]
fn no_campaign_is_counted_twice() {
    let folder = Folder::new("twice");
    write(&folder, "tiny.toml", TINY);
    let line = "experiment tiny.toml --out r --tier seconds";
    std::fs::create_dir(folder.at("r")).unwrap();
    // Another experiment is running.
    let other = std::fs::File::create(folder.at("r/environment.jsonl")).unwrap();
    other.lock().unwrap();
    folder.expect_err(line, 64, "r: another experiment is writing to it");
    drop(other);
    folder.expect(line, 0);

    let rows = folder.read("r/results.jsonl");
    write(&folder, "r/results.jsonl", &(rows.clone() + rows.lines().next().unwrap() + "\n"));
    for line in [line, "report r"] {
        folder.expect_err(line, 65, "r/results.jsonl: line 7: campaign 1 of bug");
    }
    // Rows of nobody knows what.
    write(&folder, "r/results.jsonl", &rows);
    std::fs::remove_file(folder.at("r/environment.jsonl")).unwrap();
    folder.expect(line, 65);
}

#[test]
fn names_may_be_long() {
    let folder = Folder::new("long");
    let name = "x".repeat(70_000);
    write(&folder, "tiny.toml", &TINY.replace("tier = ", &format!("name = \"{name}\"\ntier = ")));
    let output = folder.expect("experiment tiny.toml --dry-run", 0);
    assert!(text(&output.stdout).contains(&name));
}
