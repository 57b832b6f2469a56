//! The built-in models by name and size, for `model list`, `model check` and `model graph`. A target
//! registers its own model with `Target::model`.

use crate::raft::{self, Raft};
use crate::sequence_paxos::{Bounds, Network, Rules, SequencePaxos};
use crate::two_phase_commit::{RESOURCE_MANAGERS_MAX, Switches, TwoPhaseCommit};
use crate::{AnyModel, Bound, Checked, Exploration, Limits, Model, ModelError, Path, Stop};

/// The models of this crate, in the order of `model list`.
pub fn models() -> Vec<Box<dyn Entry>> {
    vec![
        Registered::entry(
            "two-phase-commit",
            "Gray and Lamport's two-phase commit, as published",
            RESOURCE_MANAGERS,
            |size| TwoPhaseCommit::new(size, Switches::default()),
        ),
        Registered::entry(
            "two-phase-commit-faults",
            "two-phase commit whose nodes crash and restart and whose coordinator gives up waiting",
            RESOURCE_MANAGERS,
            |size| TwoPhaseCommit::new(size, Switches { crash: true, timeout: true }),
        ),
        Registered::entry(
            "sequence-paxos",
            "Ng, Haridi and Carbone's Sequence Paxos, as published, over links that keep order",
            NODES,
            |nodes| sequence_paxos(nodes, Rules::paper()),
        ),
        Registered::entry(
            "sequence-paxos-crate",
            "Sequence Paxos with the further rules of the crate omnipaxos 0.2.4",
            Sizes { max: 2, ..NODES },
            |nodes| sequence_paxos(nodes, Rules::crate_0_2()),
        ),
        Registered::entry(
            "raft",
            "Ongaro and Ousterhout's Raft, as published, whose disks keep up with memory",
            NODES,
            |nodes| Raft::new(nodes, raft::Rules::paper(), raft_bounds(nodes, 2)?),
        ),
        Registered::entry(
            "raft-lagging",
            "Raft whose disks lag behind memory, so that a crash may lose unacknowledged writes",
            NODES,
            |nodes| Raft::new(nodes, raft::Rules::lagging(), raft_bounds(nodes, 1)?),
        ),
    ]
}

/// The model called `name`.
///
/// # Errors
/// [`ModelError::UnknownModel`].
pub fn find(name: &str) -> Result<Box<dyn Entry>, ModelError> {
    let mut known = Vec::new();
    for entry in models() {
        if entry.about().name == name {
            return Ok(entry);
        }
        known.push(entry.about().name);
    }
    Err(ModelError::UnknownModel { name: name.to_owned(), known: known.join(", ") })
}

/// A named model in the registry.
pub trait Entry {
    /// The description that `model list` shows.
    fn about(&self) -> &About;

    /// Explores the model.
    ///
    /// # Errors
    /// [`ModelError::SizeOutOfRange`], and those of [`explore`](crate::explore).
    fn check(&self, size: u8, limits: Limits) -> Result<CheckReport, ModelError>;

    /// The state graph as DOT.
    ///
    /// # Errors
    /// [`ModelError::SizeOutOfRange`], and those of [`state_graph`](crate::state_graph).
    fn graph(&self, size: u8, states_max: u32) -> Result<String, ModelError>;

    /// Follows a path from the initial state. Each pick is an index into [`Path::next`]; returns `None` if
    /// one is out of range.
    ///
    /// # Errors
    /// [`ModelError::SizeOutOfRange`].
    fn path(&self, size: u8, picks: &[usize]) -> Result<Option<Path>, ModelError>;

    /// The states along the path of a property that [`check`](Self::check) has decided at this size, from the
    /// initial one. `None` if the model has no such path.
    fn behavior(&self, _size: u8, _checked: &Checked<String>) -> Option<Vec<Stop>> {
        None
    }
}

/// A model's name and sizes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct About {
    /// Kebab-case name.
    pub name: &'static str,
    /// What it models, on one line.
    pub description: &'static str,
    /// The sizes it has.
    pub sizes: Sizes,
}

/// The sizes a model has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sizes {
    /// What a size counts, such as `resource managers`.
    pub meaning: &'static str,
    /// The smallest.
    pub min: u8,
    /// The largest. Large sizes may have more states than the limits admit.
    pub max: u8,
    /// The size taken when none is asked for.
    pub default: u8,
}

/// The result of [`Entry::check`]. [`Exploration`] defines the counts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckReport {
    /// The model's name.
    pub model: &'static str,
    /// The size checked.
    pub size: u8,
    /// The counts and the properties, actions as text.
    pub found: Exploration<String>,
}

impl CheckReport {
    /// The limit that left states out, by name.
    pub fn bound(&self) -> Option<&'static str> {
        self.found.bound.map(Bound::name)
    }
}

/// A model as the registry keeps it.
pub struct Registered<M: Model> {
    about: About,
    make: fn(u8) -> Option<M>,
}

impl<M: Model> Registered<M> {
    /// A model named `name`. `make` gives the model of a size, or `None` where there is none.
    pub fn entry(
        name: &'static str,
        description: &'static str,
        sizes: Sizes,
        make: fn(u8) -> Option<M>,
    ) -> Box<dyn Entry> {
        Box::new(Self { about: About { name, description, sizes }, make })
    }

    fn make(&self, size: u8) -> Result<M, ModelError> {
        let Sizes { meaning, min, max, .. } = self.about.sizes;
        let model = if (min..=max).contains(&size) { (self.make)(size) } else { None };
        model.ok_or(ModelError::SizeOutOfRange { model: self.about.name, size, min, max, meaning })
    }
}

impl<M: Model> Entry for Registered<M> {
    fn about(&self) -> &About {
        &self.about
    }

    fn check(&self, size: u8, limits: Limits) -> Result<CheckReport, ModelError> {
        let found = self.make(size)?.check_all(limits)?;
        Ok(CheckReport { model: self.about.name, size, found })
    }

    fn graph(&self, size: u8, states_max: u32) -> Result<String, ModelError> {
        self.make(size)?.dot(states_max)
    }

    fn path(&self, size: u8, picks: &[usize]) -> Result<Option<Path>, ModelError> {
        Ok(self.make(size)?.picked(picks))
    }

    fn behavior(&self, size: u8, checked: &Checked<String>) -> Option<Vec<Stop>> {
        self.make(size).ok()?.behavior(checked)
    }
}

const RESOURCE_MANAGERS: Sizes =
    Sizes { meaning: "resource managers", min: 1, max: RESOURCE_MANAGERS_MAX, default: 3 };

const NODES: Sizes = Sizes { meaning: "nodes", min: 2, max: 3, default: 2 };

/// The bounds keep an exploration to seconds. Two nodes cover recovery from a fault, but no conflicting
/// logs. Three nodes cover conflicting logs, but no fault.
fn sequence_paxos(nodes: u8, rules: Rules) -> Option<SequencePaxos> {
    let bounds = match nodes {
        2 => Bounds { ballot_max: 1, entries_max: 2, faults_max: 1 },
        3 => Bounds { ballot_max: 1, entries_max: 1, faults_max: 0 },
        _ => return None,
    };
    Some(SequencePaxos::bounded(nodes, rules, Network::Fifo, bounds))
}

/// Any message may be duplicated, which makes the state space large. So only two nodes are explored with a
/// crash.
fn raft_bounds(nodes: u8, term_max: u32) -> Option<raft::Bounds> {
    let none = raft::Bounds::default();
    match nodes {
        2 => Some(raft::Bounds { term_max, entries_max: 1, faults_max: 1, ..none }),
        3 => Some(raft::Bounds { term_max: 1, entries_max: u32::from(term_max > 1), ..none }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Kind, Verdict};

    /// What the bounds of the default size leave out, in the models of logs.
    const NOT_SEEN: &str = "conflicting-suffix-truncated";

    #[test]
    #[ignore = "slow"]
    fn nightly_every_model_holds_at_its_smallest_size_and_default() {
        for entry in models() {
            let About { name, description, sizes } = *entry.about();
            assert!(!description.is_empty() && (sizes.min..=sizes.max).contains(&sizes.default));
            let report = entry.check(sizes.default, Limits::default()).unwrap();
            assert_eq!((report.model, report.size, report.bound()), (name, sizes.default, None));
            for property in &report.found.properties {
                let good = match property.kind {
                    Kind::Always => Verdict::Holds,
                    Kind::Sometimes if property.name == NOT_SEEN => Verdict::NotSeen,
                    Kind::Sometimes => Verdict::Seen,
                };
                assert_eq!(property.verdict, good, "{name}: {}", property.name);
            }
            assert!(entry.graph(sizes.min, 100_000).unwrap().starts_with("digraph"));
        }
    }

    #[test]
    fn names_are_distinct() {
        let mut names: Vec<_> = models().iter().map(|entry| entry.about().name).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), models().len());
    }

    #[test]
    fn paths_are_text() {
        let report = find("two-phase-commit").unwrap().check(1, Limits::default()).unwrap();
        let commits = report.found.properties.iter().find(|property| property.name == "commits").unwrap();
        assert_eq!(commits.path, ["RmPrepare(n2)", "TmRcvPrepared(n2)", "TmCommit", "RmRcvCommit(n2)"]);
    }

    #[test]
    fn errors_are_values_that_say_what_there_is() {
        let text = |error: ModelError| error.to_string();
        assert!(
            text(find("paxos").err().unwrap()).contains("no model is called `paxos`; there are: two-phase")
        );
        let entry = find("two-phase-commit").unwrap();
        let limits = Limits::default();
        for size in [0, 16, 255] {
            let error = entry.check(size, limits).unwrap_err();
            assert!(text(error).contains("sizes 1 to 15 (resource managers), not"));
            assert!(entry.graph(size, 10).is_err());
        }
        assert_eq!(entry.graph(3, 287), Err(ModelError::TooManyStates { limit: 287 }));
        assert!(entry.graph(3, 288).is_ok());
    }
}
