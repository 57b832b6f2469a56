//! The neighbors that `broadcast` suggests to each node, in Maelstrom's order.

use crate::settings::numbering;
use misrule_world::{NodeId, Numbering, Setting, Settings};
use serde_json::Value;

pub(crate) fn setting() -> Setting {
    let words = vec!["grid", "line", "total", "tree", "tree2", "tree3", "tree4"];
    Setting::words("topology", words, "grid", "which neighbors each node is told")
}

#[derive(Clone, Copy)]
enum Shape {
    Grid,
    Line,
    Total,
    /// With this many children for each node.
    Tree(i32),
}

#[derive(Clone, Copy)]
pub(crate) struct Topology {
    shape: Shape,
    names: Numbering,
}

impl Topology {
    pub(crate) fn of(settings: &Settings) -> Self {
        let shape = match settings.word("topology") {
            "grid" => Shape::Grid,
            "line" => Shape::Line,
            "total" => Shape::Total,
            "tree3" => Shape::Tree(3),
            "tree4" => Shape::Tree(4),
            _ => Shape::Tree(2),
        };
        Self { shape, names: numbering(settings) }
    }

    fn neighbors(self, node: i32, nodes: i32) -> Vec<i32> {
        let mut near = match self.shape {
            Shape::Grid => {
                let side = (nodes - 1).isqrt() + 1;
                let in_row = [node + 1, node - 1].into_iter().filter(|other| other / side == node / side);
                [node + side, node - side].into_iter().chain(in_row).collect()
            }
            Shape::Line => vec![node - 1, node + 1],
            Shape::Total => (0..nodes).collect(),
            Shape::Tree(width) => [(node - 1) / width]
                .into_iter()
                .chain((1..=width).map(|child| node * width + child))
                .collect(),
        };
        near.retain(|other| *other != node && (0..nodes).contains(other));
        near
    }

    /// Maps each node's name to the names of its neighbors.
    pub(crate) fn to_json(self, nodes: NodeId) -> Value {
        let entry = |node: NodeId| {
            let near = self.neighbors(node.into(), nodes.into()).into_iter().flat_map(NodeId::try_from);
            (self.names.name(node), near.map(|other| self.names.name(other)).collect::<Value>())
        };
        (0..nodes).map(entry).collect()
    }
}
