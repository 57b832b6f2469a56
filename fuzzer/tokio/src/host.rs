//! A machine that a service depends on, with faults of its own.

use crate::entry::{Ending, Main, boxed};
use crate::node::Node;
use crate::running;
use misrule_world::{ChoiceKind, DrawName, Hosts, NodeFault, NodeId, Vocabulary, assert_word, log};

/// The faults of the world that a host may have.
const GENERAL: [NodeFault; 3] = [NodeFault::Partition, NodeFault::Crash, NodeFault::Disk];

/// A fault of a host's own strikes at one of its next this many chances.
const CHANCES: u32 = 4;

/// A machine that the service depends on, such as a database that you trust. Add it with
/// [`Service::host`](crate::Service::host).
///
/// Nodes reach it by its name. It takes no requests of clients, has no view, and runs in each liveness phase.
/// By default it never crashes and its disk never fails, but it can be cut off.
///
/// ```
/// use misrule_tokio::{Host, Service, fault_strikes};
/// use tokio::io::AsyncWriteExt;
/// use tokio::net::{TcpListener, TcpStream};
///
/// async fn serve() -> std::io::Result<()> {
///     let listener = TcpListener::bind("0.0.0.0:80").await?;
///     loop {
///         let reply = if fault_strikes("busy") { "busy" } else { "done" };
///         let _ = listener.accept().await?.0.write_all(reply.as_bytes()).await;
///     }
/// }
///
/// let registry = Host::new("registry", |_| serve()).own_faults(&["busy"]);
/// let service = Service::new("worker", 2, |_| async { drop(TcpStream::connect("registry:80").await) });
/// assert_eq!(service.host(registry).target().name, "worker");
/// ```
#[derive(Clone)]
pub struct Host {
    pub(crate) name: &'static str,
    pub(crate) main: Main,
    faults: Vec<NodeFault>,
    pub(crate) own_faults: Vec<&'static str>,
}

impl Host {
    /// A host that runs `main`, as a node does.
    ///
    /// # Panics
    /// If the name is no host name in lowercase, or is one that nodes have.
    #[track_caller]
    pub fn new<F, M>(name: &'static str, main: F) -> Self
    where
        F: Fn(Node) -> M + Send + Sync + 'static,
        M: Future<Output: Ending> + 'static,
    {
        let is_plain = |sign: char| sign.is_ascii_lowercase() || sign.is_ascii_digit() || "-.".contains(sign);
        let is_name = name.starts_with(|sign: char| sign.is_ascii_lowercase()) && name.chars().all(is_plain);
        assert!(is_name, "`{name}` is no host name in lowercase, such as `db` or `store.internal`");
        let is_of_node = name.strip_prefix('n').is_some_and(|number| number.parse::<u32>().is_ok());
        assert!(!is_of_node && name != "localhost", "nodes have the name `{name}`");
        Self { name, main: boxed(main), faults: vec![NodeFault::Partition], own_faults: Vec::new() }
    }

    /// Sets which of `partition`, `crash` and `disk` may hit the host, as far as the contract allows them.
    ///
    /// # Panics
    /// On any other word.
    #[must_use]
    #[track_caller]
    pub fn faults(mut self, words: &[&str]) -> Self {
        let unknown = words.iter().find(|word| GENERAL.iter().all(|fault| fault.word() != **word));
        if let Some(word) = unknown {
            panic!("a host's faults are partition, crash and disk; name `{word}` with `own_faults`");
        }
        self.faults = GENERAL.into_iter().filter(|fault| words.contains(&fault.word())).collect();
        self
    }

    /// Sets the faults that the host's code carries out itself, when [`fault_strikes`] says so. Each is a
    /// choice of the schedule, and none strikes in a liveness phase. If the host has some already, as the
    /// object store does, this picks among them.
    ///
    /// # Panics
    /// If a name is not one word, is that of one of misrule's draws or choices, or is not among those that
    /// the host has.
    #[must_use]
    #[track_caller]
    pub fn own_faults(mut self, names: &[&'static str]) -> Self {
        for name in names {
            assert_word(name);
            let known = &self.own_faults;
            assert!(
                known.is_empty() || known.contains(name),
                "the host has no fault `{name}`, only {known:?}"
            );
            assert!(!["seed", "disorder", DrawName::PREEMPT.name].contains(name), "misrule draws `{name}`");
            assert!(ChoiceKind::all().all(|kind| kind.word() != *name), "misrule has the choice `{name}`");
        }
        self.own_faults = names.to_vec();
        self
    }
}

/// Adds hosts after the nodes of a vocabulary, and a draw for each fault of their own.
pub(crate) fn describe(all: &[Host], vocabulary: &mut Vocabulary) -> Hosts {
    let first = vocabulary.nodes;
    vocabulary.nodes += all.len() as NodeId;
    let set = |is_in: &dyn Fn(&Host) -> bool| -> u64 {
        (first..).zip(all).map(|(node, host)| u64::from(is_in(host)) << node).sum()
    };
    let mut draws = Vec::new();
    for &name in all.iter().flat_map(|host| &host.own_faults) {
        if vocabulary.draws.iter().all(|known| known.name != name) {
            draws.push((vocabulary.draws.len() as u8, set(&|host| host.own_faults.contains(&name))));
            vocabulary.draws.push(DrawName { name, below: CHANCES });
        }
    }
    let spared = GENERAL.map(|fault| (fault, set(&|host| !host.faults.contains(&fault))));
    Hosts { nodes: set(&|_| true), spared: spared.into(), draws }
}

/// Whether one of this host's [own faults](Host::own_faults) strikes now. Ask wherever it could, such as once
/// for each request. It is false anywhere but on a host with that fault.
pub fn fault_strikes(name: &str) -> bool {
    let strikes = running::with(|process| {
        let chances_left = process.armed.get_mut(name)?;
        *chances_left = chances_left.wrapping_sub(1);
        (*chances_left == u32::MAX)
            .then(|| process.struck.extend(process.armed.remove_entry(name).map(|(name, _)| name)))
    });
    let strikes = strikes.flatten().is_some();
    if strikes {
        log::line(format_args!("{} `{name}`", log::STRIKES));
    }
    strikes
}
