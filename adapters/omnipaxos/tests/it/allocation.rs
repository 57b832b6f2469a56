//! Mapping, model, comparison and the lenses at the model allocate nothing once buffers have grown.

use misrule_omnipaxos::{Kind, omnipaxos};
use misrule_testing::{Drive, Driver, FOLLOWED, open};
use misrule_world::{Choice, Report, Watch};

/// The crate consumes a delivered message while the world keeps it for the model, so the list in these is
/// copied.
const WITH_LIST: [Kind; 4] = [Kind::Promise, Kind::AcceptSync, Kind::AcceptDecide, Kind::ProposalForward];

#[test]
fn following_allocates_only_the_copy_of_a_delivered_list() {
    let given = [("trim", "off"), ("batch", "2")];
    let mut run = open(&omnipaxos(), &given, "fifo", &misrule_checks::LENSES_AT_MODEL);
    let mut report = Report::default();
    let mut copies = 0;
    for seed in 0..20 {
        let (mut choices, drive) = (Vec::new(), Drive { seed, steps: 1_000, ..Drive::default() });
        let driven = Driver::default().drive_seen(&mut *run, drive, &mut |_, choice| choices.push(choice));
        assert_eq!(driven.violation, None);
        let mut allocations = |watch: Watch| -> Vec<u64> {
            run.reset(seed, watch, &mut report);
            let step = |choice: &Choice| allocation_counter::measure(|| run.step(*choice, &mut report));
            choices.iter().map(step).map(|measured| measured.count_total).collect()
        };
        let followed = Watch { keys: true, ..FOLLOWED };
        // The first time grows the buffers. The crate itself allocates in both of the others.
        let [_, followed, plain] = [followed, followed, Watch::default()].map(&mut allocations);
        for (at, choice) in choices.iter().enumerate() {
            let has_list =
                matches!(choice, Choice::Deliver(id) if WITH_LIST.iter().any(|kind| *kind as u8 == id.kind));
            let added = followed[at].saturating_sub(plain[at]);
            assert!(added <= u64::from(has_list), "seed {seed}, step {at}, {choice:?}: {added} allocations");
            copies += added;
        }
    }
    assert!(copies > 0, "no list was delivered, or nothing is counted");
}
