//! Reads the setting `requests`, and checks it against the operations.

use super::node::{Client, NodeConfig};
use super::own::OwnOperation;
use super::reader::{Reader, invalid};
use crate::client::Template;
use crate::template::check_name;
use misrule_workloads::{Entry, Invocation};
use misrule_world::{Numbering, Settings, SetupError};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The request whose replies count as lines of the log.
pub(crate) const STATUS: &str = "status";

/// A request that is no part of any execution's history.
pub(crate) fn sample(entry: &Entry, settings: &Settings, operation: u8) -> Value {
    let request = |argument| {
        let invocation =
            Invocation { call: 0, client: 0, node: 0, operation, argument, names: Numbering::FromOne };
        (entry.make)(settings).request(invocation)
    };
    // The first argument of a transfer names one account twice.
    request(0).or_else(|| request(1)).unwrap_or_default()
}

/// Whether the request changes data if it succeeds.
pub(crate) fn is_write(request: &Value) -> bool {
    let writes_in = |all: &Vec<Value>| all.iter().any(|operation| operation[0] != "r");
    matches!(
        request["type"].as_str(),
        Some("write" | "cas" | "add" | "send" | "generate" | "enqueue" | "transfer" | "acquire")
    ) || request["txn"].as_array().is_some_and(writes_in)
}

/// The workload's first operation that writes.
pub(super) fn write_operation(entry: &Entry, settings: &Settings) -> Option<u8> {
    (0..entry.operations.len() as u8).find(|operation| is_write(&sample(entry, settings, *operation)))
}

/// What the built-in clients send, by operation.
pub(super) fn templates(
    reader: &Reader<'_>,
    entry: &Entry,
    own: &[OwnOperation],
    nodes: &[NodeConfig],
) -> Result<BTreeMap<String, Template>, SetupError> {
    let mut templates = reader.table::<Template>("requests")?;
    if !nodes.iter().any(NodeConfig::has_built_in_client) {
        let unused = invalid("requests", "only the clients http:PORT and resp:PORT send these");
        return if templates.is_empty() { Ok(templates) } else { Err(unused) };
    }
    if entry.name == "kafka" || entry.name.starts_with("txn") {
        return Err(invalid("client", format_args!("the workload {} needs a program", entry.name)));
    }
    let built_in = || entry.operations.iter().map(|operation| operation.name);
    let own_names = || own.iter().map(|operation| operation.name);
    let kept: Vec<String> = templates.values().flat_map(Template::kept_names).map(str::to_owned).collect();
    kept.iter().try_for_each(|name| check_name(name)).map_err(|why| invalid("requests", why))?;
    for (name, template) in &mut templates {
        let mut body = if let Some(operation) = built_in().position(|known| known == name) {
            sample(entry, reader.settings, operation as u8)
        } else if let Some(operation) = own.iter().find(|known| known.name == name) {
            template.is_own = true;
            operation.request(0, 0)
        } else if name == STATUS {
            json!({})
        } else {
            let names = built_in().chain(own_names()).collect::<Vec<_>>().join(", ");
            return Err(invalid("requests", format_args!("{} has no `{name}`, only {names}", entry.name)));
        };
        for name in &kept {
            body[name] = 0.into();
        }
        for node in nodes {
            if let Some(Client::BuiltIn { protocol, .. }) = node.client {
                template
                    .encode(protocol, &body, 0)
                    .map_err(|why| invalid(&format!("requests.{name}"), why))?;
            }
        }
    }
    // Without the workload's first two operations, nothing would be checked.
    match built_in().take(2).chain(own_names()).find(|name| !templates.contains_key(*name)) {
        Some(name) => Err(invalid("requests", format_args!("`{name}` is missing"))),
        None => Ok(templates),
    }
}

#[cfg(test)]
mod tests {
    use super::{Settings, write_operation};
    use crate::config::settings::{settings, workloads};

    #[test]
    fn each_workload_with_data_has_a_write_for_the_liveness_phase() {
        let settings = Settings::resolve(&settings(), &[]).unwrap();
        let names = workloads()
            .filter_map(|entry| Some(entry.operations[usize::from(write_operation(entry, &settings)?)].name));
        assert_eq!(
            names.collect::<Vec<_>>().join(" "),
            "add add send put add write-all write-all generate transfer acquire enqueue"
        );
    }
}
