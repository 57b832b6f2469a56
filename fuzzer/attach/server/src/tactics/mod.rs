//! How the engine and the search treat servers.

mod copier;
mod draw;
mod episodes;
mod faults;
mod passes;
mod requests;
#[cfg(test)]
mod tests;

use copier::ServerCopier;
use episodes::Episodes;
use misrule_engine::sampler::{Sampler, Tuning, one_of};
use misrule_engine::{Copier, Examination, Minimizer, Numbers, Participants, Tactics};
use misrule_world::failpoint::{self, Failpoint, FunctionId, Then};
use misrule_world::scenario::Subject;
use misrule_world::{Choice, Cluster, Enabled, FaultWeights, NodeFault, NodeId, Rng, bits};

pub(crate) static TACTICS: &dyn Tactics = &ServerTactics;

/// A step of servers takes thousands of times as long as one of a library.
const NUMBERS: Numbers = Numbers {
    // An episode with one fault has about 25 steps.
    branch_lengths: Some(&[10, 16, 24, 40]),
    rewind_bits: 3,
    action_gap_bits: 3,
    // Servers differ a hundredfold in the cost of a branch. With this, any turn has five or six branches.
    branch_charge: Some(180),
    // Beside servers, lenses cost nothing, and a whole campaign may have only a few generations.
    is_guided_at_once: true,
    // A try must pay for a copy of the processes, so it is worth several steps.
    try_steps: [4, 6, 8, 12],
    climbs_from_points: false,
    task_executions_max: 40,
    task_steps_max: 3_000,
    // This many system calls take about 20 seconds.
    task_work_max: 400_000,
    adds_shards_slowly: true,
    steps_to_reach_goals: 1_000,
    check_executions: 5,
    check_steps: 60,
    short_schedule: 16,
};

struct ServerTactics;

/// The choice with a kill in place of its crash, or with a stop in place of its kill.
fn milder(choice: Choice) -> Choice {
    let ending_in =
        |then| choice.failpoint().map_or(choice, |it| Failpoint { then, ..it }.at(choice.about().0));
    match choice {
        Choice::Crash { node, .. } | Choice::CrashAt { node, .. } => Choice::Kill { node },
        Choice::Kill { node } => Choice::Stop { node },
        Choice::Failpoint { then: Then::Crash, .. } => ending_in(Then::Kill),
        Choice::Failpoint { then: Then::Kill, .. } => ending_in(Then::Stop),
        _ => choice,
    }
}

impl Tactics for ServerTactics {
    fn numbers(&self) -> &'static Numbers {
        &NUMBERS
    }

    fn examination(&self) -> Examination {
        Examination { timers_run_all_nodes: true, own_link_pauses: false, ..Examination::BY_CAPTURE }
    }

    fn weakened(&self, choices: &[Choice]) -> Option<Vec<Choice>> {
        let mut weaker = Vec::with_capacity(choices.len());
        // Without this, the next requests would reach the server that is ending.
        let wait = Choice::Timer { node: 0, timer: Cluster::SECOND };
        let mut killed_by_failpoint = 0_u64;
        for &choice in choices {
            match choice {
                Choice::Kill { .. } => weaker.extend([milder(choice), wait]),
                // Only the restart of a former crash shows when its failpoint has struck.
                Choice::Restart { node } if killed_by_failpoint >> node & 1 != 0 => weaker.push(wait),
                _ => weaker.push(milder(choice)),
            }
            if let Some(Choice::Kill { node }) = choice.ending() {
                killed_by_failpoint |= 1 << node;
            }
        }
        (weaker != choices).then_some(weaker)
    }

    fn sampler(&self, tuning: &Tuning, enabled: &Enabled, rng: &mut Rng) -> Option<Box<dyn Sampler>> {
        Some(Box::new(Episodes::new(tuning, enabled, rng)))
    }

    fn draws_faults(&self) -> bool {
        true
    }

    fn draw(&self, weights: &FaultWeights, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        draw::any(weights, enabled, rng)
    }

    fn participants(&self, enabled: &Enabled) -> Participants {
        let step = enabled.last();
        let Some(&Cluster { digest, busiest, .. }) = enabled.cluster() else { return Participants::of(step) };
        // A wait runs all servers, whichever it names. Half of the time, the busiest stands for them.
        let node = if let Some(Choice::Timer { .. }) = step.choice {
            let any = (digest % (2 * u64::from(enabled.nodes))) as NodeId;
            Some(if any < enabled.nodes { any } else { busiest })
        } else {
            step.node
        };
        let exposed = enabled.exposed_to(NodeFault::Crash) | enabled.exposed_to(NodeFault::Disk);
        let writers: u64 = bits(exposed).filter(|it| enabled.writes_of(*it) > 0).map(|it| 1 << it).sum();
        let writer =
            node.filter(|node| writers >> node & 1 != 0).or_else(|| Rng::new(digest).bit_of(writers));
        Participants { node, writer, writes: writer.map_or(0, |writer| enabled.writes_of(writer)) }
    }

    fn lens_of_places(&self) -> Option<&'static str> {
        Some(failpoint::LENS)
    }

    fn fault_at(&self, code: u64, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let (function, node) = FunctionId::in_code(code);
        draw::draw_failpoint(function, node, enabled, rng)
    }

    fn fault_for(&self, subject: &Subject, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        match subject {
            Subject::Fault(_, Some((function, _))) => {
                draw::draw_failpoint(FunctionId::register(function)?, node, enabled, rng)
            }
            Subject::Fault(kind, None) => draw::draw_server_fault(*kind, node, enabled, rng),
            _ => None,
        }
    }

    fn wait(&self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        // An open request mostly gets its reply first.
        let has_reply = enabled.clients_waiting != 0 && rng.chance(1, 2);
        let timer = if has_reply { Cluster::REPLIES } else { one_of([1, 2, 2, 3, 3, 4, 4, 5], rng) };
        Some(Choice::Timer { node: bits(enabled.up).next()?, timer })
    }

    fn copier(&self) -> Option<&'static dyn Copier> {
        Some(&ServerCopier)
    }

    /// Clients only get more replies meanwhile. But a peer could learn more, and a new request of a load or a
    /// command could excuse a loss.
    fn later_crash_suffices(&self, workload: &[Choice], enabled: &Enabled) -> bool {
        let Some(cluster) = enabled.cluster() else { return false };
        let is_load = |choice: &Choice| match choice {
            Choice::Request { operation, .. } => Some(*operation) == cluster.load,
            _ => false,
        };
        enabled.nodes == 1 && cluster.commands == 0 && !workload.iter().any(is_load)
    }

    fn delete_large_parts(&self, minimizer: &mut Minimizer<'_>) {
        passes::keep_named_request(minimizer);
        passes::delete_episodes(minimizer);
    }

    fn simplify(&self, minimizer: &mut Minimizer<'_>) {
        passes::replace_inner_faults(minimizer);
        passes::drop_holds(minimizer);
        passes::shorten_long_waits(minimizer);
    }

    fn unrolled(&self, minimizer: &Minimizer<'_>) -> Option<Vec<Choice>> {
        passes::without_loads(minimizer)
    }
}
