//! Counts the requests that a server has served. A guard whose requests are refused passes with any bug.

use misrule_engine::Watcher;
use misrule_files::schedules::noted;
use misrule_world::{Choice, ChoiceKind, Comment, CommentPlace, Report, Run, ScheduleFile, Traffic};
use std::collections::BTreeMap;

const SERVED: &str = "served";

/// For each operation that a schedule asks for, how many requests got a reply other than an error.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Served(BTreeMap<String, u64>);

impl Served {
    /// The counts in a comment such as `# served get=2 put=1`.
    pub(super) fn recorded(file: &ScheduleFile) -> Option<Self> {
        file.comments.iter().find_map(|comment| Self::parse(&comment.text))
    }

    fn parse(comment: &str) -> Option<Self> {
        let count = |word: &str| {
            let (name, count) = word.split_once('=')?;
            Some((name.to_owned(), count.parse().ok()?))
        };
        noted(comment, SERVED)?.map(count).collect::<Option<_>>().map(Self).filter(|it| !it.0.is_empty())
    }

    fn comment(&self) -> String {
        let counts: Vec<String> = self.0.iter().map(|(name, count)| format!("{name}={count}")).collect();
        format!("# {SERVED} {}", counts.join(" "))
    }

    /// Removes the counts from a file.
    pub(super) fn forget(file: &mut ScheduleFile) {
        file.comments.retain(|comment| Self::parse(&comment.text).is_none());
    }

    /// Records the counts in a file that has none. Replacing them would let a guard wear away, a little with
    /// each update.
    pub(super) fn put(&self, file: &mut ScheduleFile) {
        if Self::recorded(file).is_none() && !self.0.is_empty() {
            file.comments.push(Comment { after: 0, place: CommentPlace::OwnLine, text: self.comment() });
        }
    }
}

/// Watches the requests of one execution, without those that its liveness phase adds.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Counter<'a> {
    alive: &'a mut dyn FnMut(),
    /// A run counts over all its executions, so these are the counts at the start of this one.
    before: Traffic,
    failed_before: u64,
    /// Whether a fault came after the open requests, and whether one may wait for their disk operations.
    has_had_fault: bool,
    has_armed_fault: bool,
    is_write_open: bool,
    is_done: bool,
    pub(super) service: Service,
}

/// What became of a schedule's requests.
#[derive(Default)]
pub(super) struct Service {
    pub(super) served: Served,
    /// The name of the operation that only reads.
    read: Option<&'static str>,
    /// Whether a request was refused, or ended without a fault. Otherwise faults may have cut all of them
    /// short, as a schedule about a torn write intends.
    has_had_chance: bool,
}

impl Service {
    /// Why the execution does not test what the schedule was kept for.
    pub(super) fn shortfall(&self, recorded: Option<&Served>) -> Option<String> {
        let Served(counts) = &self.served;
        if let Some(Served(recorded)) = recorded {
            let now = |name: &String| counts.get(name).copied().unwrap_or(0);
            // In a long schedule, a few requests fall on the other side of a fault with each build.
            let (name, then) = recorded.iter().find(|(name, then)| now(name) < **then - **then / 4)?;
            return Some(format!(
                "the server serves {} of its `{name}` requests, and {then} before",
                now(name)
            ));
        }
        let is_write = |name: &String| Some(name.as_str()) != self.read;
        let has_writes = counts.keys().any(is_write);
        let most = counts.iter().filter(|(name, _)| is_write(name) == has_writes).map(|it| *it.1).max();
        (most == Some(0) && self.has_had_chance).then(|| {
            let what = if has_writes { "writes" } else { "requests" };
            format!("the server serves none of its {what}; if that is right, add `{}`", self.served.comment())
        })
    }
}

impl<'a> Counter<'a> {
    pub(super) fn new(alive: &'a mut dyn FnMut()) -> Self {
        Self {
            alive,
            before: Traffic::default(),
            failed_before: 0,
            has_had_fault: false,
            has_armed_fault: false,
            is_write_open: false,
            is_done: false,
            service: Service::default(),
        }
    }

    fn count(&mut self, run: &dyn Run) {
        let about = run.about();
        let Served(counts) = &mut self.service.served;
        let requests = run.about().tally.traffic.since(&self.before).requests;
        for now in requests.into_iter().filter(|now| now.asked > 0) {
            counts.insert(now.name.to_owned(), now.succeeded);
        }
        let have_ended = self.is_write_open && run.enabled().clients_waiting == 0;
        self.is_write_open &= !have_ended;
        self.service.has_had_chance |= about.calls.failed > self.failed_before
            || have_ended && !self.has_had_fault && !self.has_armed_fault;
    }
}

impl Watcher for Counter<'_> {
    fn on_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        (self.alive)();
        let enabled = run.enabled();
        if step == 0 {
            let about = run.about();
            self.before = run.about().tally.traffic;
            self.failed_before = about.calls.failed;
            let read = enabled.cluster().and_then(|cluster| cluster.read);
            self.service.read = read.map(|read| about.vocabulary.operations[usize::from(read)].name);
            return;
        }
        if let Choice::Request { operation, .. } = report.choice {
            let read = enabled.cluster().and_then(|cluster| cluster.read);
            self.is_write_open |= Some(operation) != read && !enabled.is_of_operator(operation);
        }
        match report.choice {
            Choice::CrashAt { .. } | Choice::Disk { .. } => self.has_armed_fault = true,
            Choice::Request { operation, .. } if enabled.is_of_operator(operation) => {
                self.has_had_fault = true;
            }
            // An earlier fault cannot cut this request short.
            Choice::Request { .. } if enabled.clients_waiting.count_ones() <= 1 => {
                self.has_had_fault = false;
            }
            _ => self.has_had_fault |= report.choice.role().is_of_fault(),
        }
        self.count(run);
    }

    fn on_recovery_step(&mut self, _: u32, run: &dyn Run, report: &Report) {
        (self.alive)();
        // The phase waits for open requests before it makes its own.
        self.is_done |= report.choice.kind() == ChoiceKind::Request;
        if !self.is_done {
            self.count(run);
        }
    }
}
