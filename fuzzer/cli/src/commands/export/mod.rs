//! `export`: a schedule's trace in the formats of other tools.

mod disk;
mod edn;
mod inspected;
mod servers;
#[cfg(feature = "tla")]
mod tla;

use super::{SpecFlags, word, write_json};
use crate::exit::{Error, OK};
use crate::schedules::{Checked, Loaded};
use crate::session::Session;
use crate::{folder, numbers, schedules, shown};
use clap::{Args, ValueEnum};
use misrule_files::commands::check_consent;
use misrule_report::export::{self, Trace};
use misrule_report::terminal::{self, Detail};
use misrule_report::{Failure, Style, html_page};
use misrule_world::NodeId;
use serde_json::{Value, json};
use std::path::PathBuf;

/// Replays a schedule and writes its trace for another tool
///
/// With `--as tla`, TLC checks that the behavior starts in an initial state (`MisruleStarts`), takes the
/// named actions (`MisruleFollows`), and ends where the reported conjunct or invariant is false
/// (`MisruleStops`). It checks only the behavior that got furthest, of one copy. It trusts deviations,
/// ignores `Frozen` variables, and cannot check a last conjunct that has primes or is inside an `INSTANCE`.
/// The command lists what is left unchecked.
///
/// With `--as edn`, a key-value store becomes a `cas-register`. Several keys give `[KEY VALUE]` pairs;
/// convert them to `jepsen.independent/tuple`s for Knossos. A register that is seen unset is first set to
/// `:unset`, because Knossos accepts every read of nil. A `cas` that found another value is a `:fail` with
/// `:misrule/compared true`, which only misrule checks. Transactions come from lines in the target's log:
/// `history: `, then a `txn` event in misrule's format. The transactional workloads of processes write them.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule export found.schedule --as mermaid   # paste it into an issue\n  \
                  misrule export found.schedule --as perfetto --out found.json\n  \
                  misrule export found.schedule --as edn --out history.edn\n  \
                  misrule export found.schedule --as tla --out for-tlc\n  \
                  misrule export found.schedule --as pcapng --out found.pcapng\n  \
                  misrule export found.schedule --as disk --step 12 --node n2 --out disks\n  \
                  misrule export found.schedule --as test --function my_crate::target >> tests/found.rs"
)]
pub(super) struct Arguments {
    /// The schedule, or a failure's ID
    file: PathBuf,
    /// The format
    #[arg(long = "as", value_name = "FORMAT", ignore_case = true)]
    format: Format,
    /// New file for the result; for `--as tla`, `disk` and `core`, a new directory [default: standard output]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// For `--as disk`, `core` and `pcapng`: export at the end of this step [default: the last one]
    #[arg(long, value_name = "STEP", value_parser = numbers::amount::<u32>)]
    step: Option<u32>,
    /// For `--as disk` and `core`: export only this node, e.g. `n2` [default: all]
    #[arg(long, value_name = "NODE", value_parser = node)]
    node: Option<NodeId>,
    /// For `--as test`: the function that returns your target, e.g. `my_crate::target` [default: `target` in
    /// crate TARGET]
    #[arg(long, value_name = "PATH")]
    function: Option<String>,
    #[command(flatten)]
    spec: SpecFlags,
    /// Run the command of a schedule from outside corpus/ and runs/, if its nodes are processes
    #[arg(long)]
    trust: bool,
    /// Print one JSON object; without --out, its field `text` has the result
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Informal Trace Format, for Apalache, Quint and the ITF Trace Viewer
    Itf,
    /// Log with vector clocks, for ShiViz
    Shiviz,
    /// Trace events, for ui.perfetto.dev
    Perfetto,
    /// Sequence diagram for GitHub
    Mermaid,
    /// Every step in full, as `show --full` prints it
    Text,
    /// Rust test for your own crate; it fails until the bug is fixed
    Test,
    /// The behavior of the schedule's TLA+ specification, for TLC to confirm
    Tla,
    /// What the clients saw, as a Jepsen history for Knossos and Elle
    Edn,
    /// Page for a browser, like a failure's `failure.html`
    Html,
    /// The packets of servers and their clients, for Wireshark
    Pcapng,
    /// The files of each server, which the real server can start from
    Disk,
    /// A core file of each process of the servers, for gdb
    Core,
}

impl Format {
    fn name(self) -> String {
        self.to_possible_value().map_or_default(|value| value.get_name().to_owned())
    }

    fn is_for_servers(self) -> bool {
        matches!(self, Self::Pcapng | Self::Disk | Self::Core)
    }
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let function = function(arguments)?;
    if arguments.step.is_some() && !arguments.format.is_for_servers() {
        return Err(Error::Usage("--step is for `--as disk`, `core` and `pcapng` only".to_owned()));
    }
    if arguments.node.is_some() && !matches!(arguments.format, Format::Disk | Format::Core) {
        return Err(Error::Usage("--node is for `--as disk` and `core` only".to_owned()));
    }
    if let Some(out) = &arguments.out {
        folder::check_new(session, out)?;
    }
    let spec = arguments.spec.read(session)?;
    let mut loaded = schedules::load_with(session, &arguments.file, None, spec.as_ref())?;
    check_consent(session, &loaded, arguments.trust)?;
    loaded.check_survives(&session.name)?;
    if arguments.format.is_for_servers() {
        return servers::run(arguments, loaded, session);
    }
    let checked = loaded.replay(true, &mut |_, _| {}).evaluated()?;
    for note in &checked.notes {
        session.warn(note)?;
    }
    let vocabulary = loaded.run.vocabulary();
    let steps = shown::steps(&checked.replay.trace, loaded.target, vocabulary);
    let violation = checked.replay.violation.as_ref();
    let violation =
        violation.map(|violation| format!("{}: {}", violation.property, shown::headline(violation)));
    let target = format!("{} {}", loaded.target.name, loaded.target.version);
    let trace =
        Trace { target: &target, nodes: vocabulary.nodes, steps: &steps, violation: violation.as_deref() };
    let text = match arguments.format {
        Format::Itf => export::itf(&trace),
        Format::Shiviz => export::shiviz(&trace),
        Format::Perfetto => export::perfetto(&trace),
        Format::Mermaid => export::mermaid(&trace),
        Format::Html => page(&loaded, &checked),
        Format::Pcapng | Format::Disk | Format::Core => unreachable!("they have a replay of their own"),
        Format::Edn => {
            let told: Vec<_> = checked.replay.trace.steps.iter().map(|step| &step.details).collect();
            edn::text(&told, vocabulary, loaded.target.specification, session)?
        }
        Format::Text => {
            let first = checked.replay.violation.as_ref().map_or_else(String::new, shown::violation);
            let violates = violation.as_ref().and(steps.last()).map(|step| step.number);
            first + &terminal::steps(&steps, violates, Detail::Full, Style::Plain)
        }
        Format::Test => {
            let function =
                function.unwrap_or_else(|| format!("{}::target", loaded.target.name.replace('-', "_")));
            export::test(&trace, &function, &loaded.text())
        }
        #[cfg(feature = "tla")]
        Format::Tla => return tla::run(arguments, &loaded, &checked, session),
        #[cfg(not(feature = "tla"))]
        Format::Tla => return Err(super::spec::missing()),
    };
    write(arguments, &loaded, &checked, &text, session)
}

/// The page has no cause and no explanation, since those take many replays.
fn page(loaded: &Loaded<'_>, checked: &Checked) -> String {
    let seed = loaded.file.header.seed;
    let mut shown = shown::replayed(&loaded.attached, &loaded.setup, &*loaded.run, seed, &checked.replay);
    if shown.violates.is_none() {
        shown.message = format!("the replay has the verdict `{}`", checked.verdict());
    }
    html_page(&Failure { meaning: shown::meaning(&loaded.attached, &shown.property).to_owned(), ..shown })
}

fn write(
    arguments: &Arguments,
    loaded: &Loaded<'_>,
    checked: &Checked,
    text: &str,
    session: &mut Session<'_>,
) -> Result<u8, Error> {
    if let Some(out) = &arguments.out {
        folder::write_new(&session.at(out), text)?;
    }
    if arguments.json {
        let mut object = as_json(arguments, loaded, checked);
        object["text"] = arguments.out.is_none().then_some(text).into();
        write_json(session, &object)?;
    } else if let Some(out) = &arguments.out {
        let file = word(&loaded.path);
        let out = word(&out.display().to_string());
        let steps = checked.replay.steps();
        writeln!(session.out, "file={file} out={out} steps={steps} verdict={}", checked.verdict())?;
    } else {
        // Print no summary line, so that another program can read the output.
        write!(session.out, "{text}")?;
    }
    Ok(OK)
}

/// The JSON fields that all formats have.
fn as_json(arguments: &Arguments, loaded: &Loaded<'_>, checked: &Checked) -> Value {
    json!({
        "file": loaded.path,
        "format": arguments.format.name(),
        "out": arguments.out.as_ref().map(|out| out.display().to_string()),
        "steps": checked.replay.steps(),
        "verdict": checked.verdict(),
        "text": null,
    })
}

/// Reads `n2` or `2`.
fn node(text: &str) -> Result<NodeId, &'static str> {
    let number = text.strip_prefix('n').unwrap_or(text).parse::<NodeId>().ok();
    number.and_then(|number| number.checked_sub(1)).ok_or("write a node's name, such as n2")
}

/// Validates `--function`, since its value is pasted into the generated test.
fn function(arguments: &Arguments) -> Result<Option<String>, Error> {
    let Some(path) = &arguments.function else { return Ok(None) };
    if arguments.format != Format::Test {
        return Err(Error::Usage("--function is for `--as test` only".to_owned()));
    }
    let is_name = |name: &str| {
        name.starts_with(|c: char| c.is_alphabetic() || c == '_')
            && name.chars().all(|c| c.is_alphanumeric() || c == '_')
    };
    if path.split("::").all(is_name) {
        Ok(Some(path.clone()))
    } else {
        Err(Error::Usage(format!("--function {path}: write the path of a function, e.g. my_crate::target")))
    }
}
