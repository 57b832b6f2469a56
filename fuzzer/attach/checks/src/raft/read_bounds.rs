//! Checks answers against what the model had committed when the client asked.

use misrule_models::raft::State;
use misrule_world::{Answer, ClientEvent, NodeId};
use std::cell::{Cell, RefCell};

/// For a [`Mapping`](misrule_world::Mapping) to the Raft model: a node that answers a read must have applied
/// all entries that were committed when the client first asked (Ongaro's thesis, section 6.4).
///
/// This finds more than a history does, which shows a stale read only if a client has written that same key
/// and got its answer in time.
#[derive(Clone, Debug, Default)]
pub struct ReadFloors {
    /// How many entries were committed before this step.
    committed: Cell<u32>,
    /// For each client's last call: how many entries were committed when it was made, and its operation.
    floors: RefCell<Vec<(u32, u8)>>,
}

impl ReadFloors {
    /// Begins an execution.
    pub fn reset(&mut self) {
        self.committed.set(0);
        self.floors.get_mut().clear();
    }

    /// Describes a stale read of this step, if there is one. Call it first in
    /// [`compare`](misrule_world::Mapping::compare), with the node that ran. For a read operation, `applied`
    /// returns how many entries that node has applied. For other operations it returns `None`.
    pub fn compare(
        &self,
        clients: &[ClientEvent],
        state: &State,
        node: NodeId,
        applied: impl Fn(u8) -> Option<u64>,
    ) -> Option<String> {
        let committed = self.committed.replace(state.committed().len());
        let mut floors = self.floors.borrow_mut();
        for event in clients {
            match *event {
                ClientEvent::Asked { call, operation, .. } => {
                    let client = usize::from(call.client());
                    let length = floors.len().max(client + 1);
                    floors.resize(length, (0, 0));
                    floors[client] = (committed, operation);
                }
                ClientEvent::Answered { call, answer } if answer != Answer::Failed => {
                    let (floor, operation) =
                        floors.get(usize::from(call.client())).copied().unwrap_or_default();
                    // The model's own property says more about the cause.
                    if let Some(applied) = applied(operation)
                        && applied < u64::from(floor)
                        && !state.has_stale_read()
                    {
                        return Some(format!(
                            "read-index: n{} answers from index {applied}, but {floor} was \
                             committed before the call",
                            node + 1
                        ));
                    }
                }
                _ => {}
            }
        }
        None
    }
}
