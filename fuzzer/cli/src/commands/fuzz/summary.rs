//! The summary of a campaign, as text and as JSON.

use super::counts::{
    calls, coverage, events, mutators, recovery, recovery_words, repeats_words, request_words, traffic_words,
    walked_share,
};
use super::{behavior, varied};
use crate::build;
use crate::commands::word;
use misrule_campaign::goals::Witness;
use misrule_campaign::summary::faults::{drawn, untested};
use misrule_campaign::summary::followed::Followed;
use misrule_campaign::watch::{self, REPORT};
use misrule_campaign::{Finished, Obligation, Standing, Verdict};
use misrule_files::failures::Saved;
use misrule_files::functions::packages;
use misrule_files::status::BugStatus;
use misrule_host::files::quoted;
use misrule_models::Outcome as Event;
use misrule_report::Package;
use misrule_report::terminal::{clean, counted, grouped};
use misrule_search::{SeedCounts, SnapshotUse};
use misrule_world::{FaultCount, Requests, ServerFault, Traffic};
use serde_json::{Map, Value, json};
use std::fmt::Write;

/// The summary of a campaign that has ended.
pub(super) struct CampaignSummary<'a>(pub(super) &'a Finished<'a>);

impl CampaignSummary<'_> {
    /// The object of `--json`.
    pub(super) fn as_json(&self) -> Value {
        let plan = &self.0.plan;
        let summary = &self.0.outcome.summary;
        let tally = &summary.tally;
        let faults: Vec<Value> = self
            .faults()
            .map(|(word, c)| json!({ "kind": word, "drawn": c.drawn, "applied": c.applied }))
            .collect();
        let counted = |(name, executions): (&str, u64)| json!({ "name": name, "executions": executions });
        let sometimes: Vec<Value> = tally.sometimes.iter().copied().map(counted).collect();
        let undecided: Vec<Value> =
            tally.undecided.iter().copied().filter(|(_, count)| *count > 0).map(counted).collect();
        let failures: Vec<Value> = self.0.saved.iter().map(|saved| saved.record.json()).collect();
        let mut object = json!({
            "command": "fuzz",
            "target": plan.target.name,
            "target_version": plan.target.version,
            "build": build::version(),
            "seed": plan.search.seed,
            "guidance": plan.search.guidance,
            "lens": plan.setup.lenses,
            "contract": plan.usual_contract().to_string(),
            "conformance": plan.search.conformance.word(),
            "fault_profile": plan.options.faults,
            "settings": plan.settings(),
            "executions": summary.executions,
            "steps": summary.steps,
            "steps_skipped": summary.steps_skipped,
            "steps_returning": summary.steps_returning,
            "snapshots": summary.snapshots,
            "exhausted": summary.exhausted,
            "seconds": self.0.seconds,
            "cpu_seconds": self.0.cpu_seconds,
            "cells": self.cells(),
            "coverage": coverage(summary),
            "keys_beyond": summary.keys_beyond.iter().sum::<u64>(),
            "kept": summary.kept,
            "overflow": summary.overflow,
            "recovery": recovery(plan, summary),
            "events": events(summary),
            "spec": self.spec(),
            "faults": faults,
            "sometimes": sometimes,
            "unreached": self.0.unreached,
            "goal": self.goal(),
            "calls": calls(summary),
            "undecided": undecided,
            "repeats": { "steps": tally.repeats.steps, "same": tally.repeats.same },
            "mutators": mutators(summary),
            "failures": failures,
            "findings": failures,
            "problems": problems(self.0).collect::<Vec<_>>(),
            "corpus_digest": self.digest(),
            "run": self.0.folder.shown.display().to_string(),
            "verdict": self.0.verdict().word_and_code().0,
        });
        object["follow"] = plan.follow_json();
        // The macro takes no more fields.
        object["faults_untested"] = untested(summary, plan).into();
        object["obligations"] = self.0.account.json();
        self.add_servers(&mut object);
        object["scenario"] = json!(self.0.reach().map(|reach| reach.as_json()));
        object["bugs"] = json!(self.0.bugs);
        object["pruned"] = self.0.pruned.into();
        object["seconds_minimizing"] = self.0.minimizing.as_secs_f64().into();
        object["requests"] = self.requests();
        object["corpus"] = self.corpus().into();
        object["varied"] = varied::as_json(&plan.search.varied, summary);
        self.add_time(&mut object);
        object
    }

    /// The fields that only servers have.
    fn add_servers(&self, object: &mut Value) {
        let Some(servers) = &self.0.servers else { return };
        object["calls"]["overlapping"] = servers.overlapping.into();
        object["functions"] = self.functions();
        object["exits"] = json!(servers.app_exits);
    }

    /// For each package of the servers, how many of its functions have run.
    fn functions(&self) -> Value {
        let one = |it: &Package| {
            let functions = it.functions();
            json!({ "program": it.program, "package": it.name, "ran": it.ran, "functions": functions })
        };
        packages(&self.0.outcome.summary.functions).iter().map(one).collect()
    }

    /// The line on the functions of servers.
    fn function_words(&self) -> Option<String> {
        // Without failpoints, misrule records no functions.
        if !self.0.plan.setup.contract.allows_server_fault(ServerFault::Failpoint) {
            return None;
        }
        let packages = packages(&self.0.outcome.summary.functions);
        if packages.is_empty() {
            let line =
                "functions  none seen, so no failpoints; they need a compiled server with its symbols\n";
            return self.0.servers.is_some().then(|| line.to_owned());
        }
        let ran = grouped(packages.iter().map(|package| package.ran).sum());
        let all = grouped(packages.iter().map(Package::functions).sum());
        Some(format!("functions  {ran} of {all} ran; the report lists the others\n"))
    }

    /// The word of each kind of fault, with its count.
    fn faults(&self) -> impl Iterator<Item = (&str, FaultCount)> {
        let of_servers = self.0.servers.iter().flat_map(|counts| {
            let count = |kind| FaultCount { drawn: counts.of(kind), applied: counts.of(kind) };
            ServerFault::faults().map(move |kind| (kind.word(), count(kind)))
        });
        let summary = &self.0.outcome.summary;
        let of_hosts = summary.tally.service.host_faults.iter();
        let of_hosts =
            of_hosts.map(|(word, &count)| (word.as_str(), FaultCount { drawn: count, applied: count }));
        let usual = drawn(summary).map(|(kind, count)| (kind.word(), count)).chain(of_servers);
        usual.map(|(word, count)| -> (&str, _) { (word, count) }).chain(of_hosts)
    }

    /// How time has passed for nodes that are processes, and why their replays may differ.
    fn add_time(&self, object: &mut Value) {
        let Traffic { real_time, simulated: (all, disturbed), after_fault, ref inexact, .. } = self.0.traffic;
        object["real_time"] = real_time.into();
        object["simulated"] =
            json!({ "ms": all, "ms_after_fault": disturbed, "succeeded_after_fault": after_fault });
        object["inexact"] =
            inexact.iter().map(|(why, count)| json!({ "name": why, "executions": count })).collect();
    }

    /// The JSON field for `--corpus`.
    fn corpus(&self) -> Option<Value> {
        let seeds = self.0.outcome.summary.seeds;
        let growth = &self.0.growth;
        Some(json!({
            "directory": self.0.plan.options.corpus.as_ref()?.display().to_string(),
            "seeds": self.0.plan.search.seeds.len(),
            "replayed": seeds.replayed,
            "repaired": seeds.repaired,
            "steps": seeds.steps,
            "points": seeds.points,
            "added": growth.added,
            "unused": growth.unused,
            "diff": behavior::as_json(self.0),
        }))
    }

    /// The line for `--corpus`.
    fn corpus_words(&self) -> Option<String> {
        let SeedCounts { replayed, repaired, points, .. } = self.0.outcome.summary.seeds;
        let added = self.0.growth.added;
        let [replayed, repaired, points, added] = [replayed, repaired, points, added].map(grouped);
        let directory = clean(&self.0.plan.options.corpus.as_ref()?.display().to_string());
        Some(format!(
            "replayed   {replayed} schedules of the coverage corpus, {repaired} of them repaired or cut; \
             {points} coverage points; {added} added to {directory}\n"
        ))
    }

    /// Each kind of request to nodes that are processes.
    fn requests(&self) -> Value {
        let one = |it: &Requests| json!({ "name": it.name, "asked": it.asked, "succeeded": it.succeeded });
        self.0.traffic.requests.iter().map(one).collect()
    }

    /// The specification, and how far it followed.
    fn spec(&self) -> Option<Value> {
        let (Value::Object(mut object), Value::Object(counts)) =
            (self.0.plan.spec_json(), self.0.followed.as_ref()?.json())
        else {
            return None;
        };
        object.extend(counts);
        Some(object.into())
    }

    /// The JSON field for `--goal`.
    fn goal(&self) -> Option<Value> {
        let ((name, executions), witness) = (self.0.goal()?, self.0.witness.as_ref());
        let witness = witness.filter(|_| executions > 0);
        Some(json!({
            "name": name,
            "executions": executions,
            "path": witness.map(|witness| &witness.path),
            "steps": witness.map(|witness| witness.steps),
            "minimal": witness.map(|witness| witness.minimal),
        }))
    }

    /// The lines on reached and unreached goals, and on `--goal`.
    fn goal_words(&self, program: &str) -> String {
        let mut out = String::new();
        let reached = self.0.outcome.summary.tally.sometimes.iter().filter(|(_, count)| *count > 0);
        let reached: Vec<String> = reached.map(|(name, count)| format!("{name} {count}")).collect();
        if !reached.is_empty() {
            let _ = writeln!(out, "goals      {} (executions)", clean(&reached.join(", ")));
        }
        if !self.0.unreached.is_empty() {
            let _ = writeln!(out, "unreached  {}", clean(&self.0.unreached.join(", ")));
        }
        if let Some(reach) = self.0.reach() {
            return out + &reach.in_words(Some(program));
        }
        let _ = match (self.0.goal(), &self.0.witness) {
            (Some((goal, 0)), _) => writeln!(out, "goal       {goal} was not reached"),
            (Some((goal, _)), Some(Witness { path, steps, minimal, .. })) => {
                let steps = counted(*steps as u64, "step");
                let steps = if *minimal { steps } else { format!("{steps}, not fully minimized") };
                writeln!(out, "goal       {goal} is reached in {steps}: {program} replay {}", quoted(path))
            }
            _ => Ok(()),
        };
        out
    }

    /// A program that computes with the numbers in node names may end or wait forever if there is no n0.
    fn names_hint(&self, program: &str) -> Option<String> {
        const SYMPTOMS: [&str; 4] =
            ["node-starts", "node-runs", "requests-are-answered", "recovers-after-heal"];
        let plan = &self.0.plan;
        let is_from_n1 = plan.target.capabilities().starts_programs
            && plan.setup.settings.iter().any(|it| it == ("names", "n1"));
        let may_be_why = self.0.saved.iter().map(|saved| &saved.record).any(|record| {
            let needs_a_fault = record.minimal && !record.faults.is_empty();
            SYMPTOMS.contains(&record.property.as_str()) && !needs_a_fault && !record.known
        });
        (is_from_n1 && may_be_why).then(|| {
            format!(
                "hint       if the program expects a node n0, use `--set names=n0` or `{program} \
                 maelstrom test --node-count N`\n"
            )
        })
    }

    fn digest(&self) -> String {
        format!("{:016x}", self.0.outcome.summary.corpus_digest)
    }

    fn cells(&self) -> Map<String, Value> {
        let lenses = self.0.outcome.summary.lenses.iter().cloned();
        lenses.zip(self.0.outcome.summary.cells.iter().map(|cells| (*cells).into())).collect()
    }

    /// The lines on executions and steps.
    fn effort_in_words(&self) -> String {
        let summary = &self.0.outcome.summary;
        let mut out = String::new();
        let returning = match summary.steps_returning {
            0 => String::new(),
            steps => format!(", {} returning to states", grouped(steps)),
        };
        let _ = writeln!(
            out,
            "executions {}, {} steps in {:.1} s ({} skipped{returning})",
            grouped(summary.executions),
            grouped(summary.steps),
            self.0.seconds,
            grouped(summary.steps_skipped),
        );
        let whole = self.0.seconds * f64::from(self.0.plan.workers.max(1) as u32);
        // A campaign that ends at its first failure has nothing else to do.
        if self.0.plan.options.minimize
            && (self.0.saved.len() > 1 || self.0.saved.iter().any(|it| it.record.known))
        {
            let share = (100.0 * self.0.minimizing.as_secs_f64() / whole.max(1e-3)).min(100.0);
            let _ = writeln!(out, "minimizing {share:.0} % of the workers' time");
        }
        if self.0.plan.search.snapshots != SnapshotUse::On {
            let _ = writeln!(
                out,
                "snapshots  {} branches began from one, {} compared; {} steps replayed besides",
                grouped(summary.snapshots.branches),
                grouped(summary.snapshots.compared),
                grouped(summary.snapshots.steps_replayed)
            );
        }
        out
    }

    /// The summary as text. Its last line is for programs.
    pub(super) fn in_words(&self, program: &str) -> String {
        let summary = &self.0.outcome.summary;
        let tally = &summary.tally;
        let mut out = self.effort_in_words();
        if summary.exhausted {
            out.push_str("exhausted  every schedule in the scope of the strategy has run\n");
        }
        let cells: Vec<String> = self.cells().iter().map(|(lens, count)| format!("{lens} {count}")).collect();
        if !cells.is_empty() {
            let _ = writeln!(
                out,
                "coverage   {}; {} kept",
                cells.join(", "),
                counted(summary.kept as u64, "schedule")
            );
        }
        out.push_str(&misrule_campaign::options::vary::covered(&self.0.plan.search.varied, summary));
        out.extend(self.function_words());
        out.extend(self.corpus_words());
        out.push_str(&behavior::in_words(self.0));
        if let Some(share) = walked_share(summary) {
            let odd = |(outcome, name): &(Event, &str)| {
                let count = tally.events.count(*outcome);
                let is_usual = matches!(outcome, Event::Accepted | Event::Ignored);
                (!is_usual && count > 0).then(|| format!("; {name} {}", grouped(count)))
            };
            let odd: String = Event::ALL.iter().filter_map(odd).collect();
            let share = share * 100.0;
            let steps = grouped(tally.steps_followed);
            let _ = writeln!(out, "model      followed {share:.2} % of {steps} compared steps{odd}");
        }
        for (name, count) in &tally.deviations {
            let steps = counted(*count, "step");
            let _ = writeln!(out, "deviation  {steps} of a kind that the model leaves out: {name}");
        }
        out.extend(self.0.followed.as_ref().map(Followed::in_words));
        out.push_str(&self.goal_words(program));
        let faults: Vec<String> = self
            .faults()
            .filter(|(_, count)| count.applied > 0)
            .map(|(word, count)| format!("{word} {}", grouped(count.applied)))
            .collect();
        if !faults.is_empty() {
            let _ = writeln!(out, "faults     {}", faults.join(", "));
        }
        let datagrams = summary.tally.service.datagrams;
        if datagrams != misrule_world::DatagramFaults::default() {
            let [lost, delayed, duplicated] =
                [datagrams.lost, datagrams.delayed, datagrams.duplicated].map(grouped);
            let _ = writeln!(out, "datagrams  lost {lost}, delayed {delayed}, duplicated {duplicated}");
        }
        let untested = untested(summary, &self.0.plan);
        // A failure ends a campaign early, and then the list says little.
        if !untested.is_empty() && self.0.saved.is_empty() {
            let _ = writeln!(out, "untested   {} (allowed, but never happened)", untested.join(", "));
        }
        out.push_str(&recovery_words(summary));
        // Maelstrom programs have a line of their own, without the requests that their clients held back.
        if self.0.servers.is_some() || summary.tally.traffic.requests.is_empty() {
            out.push_str(&request_words(summary.calls));
        }
        if let Some(servers) = self.0.servers.as_ref().filter(|_| summary.calls.asked > 0) {
            let [some, all] = [servers.overlapping, summary.calls.asked].map(grouped);
            let _ =
                writeln!(out, "overlap    {some} of {all} requests were open at the same time as another");
        }
        out.push_str(&(traffic_words(&self.0.traffic) + &repeats_words(summary)));
        for (exit, count) in &tally.servers.app_exits {
            let _ = writeln!(out, "exits      {}: {}", counted(*count, "time"), clean(exit));
        }
        out + &self.checked_words() + &self.result_words(program) + &self.last_line()
    }

    /// The lines on what a pass rests on.
    fn checked_words(&self) -> String {
        let account = &self.0.account;
        if account.verdict() != Verdict::Pass {
            return String::new();
        }
        let met = account.with(Standing::Met).chain(account.with(Standing::Weak)).filter(|it| it.is_needed());
        let one = |it: &Obligation| format!("{} {}", it.name, grouped(it.count));
        let lists = [
            ("checked", met.map(one).collect::<Vec<_>>()),
            ("waived", account.with(Standing::Waived).map(one).collect()),
        ];
        let lists = lists.into_iter().filter(|(_, list)| !list.is_empty());
        lists
            .map(|(label, list)| format!("{label:<11}{}\n", clean(&list.join(", "))))
            .collect::<Vec<_>>()
            .concat()
    }

    /// The lines on failures and bugs, and on what to do next.
    fn result_words(&self, program: &str) -> String {
        let mut out = String::new();
        // A single failure has just been printed in full, unless the campaign was resumed. Its report has no
        // date.
        let needs_line = |saved: &Saved| saved.text.is_empty() || saved.record.first_seen.is_some();
        if self.0.saved.len() > 1 || self.0.saved.iter().any(needs_line) {
            out.extend(self.0.saved.iter().map(failure_words));
        }
        out.push_str(&BugStatus::lines(&self.0.bugs, program));
        out.extend(self.names_hint(program));
        let folder = quoted(&self.0.folder.shown.display().to_string());
        let _ = writeln!(out, "report     {folder}/{REPORT}");
        if self.0.pruned > 0 {
            let _ = writeln!(out, "pruned     {}", counted(self.0.pruned as u64, "earlier run"));
        }
        if self.0.can_resume {
            let _ = writeln!(out, "resume     {program} fuzz --resume {folder}");
        }
        out
    }

    fn last_line(&self) -> String {
        let plan = &self.0.plan;
        let summary = &self.0.outcome.summary;
        let failures = self.0.outcome.failures.len().max(self.0.saved.len());
        let new = self.0.new_failures();
        let on_base = self.0.saved.iter().filter(|saved| saved.record.on_base).count();
        let on_base = plan.options.against.as_ref().map_or(String::new(), |_| format!(" on_base={on_base}"));
        let inconclusive = match summary.recovery.inconclusive {
            0 => String::new(),
            count => format!(" inconclusive={count}"),
        };
        format!(
            "\ntarget={} verdict={} failures={failures} executions={} steps={} seconds={:.3} seed={} \
             corpus_digest={} run={} findings={failures}{inconclusive} new={new}{on_base}\n",
            word(plan.target.name),
            self.0.verdict().word_and_code().0,
            summary.executions,
            summary.steps,
            self.0.seconds,
            plan.search.seed,
            self.digest(),
            word(&self.0.folder.shown.display().to_string())
        )
    }
}

/// Why the campaign cannot pass, and then its warnings.
pub(super) fn problems<'a>(finished: &'a Finished<'_>) -> impl Iterator<Item = &'a str> {
    let unmet = finished.account.with(Standing::Unmet).map(|obligation| &obligation.lack);
    unmet.chain(&finished.warnings).map(String::as_str)
}

/// A line for a failure.
fn failure_words(Saved { name, record, .. }: &Saved) -> String {
    let known = misrule_report::known(record.known, record.bug.as_deref());
    let known = if record.on_base { Some("also on the base".to_owned()) } else { known };
    let known = known.map_or(String::new(), |it| format!(", {it}"));
    let mut needs = if record.minimal {
        watch::faults(record.faults.iter().map(String::as_str))
    } else {
        "not minimal".to_owned()
    };
    if let Some(settings) = record.settings_needed.as_ref().filter(|it| !it.is_empty()) {
        needs = format!("{needs}, needs {}", clean(&settings.join(" ")));
    }
    let times =
        if record.count == 1 { "once".to_owned() } else { format!("{} times", grouped(record.count)) };
    let before = record.seen_before().filter(|_| record.bug.is_none());
    let before = before.map_or(String::new(), |it| format!("; {}", clean(&it)));
    format!("failure    {name} ({}{known}), {needs}, found {times}{before}\n", record.class)
}
