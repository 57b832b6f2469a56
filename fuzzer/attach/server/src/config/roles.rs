//! Reads the setting `roles`: which nodes there are, what they are called, and which faults they get.

use super::reader::{Reader, invalid, items};
use crate::template::{Layout, check_name, is_placeholder};
use misrule_world::{Exclusions, NodeFault, NodeId, ServerFault, Settings, SetupError};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

const NODES_MAX: usize = Exclusions::NODES_MAX;
/// The default of the setting `nodes`.
const NODES_USUAL: u64 = 3;
/// The name of the role and of the operation that run the user's test suite.
pub(super) const TESTS: &str = "tests";

/// The keys of a role. Each but `faults` is also a setting.
const KEYS: [&str; 17] = [
    "kind",
    "nodes",
    "hosts",
    "faults",
    "node",
    "flags",
    "upgrades",
    "files",
    "env",
    "mounts",
    "prepare",
    "ready",
    "setup",
    "operators",
    "client",
    "template",
    "tests",
];

pub(super) type Roles = BTreeMap<String, Map<String, Value>>;

/// What a server is to the user.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The user's own code, which a supervisor restarts.
    App,
    /// A server that the user trusts to keep its data.
    Dependency,
}

pub(super) fn kind(reader: &Reader<'_>) -> Result<Option<Kind>, SetupError> {
    match reader.text("kind").as_deref() {
        None => Ok(None),
        Some("app") => Ok(Some(Kind::App)),
        Some("dependency") => Ok(Some(Kind::Dependency)),
        Some(other) => Err(reader.invalid("kind", format_args!("`{other}` is not `app` or `dependency`"))),
    }
}

/// Among roles, the setting `tests` gets a node of its own, so that no fault ends the tests.
pub(super) fn add_for_tests(roles: &mut Roles, reader: &Reader<'_>) {
    let Some(command) = reader.text("tests").filter(|_| !roles.is_empty()) else { return };
    let role = roles.entry(TESTS.to_owned()).or_default();
    let unused = ["kind", "hosts", "node", "client", "prepare", "template"].map(|key| (key, ""));
    for (key, value) in [("tests", command.as_str()), ("faults", "partition")].into_iter().chain(unused) {
        role.entry(key).or_insert_with(|| value.into());
    }
}

/// The layout of the cluster, and a reader for each node.
pub(super) fn lay_out<'a>(
    settings: &'a Settings,
    roles: &'a Roles,
) -> Result<(Layout, Vec<Reader<'a>>), SetupError> {
    let mut groups = Vec::new();
    if roles.is_empty() {
        groups.push((Reader { settings, role: None }, settings.integer("nodes") as usize));
    } else if settings.integer("nodes") != NODES_USUAL {
        return Err(invalid("nodes", "with `roles`, each role says how many nodes it has"));
    }
    for (name, keys) in roles {
        check_name(name).map_err(|why| invalid("roles", why))?;
        if is_placeholder(name) {
            return Err(invalid("roles", format_args!("the name `{name}` is taken by a placeholder")));
        }
        let reader = Reader { settings, role: Some((name, keys)) };
        if let Some(key) = keys.keys().find(|key| !KEYS.contains(&key.as_str())) {
            return Err(reader.invalid(key, format_args!("a role has only {}", KEYS.join(", "))));
        }
        let count = reader.own("nodes").map_or(Some(1), |text| text.parse().ok());
        let count = count.filter(|count| (1..=NODES_MAX).contains(count));
        let wrong = || reader.invalid("nodes", format_args!("it must be from 1 to {NODES_MAX}"));
        groups.push((reader, count.ok_or_else(wrong)?));
    }
    let mut layout = Layout::default();
    let mut readers = Vec::new();
    for (reader, count) in groups {
        let first = readers.len() as NodeId;
        readers.extend(vec![reader; count]);
        if readers.len() > NODES_MAX {
            return Err(invalid("roles", format_args!("they have more than {NODES_MAX} nodes")));
        }
        let name = reader.role.map_or("", |(name, _)| name);
        layout.roles.push((name.to_owned(), first..readers.len() as NodeId));
        add_hosts(&reader, count, &mut layout.hosts)?;
    }
    Ok((layout, readers))
}

fn add_hosts(reader: &Reader<'_>, count: usize, hosts: &mut Vec<String>) -> Result<(), SetupError> {
    // As in a Compose file, the name of a service is its host name.
    let role = reader.role.filter(|_| reader.text("kind").is_some()).map(|(name, _)| name);
    let numbered = |name| (1..=count).map(|number| format!("{name}{number}")).collect::<Vec<_>>().join(",");
    let of_role = role.map(|name| if count == 1 { name.to_owned() } else { numbered(name) });
    let Some(text) = reader.text("hosts").or(of_role) else {
        hosts.extend((hosts.len() + 1..).take(count).map(|number| format!("n{number}")));
        return Ok(());
    };
    if items(&text).count() != count {
        return Err(reader.invalid("hosts", format_args!("it needs one name for each node, so {count}")));
    }
    for host in items(&text) {
        let is_host = host.len() < 64
            && host.starts_with(|c: char| c.is_ascii_lowercase())
            && host.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-' | '_' | '.'));
        // Each node also keeps a name such as `n2`.
        let number = host.strip_prefix('n').and_then(|number| number.parse::<usize>().ok());
        let is_taken = host == "localhost"
            || hosts.iter().any(|known| known == host)
            || number.is_some_and(|number| number != hosts.len() + 1);
        if !is_host || is_taken {
            return Err(reader.invalid("hosts", format_args!("`{host}` is taken, or no lowercase host name")));
        }
        hosts.push(host.to_owned());
    }
    Ok(())
}

/// The faults that a role allows.
pub(super) fn faults(reader: &Reader<'_>) -> Result<Vec<NodeFault>, SetupError> {
    use ServerFault::{Disorder, Failpoint, Kill, Pause, Stop};
    let Some(text) = reader.own("faults") else {
        let has_only_clients = reader.role.is_some() && reader.text("node").is_none();
        let of_programs: &[ServerFault] = match kind(reader)? {
            _ if has_only_clients => &[Pause],
            Some(Kind::App) => &[Pause, Kill, Stop, Disorder, Failpoint],
            Some(Kind::Dependency) => &[Pause, Stop],
            None => return Ok(NodeFault::all().collect()),
        };
        return Ok(of_programs
            .iter()
            .copied()
            .map(NodeFault::Server)
            .chain([NodeFault::Partition])
            .collect());
    };
    let find = |word| {
        NodeFault::all().find(|fault| fault.word() == word).ok_or_else(|| {
            let words: Vec<_> = NodeFault::all().map(NodeFault::word).collect();
            reader.invalid("faults", format_args!("`{word}` is not one of none, {}", words.join(", ")))
        })
    };
    items(&text).filter(|word| *word != "none").map(find).collect()
}
