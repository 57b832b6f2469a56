//! The flags of `maelstrom test`, with Maelstrom's defaults.

use crate::exit::Error;
use crate::numbers;
use crate::session::Session;
use clap::{Args, ValueEnum, value_parser};
use misrule_host::files::read_text;
use std::path::PathBuf;

/// Tests a node program: first at Maelstrom's pace, then by a search over schedules
///
/// One execution without faults, at --rate, gives messages per operation and latencies. It gets half of
/// --time-limit on the wall clock. Then `fuzz` searches for --time-limit. Jepsen's flags for SSH and its log
/// are accepted and ignored.
#[derive(Debug, Args)]
#[command(args_override_self = true)]
#[command(after_help = "Examples:\n  misrule maelstrom test -w echo --bin ./node --node-count 1 \
                  --time-limit 10\n  \
                  misrule maelstrom test -w lin-kv --bin raft.py --concurrency 2n --nemesis \
                  partition -- --verbose")]
pub(super) struct Test {
    /// The workload; `misrule list` shows all
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv")]
    pub(super) workload: String,
    /// Path of the program that runs a node
    #[arg(long, value_name = "FILE")]
    pub(super) bin: String,
    /// Arguments for that program
    pub(super) arguments: Vec<String>,
    /// How many nodes, named from n0 [default: five, named from n1]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..))]
    node_count: Option<u8>,
    /// Names of the nodes, e.g. `n1,n2,n3`
    #[arg(long, value_name = "NAMES")]
    nodes: Option<String>,
    /// Name of one node; can be repeated
    #[arg(short, long, value_name = "NAME")]
    node: Vec<String>,
    /// File with a node's name on each line
    #[arg(long, value_name = "FILE")]
    nodes_file: Option<PathBuf>,
    /// How many clients; `2n` is two for each node
    #[arg(long, value_name = "N", default_value = "1n", value_parser = concurrency)]
    pub(super) concurrency: Concurrency,
    /// Seconds of steady requests, and of the search
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    #[arg(value_parser = value_parser!(u64).range(1..=86_400))]
    pub(super) time_limit: u64,
    /// Search this many times as long
    #[arg(long = "test-count", value_name = "N", default_value_t = 1)]
    #[arg(value_parser = value_parser!(u64).range(1..=10_000))]
    pub(super) repeats: u64,
    /// Requests per second in the steady execution
    #[arg(long, default_value_t = 5.0, value_parser = rate)]
    pub(super) rate: f64,
    /// Mean delay of a message
    #[arg(long, value_name = "MILLIS", default_value_t = 0)]
    #[arg(value_parser = value_parser!(u64).range(..=60_000))]
    pub(super) latency: u64,
    /// Distribution of that delay
    #[arg(long, value_name = "TYPE", default_value = "constant")]
    pub(super) latency_dist: Distribution,
    /// Faults to inject [default: none]
    #[arg(long, value_name = "FAULTS", value_delimiter = ',')]
    pub(super) nemesis: Vec<Nemesis>,
    /// Share of requests that must succeed: `total`, or a number from 0 to 1
    #[arg(long, value_name = "SHARE", value_parser = availability)]
    pub(super) availability: Option<f64>,
    /// What transactions promise, joined by commas [default: strict-serializable]
    #[arg(long, value_name = "MODELS")]
    pub(super) consistency_models: Option<String>,
    /// Neighbors that broadcast nodes are offered [default: grid]
    #[arg(long, value_name = "NAME")]
    pub(super) topology: Option<String>,
    /// Keys in use at one time
    #[arg(long, value_name = "N")]
    pub(super) key_count: Option<String>,
    /// Most operations in a transaction [default: 4]
    #[arg(long, value_name = "N")]
    pub(super) max_txn_length: Option<String>,
    /// Most writes to one key [default: 16]
    #[arg(long, value_name = "N")]
    pub(super) max_writes_per_key: Option<String>,
    /// Print the nodes' standard error in the steady execution
    #[arg(long)]
    pub(super) log_stderr: bool,
    /// Print the messages between nodes in the steady execution when they are sent
    #[arg(long)]
    pub(super) log_net_send: bool,
    /// Print the messages between nodes in the steady execution when they arrive
    #[arg(long)]
    pub(super) log_net_recv: bool,
    #[command(flatten)]
    pub(super) ignored: Ignored,
    #[command(flatten)]
    pub(super) own: Own,
}

/// Flags of `fuzz`.
#[derive(Debug, Args)]
#[command(next_help_heading = "Options of misrule")]
pub(super) struct Own {
    /// Random seed: a number or a commit hash [default: random, printed]
    #[arg(long, value_parser = numbers::seed)]
    pub(super) seed: Option<u64>,
    /// Setting of the workload; overrides the other flags; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting)]
    pub(super) set: Vec<(String, String)>,
    /// Worker processes [default: one for each core]
    #[arg(long, visible_alias = "jobs", value_name = "N", value_parser = numbers::amount::<usize>)]
    pub(super) workers: Option<usize>,
    /// New directory for the results [default: runs/WORKLOAD/UTC-ID]
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<String>,
    /// Pass although this obligation is not met, e.g. `request:cas`; can be repeated
    #[arg(long, value_name = "NAME")]
    pub(super) waive: Vec<String>,
    /// Exit with 2 instead of 0 also after a warning, e.g. if few requests succeeded
    #[arg(long)]
    pub(super) strict: bool,
    /// Print one JSON object
    #[arg(long)]
    pub(super) json: bool,
    /// Show no progress
    #[arg(long)]
    pub(super) quiet: bool,
}

/// Flags without a meaning here.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "switches of the command line, each read alone")]
pub(super) struct Ignored {
    #[arg(long, hide = true)]
    nemesis_interval: Option<f64>,
    #[arg(long, hide = true)]
    username: Option<String>,
    #[arg(long, hide = true)]
    password: Option<String>,
    #[arg(long, hide = true)]
    ssh_private_key: Option<String>,
    #[arg(long, hide = true)]
    strict_host_key_checking: bool,
    #[arg(long, hide = true)]
    no_ssh: bool,
    #[arg(long, hide = true)]
    leave_db_running: bool,
    #[arg(long, hide = true)]
    logging_json: bool,
}

impl Ignored {
    /// A note for each ignored flag that was given.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        const LOCAL: &str = "nodes are local processes";
        let all = [
            (
                self.nemesis_interval.is_some(),
                "nemesis-interval",
                "the search decides when partitions begin and end",
            ),
            (self.username.is_some(), "username", LOCAL),
            (self.password.is_some(), "password", LOCAL),
            (self.ssh_private_key.is_some(), "ssh-private-key", LOCAL),
            (self.strict_host_key_checking, "strict-host-key-checking", LOCAL),
            (self.no_ssh, "no-ssh", LOCAL),
            (self.leave_db_running, "leave-db-running", "nodes end with each execution"),
            (self.logging_json, "logging-json", "--json prints the result as JSON"),
        ];
        let given = all.into_iter().filter(|(is_given, ..)| *is_given);
        given.map(|(_, flag, why)| format!("--{flag} has no meaning here: {why}"))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Concurrency {
    InAll(u32),
    PerNode(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Distribution {
    Constant,
    Uniform,
    Exponential,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Nemesis {
    Partition,
}

fn concurrency(text: &str) -> Result<Concurrency, &'static str> {
    let per_node = text.strip_suffix('n');
    let number = per_node.unwrap_or(text).parse().ok().filter(|number| *number > 0);
    let number = number.ok_or("write a positive number, or one followed by n, like 2n")?;
    Ok(if per_node.is_some() { Concurrency::PerNode(number) } else { Concurrency::InAll(number) })
}

fn rate(text: &str) -> Result<f64, &'static str> {
    text.parse().ok().filter(|rate| (0.0..=1e6).contains(rate)).ok_or("write a number from 0 to 1000000")
}

/// `total`, `0.99`, or `99/100` as Clojure reads it.
fn availability(text: &str) -> Result<f64, &'static str> {
    let share = || match text.split_once('/') {
        _ if text == "total" => Some(1.0),
        Some((part, whole)) => Some(part.parse::<f64>().ok()? / whole.parse::<f64>().ok()?),
        None => text.parse().ok(),
    };
    share().filter(|share| (0.0..=1.0).contains(share)).ok_or("write `total`, or a number from 0 to 1")
}

impl Test {
    /// The names that Maelstrom would give the nodes.
    pub(super) fn names(&self, session: &Session<'_>) -> Result<Vec<String>, Error> {
        if let Some(count) = self.node_count {
            return Ok((0..count).map(|number| format!("n{number}")).collect());
        }
        if self.nodes_file.is_none() && self.nodes.is_none() && self.node.is_empty() {
            return Ok((1..=5).map(|number| format!("n{number}")).collect());
        }
        let file = self.nodes_file.as_ref().map(|path| read_text(session, path)).transpose()?;
        let listed = self.nodes.iter().flat_map(|names| names.split(','));
        let all = file.iter().flat_map(|text| text.split_whitespace()).chain(listed);
        let all = all.chain(self.node.iter().map(String::as_str)).map(str::trim);
        let names: Vec<String> = all.filter(|name| !name.is_empty()).map(str::to_owned).collect();
        if names.is_empty() { Err(Error::Usage("the list of nodes is empty".to_owned())) } else { Ok(names) }
    }
}
