//! A model that is wrong is found wrong: otherwise silence would mean nothing.

use super::{Steps, model};
use crate::omnipaxos;
use crate::system::Omnipaxos;
use misrule_checks::Replication;
use misrule_models::sequence_paxos::{Rules, SequencePaxos};
use misrule_world::{Choice, Enabled, Keep, Report, Rng, Run, Setup, Violation, Watch, World};

fn setup(contract: &str) -> Setup {
    omnipaxos().setup(&[("trim", "off")], contract, &[]).unwrap()
}

/// What the first violation is when the target runs over ordered links with this model behind it.
fn first_violation(rules: Option<Rules>, conformance: bool) -> Option<Violation> {
    let setup = setup("fifo");
    let model = rules.map_or_else(|| model(&setup), |rules| SequencePaxos::open(3, rules));
    let checker = Replication::new(&setup).unwrap().follows(&setup, model, Steps::new(&setup)).unwrap();
    let mut world = World::new(Omnipaxos::new(&setup), checker, setup.contract);
    let (mut rng, mut report) = (Rng::new(1), Report::default());
    for seed in 0..40 {
        world.reset(seed, Watch { model: true, conformance, ..Watch::default() }, &mut report);
        for _ in 0..1000 {
            let choice = choice(&mut rng, world.enabled());
            world.step(choice, &mut report);
            if report.violation.is_some() {
                return report.violation;
            }
        }
    }
    None
}

/// Some choice, enabled or not.
fn choice(rng: &mut Rng, enabled: &Enabled) -> Choice {
    let node = rng.below(3) as u8;
    let peer = (node + 1 + rng.below(2) as u8) % 3;
    match rng.below(1000) {
        0..3 => Choice::Crash { node, keep: Keep::NONE },
        3..40 => Choice::Restart { node },
        40..45 => Choice::Cut { from: node, to: peer },
        45..80 => Choice::Heal { from: node, to: peer },
        80..140 => {
            Choice::Request { node, operation: 0, argument: enabled.fresh, client: misrule_world::NO_CLIENT }
        }
        140..150 => Choice::Request {
            node,
            operation: 1,
            argument: u32::from(peer),
            client: misrule_world::NO_CLIENT,
        },
        150..250 => Choice::Timer { node, timer: 0 },
        _ => enabled.links.message(peer, node, 0).map_or(Choice::Restart { node }, Choice::Deliver),
    }
}

#[test]
fn the_right_model_differs_in_nothing() {
    assert_eq!(first_violation(None, true), None);
}

#[test]
fn a_model_with_any_rule_wrong_is_found_out() {
    let right = Rules::crate_0_2();
    let wrong = [
        ("decided_in_accept", Rules { decided_in_accept: false, ..right }),
        ("sequence_numbers", Rules { sequence_numbers: false, ..right }),
        ("resend", Rules { resend: false, ..right }),
        ("not_accepted", Rules { not_accepted: false, ..right }),
        ("forwarding", Rules { forwarding: false, ..right }),
        ("same_round_sync", Rules { same_round_sync: false, ..right }),
        ("guarded_prepare_req", Rules { guarded_prepare_req: false, ..right }),
        ("batch", Rules { batch: 2, ..right }),
    ];
    for (rule, rules) in wrong {
        for conformance in [false, true] {
            let violation = first_violation(Some(rules), conformance);
            let checker = violation.map(|violation| violation.checker);
            assert!(matches!(checker, Some("model" | "conformance")), "{rule}, {conformance}: {checker:?}");
        }
    }
}
