//! fjall, with its own worker threads, against a `BTreeMap`.

use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use misrule::{Below, Setting};
use misrule_tokio::{Engine, EngineError, Node, Service};
use std::collections::BTreeMap;

#[derive(Debug, serde::Deserialize)]
enum Operation {
    Insert(Below<4>, u8),
    Remove(Below<4>),
    /// Sets all keys, with more bytes than the journal buffers.
    Batch(u8),
    Clear,
    Compact,
    Persist,
}

struct Fjall(Keyspace, Database);

impl Engine for Fjall {
    type Operation = Operation;
    type Answer = ();
    type Reference = BTreeMap<u8, u8>;

    fn open(node: &Node) -> Result<Self, EngineError> {
        let db = Database::builder("/db").open()?;
        let options = KeyspaceCreateOptions::default().max_memtable_size(node.setting("memtable").parse()?);
        Ok(Self(db.keyspace("items", || options)?, db))
    }

    fn run(&mut self, operation: &Operation) -> Result<(), EngineError> {
        Ok(match *operation {
            Operation::Insert(key, value) => self.0.insert([key.0 as u8], [value]),
            Operation::Remove(key) => self.0.remove([key.0 as u8]),
            Operation::Batch(value) => {
                let mut batch = self.1.batch();
                (0..4).for_each(|key| batch.insert(&self.0, [key], [value; 3_000]));
                batch.commit()
            }
            Operation::Clear => self.0.clear(),
            Operation::Compact => self.0.major_compact(),
            Operation::Persist => self.1.persist(PersistMode::SyncAll),
        }?)
    }

    fn expect(map: &mut Self::Reference, operation: &Operation) {
        match *operation {
            Operation::Insert(key, value) => _ = map.insert(key.0 as u8, value),
            Operation::Remove(key) => _ = map.remove(&(key.0 as u8)),
            Operation::Batch(value) => map.extend((0..4).map(|key| (key, value))),
            Operation::Clear => map.clear(),
            Operation::Compact | Operation::Persist => {}
        }
    }

    fn syncs(operation: &Operation) -> bool {
        matches!(operation, Operation::Persist)
    }

    fn contents(&mut self) -> Result<Self::Reference, EngineError> {
        let pairs = self.0.iter().map(|item| item.into_inner()).collect::<Result<Vec<_>, _>>()?;
        assert!(pairs.iter().all(|(_, value)| value.iter().all(|byte| *byte == value[0])));
        Ok(pairs.iter().map(|(key, value)| (key[0], value[0])).collect())
    }
}

fn main() -> std::process::ExitCode {
    let target = Service::engine::<Fjall>("fjall")
        .view_engine(|Fjall(it, _)| (it.sealed_memtable_count(), it.l0_table_count(), it.table_count()))
        .cover("tables", |view| **view)
        .cover("backlog", |view| (view.0.min(1), view.1.min(1)))
        .cover("level-0", |view| view.1)
        .target()
        .setting(Setting::integer("memtable", 1, 64 << 20, 150, "bytes before a flush; fjall has 64 MiB"));
    misrule::main(vec![target.contract("tcp,names=journalled").steps_max(100)])
}
