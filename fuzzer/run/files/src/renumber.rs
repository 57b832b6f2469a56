//! Keeps the meaning of a schedule when other settings change its target's vocabulary.

use misrule_world::text::{self, ParseError};
use misrule_world::{Choice, ScheduleFile, Vocabulary, whole_core};

/// Gives the choices the numbers that their names have in `new`. A choice that `new` lacks stays, to be
/// reported as drift, unless its number could now mean something else.
pub(crate) fn renumber(
    file: &mut ScheduleFile,
    old: &Vocabulary,
    new: &Vocabulary,
) -> Result<(), ParseError> {
    let mut pairs = names(old).into_iter().zip(names(new)).flat_map(|(old, new)| old.into_iter().zip(new));
    match text::parse(&text::print_with_spec(file, None, old), new) {
        Ok(parsed) => file.schedule = parsed.schedule,
        Err(_) if pairs.all(|(old, new)| old == new) => {}
        Err(error) => return Err(error),
    }
    for choice in &mut file.schedule.choices {
        if *choice == (Choice::Recover { core: whole_core(old.nodes) }) {
            *choice = Choice::Recover { core: whole_core(new.nodes) };
        }
    }
    Ok(())
}

fn names(all: &Vocabulary) -> [Vec<&'static str>; 5] {
    let operations = all.operations.iter().map(|operation| operation.name).collect();
    let draws = all.draws.iter().map(|draw| draw.name).collect();
    [all.kinds.clone(), all.timers.clone(), all.locals.clone(), operations, draws]
}

#[cfg(test)]
mod tests {
    use super::{Choice, Vocabulary, renumber, text};

    fn renumbered(nodes: u8, timers: &[&'static str]) -> Option<Vec<Choice>> {
        let old = Vocabulary { nodes: 2, timers: vec!["beat", "elect"], ..Vocabulary::default() };
        let new = Vocabulary { nodes, timers: timers.to_vec(), ..Vocabulary::default() };
        let written = "misrule schedule 2\ntarget t 0\ncontract fifo\nseed 1\ntimer 2 elect\nrecover 1,2\n";
        let mut file = text::parse(written, &old).unwrap();
        renumber(&mut file, &old, &new).ok().map(|()| file.schedule.choices)
    }

    #[test]
    fn no_choice_changes_its_meaning() {
        let choices = |timer, core| Some(vec![Choice::Timer { node: 1, timer }, Choice::Recover { core }]);
        assert_eq!(renumbered(3, &["elect", "beat"]), choices(0, 0b111));
        assert_eq!(renumbered(1, &["beat"]), choices(1, 0b1));
        assert_eq!(renumbered(2, &["beat", "flush"]), None);
    }
}
