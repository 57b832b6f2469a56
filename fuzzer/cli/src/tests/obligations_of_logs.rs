//! A campaign of a replicated log that has checked nothing does not pass.

use super::Sandbox;
use crate::checks::{Entry, Facts, Replica, Replicated, Replication, replicated};
use misrule_models::fields;
use misrule_world::{
    Answer, Argument, BootError, Context, Input, Operation, Setting, System, Target, Vocabulary,
};

const FLAWS: [&str; 7] = ["none", "mute", "refuses", "refuses-reads", "hides-state", "hides-commits", "idle"];

/// A lone voter that elects itself at its first request. Its flaw breaks no property.
struct Lone {
    vocabulary: Vocabulary,
    flaw: String,
}

#[derive(Clone, Default)]
struct Log {
    length: u64,
}

fields!(Log { length });

impl System for Lone {
    type Node = Log;
    type Message = ();
    type View = Log;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, _: &mut Context<()>) -> Result<Log, BootError> {
        Ok(Log::default())
    }

    fn handle(&self, log: &mut Log, input: Input<()>, cx: &mut Context<()>) {
        let Input::Request { operation, call: Some(call), .. } = input else { return };
        match (self.flaw.as_str(), operation) {
            ("mute", _) => {}
            ("refuses", _) | ("refuses-reads", 0) => cx.answer(call, Answer::Failed),
            _ => {
                log.length += 1;
                cx.answer(call, Answer::Nothing);
            }
        }
    }

    fn view(&self, log: &Log, out: &mut Log) {
        out.clone_from(log);
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

impl Replicated for Lone {
    fn replica(&self, &Log { length }: &Log) -> Replica {
        let length = if self.flaw == "hides-state" { 0 } else { length };
        let commit = if self.flaw == "hides-commits" { 0 } else { length };
        let (leads, term) = (length > 0, length.min(1));
        Replica {
            term,
            vote: leads.then_some(0),
            leads,
            length,
            commit,
            log_term: term,
            ..Replica::default()
        }
        .synced()
    }

    fn entry(&self, _: &Log, _: u64) -> Option<Entry> {
        Some(Entry { term: 1, hash: 0 })
    }

    fn facts(&self, (): &()) -> Facts {
        Facts::default()
    }
}

fn lone() -> Target {
    let target = replicated("lone", |setup| {
        let flaw = setup.settings.word("flaw").to_owned();
        let names = if flaw == "idle" { &[][..] } else { &["get", "put"] };
        let operations = names.iter().map(|name| Operation::new(name, Argument::None)).collect();
        let vocabulary = Vocabulary { nodes: 1, clients: 2, operations, ..Vocabulary::default() };
        Ok((Lone { vocabulary, flaw }, Replication::new(setup)?))
    });
    let flaw = Setting::words("flaw", FLAWS.to_vec(), "none", "what leaves something unchecked");
    target.setting(flaw).contract("fifo,no-crash")
}

#[test]
fn no_way_to_check_nothing_passes_on_a_replicated_log() {
    let fuzz = |flags| {
        Sandbox::new().run_with(&[lone()], &format!("fuzz --seed 1 --steps 6000 --steps-max 60 {flags}"))
    };
    fuzz("").expect_out(0, "commits");
    for (flags, name) in [
        ("--set flaw=mute", "requests"),
        ("--set flaw=refuses", "requests"),
        ("--set flaw=refuses-reads", "request:get"),
        ("--set flaw=hides-state", "commits"),
        ("--set flaw=hides-commits", "commits"),
        ("--set flaw=idle", "steps"),
        ("--faults crash=80", "fault:crash"),
        ("--faults drop=900", "fault:drop"),
        ("--until recovers-after-heal", "until:recovers-after-heal"),
        ("--until model", "until:model"),
    ] {
        fuzz(flags).expect_err(2, &format!("--waive {name})"));
    }
}
