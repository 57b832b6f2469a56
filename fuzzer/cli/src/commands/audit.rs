//! `audit`: which failures appear under which storage contract.

use super::crash_states::headline;
use super::flags::{BUDGET, OUTPUT, SEARCH, TARGET};
use super::{word, write_json};
use crate::clock::Stopwatch;
use crate::exit::{Error, FOUND, INTERRUPTED, OK};
use crate::failures::{Draws, Saver};
use crate::folder::{AS_FOUND, Folder};
use crate::minimizing::examine;
use crate::session::Session;
use crate::{interrupt, numbers, resolve};
use clap::Args;
use misrule_engine::{Audit, AuditOptions, AuditRow, audit};
use misrule_host::files::quoted;
use misrule_report::terminal::{self, grouped};
use misrule_report::wilson;
use misrule_world::{DiskPreset, Run, Setup, Target, mix};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

/// The time between two progress lines.
const LINE_EVERY: Duration = Duration::from_secs(5);

/// Shows which storage guarantees a bug depends on
///
/// Runs the same requests and crashes on several disk models, from the strongest guarantees to the weakest.
/// For each failure and disk, it prints the share of executions that fail, with a 95 % Wilson interval. Exits
/// with 1 if anything failed.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule audit kv --set bug=no-dir-sync\n  \
                  misrule audit kv --executions 20000 --steps 300 --faults heavy --json\n  \
                  misrule audit mine --contract block=page --disks explicit-sync,posix-min")]
pub(super) struct Arguments {
    /// The target, or a campaign of misrule.toml; optional if only one is registered
    #[arg(help_heading = TARGET)]
    target: Option<String>,
    /// Executions per disk
    #[arg(long, value_name = "N", value_parser = numbers::some_count, default_value = "2000")]
    #[arg(help_heading = BUDGET)]
    executions: u64,
    /// Steps per execution
    #[arg(long, value_name = "N", value_parser = numbers::length, default_value = "300")]
    #[arg(help_heading = BUDGET)]
    steps: u32,
    /// Disks to compare; schedules are generated on the last and replayed on the others
    #[arg(
        long,
        value_name = "WORDS",
        default_value = "immediate,explicit-sync,ordered,torn-prefix,reorder-writes,\
                         fsync-keeps,posix-min,fsyncgate",
        help_heading = TARGET
    )]
    disks: String,
    /// Network guarantees, and details for all disks, e.g. `fifo,block=page`
    #[arg(long, value_name = "WORDS", help_heading = TARGET)]
    contract: Option<String>,
    /// Faults to inject: none, light, default, heavy, swarm, weights like `drop=0,crash=80`, or a file
    #[arg(long, value_name = "PROFILE", default_value = "heavy", help_heading = TARGET)]
    faults: String,
    /// Setting of the target, e.g. `nodes=5`; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting, help_heading = TARGET)]
    set: Vec<(String, String)>,
    /// Random seed: a number or a commit hash
    #[arg(long, value_parser = numbers::seed, default_value = "1", help_heading = SEARCH)]
    seed: u64,
    /// New directory for the results [default: runs/TARGET/UTC-ID, removed if nothing failed]
    #[arg(long, value_name = "DIR", help_heading = OUTPUT)]
    out: Option<PathBuf>,
    /// Print one JSON object
    ///
    /// `appears` has each disk's `first` failing execution, and the failing `share` with its 95% interval
    /// (`low`, `high`).
    #[arg(long, help_heading = OUTPUT)]
    json: bool,
    /// Show no progress
    #[arg(long, help_heading = OUTPUT)]
    quiet: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let target = session.target_or_only(arguments.target.as_deref())?;
    let setups = setups(arguments, target)?;
    let open = |setup| target.open(setup).map_err(|error| Error::Usage(error.to_string()));
    let mut runs = setups.iter().map(open).collect::<Result<Vec<_>, _>>()?;
    if session.program.is_some() {
        interrupt::install();
    }
    let options = AuditOptions {
        seed: mix(arguments.seed),
        executions: arguments.executions,
        steps: arguments.steps,
        faults: resolve::faults(session, &arguments.faults)?,
    };
    // Created first, so that an unwritable directory is noticed before the work.
    let folder = Folder::create(session, target.name, arguments.out.as_deref())?;
    let program = session.name.clone();
    let style = session.style;
    let saver = |setup| Saver {
        target,
        spec: None,
        setup,
        seed: options.seed,
        drawn: Draws::None,
        corpus: &[],
        folder: &folder,
        program: Some(&program),
        style,
    };
    let mut keep = |_: usize, row: &AuditRow| {
        saver(&setups[row.contract]).keep(&row.violation, &row.choices, AS_FOUND).map(|_| ())
    };
    let audited = execute(session, arguments.quiet, &mut runs, options, &mut keep)?;
    let mut failures = Vec::new();
    for (at, row) in audited.rows.iter().enumerate() {
        let saver = saver(&setups[row.contract]);
        let run = &mut *runs[row.contract];
        let mut saved = examine(&saver, session, arguments.quiet, run, at + 1, &row.violation, &row.choices)?;
        saved.finish(&folder, row.executions.iter().sum())?;
        failures.push(saved.record.json());
    }
    let folder = folder.kept_if(!failures.is_empty());
    let (verdict, code) = match (interrupt::requested(), failures.is_empty()) {
        (true, _) => ("interrupted", INTERRUPTED),
        (false, true) => ("pass", OK),
        (false, false) => ("fail", FOUND),
    };
    let summary = Summary { target, setups: &setups, audit: &audited, failures: &failures, verdict };
    if arguments.json {
        write_json(session, &summary.as_json(options, arguments.seed, folder.as_ref()))?;
    } else {
        summary.write(session)?;
    }
    Ok(code)
}

/// One setup for each disk preset.
fn setups(arguments: &Arguments, target: &Target) -> Result<Vec<Setup>, Error> {
    let settings = resolve::settings(target, &arguments.set)?;
    let mut setups: Vec<Setup> = Vec::new();
    for disk in arguments.disks.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        let presets = DiskPreset::ALL.iter().map(|(_, word)| *word);
        if !presets.clone().any(|known| known.eq_ignore_ascii_case(disk)) {
            return Err(Error::unknown("disk preset", disk, presets));
        }
        let named = resolve::contract(target.contract, Some(disk))?;
        let contract = resolve::contract(named, arguments.contract.as_deref())?;
        if contract.disk.preset != named.disk.preset {
            return Err(Error::Usage("--contract names a disk preset; name presets with --disks".to_owned()));
        }
        if setups.iter().any(|setup| setup.contract == contract) {
            return Err(Error::Usage(format!("--disks names `{disk}` twice")));
        }
        setups.push(Setup { settings: settings.clone(), contract, lenses: Vec::new() });
    }
    if setups.is_empty() {
        return Err(Error::Usage("--disks names no disk preset".to_owned()));
    }
    Ok(setups)
}

fn execute(
    session: &mut Session<'_>,
    quiet: bool,
    runs: &mut [Box<dyn Run>],
    options: AuditOptions,
    keep: &mut dyn FnMut(usize, &AuditRow) -> Result<(), Error>,
) -> Result<Audit, Error> {
    let stopwatch = Stopwatch::start();
    let mut next = LINE_EVERY;
    let mut write_error = None;
    let mut kept = 0;
    let audited = audit(runs, options, &mut |so_far| {
        while let (None, Some(row)) = (&write_error, so_far.rows.get(kept)) {
            write_error = keep(kept, row).err();
            kept += 1;
        }
        if !quiet && stopwatch.elapsed() >= next {
            next = stopwatch.elapsed() + LINE_EVERY;
            let done = grouped(so_far.executions);
            let all = grouped(options.executions);
            let found = so_far.rows.len();
            let written = writeln!(session.err, "{done} of {all} schedules, {found} failures");
            write_error = write_error.take().or(written.map_err(Error::from).err());
        }
        write_error.is_none() && !interrupt::requested()
    });
    write_error.map_or(Ok(audited), Err)
}

/// The result, ready to print.
struct Summary<'a> {
    target: &'a Target,
    setups: &'a [Setup],
    audit: &'a Audit,
    failures: &'a [Value],
    verdict: &'static str,
}

impl Summary<'_> {
    fn as_json(&self, options: AuditOptions, seed: u64, folder: Option<&Folder>) -> Value {
        let of = self.audit.executions;
        let contracts: Vec<String> = self.setups.iter().map(|setup| setup.contract.to_string()).collect();
        let mut rows = Vec::new();
        for (row, failure) in self.audit.rows.iter().zip(self.failures) {
            let appears = (0..self.setups.len()).map(|at| {
                let interval = wilson(row.executions[at], of);
                json!({
                    "disk": self.setups[at].contract.disk.preset.word(),
                    "executions": row.executions[at],
                    "first": row.first[at],
                    "share": ratio(row.executions[at], of),
                    "low": interval.start(),
                    "high": interval.end(),
                })
            });
            rows.push(
                json!({ "failure": failure, "finding": failure, "appears": appears.collect::<Vec<_>>() }),
            );
        }
        let settings = self.setups[0].settings.iter().collect::<BTreeMap<_, _>>();
        json!({
            "command": "audit",
            "target": self.target.name,
            "seed": seed,
            "settings": settings,
            "contracts": contracts,
            "fault_profile": options.faults.to_string(),
            "steps_max": options.steps,
            "executions": of,
            "steps": self.audit.steps,
            "rows": rows,
            "run": folder.map(|folder| folder.shown.display().to_string()),
            "verdict": self.verdict,
        })
    }

    fn write(&self, session: &mut Session<'_>) -> Result<(), Error> {
        let of = self.audit.executions;
        writeln!(session.out, "{} schedules under each of {} contracts", grouped(of), self.setups.len())?;
        for (row, failure) in self.audit.rows.iter().zip(self.failures) {
            let text = |field: &str| terminal::clean(failure[field].as_str().unwrap_or_default());
            writeln!(session.out, "\n{} {}: {}", row.fingerprint, text("property"), headline(failure))?;
            writeln!(session.out, "  {:<22} {:>9} {:>8}  share of executions", "disk", "found in", "first")?;
            for (at, setup) in self.setups.iter().enumerate() {
                let interval = wilson(row.executions[at], of);
                let first = row.first[at].map_or_else(|| "-".to_owned(), grouped);
                writeln!(
                    session.out,
                    "  {:<22} {:>9} {first:>8}  {:5.2} % [{:.2}, {:.2}]",
                    setup.contract.disk.preset.word(),
                    grouped(row.executions[at]),
                    100.0 * ratio(row.executions[at], of),
                    100.0 * interval.start(),
                    100.0 * interval.end()
                )?;
            }
            writeln!(session.out, "  {} replay {}", session.name, quoted(&text("path")))?;
        }
        let steps: u64 = self.audit.steps.iter().sum();
        writeln!(
            session.out,
            "\ntarget={} verdict={} failures={failures} findings={failures} contracts={} executions={of} \
             steps={steps}",
            word(self.target.name),
            self.verdict,
            self.setups.len(),
            failures = self.failures.len()
        )?;
        Ok(())
    }
}

#[expect(clippy::cast_precision_loss, reason = "a share for people")]
fn ratio(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { part as f64 / whole as f64 }
}
