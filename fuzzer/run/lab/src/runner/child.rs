//! One campaign as a child process.
//!
//! Its CPU time includes its startup, its snapshot process and its nodes' programs. It syncs its files in the
//! temporary directory, so `TMPDIR=/dev/shm` speeds up many short campaigns.

use super::attempts::{self, Spent};
use super::measuring;
use super::output::last_line;
use super::probe::{Resolved, is_crash, with_worker};
use crate::experiment::row::{End, Row};
use crate::experiment::{Budget, machine};
use misrule_files::folder::{FAILURES, Name};
use misrule_files::progress::read_status;
use misrule_host::clock::{self, Stopwatch};
use misrule_host::files::quoted;
use misrule_host::{exit, interrupt, project};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

/// A campaign with a time budget is killed after 1.5 times its budget plus this grace period.
const GRACE: Duration = Duration::from_secs(30);
/// A campaign with a CPU budget gives up after this many times its budget in wall time.
const WALL_TIME_FACTOR: u32 = 20;
/// A campaign with a budget of executions is killed after this time.
const TIME_MAX: Duration = Duration::from_hours(1);
/// The unit in which Linux counts the CPU time of another process.
const TICK: Duration = Duration::from_millis(10);

/// Which campaign of which cell.
#[derive(Clone, Copy)]
pub(crate) struct Planned<'a> {
    pub(crate) cell: &'a Resolved<'a>,
    pub(crate) campaign: u32,
    pub(crate) seed: u64,
    /// The bug's budget, less what earlier attempts have used.
    pub(crate) budget: Budget,
}

/// A campaign that runs.
pub(crate) struct Running<'a> {
    pub(crate) planned: Planned<'a>,
    core: Option<usize>,
    child: Child,
    folder: PathBuf,
    stopwatch: Stopwatch,
    start: String,
    load: Option<f64>,
    /// Whether the campaign was interrupted because its CPU budget ran out.
    is_spent: bool,
    /// Its CPU time at the last sample. A process that crashes does not report its own.
    cpu_time: Option<Duration>,
    /// The wall time at which its CPU time is sampled next.
    next_sample: Duration,
    /// The row of its first attempt, if that has crashed.
    crashed: Option<Row>,
    /// The row of the finished campaign, while the child measures it.
    searched: Option<Row>,
    /// The cost of the attempts that ended at another bug.
    before: Spent,
}

impl<'a> Running<'a> {
    /// Starts the campaign in a directory of its own, where it finds no corpus.
    pub(crate) fn start(planned: Planned<'a>, core: Option<usize>, folder: PathBuf) -> io::Result<Self> {
        let start = clock::utc(clock::since_1970());
        let load = machine::load();
        Ok(Self {
            planned,
            core,
            child: spawn(&planned, &words(&planned, true), core, &folder)?,
            folder,
            stopwatch: Stopwatch::start(),
            start,
            load,
            is_spent: false,
            cpu_time: None,
            next_sample: Duration::ZERO,
            crashed: None,
            searched: None,
            before: Spent::default(),
        })
    }

    /// Its row once it has ended or hangs; none while it runs.
    pub(crate) fn poll(&mut self, registration: &str) -> io::Result<Option<Row>> {
        let row = match self.crashed.clone() {
            Some(crashed) => self.poll_repeat(crashed)?,
            None if self.searched.is_some() => self.poll_measuring()?,
            None => self.poll_first(registration)?,
        };
        let Some(last) = row else { return Ok(None) };
        let _ = fs::remove_dir_all(&self.folder);
        let row = self.before.added_to(last);
        // The sum of the attempts' budgets is rounded, but all misses must end at the same time.
        let budget = self.planned.cell.cell.bug.budget;
        Ok(Some(if row.end == End::Censored { censored(budget, row) } else { row }))
    }

    fn poll_first(&mut self, registration: &str) -> io::Result<Option<Row>> {
        let budget = self.planned.budget;
        let limit = in_wall_time(budget).time().map_or(TIME_MAX, |time| time + time / 2 + GRACE);
        let elapsed = self.stopwatch.elapsed();
        if elapsed >= self.next_sample {
            self.cpu_time =
                self.cpu_time.max(clock::cpu_time_of(self.child.id())).max(self.reported_cpu_time());
            // So the time of a crash or of the budget's end is off by at most 1%, or one tick.
            self.next_sample = elapsed + elapsed / 100;
        }
        match self.child.try_wait()? {
            Some(status) if is_crash(status) && !self.is_spent => {
                self.crashed = Some(self.ended(status, registration));
                self.repeat_with_worker()?;
            }
            Some(status) => {
                let row = self.ended(status, registration);
                if !self.start_again()? {
                    return self.measure(row);
                }
            }
            None if elapsed > limit => {
                self.stop();
                let text = format!("it did not end within {} s", limit.as_secs());
                return Ok(Some(self.overran(registration, text)));
            }
            None => self.end_if_spent(budget),
        }
        Ok(None)
    }

    /// Starts the next attempt, if this one has ended at another bug and has left some of the budget.
    fn start_again(&mut self) -> io::Result<bool> {
        let bug = self.planned.cell.cell.bug;
        let summary = self.summary();
        if bug.message.is_none() || self.is_spent || !attempts::has_met_another_bug(bug, &summary) {
            return Ok(false);
        }
        let before = self.before.after(bug.budget, &summary, self.stopwatch.elapsed());
        let Some(budget) = before.left_of(bug.budget) else { return Ok(false) };
        let planned = Planned { seed: attempts::next_seed(self.planned.seed), budget, ..self.planned };
        let next = Self::start(planned, self.core, self.folder.clone())?;
        *self = Self { before, start: self.start.clone(), load: self.load, ..next };
        Ok(true)
    }

    /// The JSON that the child has printed, or null.
    fn summary(&self) -> Value {
        serde_json::from_slice(&fs::read(self.folder.join("stdout")).unwrap_or_default()).unwrap_or_default()
    }

    /// Starts to measure the finished campaign. Returns its row if there is nothing to measure.
    fn measure(&mut self, row: Row) -> io::Result<Option<Row>> {
        let bug = self.planned.cell.cell.bug;
        let summary = self.summary();
        if bug.measure.is_empty() || row.end == End::Lost || summary["steps"].is_null() {
            return Ok(Some(row));
        }
        if summary["executions"] == 0 {
            return Ok(Some(Row { reason: Some("no execution ended in time".to_owned()), ..row }));
        }
        let words = measuring::words(bug, "run", measuring::steps_in_budget(bug, &summary));
        self.child = process(&self.planned, self.core, &self.folder)?.args(words).spawn()?;
        self.stopwatch = Stopwatch::start();
        self.searched = Some(row);
        Ok(None)
    }

    fn poll_measuring(&mut self) -> io::Result<Option<Row>> {
        let limit = in_wall_time(self.planned.budget).time().unwrap_or(TIME_MAX);
        if self.stopwatch.elapsed() > limit.saturating_mul(WALL_TIME_FACTOR) {
            self.stop();
        }
        let has_ended = self.child.try_wait()?.is_some();
        Ok(self.searched.take_if(|_| has_ended).map(|row| measuring::complete(row, &self.folder)))
    }

    fn poll_repeat(&mut self, crashed: Row) -> io::Result<Option<Row>> {
        if self.child.try_wait()?.is_some() {
            return Ok(Some(self.explain_crash(crashed)));
        }
        // By now the second attempt is far past the execution that crashed.
        if self.stopwatch.elapsed() > 4 * Duration::from_secs_f64(crashed.seconds) + GRACE {
            self.stop();
            return Ok(Some(crashed));
        }
        Ok(None)
    }

    /// Repeats a crashed campaign with a worker. If the target killed the process, that is a find, but only a
    /// supervisor can detect it. The same seed gives the worker the same executions.
    fn repeat_with_worker(&mut self) -> io::Result<()> {
        let words = with_worker(words(&self.planned, true));
        self.child = spawn(&self.planned, &words, self.core, &self.folder)?;
        self.stopwatch = Stopwatch::start();
        Ok(())
    }

    /// If the second attempt blames the target, turns the first attempt's row into a find at the time of its
    /// crash.
    fn explain_crash(&self, crashed: Row) -> Row {
        let mut summary = self.summary();
        let mut failures = summary["failures"].as_array().into_iter().flatten();
        let Some(mut failure) = failures.find(|it| it["checker"] == "process").cloned() else {
            return crashed;
        };
        failure["seconds_found"] = crashed.seconds.into();
        failure["cpu_seconds_found"] = self.cpu_time.map(|time| time.max(TICK).as_secs_f64()).into();
        // The first attempt never got to any later failure.
        summary["failures"] = vec![failure].into();
        let row = row_from_summary(&self.planned, &summary, true, crashed.clone());
        if row.end == End::Found || row.overran { row } else { crashed }
    }

    /// The CPU time in the campaign's status. Only that includes the programs that a node's script started.
    fn reported_cpu_time(&self) -> Option<Duration> {
        if self.planned.cell.cell.bug.scripts.is_empty() {
            return None;
        }
        let (status, _) = read_status(&self.folder.join("run")).ok()?;
        Duration::try_from_secs_f64(status.cpu_seconds?).ok()
    }

    /// Interrupts the campaign once its CPU budget is spent. The runner measures that time itself, so that it
    /// works for older programs too.
    fn end_if_spent(&mut self, budget: Budget) {
        let Budget::CpuMilliseconds(time) = budget else { return };
        if !self.is_spent && self.cpu_time >= Some(Duration::from_millis(time)) && self.can_be_interrupted() {
            self.is_spent = true;
            interrupt::send(&self.child);
        }
    }

    /// Whether a signal would end it with a summary. That needs a run directory, and no failure that is still
    /// being classified: replaying a stall can take longer than a signal allows, and the find would be lost.
    fn can_be_interrupted(&self) -> bool {
        let run = self.folder.join("run");
        let failures = fs::read_dir(run.join(FAILURES)).into_iter().flatten().flatten();
        let mut names = failures.filter_map(|entry| Name::parse(entry.file_name().to_str()?));
        run.exists() && !names.any(|name| name.is_pending())
    }

    /// Kills the campaign without producing a row.
    pub(crate) fn stop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    fn ended(&self, status: ExitStatus, registration: &str) -> Row {
        let read = |name: &str| fs::read(self.folder.join(name)).unwrap_or_default();
        let summary: Result<Value, _> = serde_json::from_slice(&read("stdout"));
        let is_regular = match status.code().and_then(|code| u8::try_from(code).ok()) {
            Some(exit::INTERRUPTED) => self.is_spent,
            code => matches!(code, Some(exit::OK | exit::FOUND | exit::UNKNOWN)),
        };
        let deadline = in_wall_time(self.planned.budget).time();
        let is_late = self.is_spent || deadline.is_some_and(|time| self.stopwatch.elapsed() >= time);
        let reason = || format!("{status}: {}", last_line(&read("stderr")));
        match summary {
            Ok(summary) if is_regular && summary["executions"].is_u64() => {
                let row = row_from_summary(
                    &self.planned,
                    &summary,
                    self.is_spent,
                    self.lost(registration, String::new()),
                );
                // On a busy machine, its wall time can end before its CPU time.
                if row.end == End::Lost && is_late { self.as_overrun(row) } else { row }
            }
            // A campaign that cannot stop within five seconds exits without a summary.
            _ if is_late => self.overran(registration, reason()),
            _ => self.lost(registration, reason()),
        }
    }

    /// The row of a campaign that passed its deadline without a summary. Its last status has its steps.
    fn overran(&self, registration: &str, reason: String) -> Row {
        let (status, _) = read_status(&self.folder.join("run")).unwrap_or_default();
        self.as_overrun(Row {
            executions: status.executions,
            steps: status.steps,
            ..self.lost(registration, reason)
        })
    }

    fn as_overrun(&self, row: Row) -> Row {
        censored(self.planned.budget, Row { overran: true, ..row })
    }

    /// The row of a campaign that printed no summary.
    fn lost(&self, registration: &str, reason: String) -> Row {
        let cell = self.planned.cell;
        let planned = &self.planned;
        Row {
            registration: registration.to_owned(),
            bug: cell.cell.bug.name.clone(),
            arm: cell.cell.arm.name.clone(),
            campaign: planned.campaign,
            seed: planned.seed,
            end: End::Lost,
            overran: false,
            reason: Some(reason),
            seconds: self.stopwatch.elapsed().as_secs_f64(),
            cpu_seconds: None,
            executions: 0,
            steps: 0,
            steps_returning: Some(0),
            property: None,
            fingerprint: None,
            steps_execution: None,
            others: Some(0),
            cells: BTreeMap::new(),
            coverage: Vec::new(),
            target: cell.cell.bug.target.clone(),
            target_version: cell.target_version.clone(),
            build: cell.build.clone(),
            contract: cell.contract.clone(),
            lens: cell.lens.clone(),
            core: self.core,
            load: self.load,
            start: self.start.clone(),
            command: command(planned),
            failures: Vec::new(),
            open_bugs: BTreeMap::new(),
            reach: None,
        }
    }
}

/// Starts `fuzz` with these words in an empty `folder`.
fn spawn(planned: &Planned<'_>, words: &[String], core: Option<usize>, folder: &Path) -> io::Result<Child> {
    let _ = fs::remove_dir_all(folder);
    fs::create_dir_all(folder)?;
    let mut command = process(planned, core, folder)?;
    command.args(words).args(&planned.cell.spec.run).args(["--json", "--quiet", "--out", "run"]).spawn()
}

/// The campaign's program without arguments, with its output in `folder`.
fn process(planned: &Planned<'_>, core: Option<usize>, folder: &Path) -> io::Result<Command> {
    let program = &planned.cell.program;
    let mut command = match core {
        Some(core) => {
            let mut pinned = Command::new("taskset");
            pinned.arg("--cpu-list").arg(core.to_string()).arg(program);
            pinned
        }
        None => Command::new(program),
    };
    project::pass_scripts(&mut command, &planned.cell.cell.bug.scripts);
    command.envs(planned.cell.cell.bug.variables());
    // Files, because a pipe would need a reader while it runs.
    command.stdin(Stdio::null()).current_dir(folder);
    command.stdout(File::create(folder.join("stdout"))?).stderr(File::create(folder.join("stderr"))?);
    Ok(command)
}

/// The budget that the campaign enforces itself. It also ends a campaign whose runner was killed.
fn in_wall_time(budget: Budget) -> Budget {
    match budget {
        Budget::CpuMilliseconds(time) => {
            // A busy disk can hold up a short campaign for many times its budget.
            Budget::Milliseconds(time.saturating_mul(WALL_TIME_FACTOR.into()).max(GRACE.as_millis() as u64))
        }
        other => other,
    }
}

/// The command line of `fuzz`, without the specification and the directory. `is_watched` means that the
/// runner enforces a CPU budget.
fn words(planned: &Planned<'_>, is_watched: bool) -> Vec<String> {
    let budget = planned.budget;
    let mut words = planned.cell.words.clone();
    words.extend(["--seed".to_owned(), planned.seed.to_string()]);
    words.extend(if is_watched { in_wall_time(budget) } else { budget }.words());
    words
}

/// The command that runs it again, away from any corpus.
fn command(planned: &Planned<'_>) -> String {
    let own = Path::new("misrule").to_owned();
    let program = planned.cell.cell.program().map_or(own, PathBuf::from);
    let variables = planned.cell.cell.bug.variables().into_iter();
    let mut line: Vec<String> =
        variables.map(|(name, value)| format!("{name}={}", quoted(&value.to_string_lossy()))).collect();
    line.push(quoted(&program.display().to_string()));
    line.extend(words(planned, false).iter().chain(&planned.cell.spec.shown).map(|word| quoted(word)));
    line.join(" ")
}

/// The row as a miss. The last execution may end beyond the budget, but all misses are censored at the same
/// time.
fn censored(budget: Budget, row: Row) -> Row {
    let row = Row { end: End::Censored, ..row };
    match budget {
        Budget::Milliseconds(time) | Budget::CpuMilliseconds(time) => {
            Row { seconds: Duration::from_millis(time).as_secs_f64(), ..row }
        }
        Budget::Executions(count) => Row { executions: count, ..row },
    }
}

/// Completes `row` from the campaign's JSON summary.
///
/// `is_spent` means that the runner stopped the campaign at its CPU budget. The summary's CPU time may then
/// be lower, because it lacks the time of the last snapshot image.
fn row_from_summary(planned: &Planned<'_>, summary: &Value, is_spent: bool, row: Row) -> Row {
    let bug = planned.cell.cell.bug;
    let number = |value: &Value| value.as_u64().unwrap_or_default();
    let is_bug = |failure: &&Value| bug.shows_in(failure);
    let failures = summary["failures"].as_array().map_or_default(Vec::as_slice);
    let counts_cpu = matches!(planned.budget, Budget::CpuMilliseconds(_));
    let [seconds, seconds_found] =
        if counts_cpu { ["cpu_seconds", "cpu_seconds_found"] } else { ["seconds", "seconds_found"] };
    let spent = summary[seconds].as_f64().unwrap_or_default();
    // Samples of coverage have only wall time.
    let pace = summary["seconds"].as_f64().filter(|wall| *wall > 0.0).map_or(1.0, |wall| spent / wall);
    let within = |failure: &&Value| match planned.budget {
        Budget::Milliseconds(time) | Budget::CpuMilliseconds(time) => failure[seconds_found]
            .as_f64()
            .is_some_and(|found| Duration::from_secs_f64(found) <= Duration::from_millis(time)),
        Budget::Executions(count) => number(&failure["execution_found"]) <= count,
    };
    let mut finds = failures.iter().filter(|failure| is_bug(failure) && within(failure));
    let scored = finds.clone().filter(|_| !bug.measure.is_empty());
    let unit = if planned.budget.time().is_some() { seconds_found } else { "execution_found" };
    let open_bug = |(name, digits): (&String, &String)| {
        let is_it = |it: &&Value| it["fingerprint"].as_str().is_some_and(|all| all.starts_with(digits));
        Some((name.clone(), failures.iter().filter(within).find(is_it)?[unit].as_f64()?))
    };
    let cells = summary["cells"].as_object().into_iter().flatten();
    let coverage = summary["coverage"].as_array().into_iter().flatten();
    let row = Row {
        reason: None,
        end: End::Censored,
        seconds: spent,
        cpu_seconds: summary["cpu_seconds"].as_f64(),
        executions: number(&summary["executions"]),
        steps: number(&summary["steps"]),
        steps_returning: Some(number(&summary["steps_returning"])),
        others: Some(failures.iter().filter(|failure| !is_bug(failure)).count() as u64),
        cells: cells.map(|(lens, count)| (lens.clone(), number(count))).collect(),
        failures: scored.filter_map(|failure| failure["fingerprint"].as_str().map(str::to_owned)).collect(),
        open_bugs: bug.open_bugs.iter().filter_map(open_bug).collect(),
        coverage: coverage.map(|it| sample(it, pace)).collect(),
        ..row
    };
    let Some(found) = finds.next() else {
        let is_over = is_spent || summary["exhausted"] == true;
        let overran = failures.iter().any(|failure| is_bug(&failure));
        let reason = overran.then(|| "it found the bug after its budget".to_owned());
        return match planned.budget {
            Budget::CpuMilliseconds(time)
                if !is_over && Duration::from_secs_f64(spent) < Duration::from_millis(time) =>
            {
                Row { end: End::Lost, reason: Some(format!("it got only {spent:.1} s of CPU time")), ..row }
            }
            budget => censored(budget, Row { overran, reason, ..row }),
        };
    };
    let text = |field: &str| found[field].as_str().map(str::to_owned);
    Row {
        end: End::Found,
        seconds: found[seconds_found].as_f64().unwrap_or_default(),
        cpu_seconds: found["cpu_seconds_found"].as_f64(),
        executions: number(&found["execution_found"]),
        steps: number(&found["steps_found"]),
        property: text("property"),
        fingerprint: text("fingerprint"),
        steps_execution: found["steps_execution"].as_u64(),
        ..row
    }
}

/// A sample of a summary's coverage, with its time multiplied by `pace`.
fn sample(sample: &Value, pace: f64) -> (u64, u64, f64, u64) {
    let number = |at: usize| sample[at].as_u64().unwrap_or_default();
    (number(0), number(1), sample[2].as_f64().unwrap_or_default() * pace, number(3))
}
