//! What a campaign did and never did, for its page.

use crate::goals;
use crate::options::vary;
use crate::summary::faults::drawn;
use misrule_report::Exercised;
use misrule_report::terminal::grouped;
use misrule_search::{Campaign, Summary};
use misrule_world::ChoiceKind;

/// Counts of faults, requests, goals and model steps, with the reason for each fault that never happened.
pub(crate) fn exercised(summary: &Summary, campaign: &Campaign<'_>) -> Vec<Exercised> {
    let contracts = vary::contracts(&campaign.options.varied, campaign.setup.contract);
    let is_allowed = |kind| contracts.iter().any(|contract| contract.allows(kind));
    let why = |kind: ChoiceKind, drawn: u64| match drawn {
        _ if !is_allowed(kind) => "the contract excludes it".to_owned(),
        _ if !campaign.options.faults.draws(kind) => "the fault profile leaves it out".to_owned(),
        0 if campaign.target.is_of_servers() => "it was never drawn".to_owned(),
        0 => "it was never possible".to_owned(),
        drawn => format!("drawn {} times, without an effect", grouped(drawn)),
    };
    let faults = drawn(summary).map(|(kind, count)| {
        let why = if count.applied > 0 { String::new() } else { why(kind, count.drawn) };
        (kind.word().to_owned(), count.applied, why)
    });
    let of_servers = summary.tally.servers.faults.clone().into_iter();
    let faults = faults.chain(of_servers.map(|(kind, count)| (kind.word().to_owned(), count, String::new())));
    let named = |counts: &[(&'static str, u64)]| {
        counts.iter().map(|(name, count)| ((*name).to_owned(), *count, String::new())).collect()
    };
    let tally = &summary.tally;
    let calls = summary.calls;
    // `status.json` has these names, in this order.
    let requests = [("asked", calls.asked), ("asked again", calls.retried), ("succeeded", calls.succeeded())];
    let is_followed = tally.steps_followed > 0;
    let groups: [(bool, &str, Vec<_>); 4] = [
        (summary.steps > 0, "Faults that had an effect", faults.collect()),
        (calls.asked > 0, "Requests of clients", named(&requests)),
        (true, "Goals, by executions that reached them", named(&goals::counted(campaign.target, tally))),
        (is_followed, "Steps of the model", named(&tally.transitions)),
    ];
    let groups = groups.into_iter().filter(|(is_shown, _, counts)| *is_shown && !counts.is_empty());
    groups.map(|(_, what, counts)| Exercised { what: what.to_owned(), counts }).collect()
}
