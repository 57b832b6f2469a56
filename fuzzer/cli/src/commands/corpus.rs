//! `corpus`: measures and minimizes a coverage corpus.

use super::write_json;
use crate::clock::Stopwatch;
use crate::exit::{Error, FOUND, INPUT, INTERRUPTED, OK, UNKNOWN, UNWRITTEN};
use crate::interrupt;
use crate::session::Session;
use clap::{Args, Subcommand};
use misrule_campaign::Limits;
use misrule_campaign::corpus::coverage::directory::{
    self, CorpusCoverage, GroupCoverage, LostPoint, Minimized, Size,
};
use misrule_campaign::corpus::coverage::{Group, abridged};
use misrule_host::files::read_text;
use misrule_report::terminal::{clean, grouped};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The most lost coverage points that are shown for a group.
const LOSSES_SHOWN: usize = 10;

/// Measures and minimizes a coverage corpus, which `fuzz --corpus` makes
///
/// Both commands execute every schedule with the settings, contract and lenses that it was found with, and
/// repair those that no longer fit. The exit code is 1 if a schedule fails, even for a known bug, and 2 if
/// its liveness phase is inconclusive. A file that cannot be used is named and left alone, and the exit code
/// is 65 then.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule corpus coverage coverage-corpus/raft\n  \
    misrule corpus minimize coverage-corpus/raft")]
pub(super) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Shows the coverage of the schedules, and the coverage that they have lost since they were written
    Coverage(Flags),
    /// Keeps few and short schedules with the same coverage, rewrites them for this build, and removes the
    /// others
    ///
    /// With --lens, it drops the coverage of other lenses. It leaves alone links, failing or unreadable
    /// files, and files that you have written, renamed or edited. Files with other settings or contracts are
    /// minimized separately; delete those that you no longer test. A file stays in its subdirectory.
    Minimize {
        #[command(flatten)]
        flags: Flags,
        /// Minimize even if this build reaches under half of the coverage that the files record
        #[arg(long)]
        force: bool,
        /// Keep N schedules for each point [default: 4, or 1 if the files have no digests]
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        per_point: Option<u32>,
    },
}

#[derive(Debug, Args)]
struct Flags {
    /// The coverage corpus
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Lenses to measure, e.g. `pairs,shape` [default: those that the files name]
    #[arg(long, value_name = "NAMES")]
    lens: Option<String>,
    #[command(flatten)]
    workers: Limits,
    /// Print one JSON object
    ///
    /// `groups` has the `points`, `recorded` and `lost` of each lens, per target, settings and contract.
    /// `unused` says why files were not run. `before` and `after` leave those out.
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let (Command::Coverage(flags) | Command::Minimize { flags, .. }) = &arguments.command;
    let watch = Stopwatch::start();
    let limits = flags.workers;
    let minimizes = matches!(arguments.command, Command::Minimize { .. });
    let _lock = minimizes.then(|| directory::lock(session, &flags.directory)).transpose()?;
    let coverage = CorpusCoverage::of(session, &flags.directory, flags.lens.as_deref(), limits)?;
    let minimizes = minimizes && !interrupt::requested();
    if minimizes && matches!(arguments.command, Command::Minimize { force: false, .. }) {
        directory::check_losses(&flags.directory, &coverage)?;
    }
    // These rows quote steps from files that minimizing deletes.
    if !flags.json && !interrupt::requested() {
        for reach in &coverage.groups {
            in_words(session, reach)?;
        }
    }
    let minimized = match arguments.command {
        Command::Minimize { per_point, .. } if minimizes => {
            Some(directory::minimize(session, &coverage, per_point, limits)?)
        }
        _ => None,
    };
    if interrupt::requested() {
        session.warn("interrupted; the corpus has all its coverage")?;
        return Ok(INTERRUPTED);
    }
    let unwritten = minimized.as_ref().map_or(&[][..], |minimized| &minimized.problems);
    let lists = [&coverage.notes[..], &coverage.unused, &coverage.failing, &coverage.inconclusive, unwritten];
    for problem in lists.into_iter().flat_map(abridged) {
        session.warn(&problem)?;
    }
    let seconds = watch.elapsed().as_secs_f64();
    if flags.json {
        write_json(session, &as_json(&coverage, minimized.as_ref(), seconds))?;
    } else {
        if let Some(Minimized { before, after, .. }) = &minimized {
            writeln!(session.out, "before     {}\nafter      {}\n", size_words(*before), size_words(*after))?;
        }
        let ((points, lost), failing) = (totals(&coverage), coverage.failing.len());
        let schedules = schedules(&coverage, minimized.as_ref());
        let unused = coverage.unused.len();
        writeln!(
            session.out,
            "schedules={schedules} points={points} lost={lost} unused={unused} failing={failing} \
             seconds={seconds:.1}"
        )?;
    }
    let codes = [
        (unwritten, UNWRITTEN),
        (&coverage.unused, INPUT),
        (&coverage.failing, FOUND),
        (&coverage.inconclusive, UNKNOWN),
    ];
    Ok(codes.into_iter().find(|(list, _)| !list.is_empty()).map_or(OK, |(_, code)| code))
}

/// The number of usable schedules, after minimization if there was one.
fn schedules(coverage: &CorpusCoverage, minimized: Option<&Minimized>) -> u64 {
    minimized.map_or_else(
        || coverage.groups.iter().map(|reach| reach.files.0 as u64).sum(),
        |it| it.after.schedules,
    )
}

/// The points that are reached, and those that are lost.
fn totals(coverage: &CorpusCoverage) -> (usize, usize) {
    let points = coverage.groups.iter().flat_map(|reach| &reach.lenses).map(|(_, reached, _)| reached).sum();
    (points, coverage.groups.iter().map(|reach| reach.lost.len()).sum())
}

fn lost_of(reach: &GroupCoverage, lens: &str) -> usize {
    reach.lost.iter().filter(|loss| loss.lens == lens).count()
}

fn size_words(Size { schedules, steps, bytes }: Size) -> String {
    format!(
        "{} schedules, {} steps, {} KiB",
        grouped(schedules),
        grouped(steps),
        grouped(bytes.div_ceil(1024))
    )
}

fn in_words(session: &mut Session<'_>, reach: &GroupCoverage) -> Result<(), Error> {
    let Group { target, settings, contract, varied, .. } = &reach.group;
    let settings: Vec<String> = settings.iter().map(|(name, value)| format!(" {name}={value}")).collect();
    let varied = if varied.is_empty() { String::new() } else { format!(", varied: {}", varied.join(" ")) };
    let number = |count: usize| grouped(count as u64);
    let mut rows = vec![
        ("target", format!("{target}{}{varied}", settings.concat())),
        ("contract", contract.clone()),
        (
            "schedules",
            format!(
                "{}, {} steps; {} repaired",
                number(reach.files.0),
                grouped(reach.steps),
                number(reach.files.1)
            ),
        ),
    ];
    for (lens, reached, recorded) in &reach.lenses {
        let lost = number(lost_of(reach, lens));
        let recorded = number(*recorded);
        rows.push((
            "coverage",
            format!("{lens} {}; {lost} of {recorded} recorded points are lost", number(*reached)),
        ));
    }
    let lost_goals: Vec<&str> = reach.lost.iter().filter_map(|loss| loss.goal).collect();
    let goals = [("goals", &reach.goals.0), ("unreached", &reach.goals.1), ("lost goals", &lost_goals)];
    rows.extend(
        goals
            .into_iter()
            .filter(|(_, names)| !names.is_empty())
            .map(|(title, names)| (title, names.join(", "))),
    );
    let places: BTreeSet<_> = reach.lost.iter().map(|loss| (&loss.file, loss.line, &loss.lens)).collect();
    for (file, line, lens) in places.iter().take(LOSSES_SHOWN) {
        let text = read_text(session, file).unwrap_or_default();
        let step = text.lines().nth(line - 1).and_then(|line| line.split('#').next()).unwrap_or_default();
        rows.push(("lost", format!("{}:{line}: {lens} at `{}`", file.display(), step.trim())));
    }
    if places.len() > LOSSES_SHOWN {
        rows.push((
            "lost",
            format!("coverage at {} more steps; --json has all", number(places.len() - LOSSES_SHOWN)),
        ));
    }
    for (title, text) in rows {
        writeln!(session.out, "{title:<10} {}", clean(&text))?;
    }
    Ok(writeln!(session.out)?)
}

fn as_json(coverage: &CorpusCoverage, minimized: Option<&Minimized>, seconds: f64) -> Value {
    let group = |reach: &GroupCoverage| {
        let Group { target, settings, contract, spec, varied } = &reach.group;
        let lens = |(name, points, recorded): &(String, usize, usize)| {
            json!({
                "name": name,
                "points": points,
                "recorded": recorded,
                "lost": lost_of(reach, name),
            })
        };
        let loss = |it: &LostPoint| {
            json!({
                "lens": it.lens,
                "file": it.file.display().to_string(),
                "line": it.line,
                "goal": it.goal,
            })
        };
        let settings: Map<_, _> = settings.iter().map(|(name, value)| (name.clone(), json!(value))).collect();
        json!({
            "target": target,
            "settings": settings,
            "contract": contract,
            "spec": spec,
            "varied": varied,
            "schedules": reach.files.0,
            "repaired": reach.files.1,
            "steps": reach.steps,
            "lenses": reach.lenses.iter().map(lens).collect::<Value>(),
            "goals": reach.goals.0,
            "unreached": reach.goals.1,
            "lost": reach.lost.iter().map(loss).collect::<Value>(),
        })
    };
    let (points, lost) = totals(coverage);
    let mut object = json!({
        "schedules": schedules(coverage, minimized),
        "points": points,
        "lost": lost,
        "groups": coverage.groups.iter().map(group).collect::<Value>(),
        "unused": coverage.unused,
        "failing": coverage.failing,
        "inconclusive": coverage.inconclusive,
        "seconds": seconds,
    });
    if let Some(Minimized { before, after, problems }) = minimized {
        let size = |it: &Size| json!({ "schedules": it.schedules, "steps": it.steps, "bytes": it.bytes });
        (object["before"], object["after"], object["problems"]) =
            (size(before), size(after), json!(problems));
    }
    object
}
