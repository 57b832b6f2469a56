//! Numbers the operations of a cluster, and says which nodes take each.

use super::node::NodeConfig;
use super::own::OwnOperation;
use super::reader::invalid;
use super::requests::sample;
use crate::antithesis::Prefix;
use crate::client::Template;
use crate::load;
use misrule_workloads::{Entry, bank};
use misrule_world::{Argument, Exclusions, NodeFault, Operation, Settings, SetupError, Shape, kept};
use std::collections::{BTreeMap, BTreeSet};

/// A client's operation is drawn this many times as often as an operator's.
const WEIGHT: u16 = 6;
const OPERATORS_MAX: usize = 32;
/// A command's seed is below this.
const SEEDS: u32 = 10_000;

/// What an operation does.
pub(crate) enum Action {
    /// A client asks for an operation of the built-in workload.
    Workload,
    Own(OwnOperation),
    /// Runs the operator's command that has the operation's name.
    Operate,
    Upgrade,
    Load,
    /// Runs the template's command that has the operation's name.
    Command(Prefix),
}

impl Action {
    pub(super) fn has_client(&self) -> bool {
        matches!(self, Self::Workload | Self::Own(_))
    }

    fn is_taken_by(&self, node: &NodeConfig, name: &str) -> bool {
        match self {
            Self::Workload | Self::Own(_) | Self::Load => node.client.is_some(),
            Self::Operate => node.operators.contains_key(name),
            Self::Upgrade => node.versions.len() > 1,
            Self::Command(_) => node.commands.contains_key(name),
        }
    }
}

/// The operations, in the order of the vocabulary.
pub(super) struct Operations(pub(super) Vec<(Operation, Action)>);

impl Operations {
    /// Those of the workload.
    pub(super) fn built_in(
        entry: &Entry,
        settings: &Settings,
        templates: &BTreeMap<String, Template>,
    ) -> Self {
        let mut all = Vec::new();
        for operation @ &Operation { name, argument, weight } in entry.operations {
            let is_offered = (templates.is_empty() || templates.contains_key(name))
                && (name != "cas" || settings.is_on("cas"));
            let argument = bank::fields_of(operation).map_or(argument, |it| Argument::Fields(it.kept()));
            let weight = weight * WEIGHT * u16::from(is_offered);
            all.push((Operation { name, argument, weight }, Action::Workload));
        }
        Self(all)
    }

    fn add(&mut self, setting: &str, operation: Operation, action: Action) -> Result<(), SetupError> {
        if self.0.iter().any(|(known, _)| known.name == operation.name) {
            return Err(invalid(setting, format_args!("`{}` is taken", operation.name)));
        }
        if self.0.len() == Exclusions::OPERATIONS_MAX {
            return Err(invalid(setting, format_args!("there are more than {} operations", self.0.len())));
        }
        self.0.push((operation, action));
        Ok(())
    }

    /// Adds those that need no client.
    pub(super) fn add_commands(&mut self, nodes: &[NodeConfig]) -> Result<(), SetupError> {
        let operators: BTreeSet<_> = nodes.iter().flat_map(|node| node.operators.keys()).collect();
        if operators.len() > OPERATORS_MAX {
            return Err(invalid("operators", format_args!("there are more than {OPERATORS_MAX}")));
        }
        for name in operators {
            self.add("operators", Operation::new(kept(name), Argument::None), Action::Operate)?;
        }
        if nodes.iter().any(|node| node.versions.len() > 1) {
            // Each node must be drawn before the whole cluster is upgraded.
            let upgrade = Operation { name: "upgrade", argument: Argument::None, weight: 3 };
            self.add("upgrades", upgrade, Action::Upgrade)?;
        }
        let commands: BTreeMap<_, _> = nodes.iter().flat_map(|node| &node.commands).collect();
        if !commands.is_empty() && !commands.values().any(|(prefix, _)| prefix.is_drawn()) {
            return Err(invalid("template", "it needs a driver, or a command that begins with `anytime_`"));
        }
        for (name, (prefix, _)) in commands {
            let shape = Shape::record([("seed", Shape::below(SEEDS))]).expect("one field fits");
            let weight = WEIGHT * u16::from(prefix.is_drawn());
            let operation = Operation { name: kept(name), argument: Argument::Fields(shape.kept()), weight };
            self.add("template", operation, Action::Command(*prefix))?;
        }
        Ok(())
    }

    /// Adds the user's own operations, and the steady load.
    pub(super) fn add_own(
        &mut self,
        own: Vec<OwnOperation>,
        entry: &Entry,
        settings: &Settings,
    ) -> Result<(), SetupError> {
        for own in own {
            let name = own.name;
            // A client program tells requests apart by their type.
            let has_type = |operation| sample(entry, settings, operation)["type"] == name;
            if (0..entry.operations.len() as u8).any(has_type) {
                return Err(invalid("operations", format_args!("`{name}` is taken")));
            }
            let operation = Operation { name, argument: own.argument(), weight: own.weight * WEIGHT };
            self.add("operations", operation, Action::Own(own))?;
        }
        let has_requests =
            self.0.iter().any(|(operation, action)| action.has_client() && operation.weight > 0);
        match settings.integer("load") as u32 {
            0 => Ok(()),
            _ if !has_requests => Err(invalid("load", "clients have no operation to request")),
            most => self.add("load", Operation::new("load", load::argument(most)), Action::Load),
        }
    }

    /// What the roles rule out for good.
    pub(super) fn exclusions(&self, nodes: &[NodeConfig]) -> Exclusions {
        let mut exclusions = Exclusions::default();
        for (id, node) in (0..).zip(nodes) {
            for fault in NodeFault::all().filter(|fault| !node.faults.contains(fault)) {
                exclusions.exclude_fault(fault, id);
            }
            for (number, (operation, action)) in (0..).zip(&self.0) {
                if !action.is_taken_by(node, operation.name) {
                    exclusions.exclude_operation(number, id);
                }
            }
        }
        exclusions
    }
}
