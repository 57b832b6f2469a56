//! Follows the writes of clients. When one is acknowledged, its key is often read back at a node that may have missed it.

use misrule_world::{Argument, Choice, Enabled, Keyed, KeyedValues, NodeId, Rng, bits, mix};

/// Where a recipe reads back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Reach {
    #[default]
    Nowhere,
    /// At nodes that are behind.
    Behind,
    Anywhere,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Writes {
    /// The key that each client is writing, by its number.
    writing: Vec<Option<u8>>,
    /// The key of the last write that was acknowledged.
    pub(super) acknowledged: Option<u8>,
    /// The same if the last step has acknowledged it, until [`suspect`](Self::suspect) takes it.
    unread: Option<u8>,
    /// Bit set of the nodes that have got no message since the last write was requested.
    behind: u64,
    /// Bit set of the nodes that have ever answered.
    servers: u64,
    reach: Reach,
}

impl Writes {
    /// The recipe with this id begins.
    pub(super) fn begin(&mut self, id: u64) {
        self.reach = match mix(id) % 8 {
            0 | 1 => Reach::Nowhere,
            2..=4 => Reach::Behind,
            _ => Reach::Anywhere,
        };
    }

    /// Call this once after each step. Returns whether that has acknowledged a write. Without keys, any answer counts.
    pub(super) fn observe(&mut self, enabled: &Enabled) -> bool {
        let last = enabled.last();
        self.unread = None;
        if enabled.recent.is_empty() {
            return last.answered;
        }
        self.writing.resize(enabled.clients.into(), None);
        match last.choice {
            Some(Choice::Request { operation, argument, client, .. }) if client < enabled.clients => {
                let kind = enabled.operations[usize::from(operation)].1;
                let writes = matches!(kind, Argument::Keyed { values, .. } if values != KeyedValues::None);
                self.writing[usize::from(client)] = writes.then(|| Keyed::of(argument).key);
                self.behind = if writes { enabled.all_nodes() } else { self.behind };
            }
            Some(Choice::Deliver(id)) => self.behind &= !(1 << id.to),
            _ => {}
        }
        let Some(node) = last.node.filter(|_| last.answered) else { return false };
        self.servers |= 1 << node;
        self.behind &= !(1 << node);
        let served =
            bits(enabled.clients_free()).filter(|client| enabled.served[usize::from(*client)].is_some());
        let key = served.filter_map(|client| self.writing[usize::from(client)].take()).last();
        self.acknowledged = key.or(self.acknowledged);
        self.unread = key;
        key.is_some()
    }

    /// The key to read back now, if any, and where. A former server that is behind may not know that it is.
    pub(super) fn suspect(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<(u8, NodeId)> {
        let key = self.unread.take().filter(|_| self.reach != Reach::Nowhere)?;
        let behind = self.behind & enabled.up;
        let others = if self.reach == Reach::Anywhere { enabled.up } else { behind };
        let node =
            rng.bit_of(behind & self.servers).or_else(|| rng.bit_of(others).filter(|_| rng.chance(1, 2)))?;
        Some((key, node))
    }
}

#[cfg(test)]
mod tests {
    use super::Reach;
    use crate::driver::Driver;
    use crate::recipe::Recipe;
    use misrule_world::{Choice, ChoiceKind, Effect, FaultProfile, Keyed, Report, Watch};

    #[test]
    fn an_acknowledged_key_is_read_at_a_former_server_that_has_missed_it() {
        let target = misrule_kv::kv();
        let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
        let mut report = Report::default();
        let mut reads = 0;
        for seed in 0..200 {
            run.reset(seed, Watch::default(), &mut report);
            let mut driver = Driver::new(FaultProfile::Default);
            driver.begin(&Recipe::root(seed, driver.disks().clone()), run.enabled());
            loop {
                driver.observe(run.enabled());
                let writes = driver.writes.clone();
                let suspects = writes.behind & writes.servers & run.enabled().up;
                let is_due = writes.unread.is_some() && writes.reach != Reach::Nowhere && suspects != 0;
                let Some(choice) = driver.pick(&*run, &[]) else { break };
                run.step(choice, &mut report);
                // A fault or a restart may come first.
                if is_due && choice.kind() == ChoiceKind::Request {
                    let Choice::Request { node, operation, argument, .. } = choice else {
                        panic!("{choice:?}")
                    };
                    assert_eq!(run.vocabulary().operations[usize::from(operation)].name, "get");
                    assert_eq!(Some(Keyed::of(argument).key), writes.acknowledged);
                    assert_eq!((suspects >> node & 1, report.effect), (1, Effect::Applied));
                    reads += 1;
                }
            }
        }
        assert!(reads > 50, "{reads}");
    }
}
