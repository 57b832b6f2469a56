//! The text that TLC prints, with or without the markers of `-tool`.

use super::behavior::{Behavior, Language, Notation, Problem, State};
use super::lines::{lines, number, offset};

const BACK: &str = "Back to state";

/// A line that starts a state, or ends the behavior.
enum Heading<'a> {
    State { number: usize, action: &'a str },
    Back { number: usize, action: &'a str },
    Stuttering,
}

fn heading(line: &str) -> Option<Heading<'_>> {
    if let Some(rest) = line.strip_prefix(BACK) {
        let (number, rest) = number(rest.trim_start())?;
        return Some(Heading::Back { number, action: action(rest) });
    }
    let named = line.strip_prefix("State").or_else(|| line.strip_prefix("STATE"));
    let (number, rest) = number(named.map_or(line, str::trim_start))?;
    let rest = rest.strip_prefix(':')?.trim_start();
    match rest.strip_prefix(BACK) {
        Some(rest) => Some(Heading::Back { number, action: action(rest) }),
        None if rest == "Stuttering" => Some(Heading::Stuttering),
        None if rest.is_empty() || rest.starts_with('<') => {
            Some(Heading::State { number, action: action(rest) })
        }
        None => None,
    }
}

/// The action of `<Pass(a,b) line 15, col 5 to line 18, col 30 of module Relay>`.
fn action(text: &str) -> &str {
    let inside = text.split_once('<').map_or("", |(_, inside)| inside);
    let action = inside.rsplit_once(" line ").map_or(inside, |(before, _)| before);
    let action = action.rsplit_once(" line ").map_or(action, |(before, _)| before);
    // TLC's word for an action that has no definition of its own.
    if action == "Action" { "" } else { action.trim_end_matches('>') }
}

/// The property of a line such as `Error: Invariant OneLeader is violated.` A deadlock gets the name that
/// `model check` has for it. Older releases of TLC name no temporal property.
fn violated(line: &str) -> Option<&str> {
    let line = line.strip_prefix("Error: ").unwrap_or(line);
    if line == "Deadlock reached." {
        return Some("no-deadlock");
    }
    let kinds = ["Invariant ", "Action property ", "Temporal property ", "Temporal properties ", "Property "];
    let rest = kinds.iter().find_map(|kind| line.strip_prefix(kind))?;
    let ends = [" is violated", " was violated", " were violated"];
    ends.iter().find_map(|end| rest.split_once(end)).map(|(name, _)| name)
}

/// The name of `/\ name = value`, and the start of the value. A specification's only variable has no `/\`.
fn assignment(line: &str, is_first: bool) -> Option<(&str, &str)> {
    let conjunct = line.strip_prefix("/\\").or(is_first.then_some(line))?;
    let (name, value) = conjunct.split_once('=')?;
    let name = name.trim();
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_');
    is_name.then(|| (name, value.trim_start()))
}

/// How many more brackets the line opens than it closes.
fn opened(line: &str) -> isize {
    let mut count = 0;
    let mut in_string = false;
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '"' => in_string = !in_string,
            '\\' if in_string => drop(chars.next()),
            _ if in_string => {}
            '(' | '[' | '{' => count += 1,
            ')' | ']' | '}' => count -= 1,
            '<' if chars.next_if_eq(&'<').is_some() => count += 1,
            // The arrows `:>` and `|->` close nothing.
            ':' | '-' => drop(chars.next_if_eq(&'>')),
            '>' if chars.next_if_eq(&'>').is_some() => count -= 1,
            _ => {}
        }
    }
    count
}

/// The value that starts with `first`, and goes on until its brackets are closed.
fn value<'a>(
    text: &'a str,
    first: &'a str,
    rest: &mut impl Iterator<Item = &'a str>,
) -> Result<&'a str, Problem> {
    let start = offset(text, first);
    let mut last = first;
    let mut open = opened(first);
    while open > 0 || last.is_empty() {
        let next = rest.next().filter(|line| heading(line).is_none() && !line.starts_with(['/', '@']));
        last = next.ok_or_else(|| Problem::new(start, "this value is cut off"))?;
        open += opened(last);
    }
    Ok(&text[start..offset(text, last) + last.len()])
}

/// Whether the text is of this format.
pub(super) fn fits(text: &str) -> bool {
    lines(text).any(|line| line.starts_with("TLC2 ") || heading(line).is_some() || violated(line).is_some())
}

pub(super) fn read(text: &str) -> Result<Behavior, Problem> {
    let mut behavior = Behavior::new(Some(Language::Tla), Notation::Plain);
    let mut rest = lines(text).peekable();
    // How many variables the file shows of each state.
    let mut shown = Vec::new();
    let mut has_ended = false;
    let mut is_last_line = false;
    let mut is_infinite = false;
    while let Some(line) = rest.next() {
        let at = offset(text, line);
        match heading(line) {
            Some(Heading::State { number: 1, .. }) if !behavior.states.is_empty() => {
                behavior.note_others();
                break;
            }
            Some(Heading::State { number, action }) if !has_ended => {
                behavior.push_numbered(number, 1, action, at)?;
                let index = behavior.states.len() - 1;
                shown.push(0);
                while let Some((name, first)) =
                    rest.peek().and_then(|line| assignment(line, shown[index] == 0))
                {
                    rest.next();
                    let value = value(text, first, &mut rest)?;
                    behavior.states[index].set(name, value, offset(text, value))?;
                    shown[index] += 1;
                }
                is_last_line = rest.peek().is_none();
            }
            Some(Heading::Back { number, action }) if !has_ended => {
                behavior.close_loop(number.wrapping_sub(1), action, at)?;
                has_ended = true;
                is_infinite = true;
            }
            Some(heading) => {
                is_infinite |= !has_ended && matches!(heading, Heading::Stuttering);
                has_ended = true;
            }
            None if line.starts_with("/\\") && !behavior.states.is_empty() && !has_ended => {
                return Err(Problem::new(at, "expected `/\\ NAME = VALUE` right below a state's heading"));
            }
            None if behavior.states.is_empty() => {
                behavior.property = violated(line).map(str::to_owned).or(behavior.property);
            }
            // TLC goes on to print other things, such as its coverage.
            None => has_ended |= violated(line).is_some() || line.contains(" states generated"),
        }
    }
    if behavior.states.is_empty() {
        return Err(without_states(text));
    }
    if is_last_line {
        check_end(&mut behavior, &shown)?;
    }
    if !is_infinite && shown.last() == shown.first() && !text.contains("Running Random Simulation") {
        mend_difference(&mut behavior.states);
    }
    Ok(behavior)
}

/// With `-difftrace`, TLC's search prints the last state whole. Of the state before it, it prints what
/// differs from the state *two* steps earlier. So a variable that it leaves out there has that state's value.
fn mend_difference(states: &mut [State]) {
    let [.., base, _, state, _] = states else { return };
    let start = state.at;
    for field in state.fields.iter_mut().filter(|field| field.at < start) {
        if let Some(earlier) = base.field(&field.name) {
            field.clone_from(earlier);
        }
    }
}

fn without_states(text: &str) -> Problem {
    match lines(text).find(|line| line.contains("violated by the initial state")) {
        Some(line) => Problem::new(offset(text, line), super::NO_STEP),
        None => Problem::new(0, "TLC has printed no behavior here, so there is nothing to follow"),
    }
}

/// A last state with fewer variables is cut off, unless `-difftrace` has left out the unchanged ones.
fn check_end(behavior: &mut Behavior, shown: &[usize]) -> Result<(), Problem> {
    if let [first, between @ .., last] = shown
        && last < first
        && (*last == 0 || !between.is_empty() && between.iter().all(|count| count == first))
    {
        let message = format!("this state is cut off: it has {last} of {first} variables");
        return Err(Problem::new(behavior.states[shown.len() - 1].at, message));
    }
    behavior.note_open_end();
    Ok(())
}
