//! A panic in the adapter or in its checker must not count against the user's program.

use crate::checker::WorkloadChecker;
use crate::execution::Execution;
use crate::{open, target_of};
use misrule_workloads::WORKLOADS;
use misrule_world::{Choice, Report, Run, Watch, World};
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

/// Answers `init`, and then only reads.
const PROGRAM: &str = concat!(
    r#"sh -c 'read -r line; echo "$0"; while read -r line; do :; done' "#,
    r#"'{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'"#
);

/// A run of one node, with the state of its adapter and a separate one of its checker. Either panics while
/// the test borrows its state.
fn run_with_states() -> (impl Run, [Rc<RefCell<Execution>>; 2]) {
    let entry = WORKLOADS.iter().find(|entry| entry.name == "echo").unwrap();
    let setup =
        target_of(entry).setup(&[("node", PROGRAM), ("nodes", "1"), ("time", "real")], "", &[]).unwrap();
    let (nodes, _) = open(entry, &setup).unwrap();
    let of_checker = Rc::new(RefCell::new(Execution::new(entry, &setup.settings)));
    let checker = WorkloadChecker::new(Rc::clone(&of_checker), entry, None, None);
    let states = [Rc::clone(&nodes.execution), of_checker];
    (World::new(nodes, checker, setup.contract), states)
}

#[test]
fn a_panic_of_the_adapter_or_its_checker_leaves_the_world() {
    let request = Choice::Request { node: 0, operation: 0, argument: 0, client: 0 };
    for (part, is_at_start) in [(0, true), (0, false), (1, true), (1, false)] {
        let (mut run, states) = run_with_states();
        let mut report = Report::default();
        if !is_at_start {
            run.reset(1, Watch::default(), &mut report);
            assert_eq!(report.violation, None);
        }
        let _borrowed = states[part].borrow();
        let result = catch_unwind(AssertUnwindSafe(|| {
            if is_at_start {
                run.reset(1, Watch::default(), &mut report);
            } else {
                run.step(request, &mut report);
            }
        }));
        let Err(payload) = result else { panic!("{part} {is_at_start}: {:?}", report.violation) };
        let cause = payload.downcast::<String>().unwrap();
        assert!(cause.contains("borrowed") && cause.contains("maelstrom/src/"), "{cause}");
    }
}
