//! `MISRULE_LOG`: writes to standard error what a supervisor does.

use log::{Level, Log, Metadata, Record};
use misrule_host::clock;
use misrule_host::session::Session;
use std::io::{self, Write};

/// The crates whose records are printed. A process has one logger, so the code under test logs to it too. A
/// prefix would not do: the crates of some targets begin with `misrule_`.
const OWN_CRATES: [&str; 4] = ["misrule_campaign", "misrule_files", "misrule_host", "misrule_lab"];

/// Starts the log if `MISRULE_LOG` asks for it. Otherwise the program is free to install its own logger.
pub(crate) fn install(session: &mut Session<'_>) -> Result<(), String> {
    let Ok(given) = std::env::var("MISRULE_LOG") else { return Ok(()) };
    let Some(level) = level(&given) else {
        return Err(format!("MISRULE_LOG={given}: write error, warn, info, debug or trace"));
    };
    if log::set_logger(&Logger).is_ok() {
        log::set_max_level(level.to_level_filter());
    } else {
        let _ =
            session.warn("MISRULE_LOG has no effect: this program has its own logger, which gets the lines");
    }
    Ok(())
}

/// A level by its name in any case, or by its number: 1 is `error`, and 5 is `trace`.
fn level(given: &str) -> Option<Level> {
    match given.parse::<usize>() {
        Ok(number) => Level::iter().nth(number.checked_sub(1)?),
        Err(_) => given.parse().ok(),
    }
}

struct Logger;

impl Log for Logger {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        let crate_name = metadata.target().split("::").next().unwrap_or_default();
        OWN_CRATES.contains(&crate_name)
    }

    fn log(&self, record: &Record<'_>) {
        // This comes first: inside a node, reading the clock or writing would be part of the execution.
        if !self.enabled(record.metadata()) {
            return;
        }
        let time = clock::timestamp();
        let line = format!("{time} {:>5} {}: {}\n", record.level(), record.target(), record.args());
        // One write keeps the line whole. A closed standard error is no reason to stop.
        let _ = io::stderr().write_all(line.as_bytes());
    }

    fn flush(&self) {}
}

#[cfg(test)]
mod tests {
    use super::{Level, Log, Logger, Metadata, level};

    #[test]
    fn levels_have_names_and_numbers() {
        for (given, wanted) in
            [("info", Level::Info), ("WARN", Level::Warn), ("1", Level::Error), ("5", Level::Trace)]
        {
            assert_eq!(level(given), Some(wanted));
        }
        for wrong in ["", "off", "0", "6", "loud"] {
            assert_eq!(level(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_code_under_test_is_not_logged() {
        let is_logged = |target| Logger.enabled(&Metadata::builder().target(target).build());
        assert!(is_logged("misrule_campaign::pool::processes"));
        for target in ["raft::raw_node", "misrule_kv::node", "misrule_campaigns", "misrule", ""] {
            assert!(!is_logged(target), "{target}");
        }
    }
}
