//! `MISRULE_LOG`, with worker processes.

use crate::common::{Folder, json, text};
use std::process::Output;

fn fuzz(folder: &Folder, level: &str) -> Output {
    let mut command = folder.command("fuzz canary-fails --seed 1 --workers 2 --quiet --json");
    command.env("MISRULE_LOG", level).output().expect("the program starts")
}

#[test]
fn the_level_selects_lines_and_changes_no_result() {
    let folder = Folder::new("log-levels");
    let [error, info, debug] = ["error", "INFO", "4"].map(|level| fuzz(&folder, level));
    for (output, wanted) in [(&error, 0), (&info, 3), (&debug, 5)] {
        let log = text(&output.stderr);
        let lines = [
            " INFO misrule_campaign::workers::processes: started a worker worker=0 process=",
            " INFO generation{number=1}: ",
            " INFO minimizing{property=",
            "DEBUG generation{number=1}:task{shard=0 worker=",
            "DEBUG misrule_campaign::checkpoints: keeps a value group=\"",
        ];
        for (at, line) in lines.iter().enumerate() {
            assert_eq!(log.contains(line), at < wanted, "{line}\n{log}");
        }
        assert_eq!(json(output)["corpus_digest"], json(&error)["corpus_digest"]);
    }
}

#[test]
fn an_unknown_level_is_refused() {
    let output = fuzz(&Folder::new("log-refused"), "loud");
    assert_eq!(output.status.code(), Some(64));
    assert_eq!(text(&output.stderr), "error: MISRULE_LOG=loud: write error, warn, info, debug or trace\n");
}
