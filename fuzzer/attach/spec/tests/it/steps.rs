//! What a specification sees of single executions, and what it makes of them.

use crate::gossip::{BY_EVENTS, followed, gossip, replayed, schedule, setup, sources};
use misrule_engine::{Class, Source, classify};
use misrule_spec::{Options, Probe, Recording, attach};
use misrule_tla::{Spec, Value};
use misrule_world::observe::error_of;
use misrule_world::{Key, Report, Run, Watch};
use std::rc::Rc;

const OVERWRITTEN: &str =
    "request 1 bump 0;request 2 bump 0;request 2 bump 0;timer 1 tell;deliver 1->2 Told 1";

fn recorded(mapping: &str, every_field: bool, choices: &str) -> Recording {
    let (target, spec) = (gossip(), Rc::new(Spec::load(&sources(mapping, "")).unwrap()));
    let mut probe = Probe::open(&target, &setup(&target, "none", &[]), spec).unwrap();
    if every_field {
        probe.every_field();
    }
    probe.record(0, &schedule(choices))
}

/// A value as text, with the fields of records in the order of the alphabet.
fn text(value: &Value) -> String {
    if let Some(items) = value.as_sequence() {
        return format!("<{}>", items.iter().map(text).collect::<Vec<_>>().join(" "));
    }
    let Some(pairs) = value.pairs() else { return value.to_string().replace('"', "'") };
    let mut fields: Vec<_> =
        pairs.map(|(name, value)| format!("{}={}", name.as_str().unwrap(), text(value))).collect();
    fields.sort();
    format!("[{}]", fields.join(" "))
}

#[test]
fn each_kind_of_step_has_its_record() {
    let choices = "request 1 bump 7 client=2;cut 3->1;timer 1 tell;deliver 1->2 Told 1;crash 2;restart 2;\
        crash 3 at=0;request 3 bump 0";
    let steps = recorded(BY_EVENTS, true, choices).steps;
    let shown = |at: usize, names: &str| {
        names.split(' ').map(|name| text(steps[at].record.field(name).unwrap())).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(steps.iter().map(|step| step.number).collect::<Vec<_>>(), [0, 1, 3, 4, 5, 6, 8]);
    assert_eq!(shown(0, "kind node got sent"), "'start' 2 [tag=''] <[args=<> from=2 tag='Hello' to=1]>");
    assert_eq!(
        shown(1, "kind name got"),
        "'request' 'bump' [args=<7> call=1 client=2 retry=FALSE tag='bump']"
    );
    assert_eq!(
        shown(1, "answers events"),
        "<[args=<1> call=1 client=2 tag='Number']> <[args=<1> name='Bump']>"
    );
    assert_eq!(shown(2, "kind name sent events"), "'timer' 'tell' <[from=1 tag='Told' to=2 value=1]> <>");
    assert_eq!(shown(3, "kind name got"), "'deliver' 'Told' [from=1 tag='Told' to=2 value=1]");
    assert_eq!(shown(3, "views"), "<[heard=None value=1] [heard=1 value=1] [heard=None value=0]>");
    assert_eq!(shown(4, "kind now up"), "'crash' [heard=1 value=1] {1, 3}");
    assert_eq!(shown(5, "kind now up"), "'restart' [heard=None value=1] {1, 2, 3}");
    assert_eq!(shown(6, "kind during name now"), "'died' 'request' 'bump' [heard=None value=0]");
}

#[test]
fn a_record_has_only_the_fields_that_are_mentioned() {
    let last = |mapping| text(&recorded(mapping, false, "request 1 bump 0").steps[1].record);
    assert_eq!(last(""), "[events=<[args=<1> name='Bump']> kind='request' node=1]");
    assert_eq!(
        last("Step(s) == s.sent = <<>> /\\ Skip"),
        "[events=<[args=<1> name='Bump']> kind='request' node=1 sent=<>]"
    );
}

#[test]
fn the_checker_comes_first_unless_it_is_off() {
    let (own, counts) = replayed(&followed(BY_EVENTS, "", false), "overwrites", OVERWRITTEN);
    assert_eq!((own.violation.unwrap().checker, counts.refused), ("gossip", 1));

    let (alone, _) = replayed(&followed(BY_EVENTS, "", true), "overwrites", OVERWRITTEN);
    let violation = alone.violation.unwrap();
    assert_eq!((Source::of(&violation), violation.detail.as_str()), (Some(Source::SpecRefusal), "Learn"));
    let (summary, explanation) = violation.message.split_once('\n').unwrap();
    assert!(summary.starts_with("n2, deliver Told: "), "{summary}");
    assert!(explanation.contains("Gossip.tla:7") && explanation.contains("v > value[n]"), "{explanation}");

    let lenient = followed("Step(s) == Skip", "", true);
    assert_eq!(replayed(&lenient, "overwrites", OVERWRITTEN).0.violation, None);
}

#[test]
fn a_fingerprint_has_no_line_and_no_value() {
    let moved = followed(&format!("\n\n{BY_EVENTS}"), "", true);
    let larger = format!("request 2 bump 0;{OVERWRITTEN}");
    let fingerprint = replayed(&followed(BY_EVENTS, "", true), "overwrites", OVERWRITTEN).0.fingerprint();
    assert!(fingerprint.is_some());
    assert_eq!(replayed(&moved, "overwrites", &larger).0.fingerprint(), fingerprint);
}

#[test]
fn an_invariant_that_breaks_in_the_last_step_of_a_long_execution_fails() {
    let target = followed(BY_EVENTS, "INVARIANT Small", false);
    let long = "request 1 bump 0;request 1 bump 0;".to_owned() + &"timer 3 tell;".repeat(600);
    assert_eq!(replayed(&target, "none", &long).0.violation, None);
    let (replay, _) = replayed(&target, "none", &(long + "request 1 bump 0"));
    let violation = replay.violation.unwrap();
    assert_eq!((Source::of(&violation), violation.property.as_str()), (Some(Source::SpecInvariant), "Small"));
    let mut run = target.open(&setup(&target, "none", &[])).unwrap();
    let three = schedule(&"request 1 bump 0;".repeat(3));
    assert_eq!(classify(&mut *run, 0, &violation, &three.choices).0, Class::Protocol);
}

#[test]
fn what_cannot_be_followed_is_counted_and_does_not_fail() {
    let target = followed(BY_EVENTS, "", true);
    let (replay, counts) =
        replayed(&target, "overwrites", &format!("crash 3 at=0;request 3 bump 0;{OVERWRITTEN}"));
    assert_eq!((replay.violation, counts.out_of_bounds.len(), counts.steps), (None, 1, 1));
    let (replay, counts) = replayed(&target, "hides", "deliver 2->1 Hello 1;request 1 bump 0");
    assert_eq!((replay.violation, counts.out_of_bounds, counts.steps), (None, vec![("a hidden step", 1)], 1));
}

#[test]
fn errors_of_the_mapping_and_of_what_a_node_says_are_no_findings() {
    let (replay, _) = replayed(&followed("Agrees(s) == s.now.worth = 0", "", false), "none", "");
    let violation = replay.violation.unwrap();
    let text = error_of(&violation).unwrap();
    assert!(
        text.starts_with("Map.tla:3:") && text.contains("\nin step 0 (n2, start), with the record ["),
        "{text}"
    );
    let (replay, _) = replayed(&followed(BY_EVENTS, "", true), "mumbles", "deliver 2->1 Hello 1");
    assert_eq!(replay.violation.as_ref().and_then(error_of), Some("n1 mumbles"));
    for view in ["Missing", "view"] {
        let options = Options { views: vec![view.to_owned()], ..Options::default() };
        assert!(
            attach(&gossip(), misrule_tla::Spec::load(&sources(BY_EVENTS, "")).unwrap(), &options).is_err(),
            "{view}"
        );
    }
}

#[test]
fn a_snapshot_holds_the_follower_also_for_another_world() {
    let options = Options { views: vec!["Parity".to_owned()], ..Options::default() };
    let target =
        attach(&gossip(), misrule_tla::Spec::load(&sources(BY_EVENTS, "VIEW Order")).unwrap(), &options)
            .unwrap();
    assert_eq!(target.lenses, ["view@spec", "Parity@spec"]);
    let (keyed, setup) = (Watch { keys: true, ..Watch::default() }, setup(&target, "none", &target.lenses));
    let walk = |run: &mut dyn Run, choices: &str| {
        let (mut report, mut keys) = (Report::default(), Vec::<Key>::new());
        for choice in schedule(choices).choices {
            run.step(choice, &mut report);
            assert_eq!(report.violation, None);
            keys.extend(&report.keys);
        }
        keys
    };
    let [mut run, mut other] = [(); 2].map(|()| target.open(&setup).unwrap());
    run.reset(0, Watch::default(), &mut Report::default());
    assert!(!other.restore(&run.save().unwrap(), misrule_engine::SPEC), "nothing has followed");
    run.reset(0, keyed, &mut Report::default());
    walk(&mut *run, "request 1 bump 0;request 1 bump 0;timer 1 tell");
    let (snapshot, rest) = (run.save().unwrap(), "deliver 1->2 Told 1;request 2 bump 0");
    let keys = walk(&mut *run, rest);
    assert_eq!(keys.iter().map(|key| key.lens).collect::<Vec<_>>(), [0, 1, 0, 1]);
    assert_ne!(keys[0], keys[2]);
    for run in [&mut run, &mut other] {
        assert!(run.restore(&snapshot, keyed));
        assert_eq!(walk(&mut **run, rest), keys);
    }
}
