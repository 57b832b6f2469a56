//! Draws the choices of clients: requests, retries and abandoned calls.

use misrule_world::{Argument, Choice, Enabled, Keyed, KeyedValues, NodeId, Rng, Vocabulary};

/// Of ten requests, this many go to the node that answered the client last. That node is probably the leader.
const STICKY_IN_TEN: u32 = 9;

/// The operations that clients ask for in an execution. Half of the executions use all of them. The others
/// use about half, because a frequent operation can hide a bug by undoing the state that it needs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Operations {
    /// For each operation, the running sum of the weights.
    sums: Vec<u32>,
}

impl Operations {
    pub(crate) fn reset(&mut self, enabled: &Enabled, rng: &mut Rng) {
        let all = rng.chance(1, 2);
        self.fill(enabled, || all || rng.chance(1, 2));
        // An execution without requests would test little.
        if !self.any() {
            self.fill(enabled, || true);
        }
    }

    fn fill(&mut self, enabled: &Enabled, mut wanted: impl FnMut() -> bool) {
        let mut sum = 0;
        self.sums.clear();
        self.sums.extend(enabled.operations.iter().map(|(weight, _)| {
            sum += if wanted() { u32::from(*weight) } else { 0 };
            sum
        }));
    }

    /// Whether any operation has a weight.
    pub(crate) fn any(&self) -> bool {
        self.sums.last().is_some_and(|sum| *sum > 0)
    }

    fn draw(&self, rng: &mut Rng) -> Option<usize> {
        let at = rng.below(*self.sums.last()?);
        self.sums.iter().position(|sum| at < *sum)
    }
}

/// A request to this node, or to one that the client picks.
pub(crate) fn request(
    node: Option<NodeId>,
    enabled: &Enabled,
    operations: &Operations,
    rng: &mut Rng,
) -> Option<Choice> {
    let operation = operations.draw(rng)?;
    let argument = enabled.operations[operation].1;
    let operation = operation as u8;
    let client = enabled.asks(operation, |free| rng.below(free))?;
    let served = enabled.served.get(usize::from(client)).copied().flatten();
    let sticky = || served.filter(|node| enabled.is_up(*node) && rng.chance(STICKY_IN_TEN, 10));
    let node = node.or_else(sticky).or_else(|| rng.bit_of(enabled.up))?;
    let argument = draw_argument(argument, node, enabled, rng);
    Some(Choice::Request { node, operation, argument, client })
}

/// A waiting client asks again, at this node.
pub(crate) fn retry(node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    Some(Choice::Retry { node, client: rng.bit_of(enabled.clients_waiting)? })
}

/// A waiting client gives up.
pub(crate) fn abandon(enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    Some(Choice::Abandon { client: rng.bit_of(enabled.clients_waiting)? })
}

/// A node other than `node`, unless that is the only one.
pub(crate) fn peer(enabled: &Enabled, node: NodeId, rng: &mut Rng) -> NodeId {
    let other = rng.below(u32::from(enabled.nodes).saturating_sub(1)) as NodeId;
    if other >= node { (other + 1).min(enabled.nodes - 1) } else { other }
}

/// Draws the argument of a request to `node`.
pub fn draw_argument(argument: Argument, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> u32 {
    match argument {
        Argument::Fields(shape) => {
            // Requests that differ in one field conflict far more often than independent ones.
            let last = enabled.last_argument(argument).filter(|it| shape.takes(*it, node, enabled.nodes));
            match last.filter(|_| rng.chance(1, 2)) {
                Some(last) => shape.mutate(last, node, enabled.nodes, rng),
                None => shape.draw(node, enabled.nodes, rng),
            }
        }
        Argument::None => 0,
        Argument::Fresh => enabled.fresh,
        Argument::Below(bound) => rng.below(bound),
        Argument::Peer => u32::from(peer(enabled, node, rng)),
        Argument::Keyed { keys, values } => {
            let key = rng.below(u32::from(keys)) as u8;
            let fresh = enabled.fresh.min(u32::from(Keyed::VALUE_MAX)) as u16;
            let from =
                if values == KeyedValues::FromTo { expected_value(enabled, key, fresh, rng) } else { 0 };
            let value = match values {
                KeyedValues::None => 0,
                KeyedValues::Fresh | KeyedValues::FromTo => fresh,
            };
            Keyed { key, from, value }.argument()
        }
    }
}

/// The value that a compare-and-set expects. Mostly it is the last one written to the key, so that the
/// operation can succeed. Otherwise it is a recent one, which a stale node may still hold.
fn expected_value(enabled: &Enabled, key: u8, fresh: u16, rng: &mut Rng) -> u16 {
    const RECENT: u32 = 4;
    let last = enabled.recent.get(usize::from(key)).copied().unwrap_or(0);
    if rng.chance(3, 4) { last } else { fresh.saturating_sub(1 + rng.below(RECENT) as u16) }
}

/// The request with another operation, if a campaign could have drawn that with the same client and argument.
pub(crate) fn with_operation(names: &Vocabulary, mut request: Choice, other: u8) -> Option<Choice> {
    let Choice::Request { operation, .. } = &mut request else { return None };
    let own = std::mem::replace(operation, other);
    let form = |at: u8| {
        let drawn = names.operations.get(usize::from(at)).filter(|operation| operation.weight > 0)?;
        Some((&drawn.argument, names.operators.checked_shr(at.into()).unwrap_or(0) & 1))
    };
    (own != other && form(own)? == form(other)?).then_some(request)
}
