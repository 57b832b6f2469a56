//! Turns Maelstrom's flags into the command line of `fuzz`.

use super::flags::{Concurrency, Distribution, Own, Test};
use crate::exit::Error;
use misrule_campaign::steady::{Logs, SteadyOptions};
use misrule_host::files::quoted;
use misrule_world::{CLIENTS_MAX, Target};
use std::time::Duration;

/// Maelstrom's partitions lose the messages between some nodes. Nothing else goes wrong there.
const PARTITIONS: &str = "drop=0,duplicate=0,crash=0,disk=0,clog=0,jump=0,swizzle=0";

/// Milliseconds that a message may take beyond its latency, as it does on a busy machine.
const JITTER: u64 = 10;
/// The largest value of the setting `delay`.
const DELAY_MAX: u64 = 600_000;

/// Whether a target is one of Maelstrom's workloads.
pub(super) fn is_workload(target: &Target) -> bool {
    target.capabilities().starts_programs && has_setting(target, "load")
}

fn has_setting(target: &Target, name: &str) -> bool {
    target.settings.iter().any(|setting| setting.name == name)
}

/// The translation of a Maelstrom command line.
#[derive(Debug)]
pub(super) struct Translation {
    /// The command `fuzz` with its arguments.
    pub(super) words: Vec<String>,
    /// The steady execution, if there is one.
    pub(super) pace: Option<SteadyOptions>,
    /// Notes on flags that misrule ignores or interprets differently.
    pub(super) notes: Vec<String>,
}

impl Translation {
    /// `names` are those that Maelstrom would give the nodes.
    pub(super) fn of(flags: &Test, target: &Target, names: &[String]) -> Result<Self, Error> {
        let mut notes: Vec<String> = flags.ignored.notes().collect();
        let mut set = vec![("node", command(flags, &mut notes)?)];
        set.extend(nodes_and_clients(flags, names, &mut notes));
        set.extend(network(flags));
        set.extend(of_workload(flags, target, &mut notes));
        let is_total = flags.availability.is_some_and(|share| share >= 1.0);
        set.extend(is_total.then(|| ("availability", "total".to_owned())));
        set.retain(|(name, _)| !flags.own.set.iter().any(|(given, _)| given.eq_ignore_ascii_case(name)));
        set.extend(flags.own.set.iter().map(|(name, value)| (name.as_str(), value.clone())));

        let faults = if flags.nemesis.is_empty() { "none" } else { PARTITIONS };
        let time = format!("{}s", flags.time_limit * flags.repeats);
        let mut words =
            ["fuzz", target.name, "--time", &time, "--faults", faults].map(str::to_owned).to_vec();
        words.extend(set.iter().flat_map(|(name, value)| ["--set".to_owned(), format!("{name}={value}")]));
        words.extend(own(&flags.own));

        let pace = (flags.rate > 0.0).then(|| SteadyOptions {
            seconds: flags.time_limit,
            rate: flags.rate,
            patience: Duration::from_secs(flags.time_limit) / 2,
            availability: flags.availability.filter(|_| !is_total),
            logs: Logs { nodes: flags.log_stderr, sent: flags.log_net_send, received: flags.log_net_recv },
        });
        if pace.is_none() {
            notes.push(
                "--rate 0 leaves out the steady execution and its logs; the search still sends requests"
                    .to_owned(),
            );
        }
        Ok(Self { words, pace, notes })
    }
}

/// The command that starts a node. `--bin` is a path, and is not looked up in `PATH`.
fn command(flags: &Test, notes: &mut Vec<String>) -> Result<String, Error> {
    let program = if flags.bin.contains('/') { flags.bin.clone() } else { format!("./{}", flags.bin) };
    let words: Vec<&String> = [&program].into_iter().chain(&flags.arguments).collect();
    if words.iter().any(|word| word.contains(char::is_control)) {
        return Err(Error::Usage("--bin and its arguments cannot hold control characters".to_owned()));
    }
    // Web pages and editors turn `--` into other dashes.
    for word in flags.arguments.iter().filter(|word| word.starts_with(['\u{2013}', '\u{2014}'])) {
        notes.push(format!(
            "`{word}` does not begin with `--`, so it goes to the node's program, as in Maelstrom"
        ));
    }
    Ok(words.into_iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" "))
}

fn nodes_and_clients(flags: &Test, names: &[String], notes: &mut Vec<String>) -> Vec<(&'static str, String)> {
    let count_from = |first: usize| names.iter().zip(first..).all(|(name, at)| *name == format!("n{at}"));
    let first = if count_from(0) { "n0" } else { "n1" };
    if !count_from(0) && !count_from(1) {
        notes.push(format!("only the number of nodes has a meaning here: they are n1 to n{}", names.len()));
    }
    let clients = match flags.concurrency {
        Concurrency::InAll(clients) => u64::from(clients),
        Concurrency::PerNode(clients) => u64::from(clients) * names.len() as u64,
    };
    if clients > u64::from(CLIENTS_MAX) {
        notes.push(format!("--concurrency asks for {clients} clients; there are at most {CLIENTS_MAX}"));
    }
    let clients = clients.min(CLIENTS_MAX.into());
    let mut set = vec![
        ("names", first.to_owned()),
        ("nodes", names.len().to_string()),
        ("clients", clients.to_string()),
    ];
    // With no more clients than nodes, Maelstrom gives each client its own node, and programs rely on that.
    set.extend((clients <= names.len() as u64).then(|| ("overlap", "off".to_owned())));
    set
}

/// The search may delay a message as long as Maelstrom's network would.
fn network(flags: &Test) -> Vec<(&'static str, String)> {
    let (name, longest) = match flags.latency_dist {
        Distribution::Constant => ("constant", 1),
        Distribution::Uniform => ("uniform", 2),
        Distribution::Exponential => ("exponential", 10),
    };
    let mut set = vec![("delay", (flags.latency * longest + JITTER).min(DELAY_MAX).to_string())];
    if flags.latency > 0 {
        set.extend([("latency", flags.latency.to_string()), ("latency-dist", name.to_owned())]);
    }
    set
}

/// The flags that only some workloads read. Each is a setting of the same name, with Maelstrom's default.
fn of_workload(flags: &Test, target: &Target, notes: &mut Vec<String>) -> Vec<(&'static str, String)> {
    let joined = |models: &String| models.split(',').map(str::trim).collect::<Vec<_>>().join("+");
    let mut set = Vec::new();
    for (name, given) in [
        ("topology", flags.topology.clone()),
        ("consistency-models", flags.consistency_models.as_ref().map(joined)),
        ("key-count", flags.key_count.clone()),
        ("max-txn-length", flags.max_txn_length.clone()),
        ("max-writes-per-key", flags.max_writes_per_key.clone()),
    ] {
        if has_setting(target, name) {
            set.extend(given.map(|value| (name, value)));
        } else if given.is_some() {
            notes.push(format!("--{name} has no meaning for the workload {}", target.name));
        }
    }
    set
}

fn own(flags: &Own) -> impl Iterator<Item = String> {
    let switch = |is_on: bool, flag: &str| is_on.then(|| flag.to_owned());
    let all = [
        flags.seed.map(|seed| format!("--seed={seed}")),
        flags.workers.map(|workers| format!("--workers={workers}")),
        flags.out.as_ref().map(|out| format!("--out={out}")),
        switch(flags.strict, "--strict"),
        switch(flags.json, "--json"),
        switch(flags.quiet, "--quiet"),
    ];
    all.into_iter().flatten().chain(flags.waive.iter().map(|name| format!("--waive={name}")))
}
