//! The whole-state lenses `message`, `persistence` and `detailed`. They hash all nodes and the waiting
//! messages.

use crate::Replicated;
use crate::cluster::Cluster;
use misrule_models::presets::{Detail, Inbox};
use misrule_models::{Key, Lens, Model, NodeId, Replicas, StableHasher};
use misrule_world::{Seen, mix};
use std::hash::Hasher;

/// The whole-state lenses that the kit computes for every replicated log.
pub const GRANULARITIES: [&str; 3] = ["message@impl", "persistence@impl", "detailed@impl"];

/// The whole-state lenses that the kit computes from a model's state.
pub(crate) const GRANULARITIES_AT_MODEL: [&str; 3] = ["message@model", "persistence@model", "detailed@model"];

/// More waiting messages than this count as this many.
const QUEUED_MAX: usize = 3;

/// The whole-state lens of this name, without `@model`: the model's own, or else one over its replicas.
pub(crate) fn at_model<M: Model<State: Replicas>>(name: &str) -> Option<Box<dyn Lens<M::State>>> {
    let detail = Detail::named(name)?;
    M::unlisted_lens(name).or_else(|| Some(Box::new(OfReplicas(detail))))
}

struct OfReplicas(Detail);

impl<V: Replicas> Lens<V> for OfReplicas {
    fn keys(&self, view: &V, _touched: u64, out: &mut Vec<Key>) {
        let mut hasher = StableHasher::default();
        self.0.digest_replicas(view, |_| 0, &mut hasher);
        out.push(Key { code: hasher.finish(), ..Key::default() });
    }
}

/// The whole-state lenses of a campaign.
#[derive(Default)]
pub(crate) struct WholeStateLenses {
    at_impl: Vec<(u8, Detail)>,
    /// The position of `detailed@model`. Models have no timers or links, so the kit adds those to its keys.
    detailed_at_model: Option<u8>,
}

impl WholeStateLenses {
    /// Picks the whole-state lenses from `lenses`.
    pub(crate) fn new(lenses: &[String]) -> Self {
        let detail = |name: &str| Detail::named(name.strip_suffix("@impl")?);
        Self {
            at_impl: (0..).zip(lenses).filter_map(|(at, name)| Some((at, detail(name)?))).collect(),
            detailed_at_model: lenses.iter().position(|name| name == "detailed@model").map(|at| at as u8),
        }
    }

    /// Makes the keys of a step, after the model has made its own. The cluster must know which messages wait.
    #[inline]
    pub(crate) fn append_keys<S: Replicated>(
        &self,
        cluster: &Cluster,
        seen: &Seen<'_, S>,
        keys: &mut Vec<Key>,
    ) {
        if let Some(position) = self.detailed_at_model {
            for key in keys.iter_mut().filter(|key| key.lens == position) {
                key.code =
                    cluster.all().fold(key.code, |code, node| mix(code ^ timers_and_buffers(seen, node)));
            }
        }
        if seen.touched != 0 {
            for &(lens, detail) in &self.at_impl {
                keys.push(Key { lens, facet: 0, code: code(cluster, seen, detail) });
            }
        }
    }
}

fn code<S: Replicated>(cluster: &Cluster, seen: &Seen<'_, S>, detail: Detail) -> u64 {
    let mut hasher = StableHasher::default();
    hash_nodes(cluster, detail, &mut hasher);
    for node in cluster.all() {
        hasher.write_u32(waiting_kinds(cluster, node));
        if detail == Detail::Detailed {
            hasher.write_u64(timers_and_buffers(seen, node));
        }
    }
    hasher.finish()
}

/// Hashes the state of all nodes. It stands apart from [`code`], so that it compiles once for all targets.
fn hash_nodes(cluster: &Cluster, detail: Detail, hasher: &mut StableHasher) {
    detail.digest_replicas(cluster, |_| 0, hasher);
}

/// Bit set of the kinds of messages that wait for a node.
fn waiting_kinds(cluster: &Cluster, node: NodeId) -> u32 {
    let mut kinds = 0;
    cluster.waiting(node, &mut |message| kinds |= 1 << message.kind);
    kinds
}

/// A node's own timers and buffers, and how many messages wait for it, heartbeats and stale ones included.
fn timers_and_buffers<S: Replicated>(seen: &Seen<'_, S>, node: NodeId) -> u64 {
    let waiting = (0..seen.views.len() as NodeId).flat_map(|from| seen.links.waiting(from, node));
    let is_up = seen.up & 1 << node != 0;
    let own = if is_up { seen.system.timers_and_buffers(&seen.views[usize::from(node)]) } else { 0 };
    mix(own) ^ waiting.take(QUEUED_MAX).count() as u64
}
