//! The steps with which a guard failed before its fix.
//!
//! A fix or a later change often makes a step impossible, so the guard gets other steps. Those may pass with
//! the bug put back. So the file keeps the failing ones as comments, and they run too. They may drift, but
//! must not fail.

use super::noted;
use misrule_world::text;
use misrule_world::{Comment, CommentPlace, Expectation, Header, Schedule, ScheduleFile, Vocabulary};

const KEYWORD: &str = "before-fix";

/// A failing execution of a bug that is fixed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BeforeFix {
    /// The seed of the target's own draws.
    pub seed: u64,
    /// Its steps.
    pub schedule: Schedule,
}

impl BeforeFix {
    /// What to keep of a file whose steps are about to be replaced.
    pub fn of(file: &ScheduleFile, names: &Vocabulary) -> Self {
        let own = || Self { seed: file.header.seed, schedule: file.schedule.clone() };
        Self::recorded(file, names).unwrap_or_else(own)
    }

    /// The one in the comments of a guard. It lacks the steps whose names the target no longer has.
    pub(super) fn recorded(file: &ScheduleFile, names: &Vocabulary) -> Option<Self> {
        let words = file.comments.iter().filter_map(|comment| noted(&comment.text, KEYWORD));
        let mut lines = words.map(|words| words.collect::<Vec<_>>().join(" "));
        let seed = lines.next().filter(|_| file.header.expect == Expectation::Pass)?;
        let seed = seed.strip_prefix("seed ")?.parse().ok()?;
        let header = printed(file, Schedule::default(), names);
        let mut schedule = Schedule::default();
        for line in lines.filter_map(|line| text::parse(&format!("{header}\n{line}\n"), names).ok()) {
            schedule.choices.extend(line.schedule.choices);
            schedule.tail = schedule.tail.or(line.schedule.tail);
        }
        Some(Self { seed, schedule })
    }

    /// Writes it below the file's steps, in place of an earlier one.
    pub fn put(self, file: &mut ScheduleFile, names: &Vocabulary) {
        file.comments.retain(|comment| noted(&comment.text, KEYWORD).is_none());
        let header_lines = printed(file, Schedule::default(), names).trim_end().lines().count();
        let (seed, text) = (format!("seed {}", self.seed), printed(file, self.schedule, names));
        let steps = text.lines().skip(header_lines).filter(|line| !line.is_empty());
        let after = file.schedule.choices.len();
        let comment =
            |line| Comment { after, place: CommentPlace::OwnLine, text: format!("# {KEYWORD} {line}") };
        file.comments.extend(std::iter::once(&*seed).chain(steps).map(comment));
    }
}

/// The text of these steps, below a short header of the file's target.
fn printed(file: &ScheduleFile, schedule: Schedule, names: &Vocabulary) -> String {
    let header = Header { settings: Vec::new(), ..file.header.clone() };
    text::print_with_spec(&ScheduleFile { header, schedule, ..ScheduleFile::default() }, None, names)
}

#[cfg(test)]
mod tests {
    use super::{BeforeFix, Vocabulary, text};

    #[test]
    fn the_comments_give_back_the_steps_that_were_put() {
        let names = Vocabulary { nodes: 2, ..Vocabulary::default() };
        let header = "misrule schedule 7\ntarget toy 0.1.0\ncontract fifo\nseed 5\nexpect pass\n";
        let steps = "crash 1\ntail seed=1 steps=30 faults=none\nrecover 1,2\n";
        let failing = BeforeFix::of(&text::parse(&format!("{header}{steps}"), &names).unwrap(), &names);
        assert!(failing.schedule.tail.is_some());
        let mut guard = text::parse(header, &names).unwrap();
        failing.clone().put(&mut guard, &names);
        assert_eq!(BeforeFix::recorded(&guard, &names), Some(failing));
    }
}
