//! Schedules of nodes that count from n0.

use misrule_world::text::{choice_line, parse};
use misrule_world::{Choice, MessageId, Numbering, Rng, Vocabulary};

fn read(vocabulary: &Vocabulary, line: &str) -> Option<Choice> {
    let text = format!("misrule schedule 2\ntarget t 1\ncontract reorder\nseed 1\n\n{line}\n");
    parse(&text, vocabulary).ok().map(|file| file.schedule.choices[0])
}

fn vocabulary(numbering: Numbering) -> Vocabulary {
    Vocabulary { nodes: 3, timers: vec!["wait"], open_kinds: true, numbering, ..Vocabulary::default() }
}

#[test]
fn a_number_in_a_schedule_is_that_of_the_nodes_name() {
    let vocabulary = vocabulary(Numbering::FromZero);
    assert_eq!(choice_line(&vocabulary, Choice::Cut { from: 0, to: 2 }), "cut 0->2");
    assert_eq!(read(&vocabulary, "recover n0,2"), Some(Choice::Recover { core: 0b101 }));
    assert_eq!([read(&vocabulary, "restart 3"), read(&vocabulary, "recover 3")], [None, None]);
}

#[test]
fn choices_read_back_under_each_numbering() {
    let mut rng = Rng::new(1);
    for vocabulary in [Numbering::FromOne, Numbering::FromZero].map(vocabulary) {
        for _ in 0..50 {
            let from = rng.below(3) as u8;
            let to = rng.below(3) as u8;
            let core = 1 + rng.below(7);
            let message = MessageId::new(from, to, vocabulary.kind("gossip").unwrap(), 1);
            let timer = Choice::Timer { node: to, timer: 0 };
            for choice in
                [Choice::Deliver(message), Choice::Heal { from, to }, timer, Choice::Recover { core }]
            {
                assert_eq!(read(&vocabulary, &choice_line(&vocabulary, choice)), Some(choice));
            }
        }
    }
}
