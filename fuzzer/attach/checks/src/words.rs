//! Counts and sets of nodes, as the messages of violations write them.

use misrule_world::bits;

/// A count of entries: `no entry`, `1 entry`, `2 entries`.
pub(crate) fn entries(count: u64) -> String {
    match count {
        0 => "no entry".to_owned(),
        1 => "1 entry".to_owned(),
        _ => format!("{count} entries"),
    }
}

/// A set of nodes for people: `n1,n3`.
pub(crate) struct Nodes(pub(crate) u64);

impl std::fmt::Display for Nodes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for (at, node) in bits(self.0).enumerate() {
            write!(f, "{}n{}", if at > 0 { "," } else { "" }, node + 1)?;
        }
        f.write_str(if self.0 == 0 { "nobody" } else { "" })
    }
}
