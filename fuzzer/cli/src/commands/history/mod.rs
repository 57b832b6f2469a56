//! `history`: checks a recorded history of client operations.

mod hints;
mod report;
mod spec;
mod warnings;

use crate::clock::Stopwatch;
use crate::exit::{Error, FOUND, OK, UNKNOWN};
use crate::numbers;
use crate::session::Session;
use clap::{Args, ValueEnum};
use misrule_history::jepsen::{self, Format, Recorded};
use misrule_history::{History, Limits, Misfit, Outcome, Value, Verdict};
use misrule_host::files::read_text_up_to;
use misrule_host::text::pasted;
use misrule_report::terminal;
use report::Report;
use spec::Spec;
use std::path::PathBuf;
use std::time::Duration;
use warnings::Reading;

/// Checks that a history of client operations is linearizable, or that its transactions are isolated
///
/// Also checks the reads of Jepsen's bank, counter and sets. Exits with 0 on a pass, 1 on a failure, and 2 if
/// steps or time ran out first, or there is nothing to check. A failure names the operation that does not fit
/// and the responses that would, or the cycle of transactions.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule history run.jsonl --spec cas-register\n  \
                  misrule history history.edn --spec cas-register --independent --initial 0\n  \
                  misrule history history.edn --spec list-append --consistency-models serializable\n  \
                  misrule history history.edn --spec bank --total 100\n  \
                  misrule history run.jsonl --spec kv --sequential --steps 100M --time 5m --json")]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct Arguments {
    /// The history: JSON lines, or Jepsen's EDN, JSON or history.txt (see docs/guides/histories.md)
    file: PathBuf,
    /// The data type: register, cas-register, kv, queue, log, mutex, multi-register, list-append,
    /// rw-register, bank, counter, set or set-full
    #[arg(long, value_name = "NAME")]
    spec: String,
    /// The file's format [default: detected]
    #[arg(long, ignore_case = true)]
    format: Option<FormatName>,
    /// Values are pairs [KEY VALUE], as jepsen.independent writes them; check each key by itself
    #[arg(long)]
    independent: bool,
    /// The initial value of every register, in JSON or EDN [default: null]
    #[arg(long, value_name = "VALUE", value_parser = value, allow_negative_numbers = true)]
    initial: Option<Value>,
    /// Accept a read of null in any state, as Knossos does
    #[arg(long)]
    ignore_nil_reads: bool,
    /// Check sequential consistency instead, which ignores real-time order between clients
    #[arg(long)]
    sequential: bool,
    /// For list-append and rw-register: the models to check, with commas [default: strict-serializable]
    #[arg(long, value_name = "MODELS", value_delimiter = ',')]
    consistency_models: Vec<String>,
    /// For set-full: also fail on a stale read, which lacks an element that a later one has
    #[arg(long)]
    strict: bool,
    /// For rw-register: let each register begin with a value that no transaction wrote
    #[arg(long, conflicts_with = "strict")]
    preloaded: bool,
    /// For bank: the sum of all balances [default: that of a read before the first transfer]
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    total: Option<i64>,
    /// For bank: the accounts that a read may have, with commas [default: any]
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    accounts: Vec<String>,
    /// For bank: accept balances below 0
    #[arg(long)]
    negative_balances: bool,
    /// Stop after N search steps [default: 20M, plus 100 per operation]
    #[arg(long, value_name = "N", value_parser = numbers::some_count)]
    steps: Option<u64>,
    /// Stop after TIME, e.g. 30s or 1h30m [default: 10s, plus 1s per 10,000 operations]
    #[arg(long, value_parser = numbers::some_time)]
    time: Option<Duration>,
    /// Print one JSON object
    ///
    /// `explanation` has the `misplaced` operation, the responses `allowed` there, and the `order` up to it.
    /// For transactions, each of the `anomalies` has the `edges` of its cycle, which name operations by
    /// `invoked`. The `excused` ones are stale reads of set-full, and the values that --preloaded accepts.
    /// For a bank, counter or set, each has a `count`, and `unchecked` says why there was nothing to check.
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum FormatName {
    /// misrule's JSON lines: a cas that fails without an error found another value
    Misrule,
    /// Jepsen's events in JSON, as an array or as lines: a failed operation did not happen
    Json,
    /// Jepsen's history.edn
    Edn,
    /// Jepsen's history.txt
    Txt,
}

fn value(text: &str) -> Result<Value, &'static str> {
    jepsen::value(text).ok_or("expected one value, such as 0, \"a\" or [1,2]")
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let spec = Spec::new(arguments)?;
    let shown = arguments.file.display().to_string();
    let text = read_text_up_to(session, &arguments.file, jepsen::BYTES_MAX)?;
    let mut recorded = parse(arguments, &spec, &shown, &text)?;
    let operations = recorded.history.operations().len() as u64;
    let budget = Budget {
        steps: arguments.steps.unwrap_or(20_000_000 + 100 * operations),
        time: arguments.time.unwrap_or(Duration::from_secs(10) + Duration::from_micros(100 * operations)),
        watch: Stopwatch::start(),
    };
    let reading = Reading { arguments, file: &shown, spec: &spec, recorded: &recorded, budget: &budget };
    // In misrule's format a register may hold pairs, so they are suspect only if the check does not pass.
    if recorded.format != Format::Misrule {
        reading.refuse_pairs()?;
    }
    let mut found = spec.check(&recorded.history, &budget).or_else(|misfit| {
        reading.refuse_pairs()?;
        Err(unfit(&shown, &recorded, &misfit))
    })?;
    let warnings = reading.review(&mut found)?;
    let report = Report { file: &shown, spec: &spec, recorded: &recorded, found: &found };
    if arguments.json {
        report.write_json(budget.watch.elapsed(), session)?;
    } else {
        report.write(session)?;
    }
    for hint in warnings.into_iter().chain(hints::find(arguments, &spec, &mut recorded, &found, &budget)) {
        session.warn(&terminal::clean(&hint))?;
    }
    Ok(match found.verdict {
        Verdict::Pass => OK,
        Verdict::Fail => FOUND,
        Verdict::Unknown => UNKNOWN,
    })
}

/// The step limit of each check, and the time limit of all checks together.
struct Budget {
    steps: u64,
    time: Duration,
    watch: Stopwatch,
}

impl Budget {
    /// A smaller budget, for checking another interpretation of the history.
    fn for_second_check(&self, history: &History) -> Self {
        Self { steps: self.steps.min(1_000_000 + 100 * history.operations().len() as u64), ..*self }
    }

    fn is_over(&self) -> bool {
        self.watch.elapsed() >= self.time
    }

    fn limit<T>(&self, check: impl FnOnce(Limits<'_>) -> T) -> T {
        check(Limits { stop_after_steps: self.steps, expired: &mut || self.is_over() })
    }
}

fn input(shown: &str, (line, column): (usize, usize), text: &str) -> Error {
    Error::Input(format!("{shown}:{line}:{column}: {}", terminal::clean(text)))
}

fn unfit(shown: &str, recorded: &Recorded<'_>, misfit: &Misfit) -> Error {
    input(shown, recorded.position(misfit.event, misfit.field), &misfit.text)
}

/// The history in a text, as the flags say to read it. A file without operations is an error: it would pass
/// every check.
fn parse<'a>(arguments: &Arguments, spec: &Spec, shown: &str, text: &'a str) -> Result<Recorded<'a>, Error> {
    let format = arguments.format.map(|name| match name {
        FormatName::Misrule => Format::Misrule,
        FormatName::Json => Format::Json,
        FormatName::Edn => Format::Edn,
        FormatName::Txt => Format::Text,
    });
    let read = if spec.is_workload() { Recorded::read_collections } else { Recorded::read };
    let mut recorded = read(text, format).map_err(|error| {
        let is_json = |line: &&str| serde_json::from_str::<serde::de::IgnoredAny>(line).is_ok();
        let hint = text.lines().nth(error.line - 1).filter(|line| !is_json(line)).and_then(pasted);
        let is_unknown =
            format.is_none() && error.text.starts_with("expected a JSON object") && !text.contains('{');
        let hint =
            hint.or_else(|| is_unknown.then(|| "the file is neither JSON, EDN nor history.txt".to_owned()));
        let hint = hint.map_or_else(String::new, |hint| format!("; {hint}"));
        input(shown, (error.line, error.column), &format!("{}{hint}", error.text))
    })?;
    if recorded.history.operations().is_empty() {
        return Err(input(
            shown,
            (1, 1),
            "no operations; expected events of clients, in JSON, EDN or history.txt",
        ));
    }
    if arguments.independent {
        jepsen::split_pairs(&mut recorded.history).map_err(|misfit| unfit(shown, &recorded, &misfit))?;
    }
    if arguments.ignore_nil_reads {
        jepsen::ignore_nil_reads(&mut recorded.history);
    }
    Ok(recorded)
}

/// The parts of a transaction: the register, the value, and whether it is read.
fn micro_operations<'a>(
    argument: &'a Value,
    outcome: &'a Outcome,
) -> Vec<(Option<&'a Value>, &'a Value, bool)> {
    let ((Outcome::Ok(Value::List(parts)), _) | (_, Value::List(parts))) = (outcome, argument) else {
        return Vec::new();
    };
    let access = |part: &'a Value| match part {
        Value::List(part) => match part.as_slice() {
            [Value::Text(function), key, value] => Some((Some(key), value, function.starts_with('r'))),
            _ => None,
        },
        _ => None,
    };
    parts.iter().filter_map(access).collect()
}
