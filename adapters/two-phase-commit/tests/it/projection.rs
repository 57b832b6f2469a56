//! The projection of the views onto the model, from which a lost walk would go on, agrees with the views.

use misrule_models::Model;
use misrule_testing::{Drive, Driver};
use misrule_two_phase_commit::model::{State, Transactions};
use misrule_two_phase_commit::{Bug, Steps, TwoPhaseChecker, TwoPhaseCommit, two_phase_commit};
use misrule_world::{Checker, Mapping, Report, Seen, Violation, World};

/// Projects after every step.
struct Projecting {
    checker: TwoPhaseChecker,
    mapping: Steps,
    state: State,
}

impl Checker<TwoPhaseCommit> for Projecting {
    fn reset(&mut self, seen: &Seen<'_, TwoPhaseCommit>, report: &mut Report) {
        self.checker.reset(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, TwoPhaseCommit>, report: &mut Report) {
        self.checker.after(seen, report);
        self.mapping.project(seen, &mut self.state, None);
        if let Some(what) = self.mapping.compare(seen, &self.state, true) {
            report.violation.get_or_insert(Violation::new("projection", "agrees", what));
        }
    }
}

#[test]
#[ignore = "slow"]
fn projection_agrees_with_the_views() {
    for (managers, transactions) in [(2, 1), (3, 2), (5, 4)] {
        let mut states = Vec::new();
        Transactions::new(managers, transactions).unwrap().initial(&mut states);
        let checker = Projecting {
            checker: TwoPhaseChecker::new(managers, transactions, &[]).unwrap(),
            mapping: Steps::default(),
            state: states[0],
        };
        let system = TwoPhaseCommit::new(managers, transactions, Bug::None);
        let mut world = World::new(system, checker, two_phase_commit().contract);
        assert_eq!(Driver::default().drive(&mut world, Drive::default()).violation, None);
    }
}
