//! A steady load: a node's client keeps making requests while time passes.
//!
//! One step stands for all of them, so a schedule stays short, and the minimizer can lower their number.

use misrule_engine::draw_argument;
use misrule_world::{Argument, Choice, Enabled, NodeId, Rng, Shape, bits};
use std::time::Duration;

/// The milliseconds between two requests, the simplest first.
const GAPS: [u64; 3] = [100, 10, 1];
/// A mix decides all requests of a load, so a long campaign needs many.
const MIXES: u32 = 1 << 16;
/// A mix multiplies the weight of each operation by one of these.
const FACTORS: [u32; 4] = [1, 8, 8, 64];
/// The gap after an error. Each request with an unknown outcome makes a history harder to check.
const BACKOFF: Duration = Duration::from_millis(200);

fn shape(requests_max: u32) -> Shape {
    let gaps = Shape::one_of(GAPS.map(|gap| format!("{gap}ms")));
    Shape::record([
        ("requests", Shape::below(requests_max + 1)),
        ("every", gaps),
        ("mix", Shape::below(MIXES)),
    ])
    .expect("the setting `load` is bounded")
}

/// The argument of the operation `load`.
pub(crate) fn argument(requests_max: u32) -> Argument {
    Argument::Fields(shape(requests_max).kept())
}

/// The load of one node.
#[derive(Clone)]
pub(crate) struct Load {
    left: u32,
    gap: Duration,
    mix: u64,
    rng: Rng,
    due: Duration,
}

/// A free client of the upper half. The others stay free for the requests of the schedule.
fn free_client(enabled: &Enabled) -> Option<u8> {
    bits(enabled.clients_free()).last().filter(|client| *client >= enabled.clients / 2)
}

impl Load {
    pub(crate) fn new(requests_max: u32, argument: u32, now: Duration) -> Self {
        let fields: Vec<u32> = shape(requests_max).positions(argument).collect();
        let [left, gap, mix] = fields[..] else { unreachable!("the shape has three fields") };
        let mix = u64::from(mix);
        Self { left, gap: Duration::from_millis(GAPS[gap as usize]), mix, rng: Rng::new(!mix), due: now }
    }

    /// When it makes its next request, if a client is free for one.
    pub(crate) fn due(&self, enabled: &Enabled) -> Option<Duration> {
        (self.left > 0 && free_client(enabled).is_some()).then_some(self.due)
    }

    /// Its next request. `has_failed` says whether the node's last one has.
    pub(crate) fn request(
        &mut self,
        node: NodeId,
        now: Duration,
        has_failed: bool,
        enabled: &Enabled,
    ) -> Choice {
        self.left -= 1;
        self.due = now + if has_failed { BACKOFF } else { self.gap };
        let mut factors = Rng::new(self.mix);
        let mut total = 0;
        let mut sums = Vec::new();
        for (operation, (weight, _)) in (0..).zip(&enabled.operations) {
            if !enabled.is_of_operator(operation) {
                total += u32::from(*weight) * FACTORS[factors.below(FACTORS.len() as u32) as usize];
            }
            sums.push(total);
        }
        let drawn = self.rng.below(total);
        let operation = sums.partition_point(|sum| *sum <= drawn);
        let argument = draw_argument(enabled.operations[operation].1, node, enabled, &mut self.rng);
        let client = free_client(enabled).expect("the request is due");
        Choice::Request { node, operation: operation as u8, argument, client }
    }
}
