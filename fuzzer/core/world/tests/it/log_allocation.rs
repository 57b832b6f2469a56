//! A target that keeps a record log and no files allocates nothing for its disk once buffers have grown.

use crate::toy::{Toy, after, names, request};
use misrule_world::{Choice, Contract, Effect, Input, Keep, Report, Run, Watch, World};

/// One node, which counts the records of its log.
fn logger() -> Toy<u32> {
    let logger = Toy::new(names(1, &[], &[], &["put"]), |records, input, cx| {
        let Input::Request { argument, .. } = input else { return };
        let done = cx.disk().append(&argument.to_le_bytes());
        *records += u32::from(done.is_ok());
        if argument % 3 == 0 && cx.disk().sync().is_err() {
            *records = 0;
        }
    });
    logger.booting(|cx| {
        let mut records = 0;
        cx.disk().read(|_| records += 1)?;
        Ok(records)
    })
}

fn execution(run: &mut dyn Run, report: &mut Report) {
    run.reset(0, Watch { keys: true, model: true, ..Watch::default() }, report);
    let mut step = |choice| {
        let choice = run.enabled().fitted(choice);
        run.step(choice, report);
        assert!(report.effect == Effect::Applied && report.violation.is_none());
    };
    for round in 0..200 {
        step(request(0, 0, round));
        if round % 20 == 19 {
            let keep =
                [Keep::ALL, Keep::prefix(1), Keep::TORN_LAST, Keep::all_but(0)][round as usize / 20 % 4];
            step(Choice::Crash { node: 0, keep });
            step(Choice::Restart { node: 0 });
        }
    }
}

#[test]
fn crashes_of_logs_allocate_nothing() {
    for contract in ["immediate", "explicit-sync", "ordered", "posix-min"] {
        let contract = Contract::default().overridden(contract).expect("a contract");
        let mut run = World::new(logger(), after(|_, _| {}), contract);
        let mut report = Report::default();
        execution(&mut run, &mut report);
        let info = allocation_counter::measure(|| execution(&mut run, &mut report));
        assert_eq!(info.count_total, 0, "{contract}");
    }
}
