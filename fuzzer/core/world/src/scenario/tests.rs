//! The parser and the matcher, without a world.

use super::stages::{contains, fits};
use super::{Behavior, Chosen, Course, Matcher, Names, Scenario, StageError, Stages, Subject, marks};
use crate::schedule::choice::failpoint::{Failpoint, FunctionId, Then};
use crate::schedule::vocabulary::shape::Shape;
use crate::{Argument, Choice, ChoiceKind, Operation, Rng, Vocabulary};
use std::sync::Arc;

const GOALS: [&str; 3] = ["voted", "won", "lost"];
const NODES: u8 = 3;

fn vocabulary() -> Vocabulary {
    let fields = [("to", Shape::numbers(&[0, 1, -1])), ("key", Shape::one_of(["a", "b"]))];
    let trim = Argument::Fields(Shape::record(fields).unwrap().kept());
    Vocabulary {
        nodes: NODES,
        kinds: vec!["Vote", "Append"],
        timers: vec!["election"],
        operations: vec![Operation::new("put", Argument::Fresh), Operation::new("trim", trim)],
        ..Vocabulary::default()
    }
}

fn parse(texts: &[impl AsRef<str>]) -> Result<Stages, StageError> {
    let is_jump = |subject: &Subject| matches!(subject, Subject::Choice(ChoiceKind::Jump, _));
    let names = Names {
        vocabulary: &vocabulary(),
        goals: GOALS.into_iter().chain(["log is full"]).collect(),
        has_other_goals: false,
        predicates: vec!["leads"],
        actions: vec!["Timeout", "Deliver Vote"],
        has_other_actions: false,
        fields: vec!["term", "role"],
        obstacle: &|subject| is_jump(subject).then(|| "the contract excludes it".to_owned()),
    };
    Stages::parse(texts, &names)
}

fn matcher_of(course: Course) -> Matcher {
    Matcher::new(Arc::new(Scenario { name: "test".to_owned(), course }))
}

fn matcher(texts: &[impl AsRef<str>]) -> Matcher {
    matcher_of(Course::Stages(parse(texts).unwrap()))
}

/// Runs a step with the events that `events` marks. Returns how many stages have matched then.
fn step(matcher: &mut Matcher, events: impl FnOnce()) -> usize {
    marks::begin(Arc::clone(matcher.scenario()));
    events();
    matcher.advance(marks::take().unwrap(), None);
    matcher.matched()
}

fn goal(matcher: &mut Matcher, name: &str, node: u8) -> usize {
    step(matcher, || marks::goal(name, Some(node)))
}

#[test]
fn a_mistake_is_refused_at_its_word() {
    // `|` stands before the word at which the error must point.
    let cases = [
        ("|", "expected an event"),
        ("|votd at a", "did you mean `voted`?"),
        ("|election", "write `timer election`"),
        ("timer |tick", "unknown timer `tick`"),
        ("deliver |Vot to a", "did you mean `Vote`?"),
        ("action |Commit", "unknown action `Commit`"),
        ("|trm > 1", "did you mean `term`?"),
        ("term > |high", "expected a whole number"),
        ("term =|", "expected a value"),
        ("request trim |kye=a", "did you mean `key`?"),
        ("answer trim key=a to=|2", "expected one of 0, 1, -1, found `2`"),
        ("request put |key=a", "has no named fields"),
        ("request trim to=|", "expected a value"),
        ("won at|", "expected a name for the node"),
        ("won at |n4", "the nodes are n1 to n3"),
        ("won |from a", "write `at`"),
        ("cut |at a", "a link has two ends"),
        ("won at a |at b", "has named this node already"),
        ("won |0 times", "at least once"),
        ("won |3", "expected `3 times`"),
        ("|won 99999999999999999999999 times", "at most 1000 stages"),
        ("goal |log is full", "unknown goal `log`"),
        ("won |lost", "a name with spaces needs quotes"),
        ("goal |\"log is full", "lacks its closing \""),
        ("|jump", "cannot happen: the contract excludes it"),
        ("won at a and won at b and won at c and won at |d", "has none left for `d`"),
        ("timer and |request", "a step has one choice"),
        ("won at a without |lost at b", "none has `b`"),
        ("|restart at a without crash", "it is not down by then"),
    ];
    for (marked, problem) in cases {
        let error = parse(&[marked.replace('|', "")]).unwrap_err();
        assert_eq!(Some(error.offset), marked.find('|'), "{marked}: {error:?}");
        assert!(error.problem.contains(problem), "{marked}: {error:?}");
    }
}

#[test]
fn an_order_is_refused_only_if_no_execution_can_have_it() {
    let impossible: [&[&str]; 4] = [
        &["crash at a", "timer at a without restart at a"],
        &["crash at a", "won at b without restart", "term > 1 at a without restart at a"],
        &["crash at a", "restart at a", "restart at a without crash at a"],
        &["cut from a to b", "heal from a to b", "heal from a to b without cut"],
    ];
    for stages in impossible {
        assert_eq!(parse(stages).unwrap_err().stage, stages.len() - 1, "{stages:?}");
    }
    let possible: [&[&str]; 5] = [
        &["restart at a"],
        &["crash at a", "timer at a"],
        &["crash at a", "timer at b without restart"],
        &["crash at a", "won at b", "timer at a without restart at a"],
        &["crash at a", "restart at n1", "timer at a without restart"],
    ];
    for stages in possible {
        assert_eq!(parse(stages).err(), None, "{stages:?}");
    }
}

#[test]
fn a_stage_means_the_same_however_it_was_typed() {
    let events = |text: &str| {
        let stages = parse(&[text]).unwrap();
        let nodes: Vec<_> = stages.all[0].events.iter().map(|event| (event.subject, event.node)).collect();
        (stages.subjects, nodes)
    };
    let clean = events("goal \"log is full\" at a and term >= 2 at a");
    for text in
        ["  GOAL 'log is full' AT A And term>=2 at a\t", "“log is full”\u{a0}at a\r\n and term >=2 at a"]
    {
        assert_eq!(events(text), clean, "{text}");
    }
}

#[test]
fn any_text_gives_stages_or_a_position_inside_it() {
    let words = "won lost leads crash restart timer cut heal deliver Vote term action step log request trim \
                 key at at from to and or without times a b n1 n0 n999 2 0 = >= ! \" ' “ é * ( \u{200b}";
    let words: Vec<_> = words.split(' ').collect();
    let mut rng = Rng::new(1);
    let mut accepted = 0;
    for _ in 0..10_000 {
        let mut text = String::new();
        for _ in 0..=rng.below(5) {
            text += words[rng.below(words.len() as u32) as usize];
            text += if rng.chance(7, 8) { " " } else { "" };
        }
        match parse(&["won at a", &text]) {
            Ok(_) => accepted += 1,
            Err(error) => {
                assert!(error.stage == 1 && text.is_char_boundary(error.offset), "{text}: {error:?}");
            }
        }
    }
    assert!(accepted > 250, "{accepted}");
}

/// A goal and a node; in a stage, the node is the index of a name.
type Plain = (usize, u8);

/// Whether the stages match among the events, the last stage at the last event. `nodes` has the node of each
/// name. An event that the next stage forbids ends a match.
fn ends_here(stages: &[(Plain, Option<Plain>)], events: &[Plain], nodes: [u8; 2]) -> bool {
    let resolve = |(goal, name): Plain| (goal, nodes[usize::from(name)]);
    let (Some(((wanted, without), stages)), Some((last, events))) =
        (stages.split_last(), events.split_last())
    else {
        return stages.is_empty() && events.is_empty();
    };
    resolve(*wanted) == *last && waits(stages, without.map(resolve), events, nodes)
}

/// Whether the stages have matched, and `without` has not happened since.
fn waits(
    stages: &[(Plain, Option<Plain>)],
    without: Option<Plain>,
    events: &[Plain],
    nodes: [u8; 2],
) -> bool {
    let since = events.iter().rposition(|event| Some(*event) == without).map_or(0, |at| at + 1);
    (since..=events.len()).any(|end| ends_here(stages, &events[..end], nodes))
}

#[test]
fn the_matcher_agrees_with_a_search_of_all_subsequences() {
    let assignments: Vec<_> =
        (0..NODES).flat_map(|a| (0..NODES).map(move |b| [a, b])).filter(|[a, b]| a != b).collect();
    let text = |(goal, name): Plain| format!("{} at {}", GOALS[goal], ["a", "b"][usize::from(name)]);
    let mut completed = 0;
    for seed in 0..1_000 {
        let rng = &mut Rng::new(seed);
        let draw = |rng: &mut Rng, nodes: u8| (rng.below(3) as usize, rng.below(nodes.into()) as u8);
        let mut stages = vec![((0, 0), None)];
        for _ in 0..=rng.below(3) {
            let without = rng.chance(1, 2).then(|| draw(rng, 1));
            stages.push((draw(rng, 2), without));
        }
        let texts: Vec<_> = (stages.iter())
            .map(|(event, without)| {
                text(*event) + &without.map_or_else(String::new, |it| format!(" without {}", text(it)))
            })
            .collect();
        let mut matcher = matcher(&texts);
        let mut events = Vec::new();
        while !matcher.is_complete() && events.len() < 20 {
            events.push(draw(rng, NODES));
            let has = |count: &usize| {
                assignments.iter().any(|&nodes| {
                    let without = stages.get(*count).and_then(|(_, without)| *without);
                    let without = without.map(|(goal, name)| (goal, nodes[usize::from(name)]));
                    waits(&stages[..*count], without, &events, nodes)
                })
            };
            let (name, node) = events[events.len() - 1];
            let expected = (0..=stages.len()).rfind(has);
            assert_eq!(Some(goal(&mut matcher, GOALS[name], node)), expected, "{texts:?} {events:?}");
        }
        completed += u32::from(matcher.is_complete());
    }
    assert!((200..900).contains(&completed), "{completed}");
}

#[test]
fn the_events_of_one_step_match_in_their_order() {
    let timer = Chosen::of(Choice::Timer { node: 1, timer: 0 }, &vocabulary()).unwrap();
    let events = || {
        marks::goal("voted", Some(1));
        marks::send("Vote", 1, 2);
        marks::field("term", &7, 1);
        // The world marks the choice after the step.
        marks::choice(&timer);
    };
    let cases: [(&[&str], usize); 8] = [
        (&["timer election at a", "voted at a", "send Vote from a to b", "term > 6 at a"], 4),
        (&["send Vote", "voted"], 1),
        (&["voted", "timer"], 1),
        (&["voted 2 times"], 1),
        (&["term = 7 at n2 and timer at n2 and voted"], 1),
        (&["voted at a and send to a"], 0),
        (&["timer", "send without voted"], 0),
        (&["timer", "voted without send"], 2),
    ];
    for (stages, matched) in cases {
        assert_eq!(step(&mut matcher(stages), events), matched, "{stages:?}");
    }
}

#[test]
fn the_matcher_tells_the_search_which_choice_comes_next() {
    let mut matcher = matcher(&["won at a", "timer at b without crash at a"]);
    goal(&mut matcher, "won", 2);
    let wants = |node| matcher.wanted().any(|it| it.is(Choice::Timer { node, timer: 0 }, &vocabulary()));
    assert_eq!([0, 1, 2].map(wants), [true, true, false]);
    assert_eq!(matcher.forbidden().map(|it| it.nodes).collect::<Vec<_>>(), [0b100]);
    assert_eq!(matcher.bindings(), [("a", 2)]);
}

#[test]
fn a_request_matches_if_it_has_the_fields() {
    let mut matcher = matcher(&["request trim to=-1 at a", "answer trim key = b to=-1"]);
    let field = matcher.wanted().next().unwrap().fields[0];
    let shape = vocabulary().operations[1].argument.shape().unwrap();
    assert_eq!(shape.print(field.put_into(shape.parse("to=1 key=b").unwrap().0)), " to=-1 key=b");
    for (fields, matched) in [("to=1 key=b", 0), ("to=-1 key=a", 1), ("to=-1 key=b", 2)] {
        let argument = shape.parse(fields).unwrap().0;
        let request = Choice::Request { node: 0, operation: 1, argument, client: 0 };
        let events = || {
            marks::choice(&Chosen::of(request, &vocabulary()).unwrap());
            marks::answer("trim", argument, 0);
        };
        assert_eq!(step(&mut matcher, events), matched, "{fields}");
    }
}

#[test]
fn a_failpoint_gets_the_fields_of_its_stage_and_keeps_the_others() {
    let mut matcher = matcher(&["failpoint flush hold=50ms then=continue"]);
    let drawn =
        Failpoint { function: FunctionId::register("flush").unwrap(), call: 8, hold: 20, then: Then::Kill };
    let meant = Failpoint { hold: 50, then: Then::Continue, ..drawn };
    let choice = |failpoint: Failpoint| failpoint.at(1);
    assert_eq!(matcher.wanted().next().unwrap().with_fields(choice(drawn)), choice(meant));
    assert_eq!([drawn, meant].map(|it| step(&mut matcher, || marks::failpoint(it, 1))), [0, 1]);
}

#[test]
fn the_places_of_the_stages_are_those_of_the_match_that_has_ended() {
    let mut matcher = matcher(&["voted at a", "won at a without lost at a"]);
    let mut history = vec![matcher.clone()];
    for (name, node) in [("voted", 0), ("voted", 1), ("lost", 1), ("voted", 1), ("lost", 2), ("won", 1)] {
        goal(&mut matcher, name, node);
        history.push(matcher.clone());
    }
    assert_eq!(Matcher::places(&history), [4, 6]);
}

#[test]
fn a_star_stands_for_any_text() {
    assert!(fits("Vote { to: *, term: 2 }", "Vote { to: 1, term: 2 }"));
    assert!(!fits("Vote*", "PreVote") && !fits("a*a", "a") && !fits("Vote", "Vote 1"));
    assert!(contains("term * won", "n1: term 3 won the vote") && !contains("won*term", "term 3 won"));
}

/// Two nodes count to two, one after the other.
fn counting() -> Matcher {
    let states = [[0, 0], [1, 0], [1, 0], [1, 1], [2, 1], [2, 2]];
    let states: Vec<_> = states.iter().map(|parts| (format!("{parts:?}"), parts.to_vec())).collect();
    matcher_of(Course::Behavior(Behavior::new(&states, vec![Some(0), Some(1)], None)))
}

#[test]
fn a_behavior_matches_as_far_as_its_slowest_part() {
    let mut matcher = counting();
    assert_eq!(matcher.scenario().stages(), 4, "a state that repeats is no stage");
    let mut state = |parts: [u64; 2]| step(&mut matcher, || marks::states(vec![parts.to_vec()]));
    assert_eq!([[0, 1], [2, 1], [2, 2]].map(&mut state), [0, 3, 4]);
    assert!(matcher.is_complete());
}

#[test]
fn an_execution_that_skips_a_state_ranks_below_one_that_takes_it() {
    let height = |states: &[[u64; 2]]| {
        let mut matcher = counting();
        step(&mut matcher, || states.iter().for_each(|parts| marks::states(vec![parts.to_vec()])));
        assert_eq!(matcher.scenario().matched_at(matcher.height()), matcher.matched());
        matcher.height()
    };
    let ways: [&[_]; 5] = [&[[2, 1]], &[[2, 2]], &[[1, 0]], &[[1, 0], [2, 2]], &[[1, 1], [2, 2]]];
    let heights = ways.map(height);
    assert!(heights.is_sorted_by(|lower, higher| lower < higher));
    assert_eq!(
        heights.map(|it| counting().scenario().skipped_at(it)),
        [Some(0), Some(0), None, Some(1), None]
    );
}

#[test]
fn a_state_outside_the_behavior_matches_no_stage() {
    let mut matcher = counting();
    assert_eq!(step(&mut matcher, || marks::states(vec![vec![1, 0]])), 1);
    assert_eq!(matcher.due(), 0b10);
    assert_eq!(step(&mut matcher, || marks::states(vec![vec![9, 2]])), 1);
    assert!(matcher.is_astray());
    assert_eq!(step(&mut matcher, || marks::states(vec![vec![9, 2], vec![2, 2]])), 4);
}
