//! A write-ahead journal of choices. If the target kills its process, the journal has the schedule.

use misrule_engine::Combination;
use misrule_search::codec;
use misrule_world::{Choice, Effect, Report, Run, Setup, SetupError, Snapshot, Target, Watch};
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// The size of the header, which counts finished executions. That count at the start of the latest execution
/// follows it, and then the seed, combination and choices of that execution.
const HEAD: u64 = 8;

/// Wraps the target so that each execution is journaled to `path`.
pub(crate) fn journaled(
    target: &Target,
    path: PathBuf,
    combination_of: impl Fn(&Setup) -> Combination + Send + Sync + 'static,
) -> Target {
    target.supervised(move |run, setup| {
        let problem = |error| SetupError(format!("{}: {error}", path.display()));
        let file = File::options().create(true).truncate(false).read(true).write(true).open(&path);
        let file = file.map_err(problem)?;
        Ok(Box::new(Journal {
            run,
            file,
            combination: combination_of(setup),
            seed: 0,
            choices: Vec::new(),
            end: HEAD,
            is_recovering: false,
        }))
    })
}

/// Notes that this many executions have finished.
pub(crate) fn note_finished(path: &Path, executions: u64) {
    // Errors are ignored: a lost count only makes the campaign repeat more work.
    if let Ok(file) = File::options().write(true).open(path) {
        let _ = file.write_all_at(&executions.to_le_bytes(), 0);
    }
}

/// The content of a journal when its process ended.
#[derive(Default)]
pub(crate) struct JournalContent {
    /// How many executions had finished before the latest one.
    pub(crate) finished: u64,
    /// The seed of the execution that was running. The next two fields describe that execution too.
    pub(crate) seed: Option<u64>,
    pub(crate) combination: Combination,
    pub(crate) choices: Vec<Choice>,
}

pub(crate) fn read_journal(path: &Path) -> Option<JournalContent> {
    let bytes = std::fs::read(path).ok()?;
    let (head, rest) = bytes.split_first_chunk()?;
    let (finished, rest) = rest.split_first_chunk().unwrap_or((head, rest));
    let (seed, rest) = codec::take(rest).map_or((None, rest), |(seed, rest)| (Some(seed), rest));
    let (combination, mut rest) = codec::take(rest).unwrap_or_default();
    let mut choices = Vec::new();
    while let Some((choice, more)) = codec::take(rest) {
        choices.push(choice);
        rest = more;
    }
    Some(JournalContent { finished: u64::from_le_bytes(*finished), seed, combination, choices })
}

struct Journal {
    run: Box<dyn Run>,
    file: File,
    combination: Combination,
    seed: u64,
    choices: Vec<Choice>,
    /// The length of the file.
    end: u64,
    is_recovering: bool,
}

struct Saved {
    run: Snapshot,
    seed: u64,
    choices: Vec<Choice>,
}

impl Journal {
    fn begin(&mut self, seed: u64, choices: Vec<Choice>) {
        let mut bytes = vec![0; HEAD as usize];
        // A new file has no count yet.
        let _ = self.file.read_exact_at(&mut bytes, 0);
        bytes.extend(codec::encode(&(seed, self.combination)));
        bytes.extend(choices.iter().flat_map(codec::encode));
        self.seed = seed;
        let _ = self.file.set_len(HEAD);
        let _ = self.file.write_all_at(&bytes, HEAD);
        self.choices = choices;
        self.end = HEAD + bytes.len() as u64;
        self.is_recovering = false;
    }

    fn note(&mut self, choice: Choice) {
        self.choices.push(choice);
        let bytes = codec::encode(&choice);
        let _ = self.file.write_all_at(&bytes, self.end);
        self.end += bytes.len() as u64;
    }
}

impl Run for Journal {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        // A destructor that ends the process does so because of the steps that its node has taken.
        self.run.end();
        self.begin(seed, Vec::new());
        self.run.reset(seed, watch, report);
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        if self.is_recovering {
            return self.run.step(choice, report);
        }
        let end = self.end;
        self.note(choice);
        self.run.step(choice, report);
        if report.effect != Effect::Applied {
            self.choices.pop();
            self.end = end;
            let _ = self.file.set_len(end);
        }
    }

    fn save(&self) -> Option<Snapshot> {
        let run = self.run.save()?;
        Some(Snapshot::new(Saved { run, seed: self.seed, choices: self.choices.clone() }))
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        let Some(saved) = snapshot.get::<Saved>() else { return false };
        let is_restored = self.run.restore(&saved.run, watch);
        if is_restored {
            self.begin(saved.seed, saved.choices.clone());
        }
        is_restored
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.note(Choice::Recover { core });
        self.is_recovering = true;
        self.run.recover(core, report);
    }
}

#[cfg(test)]
mod tests {
    use super::{Choice, Combination, PathBuf, Report, Watch, journaled, note_finished, read_journal};
    use misrule_world::{Actor, Context, cluster, names};
    use std::sync::{Mutex, OnceLock};

    names! { enum Message { Ping } enum Timer { Tick } }

    static PATH: OnceLock<PathBuf> = OnceLock::new();
    /// The count of executions and of choices in the journal, each time that a node was dropped.
    static SEEN: Mutex<Vec<(u64, usize)>> = Mutex::new(Vec::new());

    #[derive(Clone, Debug)]
    struct Node;

    impl Actor for Node {
        type Message = Message;
        type Timer = Timer;

        fn start(cx: &mut Context<Message>) -> Self {
            cx.set(Timer::Tick);
            Self
        }

        fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
            cx.broadcast(Message::Ping);
        }

        fn receive(&mut self, _: u8, _: Message, _: &mut Context<Message>) {}
    }

    impl Drop for Node {
        fn drop(&mut self) {
            let content = read_journal(PATH.get().unwrap()).unwrap_or_default();
            SEEN.lock().unwrap().push((content.finished, content.choices.len()));
        }
    }

    #[test]
    fn the_journal_has_an_execution_until_its_nodes_are_dropped() {
        let folder = tempfile::tempdir().unwrap();
        let path = PATH.get_or_init(|| folder.path().join("journal"));
        let target = journaled(&cluster::<Node>("toy", 2).target(), path.clone(), |_| Combination::default());
        let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
        let mut report = Report::default();
        run.reset(1, Watch::default(), &mut report);
        for finished in 0..2 {
            run.step(Choice::Timer { node: 0, timer: 0 }, &mut report);
            note_finished(path, finished + 1);
            SEEN.lock().unwrap().clear();
            run.reset(1, Watch::default(), &mut report);
            assert_eq!(SEEN.lock().unwrap()[..2], [(finished, 1); 2]);
        }
    }
}
