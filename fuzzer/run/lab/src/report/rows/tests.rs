use super::{read, write};
use crate::experiment::Experiment;
use crate::experiment::file::File;
use crate::experiment::row::{End, Row};
use misrule_world::Rng;

const ROWS: &str = "bug,arm,campaign,end,seconds,executions,steps\nt,a,1,found,0.5,3,40\nt,a,2,lost,7,0,0\n";

fn experiment() -> Experiment {
    let plan = "question = 'q'\nseed = 1\ncampaigns = 2\nbudget = '9s'\n[[bug]]\ntarget = 't'\n[[arm]]\n\
                strategy = 'a'";
    File::read("x", plan.to_owned()).unwrap().experiment
}

#[test]
fn rows_are_read_as_they_are_written() {
    let mut rng = Rng::new(1);
    let mut experiment = experiment();
    let characters: Vec<char> = "a,;\"'=- \t\né".chars().collect();
    for _ in 0..500 {
        let name: String = (0..5).map(|_| characters[rng.below(characters.len() as u32) as usize]).collect();
        experiment.bugs[0].name.clone_from(&name);
        let rows = [Row {
            registration: "r".to_owned(),
            bug: name,
            arm: "a".to_owned(),
            campaign: rng.below(100),
            seed: rng.next(),
            end: [End::Found, End::Censored, End::Lost][rng.below(3) as usize],
            overran: rng.chance(1, 2),
            seconds: 1.0 / f64::from(1 + rng.below(1_000_000)),
            cpu_seconds: rng.chance(1, 2).then_some(0.25),
            executions: rng.next(),
            steps: rng.next(),
            property: rng.chance(1, 2).then(|| "p".to_owned()),
            steps_execution: rng.chance(1, 2).then_some(7),
            target: "t".to_owned(),
            build: "0.1.0 (abc)".to_owned(),
            ..Row::default()
        }];
        assert_eq!(read("x.csv", &write(&rows), &experiment).unwrap(), rows);
    }
}

#[test]
fn a_spreadsheet_may_save_them() {
    let rows = |text: &str| read("x.csv", text, &experiment()).unwrap();
    for (from, to) in [
        ("bug", "Bug"),
        ("\n", "\r\n"),
        ("\n", ",,\n,,\n\n"),
        (",", " , "),
        ("found", "\"Found\""),
        ("40", "40.0"),
        ("0,0\n", "0,0"),
    ] {
        assert_eq!(rows(&ROWS.replace(from, to)), rows(ROWS), "{to:?}");
    }
}

#[test]
fn an_error_has_its_line() {
    for (from, to, expected) in [
        (ROWS, "", "1: the file is empty"),
        ("end", "result", "1: no column `end`"),
        (",", ";", "1: no column `bug`; the first line must have bug,arm,"),
        ("end", "arm", "1: two columns are called `arm`"),
        ("0.5", "0,5", "2: the header has 7 fields, and this row 8"),
        ("0.5", "NaN", "2: `seconds` is `NaN`; expected a number"),
        ("0.5", "-1", "2: `seconds` is `-1`"),
        ("40", "", "2: `steps` is empty"),
        ("found", "\"found", "2: the header has 7 fields, and this row 4"),
        ("lost", "gone", "3: `end` is `gone`; expected found or censored or lost"),
        ("t,a,2", "\r\nt,b,2", "4: `arm` is `b`; expected one of the experiment file: a"),
        ("a,2", "a,1", "3: campaign 1 of bug `t`, arm `a` is also on line 2"),
    ] {
        let error = read("x.csv", &ROWS.replace(from, to), &experiment()).unwrap_err().to_string();
        assert!(error.starts_with(&format!("x.csv:{expected}")), "{error}");
    }
}
