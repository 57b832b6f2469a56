//! What `cluster` adds to messages and plain timers.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod connections;
mod eventually;
mod guidance;
mod membership;
mod replicas;
mod timers;

use misrule::{Campaign, CampaignFailure, Report, Target, Watch};
use misrule_world::text;

fn campaign(target: Target) -> Campaign {
    Campaign::new(target.steps_max(200)).seed(1).steps(10_000)
}

#[track_caller]
fn failure(campaign: Campaign) -> CampaignFailure {
    let result = campaign.run();
    result.failures().first().unwrap_or_else(|| panic!("{result}")).clone()
}

/// Runs choices that are separated by `;`. Returns the effects and the changes of all steps, a line each.
#[track_caller]
fn play(target: &Target, choices: &str) -> String {
    let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    let header = format!("misrule schedule 5\ntarget t 0\ncontract {}\nseed 1\n", target.contract);
    let file = text::parse(&format!("{header}{}\n", choices.replace(';', "\n")), run.vocabulary()).unwrap();
    let mut report = Report::default();
    run.reset(1, Watch { trace: true, ..Watch::default() }, &mut report);
    let mut lines = Vec::new();
    for choice in file.schedule.choices {
        run.step(choice, &mut report);
        assert_eq!(report.violation, None);
        let Some(step) = report.trace.take() else { return format!("{:?}", report.effect) };
        lines.extend(step.effects);
        lines.extend(step.changes.iter().map(|change| format!("{}={}", change.field, change.after)));
    }
    lines.join("\n")
}
