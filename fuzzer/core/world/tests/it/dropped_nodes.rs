//! A node that panics again when it is dropped takes nothing with it.

use crate::toy::{Toy, names, request};
use misrule_world::{Contract, Report, Run, Watch, World};

/// Panics when it is dropped after a request.
#[derive(Clone, Debug, Default)]
struct Node {
    broken: bool,
}

impl Drop for Node {
    fn drop(&mut self) {
        assert!(!self.broken, "dropped after a panic");
    }
}

#[test]
fn a_world_outlives_nodes_that_panic_twice() {
    let fragile = Toy::<Node>::new(names(1, &[], &[], &["ask"]), |node, _, _| {
        node.broken = true;
        panic!("a request");
    });
    let mut world = World::new(fragile, (), Contract::default());
    let mut report = Report::default();
    for _ in 0..2 {
        world.reset(1, Watch::default(), &mut report);
        assert!(report.violation.is_none());
        world.step(request(0, 0, 0), &mut report);
        assert_eq!(report.violation.take().map(|violation| violation.checker), Some("panic"));
    }
    drop(world);
}
