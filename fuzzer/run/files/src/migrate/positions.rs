//! Finds the message at each position by executing the schedule.

use super::stored::comment;
use misrule_engine::{Chooser, Execution, IfDisabled, Mode, Unwatched, execute};
use misrule_world::text::{Position, Written};
use misrule_world::{
    Choice, Comment, CommentPlace, Enabled, MessageId, NO_CLIENT, Report, Run, Schedule, Vocabulary, Watch,
};
use std::collections::BTreeMap;

/// A schedule whose messages have names.
pub(super) struct Named {
    pub(super) schedule: Schedule,
    pub(super) lines: Vec<usize>,
    pub(super) comments: Vec<Comment>,
    /// The lines for which there was no message. Their choices stay, cannot apply, and have the position in a
    /// comment.
    pub(super) unnamed: Vec<usize>,
}

pub(super) fn name_messages(run: &mut dyn Run, written: &Written) -> Named {
    let file = &written.file;
    let mut choices = without_operators_clients(run.enabled(), &file.schedule.choices);
    let mut namer =
        Namer { choices: &mut choices, next: 0, open: written.positions.iter().copied().collect() };
    // Without a model, so that as few checkers as possible end the execution early.
    let mode = Mode { seed: file.header.seed, watch: Watch::default(), if_disabled: IfDisabled::Skip };
    execute(
        run,
        mode,
        &[],
        Some(&mut namer),
        &mut Unwatched,
        &mut Report::default(),
        &mut Execution::default(),
    );
    let open = namer.open;

    let mut comments = file.comments.clone();
    for (at, position) in &open {
        let text = comment(1, &text(run.vocabulary(), *position));
        comments.push(Comment { after: at + 1, place: CommentPlace::SameLine, text });
    }
    let removed: Vec<usize> = (0..choices.len()).filter(|at| choices[*at].is_none()).collect();
    for at in &removed {
        let text = comment(1, "a client gives up an operator's request");
        comments.push(Comment { after: *at, place: CommentPlace::OwnLine, text });
    }
    for comment in &mut comments {
        if comment.after.checked_sub(1).is_some_and(|at| removed.binary_search(&at).is_ok()) {
            comment.place = CommentPlace::OwnLine;
        }
        comment.after -= removed.partition_point(|at| *at < comment.after);
    }
    Named {
        lines: file.lines.iter().zip(&choices).filter_map(|(line, choice)| choice.map(|_| *line)).collect(),
        schedule: Schedule { choices: choices.into_iter().flatten().collect(), tail: file.schedule.tail },
        comments,
        unnamed: open.keys().filter_map(|at| file.lines.get(*at).copied()).collect(),
    }
}

/// Early schedules let clients make an operator's requests, such as removing a node. Such a request loses its
/// client, a retry repeats the request, and an `abandon` becomes `None`.
fn without_operators_clients(enabled: &Enabled, choices: &[Choice]) -> Vec<Option<Choice>> {
    let mut asked = BTreeMap::new();
    let convert = |choice: &Choice| match *choice {
        Choice::Request { node, operation, client, argument } if enabled.is_of_operator(operation) => {
            asked.insert(client, (operation, argument));
            Some(Choice::Request { node, operation, client: NO_CLIENT, argument })
        }
        Choice::Request { client, .. } => {
            asked.remove(&client);
            Some(*choice)
        }
        Choice::Retry { node, client } => {
            Some(asked.get(&client).map_or(*choice, |&(operation, argument)| Choice::Request {
                node,
                operation,
                client: NO_CLIENT,
                argument,
            }))
        }
        Choice::Abandon { client } => asked.remove(&client).is_none().then_some(*choice),
        other => Some(other),
    };
    choices.iter().map(convert).collect()
}

/// Hands out the choices, and names each message just before its step.
struct Namer<'a> {
    choices: &'a mut [Option<Choice>],
    next: usize,
    /// The positions that have no name yet, by the index of their choice.
    open: BTreeMap<usize, Position>,
}

impl Chooser for Namer<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        loop {
            let at = self.next;
            self.next += 1;
            let Some(choice) = self.choices.get_mut(at)? else { continue };
            if let Some(id) = self.open.get(&at).and_then(|position| find(run.enabled(), *position)) {
                *choice = choice.with_message(id);
                self.open.remove(&at);
            }
            return Some(*choice).filter(|choice| !matches!(choice, Choice::Recover { .. }));
        }
    }
}

fn find(enabled: &Enabled, Position { from, to, at, kind }: Position) -> Option<MessageId> {
    let fits = |id: &MessageId| kind.is_none_or(|kind| kind == id.kind);
    match at {
        Some(at) => enabled.links.message(from, to, usize::from(at) - 1).filter(fits),
        None => enabled.links.waiting(from, to).map(|(id, _)| id).find(fits),
    }
}

/// A position as it was written: `#3 Append`.
fn text(vocabulary: &Vocabulary, position: Position) -> String {
    let kind = position.kind.and_then(|kind| vocabulary.kind_name(kind)).map(str::to_owned);
    position.at.map(|at| format!("#{at}")).into_iter().chain(kind).collect::<Vec<_>>().join(" ")
}
