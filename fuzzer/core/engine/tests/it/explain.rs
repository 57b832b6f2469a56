//! A failure explains itself. Here omnipaxos loses a decided entry, because of an `AcceptSync` that comes
//! late.

use crate::common::{Canceled, setup};
use misrule_engine::explain::{Change, explain};
use misrule_engine::{Class, classify, replay};
use misrule_world::{Watch, text};

const LOSS: &str =
    include_str!("../../../../../adapters/tests/checkers/omnipaxos-late-accept-sync/fails.schedule");

#[test]
fn a_late_message_is_the_cause() {
    let target = misrule_omnipaxos::omnipaxos();
    let (header, body) = text::parse_header(LOSS).unwrap();
    let setup = misrule_world::Setup {
        contract: misrule_world::Contract::default().overridden(&header.contract).unwrap(),
        ..setup(&target, &[], &[])
    };
    let mut run = target.open(&setup).unwrap();
    let file = text::parse_body(header, body, run.about().vocabulary).unwrap();
    let seed = file.header.seed;
    let all = Watch { keys: false, model: true, conformance: true, trace: true };
    let shown = replay(&mut *run, seed, &file.schedule, all, true, &mut |_, _| {});

    let explanation = explain(&mut *run, seed, &shown);
    let late = explanation.late.unwrap();
    assert_eq!((late.sent, late.newer_sent, late.newer_taken, late.taken), (12, 17, 18, 25));
    assert!(late.differs.contains(&["suffix", "[]", "[0]"].map(str::to_owned)), "{:?}", late.differs);
    let passing = explanation.passing.unwrap();
    assert_eq!(passing.change, Change::Earlier { step: 25, before: 18 });
    assert_eq!(passing.trace.steps.len(), shown.trace.steps.len());
    assert_eq!(explanation.needs, ["a crash (n1)", "a link that reorders (n2->n1)"]);
    assert!(
        [12, 17, 18, 19, 25].iter().all(|step| explanation.steps.contains(step)),
        "{:?}",
        explanation.steps
    );
    assert!(
        explanation.steps.len() < 16 && explanation.fields.contains(&(0, "log".to_owned())),
        "{:?}",
        explanation.fields
    );

    let violation = shown.violation.clone().unwrap();
    let (class, evidence) = classify(&mut *run, seed, &violation, &shown.choices);
    assert_eq!(class, Class::Protocol, "{evidence}");

    // An explanation must claim nothing from a replay without a verdict.
    let hurried = explain(&mut Canceled { run }, seed, &shown);
    assert_eq!((hurried.passing, hurried.needs), (None, vec!["a crash (n1)".to_owned()]));
}
