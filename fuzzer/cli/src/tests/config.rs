//! Named campaigns of `misrule.toml`: what they become, where values come from, and what is refused.

use super::{Ran, Sandbox, other};
use crate::toy::toy;
use misrule_world::Rng;
use serde_json::{Value, json};

const NIGHTLY: &str = r#"# Every night.
[nightly]
target = "toy"
executions = 1e3
stop-after = 0
set = ["safe=on", "bound=7"]
quiet = true
strict = false

["on a seed"]
target = "toy"
seed = 5
"#;

/// A directory with that `misrule.toml`.
fn with(file: &str) -> Sandbox {
    Sandbox::with("misrule.toml", file)
}

/// A text in each encoding, and with each line ending.
pub(super) fn saved_in_many_ways(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    vec![
        ("UTF-16 LE", windows.encode_utf16().flat_map(u16::to_le_bytes).collect()),
        ("UTF-16 BE", windows.encode_utf16().flat_map(u16::to_be_bytes).collect()),
        ("BOM and CRLF", windows.into()),
        ("CR", text.replace('\n', "\r").into()),
        ("blank lines", format!("\n \n{}", text.replace('\n', "\n\t\r\n")).into()),
    ]
}

/// The printed options without their origins.
fn values(ran: &Ran) -> Vec<(String, Value)> {
    let object = ran.json();
    let options = object.as_object().unwrap().iter();
    options.map(|(name, option)| (name.clone(), option["value"].clone())).collect()
}

#[test]
fn a_campaign_runs_with_its_options_unless_flags_replace_them() {
    let sandbox = with(NIGHTLY);
    let ran = sandbox.run("fuzz nightly --executions 3 --set safe=on --out out");
    assert_eq!((ran.code, ran.err.as_str()), (0, ""), "{ran:?}");
    let manifest: Value = serde_json::from_str(&sandbox.read("out/manifest.json")).unwrap();
    assert_eq!((&manifest["target"], &manifest["stop_after_failures"]), (&json!("toy"), &json!(0)));
    assert_eq!(manifest["stop_after_executions"], 3, "the flag wins");
    assert_eq!(manifest["settings"]["safe"], "on");
    assert_ne!(manifest["settings"]["bound"], "7", "a list replaces the list of the file");
    assert_eq!(sandbox.run("fuzz toy --executions 3 --set safe=on").code, 0, "targets keep their names");
}

#[test]
fn the_command_line_replaces_single_settings_of_a_table() {
    let sandbox = with(
        "[one]\ntarget = 'toy'\n[one.set]\nsafe = 'on'\nbound = 7\n[two]\ntarget = 'toy'\nset.bonud = 7\n",
    );
    let ran = sandbox.run("fuzz one --set bound=6 --print-config --json");
    assert_eq!(ran.json()["set"]["value"], json!(["bound=6", "safe=on"]));
    assert_eq!(ran.json()["set"]["from"], "command line and misrule.toml:3");
    let ran = sandbox.run("fuzz two");
    assert!(ran.code == 65 && ran.err.contains("misrule.toml:8:5") && ran.err.contains("`bound`"), "{ran:?}");
    let ran = with("[one]\ntarget = 'toy'\nset.bound = [7]\n").run("fuzz one");
    ran.expect_err(65, "write a list as one string");
}

#[test]
fn each_value_is_printed_with_its_origin() {
    let sandbox = with(NIGHTLY);
    let line = "fuzz nightly --print-config --set bound=9 --set safe=on --time 5s";
    let object = sandbox.run(&format!("{line} --json")).json();
    for (name, value, from) in [
        ("target", json!("toy"), "misrule.toml:3"),
        ("executions", json!("1e3"), "misrule.toml:4"),
        ("stop-after", json!(0), "misrule.toml:5"),
        ("set", json!(["bound=9", "safe=on"]), "command line"),
        ("quiet", json!(true), "misrule.toml:7"),
        ("strict", json!(false), "misrule.toml:8"),
        ("time", json!("5s"), "command line"),
        ("faults", json!("default"), "default"),
        ("no-minimize", json!(false), "default"),
        ("until", json!([]), "default"),
        ("seed", Value::Null, "default"),
    ] {
        assert_eq!(object[name], json!({ "value": value, "from": from }), "{name}");
    }
    let ran = sandbox.run(line);
    ran.expect(0);
    let lines: Vec<String> =
        ran.out.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    assert_eq!((&*lines[0], &*lines[1]), ("[nightly]", "target = \"toy\" # misrule.toml:3"));
    for line in ["set = [\"bound=9\", \"safe=on\"] # command line", "stop-after = 0 # misrule.toml:5"] {
        assert!(lines.iter().any(|known| known == line), "{line}: {}", ran.out);
    }
    assert!(lines.last().unwrap().starts_with("# not set: strategy, lens, contract, seed"), "{}", ran.out);
    assert!(!sandbox.0.join("runs").exists(), "nothing runs");
}

#[test]
fn options_of_a_target_are_printed_too() {
    let sandbox = Sandbox::new();
    let ran = sandbox.run("fuzz toy --print-config --contract a\u{9b}\"b");
    assert!(ran.code == 0 && ran.out.starts_with("[my-campaign]\ntarget = \"toy\""), "{ran:?}");
    sandbox.write("misrule.toml", &ran.out);
    let ran = sandbox.run("fuzz my-campaign --print-config --json");
    assert_eq!(ran.json()["contract"], json!({ "value": "a\u{9b}\"b", "from": "misrule.toml:3" }));
}

#[test]
fn a_campaign_that_is_wrong_exits_with_65_and_a_position() {
    for (from, to, says) in [
        ("[nightly]", "[nightly", "2:9: "),
        (
            "# Every night.",
            "time = 3",
            "1:1: `time` is not in a campaign; put it below a line like [nightly]",
        ),
        (
            "executions",
            "exections",
            "4:1: unknown key `exections` (did you mean `executions`?); known: target",
        ),
        ("quiet = true", "print-config = true", "7:1: `print-config` works only on the command line"),
        ("quiet = true", "resume = \"x\"", "7:1: "),
        ("quiet = true", "help = true", "7:1: `help` works only on the command line"),
        ("quiet = true", "quiet = \"yes\"", "7:9: `quiet` must be true or false"),
        ("1e3", "true", "4:14: `executions` must be a string or a number"),
        ("1e3", "[1, 2]", "4:14: `executions` must be a string or a number"),
        ("1e3", "1.5", "4:14: invalid value '1.5' for '--executions <N>': `1.5` is not a count"),
        ("\"bound=7\"", "7", "6:19: invalid value '7' for '--set <KEY=VALUE>': `7` is not KEY=VALUE"),
        ("\"bound=7\"", "[7]", "6:19: `set` must be a list of strings"),
        ("quiet = true", "recovery = \"no\"", "7:12: invalid value 'no' for '--liveness <WHEN>'"),
        ("\"toy\"", "\"tooy\"", "3:10: unknown target `tooy` (did you mean `toy`?)"),
    ] {
        let sandbox = with(&NIGHTLY.replacen(from, to, 1));
        let ran = sandbox.run("fuzz nightly");
        ran.expect_err(65, &format!("error: misrule.toml:{says}"));
        assert!(ran.out.is_empty() && !ran.err.contains("try '--help'"), "{to}: {ran:?}");
    }
    let ran = with("[any]\ntime = \"1s\"").run_with(&[toy(), other("broken")], "fuzz any");
    assert!(ran.err.contains("misrule.toml:1:2: which target? There are: toy, broken"), "{ran:?}");
}

#[test]
fn names_of_campaigns_and_targets_must_differ() {
    let text = "misrule.toml:1:2: `toy` is also the name of a target; rename this campaign";
    for command in ["fuzz", "check", "audit", "list", "crash-states --schedule a", "explore", "experiment"] {
        with("[toy]\ntime = \"1s\"").run(&format!("{command} toy")).expect_err(65, text);
    }
}

#[test]
fn unknown_names_list_targets_and_campaigns() {
    let ran = with(NIGHTLY).run("fuzz nihgtly");
    let text =
        "unknown target or campaign `nihgtly` (did you mean `nightly`?); known: toy, nightly, on a seed";
    assert!(with("").run("fuzz nightly").err.contains("misrule.toml has no campaigns; unknown target"));
    ran.expect_err(64, text);
}

#[test]
fn errors_are_json_if_the_campaign_says_so() {
    let ran = with("[nightly]\njson = true\ncontract = \"fifoo\"").run("fuzz nightly");
    assert_eq!((ran.code, ran.json()["code"].as_u64()), (64, Some(64)));
}

#[test]
fn a_file_gives_the_same_options_however_it_was_saved() {
    let line = "fuzz nightly --print-config --json";
    let clean = values(&with(NIGHTLY).run(line));
    for (how, file) in saved_in_many_ways(&NIGHTLY.replace("night.", "night, café.")) {
        let sandbox = Sandbox::new();
        std::fs::write(sandbox.0.join("misrule.toml"), file).unwrap();
        assert_eq!(values(&sandbox.run(line)), clean, "{how}");
    }
    for (from, to) in [("stop-after", "stop_after"), ("target", "TARGET"), ("after = 0", "After = 0x0")] {
        assert_eq!(values(&with(&NIGHTLY.replace(from, to)).run(line)), clean, "{to}");
    }
    for (from, to, says) in [
        ("\"toy\"", "“toy”", "replace the typographic quote “"),
        ("1e3", "1.5M", "put the value in quotes"),
        ("quiet = true", "stop_after = 1", "`stop_after` is the same as `stop-after`"),
    ] {
        with(&NIGHTLY.replacen(from, to, 1)).run(line).expect_err(65, says);
    }
}

#[test]
fn no_output_has_the_password() {
    for (url, shown) in [
        ("redis://:hunter2@db:6379/night", "redis://***@db:6379/night"),
        ("rediss://me:a@b/hunter2@[::1]/night", "rediss://***@[::1]/night"),
        ("redis://db/night?pass=hunter2", "redis://db/night"),
        ("redis://db/night?pass=a@hunter2/b", "***"),
        ("redis://:hunter2?@db/night", "***"),
        ("redis://db:hunter2/night", "***"),
        ("hunter2@db/night", "***"),
        ("redis://db/night", "redis://db/night"),
    ] {
        let sandbox = with(&format!("[a]\njoin = \"{url}\""));
        for line in ["fuzz a --print-config".to_owned(), format!("fuzz toy --print-config --join {url}")] {
            let (text, json) = (sandbox.run(&line), sandbox.run(&format!("{line} --json")));
            assert_eq!(json.json()["join"]["value"], shown);
            assert!(text.out.contains(shown) && !format!("{text:?}{json:?}").contains("hunter2"), "{text:?}");
        }
    }
    for line in [
        "join = URL",
        "join = \"URL",
        "join = “URL”",
        "join = [\"URL\"]",
        "\"URL\" = 1",
        "target = \"URL\"",
        "seed = \"URL\"",
    ] {
        let sandbox = with(&format!("[a]\n{}", line.replace("URL", "redis://:hunter2@db/night")));
        for command in ["fuzz a --print-config --json", "fuzz redis://:hunter2@db/night --print-config"] {
            let ran = sandbox.run(command);
            assert!(ran.code >= 64 && !format!("{ran:?}").contains("hunter2"), "{line}: {ran:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn nightly_mutated_files_are_refused_with_a_position_or_printed_as_they_are_read() {
    let sandbox = Sandbox::new();
    let mut rng = Rng::new(1);
    let mut read = 0;
    for _ in 0..2_000 {
        let mut file = NIGHTLY.as_bytes().to_vec();
        for _ in 0..=rng.below(3) {
            let at = rng.below(file.len() as u32) as usize;
            let end = (at + 1 + rng.below(12) as usize).min(file.len());
            let part = match rng.below(3) {
                0 => Vec::new(),
                1 => file[at..end].repeat(2),
                _ => vec![b"[]{}\"'=.,#\\\n\r\t 07e-\x1b\x7f\xc2\x9b\xff"[rng.below(24) as usize]],
            };
            file.splice(at..end, part);
        }
        std::fs::write(sandbox.0.join("misrule.toml"), &file).unwrap();
        let shown = String::from_utf8_lossy(&file).into_owned();
        let ran = sandbox.run("fuzz nightly --print-config --json");
        if ran.code != 0 {
            let is_placed = ran.code == 65 && ran.err.starts_with("error: misrule.toml:");
            assert!(is_placed || ran.err.contains("unknown target"), "{shown}\n{ran:?}");
            continue;
        }
        read += 1;
        let text = sandbox.run("fuzz nightly --print-config");
        sandbox.write("misrule.toml", &text.out);
        let again = sandbox.run("fuzz nightly --print-config --json");
        assert_eq!(values(&again), values(&ran), "{shown}\n{}", text.out);
    }
    assert!(read > 100, "only {read} files were read");
}

#[test]
fn list_shows_the_settings_and_the_contract_of_a_campaign() {
    let sandbox = with("[mine]\ntarget = 'toy'\ncontract = 'capacity=7'\nset = { bound = 9 }\n");
    for (name, is_campaign) in [("mine", true), ("toy", false)] {
        let ran = sandbox.run(&format!("list {name}"));
        let shown = ["\n  bound=9 ", "capacity=7"].map(|it| ran.out.contains(it));
        assert_eq!(shown, [is_campaign; 2], "{ran:?}");
    }
    let mut listed = sandbox.run("list mine --json").json();
    let campaign = listed["targets"][0].as_object_mut().unwrap().remove("campaign").unwrap();
    assert_eq!(campaign["settings"]["bound"], "9");
    assert_eq!(listed, sandbox.run("list toy --json").json(), "the other fields describe the target");
}
