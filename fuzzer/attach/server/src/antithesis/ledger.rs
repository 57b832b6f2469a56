//! Tracks the commands of a test template across all nodes, and decides which may start.

use misrule_world::NodeId;

/// The most commands that a node runs at once.
pub(crate) const COMMANDS_MAX: usize = 4;

/// The start of a command's name, which says when it may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Prefix {
    First,
    Parallel,
    Serial,
    Singleton,
    Anytime,
    Eventually,
    Finally,
    /// No prefix, but the command of the setting `tests`.
    Suite,
}

impl Prefix {
    pub(crate) fn of(name: &str) -> Option<Self> {
        let all = [
            ("first_", Self::First),
            ("parallel_driver_", Self::Parallel),
            ("serial_driver_", Self::Serial),
            ("singleton_driver_", Self::Singleton),
            ("anytime_", Self::Anytime),
            ("eventually_", Self::Eventually),
            ("finally_", Self::Finally),
        ];
        all.into_iter().find(|(start, _)| name.starts_with(start)).map(|(_, prefix)| prefix)
    }

    fn is_driver(self) -> bool {
        matches!(self, Self::Parallel | Self::Serial | Self::Singleton | Self::Suite)
    }

    /// Whether the search chooses when it runs.
    pub(crate) fn is_drawn(self) -> bool {
        self.is_driver() || self == Self::Anytime
    }

    /// Whether it ends an execution.
    pub(crate) fn is_last(self) -> bool {
        matches!(self, Self::Eventually | Self::Finally)
    }
}

/// One start of a command.
#[derive(Clone, Copy)]
pub(crate) struct Started {
    pub(crate) node: NodeId,
    /// Its position among the node's commands.
    pub(crate) slot: usize,
    pub(crate) operation: u8,
    pub(crate) name: &'static str,
    pub(crate) prefix: Prefix,
    pub(crate) seed: u32,
    pub(crate) is_after_faults: bool,
}

/// The commands of one execution.
#[derive(Clone, Default)]
pub(crate) struct Ledger {
    started: Vec<Started>,
    running: Vec<Started>,
    /// Whether a command has been cut short, so that its work may be half done.
    pub(crate) has_killed: bool,
    pub(crate) have_faults_stopped: bool,
    /// Whether an assertion was checked since then.
    pub(crate) has_checked_after_faults: bool,
}

impl Ledger {
    /// The slot in which such a command may start on the node now.
    pub(crate) fn slot_for(&self, prefix: Prefix, node: NodeId) -> Option<usize> {
        let has_had = |is_meant: fn(Prefix) -> bool| self.started.iter().any(|it| is_meant(it.prefix));
        let runs = |is_meant: fn(Prefix) -> bool| self.running.iter().any(|it| is_meant(it.prefix));
        let may_start = match prefix {
            Prefix::First => self.started.is_empty(),
            Prefix::Parallel | Prefix::Serial if has_had(|it| it == Prefix::Singleton) => false,
            Prefix::Parallel => !runs(|it| it == Prefix::Serial),
            Prefix::Suite if self.have_faults_stopped => return Some(0),
            Prefix::Serial | Prefix::Suite => !runs(Prefix::is_driver),
            Prefix::Singleton => !has_had(Prefix::is_driver),
            Prefix::Anytime => true,
            // It kills all other commands, so any slot will do.
            Prefix::Eventually => {
                return (self.have_faults_stopped && has_had(Prefix::is_driver)).then_some(0);
            }
            Prefix::Finally => {
                self.have_faults_stopped && has_had(Prefix::is_drawn) && self.is_idle() && !self.has_killed
            }
        };
        (0..COMMANDS_MAX).find(|slot| may_start && self.at(node, *slot).is_none())
    }

    /// Returns how many earlier commands had the same seed.
    pub(crate) fn start(&mut self, started: Started) -> usize {
        let earlier = self.started.iter().filter(|it| it.seed == started.seed).count();
        self.started.push(started);
        self.running.push(started);
        earlier
    }

    /// The command that runs in a slot.
    pub(crate) fn at(&self, node: NodeId, slot: usize) -> Option<&Started> {
        self.running.iter().find(|it| it.node == node && it.slot == slot)
    }

    /// The command in a slot has exited.
    pub(crate) fn end(&mut self, node: NodeId, slot: usize) -> Option<Started> {
        self.running.extract_if(.., |it| it.node == node && it.slot == slot).next()
    }

    /// Marks the commands of these nodes as killed, and returns them. Each node ends their processes
    /// before it runs again.
    pub(crate) fn kill(&mut self, is_meant: impl Fn(NodeId) -> bool) -> Vec<Started> {
        let killed: Vec<_> = self.running.extract_if(.., |it| is_meant(it.node)).collect();
        self.has_killed |= !killed.is_empty();
        killed
    }

    pub(crate) fn running(&self) -> &[Started] {
        &self.running
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.running.is_empty()
    }

    /// The seed of the command that started last.
    pub(crate) fn last_seed(&self) -> u32 {
        self.started.last().map_or(0, |it| it.seed)
    }
}
