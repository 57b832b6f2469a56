//! Keeps the comments of a schedule in their places when its steps change.

use misrule_files::schedules::Loaded;
use misrule_world::text::choice_line;
use misrule_world::{Choice, Comment, CommentPlace, Schedule, Vocabulary};
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// Puts `choices` in place of the file's steps. Those have the names `written`, if not the target's own.
pub(super) fn replace_steps(loaded: &mut Loaded<'_>, written: Option<&Vocabulary>, choices: &[Choice]) {
    let Loaded { file, run, .. } = loaded;
    let lines = |names, choices: &[Choice]| Vec::from_iter(choices.iter().map(|it| choice_line(names, *it)));
    let old = lines(written.unwrap_or(run.vocabulary()), &file.schedule.choices);
    move_comments(&mut file.comments, &old, &lines(run.vocabulary(), choices));
    file.schedule = Schedule { choices: choices.to_vec(), tail: None };
}

/// Moves each comment along with its line. If the line is gone, the comment gets a line of its own in that
/// place.
fn move_comments(comments: &mut [Comment], old: &[String], new: &[String]) {
    // `places[n]` has the number of new lines that correspond to the first `n` old lines, and whether old
    // line `n` still has a counterpart.
    let mut places = vec![(0, true)];
    for change in capture_diff_slices(Algorithm::Myers, old, new) {
        let (tag, from, to) = change.as_tag_tuple();
        let is_paired = |at: usize| tag == DiffTag::Equal || at < to.len();
        places.extend((0..from.len()).map(|at| (to.end.min(to.start + at + 1), is_paired(at))));
    }
    for comment in comments {
        let (after, is_kept) = places.get(comment.after).copied().unwrap_or((new.len(), false));
        comment.after = after;
        if !is_kept {
            comment.place = CommentPlace::OwnLine;
        }
    }
}
