//! Steps and values in words.

use crate::values::{Field, Step};

/// Longer values are cut, at the front: what changed is mostly at the end of a log.
const VALUE_CHARS_MAX: usize = 24;

/// What happened in a step, at the node that it is about: `gets Vote@8 from n1`.
pub fn event(step: &Step) -> String {
    let mut words = step.choice.split(' ');
    let (word, first) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    let rest = words.collect::<Vec<_>>().join(" ");
    let (from, to) = first.split_once("->").unwrap_or((first, ""));
    match word {
        "deliver" => format!("gets {rest} from n{from}"),
        "drop" => format!("{rest} from n{from} to n{to} is lost"),
        "duplicate" => format!("{rest} from n{from} to n{to} is copied"),
        "timer" => format!("{rest} (timer)"),
        "request" => match rest.rsplit_once(" client=") {
            Some((asked, client)) => format!("c{client} asks: {asked}"),
            None => format!("asked: {rest}"),
        },
        "retry" => format!("{} asks again", rest.replace("client=", "c")),
        "abandon" => format!("{} gives up", first.replace("client=", "c")),
        "crash" => match rest.split_once("at=") {
            Some((_, "1")) => "will crash after 1 disk operation".to_owned(),
            Some((_, at)) => format!("will crash after {at} disk operations"),
            None => with("crashes", &rest),
        },
        "restart" => "starts again".to_owned(),
        "disk" => format!("disk: {rest}"),
        "jump" => format!("clock jumps by {rest}"),
        "cut" => format!("link n{from}->n{to} is cut"),
        "heal" => format!("link n{from}->n{to} works again"),
        "clog" => format!("link n{from}->n{to} stands still"),
        "unclog" => format!("link n{from}->n{to} moves again"),
        "recover" => format!("faults stop, n{} must make progress", first.replace(',', ", n")),
        "draw" => format!("will draw {rest}"),
        "start" => "all nodes start".to_owned(),
        _ => rest,
    }
}

fn with(text: &str, rest: &str) -> String {
    if rest.is_empty() { text.to_owned() } else { format!("{text}, {rest}") }
}

/// A node, counted from 0, as people call it: `n1`.
pub(crate) fn node(node: u8) -> String {
    format!("n{}", u32::from(node) + 1)
}

/// The message of a choice about one, `Vote@8`.
pub fn message(step: &Step) -> &str {
    step.choice.rsplit(' ').next().unwrap_or_default()
}

/// A change without its node: `log 1 -> 1 2`.
pub(crate) fn change(field: &Field) -> String {
    format!("{} {} -> {}", within(&field.name), value(&field.before), value(&field.after))
}

/// The name of a field without its node.
pub(crate) fn within(name: &str) -> &str {
    name.split_once('.').map_or(name, |(_, name)| name)
}

/// A value, cut where it is long.
pub(crate) fn value(text: &str) -> String {
    let length = text.chars().count();
    match length {
        0 => "-".to_owned(),
        _ if length <= VALUE_CHARS_MAX => text.to_owned(),
        _ => format!("…{}", text.chars().skip(length - VALUE_CHARS_MAX + 1).collect::<String>()),
    }
}

/// Text in lines of at most `width` characters. A word that is longer has a line of its own.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut().filter(|line| line.chars().count() + 1 + word.chars().count() <= width) {
            Some(line) => {
                line.push(' ');
                line.push_str(word);
            }
            None => lines.push(word.to_owned()),
        }
    }
    lines
}
