//! The controls that `misrule list` shows for a service.

use misrule_test::{ChoiceKind, Control};
use misrule_tokio::Service;

#[test]
fn a_service_lists_only_the_faults_that_its_contract_allows() {
    let target = Service::new("test", 1, |_| async {}).target();
    for (control, kind) in [
        (Control::Drop, ChoiceKind::Drop),
        (Control::Duplicate, ChoiceKind::Duplicate),
        (Control::Crash, ChoiceKind::Crash),
    ] {
        assert_eq!(target.controls.contains(&control), target.contract.allows(kind), "{control:?}");
    }
}
