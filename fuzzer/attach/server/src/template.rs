//! Templates with placeholders in braces. Other braces, as in JSON or in `${HOME}`, stay as they are.

use base64::prelude::{BASE64_STANDARD, Engine};
use misrule_syscalls::DATA;
use misrule_world::NodeId;
use std::ops::Range;

/// Looks up the value of a placeholder. Returns `None` for an unknown name.
type Values<'a> = dyn Fn(&str, Option<&str>) -> Result<Option<String>, String> + 'a;

/// Replaces each `{NAME}`, `{NAME|base64}` and `{NAME:TEXT}` by what `value` gives for the name and the text.
pub(crate) fn fill(text: &str, value: &Values<'_>) -> Result<String, String> {
    fill_lists(text, &|name| LISTS.contains(&name), value)
}

/// Like [`fill`]. `is_list` knows the names that take a text.
fn fill_lists(text: &str, is_list: &dyn Fn(&str) -> bool, value: &Values<'_>) -> Result<String, String> {
    let mut filled = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        filled.push_str(before);
        let word =
            |is_part: fn(char) -> bool| after.split_at(after.find(|c| !is_part(c)).unwrap_or(after.len()));
        // An unknown word such as `{x1}` is plain text, and an unknown word of letters is an error.
        let (name, tail) = match word(is_of_name) {
            (name, tail) if !name.is_empty() && is_list(name) || matches!(value(name, None), Ok(Some(_))) => {
                (name, tail)
            }
            _ => word(|c| c.is_ascii_lowercase()),
        };
        let plain = || {
            value(name, None)?.ok_or_else(|| {
                format!("nothing here is called {{{name}}}; write {{{{{name}}}}} for that text")
            })
        };
        let (piece, next) = if let Some((word, next)) = escaped(after) {
            (format!("{{{word}}}"), next)
        } else if name.is_empty() || before.ends_with('$') {
            ("{".to_owned(), after)
        } else if let Some(next) = tail.strip_prefix('}') {
            (plain()?, next)
        } else if let Some(next) = tail.strip_prefix("|base64}") {
            (BASE64_STANDARD.encode(plain()?), next)
        } else if let Some(tail) = tail.strip_prefix(':').filter(|_| is_list(name)) {
            let (inner, next) = balanced(tail).ok_or_else(|| format!("`{{{name}:` is not closed"))?;
            (value(name, Some(inner))?.ok_or_else(|| format!("`{{{name}:` cannot stand here"))?, next)
        } else {
            ("{".to_owned(), after)
        };
        filled.push_str(&piece);
        rest = next;
    }
    Ok(filled + rest)
}

/// The names that repeat a text for several nodes.
const LISTS: [&str; 2] = ["all", "peers"];

/// The word of `{word}}`, and what follows.
fn escaped(text: &str) -> Option<(&str, &str)> {
    let text = text.strip_prefix('{')?;
    let (word, rest) = text.split_at(text.find(|c: char| !c.is_ascii_lowercase())?);
    Some((word, rest.strip_prefix("}}").filter(|_| !word.is_empty())?))
}

/// Splits the text at its first unmatched closing brace.
fn balanced(text: &str) -> Option<(&str, &str)> {
    let mut depth = 0;
    let end = text.bytes().position(|byte| {
        depth += i32::from(byte == b'{') - i32::from(byte == b'}');
        depth < 0
    })?;
    Some((&text[..end], &text[end + 1..]))
}

pub(crate) fn of_node(name: &str, node: NodeId) -> Option<String> {
    let number = node + 1;
    Some(match name {
        "name" => format!("n{number}"),
        "number" => number.to_string(),
        "address" => format!("10.0.0.{number}"),
        "data" => DATA.to_owned(),
        _ => return None,
    })
}

/// Checks that a role or an argument can have this name, and so become a placeholder.
pub(crate) fn check_name(name: &str) -> Result<(), String> {
    if name.starts_with(|c: char| c.is_ascii_lowercase()) && name.chars().all(is_of_name) {
        return Ok(());
    }
    Err(format!("the name `{name}` must be a lowercase letter, and then such letters, digits, `_` or `-`"))
}

fn is_of_name(c: char) -> bool {
    matches!(c, 'a'..='z' | '0'..='9' | '_' | '-')
}

/// Whether the templates of commands and files have this placeholder.
pub(crate) fn is_placeholder(name: &str) -> bool {
    LISTS.contains(&name) || name == "index" || of_node(name, 0).is_some()
}

/// The nodes of a cluster, as placeholders see them.
#[derive(Default)]
pub(crate) struct Layout {
    /// Each role with its nodes. A cluster without roles has one without a name.
    pub(crate) roles: Vec<(String, Range<NodeId>)>,
    /// The host name of each node.
    pub(crate) hosts: Vec<String>,
}

impl Layout {
    /// The nodes that have the same role as this one.
    pub(crate) fn role_of(&self, node: NodeId) -> Range<NodeId> {
        let mut all = self.roles.iter().map(|(_, nodes)| nodes.clone());
        all.find(|nodes| nodes.contains(&node)).expect("each node has a role")
    }

    /// The node with this host name or address, or else the nodes of the role with this name.
    pub(crate) fn nodes_named(&self, name: &str) -> Option<Vec<NodeId>> {
        let of_role = || Some(self.roles.iter().find(|(role, _)| role == name)?.1.clone().collect());
        self.node_named(name).map(|node| vec![node]).or_else(of_role).filter(|_| !name.is_empty())
    }

    fn node_named(&self, host: &str) -> Option<NodeId> {
        let names = |node| [self.value("name", node), of_node("name", node), of_node("address", node)];
        (0..self.hosts.len() as NodeId).find(|node| names(*node).iter().flatten().any(|name| name == host))
    }

    fn value(&self, name: &str, node: NodeId) -> Option<String> {
        match name {
            "name" => Some(self.hosts[usize::from(node)].clone()),
            "index" => Some((node - self.role_of(node).start + 1).to_string()),
            _ => of_node(name, node),
        }
    }

    /// Fills in the template of a command or a file for one node.
    pub(crate) fn fill(&self, text: &str, node: NodeId) -> Result<String, String> {
        let role = |name: &str| Some(self.roles.iter().find(|(role, _)| role == name)?.1.clone());
        fill_lists(text, &|name| LISTS.contains(&name) || role(name).is_some(), &|name, inner| {
            let Some(inner) = inner else { return Ok(self.value(name, node)) };
            let meant = role(name).unwrap_or(self.role_of(node)).filter(|it| name != "peers" || *it != node);
            let each = meant.map(|other| fill(inner, &|name, _| Ok(self.value(name, other))));
            let separator = if inner.ends_with(char::is_whitespace) { "" } else { "," };
            Ok(Some(each.collect::<Result<Vec<_>, _>>()?.join(separator)))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Layout;
    use misrule_world::Rng;

    fn for_node(text: &str, node: u8, nodes: u8) -> Result<String, String> {
        let hosts = (1..=nodes).map(|number| format!("n{number}")).collect();
        Layout { roles: vec![(String::new(), 0..nodes)], hosts }.fill(text, node)
    }

    #[test]
    fn names_are_filled_in_and_other_braces_stay() {
        for (text, filled) in [
            ("{name} {address}:1 {data}/{number|base64}", "n2 10.0.0.2:1 /node/Mg=="),
            ("{x1} {name_2} {name-}", "{x1} {name_2} {name-}"),
            ("{all:{name}=1} {peers:-p {number} }.", "n1=1,n2=1,n3=1 -p 1 -p 3 ."),
            (r#"{"a":{"b":{number}}} ${x} {} {port: 1} {{tag}}"#, r#"{"a":{"b":2}} ${x} {} {port: 1} {tag}"#),
        ] {
            assert_eq!(for_node(text, 1, 3).unwrap(), filled);
        }
        for wrong in ["{nmae}", "{all:{name}", "{all:{peers:x}}", "{all}"] {
            assert!(for_node(wrong, 1, 3).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_text_without_names_is_unchanged() {
        let mut rng = Rng::new(1);
        for _ in 0..2_000 {
            let text: String =
                (0..12).map(|_| ['{', '}', '$', ':', 'é', 'X'][rng.below(6) as usize]).collect();
            assert_eq!(for_node(&text, 0, 3).unwrap(), text);
        }
    }
}
