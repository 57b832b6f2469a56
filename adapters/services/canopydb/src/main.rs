//! canopydb, with its threads for checkpoints, against a `BTreeMap`.

use canopydb::{Database, DbOptions, EnvOptions};
use misrule::Below;
use misrule_tokio::{Engine, EngineError, Node, Service};
use std::collections::BTreeMap;

#[derive(Debug, serde::Deserialize)]
enum Operation {
    /// Sets four keys from this one on, and says whether the commit syncs.
    Insert(Below<8>, u8, bool),
    Delete(Below<8>),
    Checkpoint,
    Compact,
    Sync,
}

/// Values fit a node, need pages of their own, or exceed what the log keeps in memory.
fn bytes(value: u8) -> Vec<u8> {
    vec![value; [8, 900, 5_000, 20_000][usize::from(value % 4)]]
}

struct Canopy(Database);

impl Engine for Canopy {
    type Operation = Operation;
    type Answer = ();
    type Reference = BTreeMap<u8, u8>;

    fn open(_: &Node) -> Result<Self, EngineError> {
        let mut environment = EnvOptions::new("/");
        environment.page_cache_size = 1 << 20;
        let mut options = DbOptions::default();
        options.checkpoint_target_size = 64 << 10;
        Ok(Self(Database::with_options(environment, options)?))
    }

    fn run(&mut self, operation: &Operation) -> Result<(), EngineError> {
        let (first, value) = match *operation {
            Operation::Insert(key, value, _) => (key.0 as u8, Some(value)),
            Operation::Delete(key) => (key.0 as u8, None),
            Operation::Checkpoint => return Ok(self.0.checkpoint()?),
            Operation::Compact => return Ok(self.0.compact()?),
            Operation::Sync => return Ok(self.0.sync()?),
        };
        let transaction = self.0.begin_write()?;
        let mut tree = transaction.get_or_create_tree(b"items")?;
        match value {
            Some(value) => (first..first + 4).try_for_each(|key| tree.insert(&[key], &bytes(value)))?,
            None => _ = tree.delete(&[first])?,
        }
        drop(tree);
        Ok(transaction.commit_with(Self::syncs(operation)).map(drop)?)
    }

    fn expect(map: &mut Self::Reference, operation: &Operation) {
        match *operation {
            Operation::Insert(key, value, _) => map.extend((key.0..key.0 + 4).map(|key| (key as u8, value))),
            Operation::Delete(key) => _ = map.remove(&(key.0 as u8)),
            _ => {}
        }
    }

    fn syncs(operation: &Operation) -> bool {
        matches!(operation, Operation::Sync | Operation::Insert(_, _, true))
    }

    fn contents(&mut self) -> Result<Self::Reference, EngineError> {
        let transaction = self.0.begin_read()?;
        let Some(tree) = transaction.get_tree(b"items")? else { return Ok(BTreeMap::new()) };
        let pairs = tree.iter()?.collect::<Result<Vec<_>, _>>()?;
        assert!(pairs.iter().all(|(_, value)| value[..] == bytes(value[0])));
        Ok(pairs.iter().map(|(key, value)| (key[0], value[0])).collect())
    }
}

fn main() -> std::process::ExitCode {
    let sizes = |engine: &mut Canopy| {
        Some(engine.contents().ok()?.into_values().map(|value| value % 4).collect::<Vec<_>>())
    };
    let target = Service::engine::<Canopy>("canopydb")
        .view_engine(move |engine| sizes(engine).unwrap_or_default())
        .cover("large", |sizes| sizes.iter().filter(|size| **size > 1).count())
        .cover("keys", |sizes| sizes.len())
        .cover("sizes", |sizes| sizes.to_vec());
    misrule::main(vec![target.target().contract("tcp,names=journalled").steps_max(100)])
}
