//! The neighbors of a server's schedule: the same requests and faults, with other nodes, seeds and waits.
//!
//! Another build of a server elects another leader, and needs other times to start, reply and fail over. A
//! minimized schedule has no slack for any of that.

use misrule_engine::Chooser;
use misrule_world::{Choice, ChoiceKind, Cluster, Enabled, NodeFault, NodeId, Rng, Run, bits, mix};
use std::cmp::Reverse;
use std::collections::VecDeque;

// Positions in `Cluster::WAITS`.
const MS_1: u8 = 1;
const MS_10: u8 = 2;
const MS_100: u8 = 3;
const S_3: u8 = Cluster::SECOND + 1;

/// How a neighbor changes the waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pace {
    Recorded,
    /// Long waits grow, so that elections end. Races stay as tight as they were.
    Longer,
    /// Also, each request gets its reply, and the cluster settles after faults.
    Patient,
    /// Waits and crash points move a little, at random.
    Jittered,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    Recorded(Choice),
    Wait(u8),
    /// An added read, which is left out if its node is paused.
    Read(Choice),
}

/// Gives the choices of one neighbor, up to its liveness phase.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Neighbor {
    pub(super) seed: u64,
    /// For each node of the schedule, the node that takes its place.
    roles: Vec<NodeId>,
    actions: VecDeque<Action>,
}

impl Neighbor {
    /// How many neighbors run by default. Three nodes can take their roles in six ways.
    pub(super) fn usual_count(nodes: NodeId) -> u32 {
        6 * u32::from(nodes.min(3))
    }

    /// The neighbor with this number, counted from 0. `run` has begun any execution of the cluster.
    pub(super) fn new(number: u32, seed: u64, choices: &[Choice], run: &dyn Run) -> Self {
        let enabled = run.enabled();
        let mut rng = Rng::new(mix(seed) ^ mix(number.into()));
        let mut roles: Vec<NodeId> = (0..enabled.nodes).collect();
        let mut of_largest = None;
        for group in groups(enabled, &run.vocabulary().roles) {
            let (order, pace, keeps_seed) = design(number, group.len() as NodeId, &mut rng);
            for (node, at) in group.iter().zip(order) {
                roles[usize::from(*node)] = group[usize::from(at)];
            }
            of_largest.get_or_insert((pace, keeps_seed));
        }
        let (pace, keeps_seed) = of_largest.expect("a cluster has a node");
        let seed = if keeps_seed { seed } else { rng.next() };
        let mut neighbor = Self { seed, roles, actions: VecDeque::new() };
        let is_of_client = |choice: &Choice| match choice {
            Choice::Request { operation, .. } => !enabled.is_of_operator(*operation),
            _ => false,
        };
        let read = enabled.cluster().and_then(|cluster| cluster.read);
        let last_read =
            choices.iter().rposition(is_of_client).filter(|at| Some(choices[*at].about().1) == read);
        let mut is_unsettled = false;
        for (at, choice) in choices.iter().enumerate() {
            if is_of_client(choice) {
                neighbor.add_request(*choice, std::mem::take(&mut is_unsettled), pace, &mut rng);
            } else {
                is_unsettled |= unsettles(*choice);
                neighbor.add_other(*choice, pace, &mut rng);
            }
            if Some(at) == last_read {
                neighbor.read_everywhere(*choice);
            }
        }
        // The last read has probably shown the bug. Now another node may show it, or a later moment.
        if let Some(at) = last_read {
            for wait in [MS_10, MS_100, Cluster::SECOND] {
                neighbor.actions.push_back(Action::Wait(wait));
                neighbor.read_everywhere(choices[at]);
            }
            neighbor.actions.push_back(Action::Wait(Cluster::REPLIES));
        }
        neighbor
    }

    /// The choice with this neighbor's nodes.
    pub(super) fn cast(&self, mut choice: Choice) -> Choice {
        let role = |node: NodeId| self.roles.get(usize::from(node)).copied().unwrap_or(node);
        choice.nodes_mut().for_each(|node| *node = role(*node));
        if let Choice::Recover { core } = &mut choice {
            *core = bits(u64::from(*core)).map(|node| 1 << role(node)).sum();
        }
        choice
    }

    fn add_request(&mut self, request: Choice, is_unsettled: bool, pace: Pace, rng: &mut Rng) {
        let settles = match pace {
            Pace::Recorded | Pace::Longer => None,
            Pace::Patient => Some(S_3),
            Pace::Jittered => rng.chance(1, 2).then(|| MS_1 + rng.below(4) as u8),
        };
        self.actions.extend(settles.filter(|_| is_unsettled).map(Action::Wait));
        self.actions.push_back(Action::Recorded(request));
        if pace == Pace::Patient || pace == Pace::Jittered && rng.chance(1, 4) {
            self.actions.push_back(Action::Wait(Cluster::REPLIES));
        }
    }

    fn add_other(&mut self, mut choice: Choice, pace: Pace, rng: &mut Rng) {
        match (&mut choice, pace) {
            (Choice::Recover { .. }, _) => return,
            (Choice::Timer { timer: Cluster::SECOND.., .. }, Pace::Longer | Pace::Patient) => {
                self.actions.push_back(Action::Wait(S_3));
            }
            (Choice::Timer { timer: timer @ MS_1..=S_3, .. }, Pace::Jittered) => match rng.below(4) {
                0 => *timer = (*timer - 1).max(MS_1),
                1 => *timer = (*timer + 1).min(S_3),
                2 => self.actions.push_back(Action::Wait(*timer)),
                _ => {}
            },
            (Choice::CrashAt { at, .. } | Choice::Disk { at, .. }, Pace::Jittered) => {
                *at = at.saturating_add_signed([-1, 1, 1, 2][rng.below(4) as usize]).max(1);
            }
            _ => {}
        }
        self.actions.push_back(Action::Recorded(choice));
    }

    fn read_everywhere(&mut self, mut read: Choice) {
        for node in 0..self.roles.len() as NodeId {
            read.nodes_mut().for_each(|asked| *asked = node);
            self.actions.push_back(Action::Read(read));
        }
    }
}

/// Whether a cluster may need time after this fault or operator's request. A fault that waits for a disk
/// operation is meant for the next request, so no time may pass after it.
fn unsettles(choice: Choice) -> bool {
    let is_armed = matches!(
        choice,
        Choice::CrashAt { .. }
            | Choice::Disk { .. }
            | Choice::Stall { .. }
            | Choice::Disorder { .. }
            | Choice::Failpoint { .. }
    );
    choice.kind() == ChoiceKind::Request || choice.role().is_of_fault() && !is_armed
}

/// The groups of nodes that have the same role and take the same faults and requests, the largest first. A
/// worker, for example, cannot take the place of an API.
fn groups(enabled: &Enabled, roles: &[String]) -> Vec<Vec<NodeId>> {
    let cluster = enabled.cluster().copied().unwrap_or_default();
    let faults = NodeFault::all().map(|fault| cluster.exclusions.of_fault(fault));
    // Whether a node takes a command of a template changes during an execution.
    let operations = bits(!cluster.commands).map(|operation| cluster.exclusions.of_operation(operation));
    let excluded: Vec<u64> = faults.chain(operations).collect();
    let mut groups: Vec<Vec<NodeId>> = Vec::new();
    for node in 0..enabled.nodes {
        let is_alike = |other: NodeId| {
            roles.get(usize::from(node)) == roles.get(usize::from(other))
                && excluded.iter().all(|nodes| nodes >> node & 1 == nodes >> other & 1)
        };
        match groups.iter_mut().find(|group| is_alike(group[0])) {
            Some(group) => group.push(node),
            None => groups.push(vec![node]),
        }
    }
    groups.sort_by_key(|group| Reverse(group.len()));
    groups
}

/// The order of a group of nodes and the pace in a neighbor, and whether it keeps the schedule's seed.
///
/// Two series take turns. One keeps the seed, and so the first leader, and tries each node in each role. The
/// other draws seeds and leaves n1 in its place, for servers whose configuration names the first leader.
fn design(number: u32, nodes: NodeId, rng: &mut Rng) -> (Vec<NodeId>, Pace, bool) {
    const PACES: [Pace; 6] =
        [Pace::Patient, Pace::Recorded, Pace::Jittered, Pace::Longer, Pace::Jittered, Pace::Jittered];
    let mut roles: Vec<NodeId> = (0..nodes).collect();
    let count = roles.len();
    let turn = if count == 1 { number } else { number / 2 } as usize;
    if count == 1 || number % 2 == 1 {
        for last in (2..count).rev() {
            roles.swap(last, 1 + rng.below(last as u32) as usize);
        }
        return (roles, PACES[turn % PACES.len()], false);
    }
    // The schedule itself was the first of this series.
    let round = (turn + 1) / count;
    if round % 2 == 1 {
        roles.reverse();
    }
    roles.rotate_left((turn + 1) % count);
    let pace = match round / if count == 2 { 1 } else { 2 } {
        0 => Pace::Recorded,
        1 => Pace::Longer,
        _ => Pace::Jittered,
    };
    (roles, pace, true)
}

impl Chooser for Neighbor {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        let enabled = run.enabled();
        let wait = |timer| Choice::Timer { node: 0, timer };
        loop {
            let choice = match self.actions.pop_front()? {
                Action::Wait(Cluster::REPLIES) if enabled.clients_waiting == 0 => continue,
                Action::Wait(timer) => wait(timer),
                Action::Read(read) if (enabled.up & !enabled.paused()) >> read.about().0 & 1 == 0 => {
                    continue;
                }
                Action::Read(read) => read,
                Action::Recorded(choice) => self.cast(choice),
            };
            let choice = enabled.fitted(choice);
            // Packets have other names in each execution. Without this one, let the next ones arrive.
            let is_missing = choice.message().is_some_and(|id| {
                id.from.max(id.to) >= enabled.nodes || enabled.links.position(id).is_none()
            });
            return Some(if is_missing { enabled.fitted(wait(MS_1)) } else { choice });
        }
    }
}
