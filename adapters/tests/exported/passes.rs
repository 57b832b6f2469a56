// Written by `misrule export` for omnipaxos 0.2.4.
// It passed when this was written.
#[test]
fn misrule_replays() {
    let schedule = "\
misrule schedule 7
target omnipaxos 0.2.4
set trim=off
set progress=all
contract reorder,explicit-sync,capacity=48
seed 10451216379200822465
expect pass
trace 6cba1b694ceb64b7

# The same choices without the late delivery, which is the last one.
timer 2 tick
timer 2 tick
timer 2 tick
timer 2 tick
timer 2 tick
deliver 2->1 Prepare 1
timer 2 tick
timer 2 tick
timer 2 tick
timer 2 tick
timer 2 tick
deliver 1->2 Promise 1
crash 1
restart 1
deliver 2->1 Prepare 2
request 2 append 0
deliver 1->2 Promise 2
deliver 2->1 AcceptSync 2
deliver 1->2 Accepted 1
request 2 append 2
deliver 2->1 AcceptDecide 2
deliver 1->2 PrepareReq 1
deliver 2->1 Prepare 3
deliver 1->2 Promise 3
";
    misrule::assert_passes(misrule_omnipaxos::omnipaxos(), schedule);
}
