//! Repairs for targets that count ticks.

use super::{Candidate, Item, ItemRun, Repair, Wanted};
use crate::fingerprint::Fingerprint;
use misrule_world::{Choice, MessageId, Watch};

const TICK: Choice = Choice::Timer { node: 0, timer: 0 };

/// How many of the items omnipaxos executes without and with [`Repair::InsertMissing`].
fn executed(contract: &str, items: &[Item]) -> [usize; 2] {
    let target = misrule_omnipaxos::omnipaxos();
    let mut run = target.open(&target.setup(&[], contract, &[]).unwrap()).unwrap();
    let wanted = Wanted { seed: 1, watch: Watch::default(), fingerprint: Fingerprint(0), ends_like: None };
    let sort = |choice: Choice| (choice.kind(), choice.about());
    [Repair::InFront, Repair::InsertMissing].map(|repair| {
        let mut runner = ItemRun::default();
        runner.execute(&mut *run, wanted, &Candidate::of(items, repair, usize::MAX), &mut |_| None);
        assert_eq!(
            runner.next_repair(Repair::Similar) == Some(Repair::InsertMissing),
            repair == Repair::InFront || !contract.is_empty()
        );
        runner.executed.iter().filter(|item| sort(item.choice) == sort(items[0].choice)).count()
    })
}

#[test]
fn other_timers_fire_until_the_wanted_one_is_due() {
    assert_eq!(executed("clock=within-0%", &[Item::new(TICK); 5]), [1, 5]);
}

#[test]
fn a_timer_fires_until_it_has_sent_the_wanted_message() {
    let target = misrule_omnipaxos::omnipaxos();
    let run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    let heartbeat = MessageId::new(0, 1, run.vocabulary().kind("HeartbeatRequest").unwrap(), 1);
    let [plain, pulled] =
        executed("", &[Item { cause: Some(TICK), ..Item::new(Choice::Deliver(heartbeat)) }; 5]);
    assert!(plain < 2 && pulled == 5, "{plain} {pulled}");
}

#[test]
fn a_timeout_stays_in_place_however_many_ticks_it_takes_now() {
    let target = misrule_kv::kv();
    let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    let mut execute = |seed, items: &[Item], repair| {
        let wanted = Wanted { seed, watch: Watch::default(), fingerprint: Fingerprint(0), ends_like: None };
        let mut runner = ItemRun::default();
        runner.execute(&mut *run, wanted, &Candidate::of(items, repair, usize::MAX), &mut |_| None);
        runner.executed
    };
    let timeouts = |items: &[Item]| items.iter().filter(|item| !item.is_idle).count();
    let recorded = execute(0, &[Item::new(TICK); 30], Repair::InFront);
    // Another seed draws other timeouts.
    let mut kept =
        |repair| (1..20).all(|seed| timeouts(&execute(seed, &recorded, repair)) == timeouts(&recorded));
    assert_eq!([kept(Repair::InsertMissing), kept(Repair::Retime)], [false, true]);
}
