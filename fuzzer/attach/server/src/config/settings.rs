//! The list of the target's settings.

use misrule_workloads::{Entry, SERVER_WORKLOADS, WORKLOADS};
use misrule_world::Setting;

/// The workloads for servers. Two are left out: `broadcast` is `g-set` with a topology, and `echo` stores
/// nothing.
pub(crate) fn workloads() -> impl Iterator<Item = &'static Entry> {
    WORKLOADS.iter().filter(|entry| !matches!(entry.name, "broadcast" | "echo")).chain(&SERVER_WORKLOADS)
}

pub(crate) fn settings() -> Vec<Setting> {
    let mut all = vec![
        Setting::text("node", "command that starts the server; it may have {name}, {address} and more"),
        Setting::text("flags", "more arguments for that command"),
        Setting::integer("nodes", 1, 16, 3, "how many nodes"),
        Setting::text("files", "table of the files that each node has at first"),
        Setting::text(
            "prepare",
            "command that fills a node's disk before its first start, and again after a wipe",
        ),
        Setting::text("ready", "regular expression for the line that a node logs once it is ready"),
        Setting::text("setup", "command that n1 runs then, until it succeeds"),
        Setting::words(
            "workload",
            workloads().map(|entry| entry.name).collect(),
            "lin-kv",
            "what clients ask, and what must hold",
        ),
        Setting::text("client", "http:PORT, resp:PORT, or a command"),
        Setting::text("requests", "table of what a built-in client sends for each operation"),
        Setting::switch("cas", true, "whether the clients of lin-kv compare and set"),
        Setting::integer("clients", 1, 64, 8, "how many requests may be open"),
        Setting::integer("timeout", 1, 600_000, 2_000, "milliseconds until a client gives up"),
        Setting::integer(
            "patience",
            1,
            3_600,
            20,
            "seconds that nodes get to show all data; 5 times that to serve, 45 times to copy a peer's",
        ),
        Setting::integer("serving", 0, 16, 0, "how many nodes answer reads when all is well; 0 for all"),
        Setting::text("operators", "table of commands that may run on any node at any time"),
        Setting::text(
            "harmless",
            "the operators after which all nodes must still serve, separated by commas",
        ),
        Setting::integer("jumps", 0, 31_536_000, 0, "most seconds by which a node's time of day jumps"),
        Setting::text("may-exit", "regular expression for a line after which a server is right to exit"),
        Setting::text("may-lack", "regular expression for missing system calls that a server does without"),
        Setting::text("goals", "table of regular expressions for lines that the search should reach"),
        Setting::text("never", "the same for lines that are failures"),
        Setting::text("view", "the same for fields of a node's view"),
        Setting::text("events", "the same for events of a TLA+ specification"),
        Setting::words("packets", vec!["quiet", "log"], "quiet", "with log, the log lists all packets"),
        Setting::words(
            "calls",
            vec!["quiet", "log"],
            "quiet",
            "with log, it lists the system calls that Linux answers",
        ),
    ];
    all.extend(of_own_system());
    for setting in workloads().flat_map(|entry| (entry.settings)()) {
        if all.iter().all(|known| known.name != setting.name) {
            all.push(setting);
        }
    }
    all
}

/// The settings for a system of several kinds of programs, and for a workload of the user's own.
fn of_own_system() -> [Setting; 15] {
    [
        Setting::text("roles", "table of groups of nodes, each with its own commands and faults"),
        Setting::text("kind", "`app` for your application, or `dependency` for a server that you trust"),
        Setting::text("tests", "command that runs your own test suite as the workload"),
        Setting::switch("tests-retry", false, "whether those tests must pass during faults too"),
        Setting::text("date", "the day at whose end nodes boot, such as 2027-01-31; by default one in 2030"),
        Setting::text("hosts", "host names of the nodes, separated by commas"),
        Setting::text("env", "table of environment variables; {env:NAME} takes one from your shell"),
        Setting::text("home", "paths in your home directory that programs need, separated by commas"),
        Setting::text("mounts", "table of paths on a node, each with the real directory that shows there"),
        Setting::text("upgrades", "table of commands; the step `upgrade` restarts a node into the next"),
        Setting::text("operations", "table of your own operations, with their arguments"),
        Setting::text("checker", "command that checks the history, or `spec` for the TLA+ specification"),
        Setting::integer("load", 0, 1_000, 0, "most requests that a step `load` makes while time passes"),
        Setting::text("template", "directory with the commands of a test template for Antithesis"),
        Setting::switch("antithesis", false, "whether assertions of its SDKs count, even without a template"),
    ]
}
