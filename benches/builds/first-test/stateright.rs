use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};
use stateright::{Checker, Expectation, Model};
use std::borrow::Cow;

#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Message {
    Ask,
    VoteFor(Id),
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct State {
    choice: Option<Id>,
    votes: u32,
}

struct Voter;

impl Actor for Voter {
    type Msg = Message;
    type Timer = ();
    type State = State;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        out.set_timer((), model_timeout());
        State { choice: None, votes: 0 }
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<State>, _: &(), out: &mut Out<Self>) {
        (0..3).for_each(|to| out.send(Id::from(to), Message::Ask));
    }

    fn on_msg(&self, me: Id, state: &mut Cow<State>, from: Id, message: Message, out: &mut Out<Self>) {
        match message {
            Message::Ask => out.send(from, Message::VoteFor(*state.to_mut().choice.get_or_insert(from))),
            Message::VoteFor(node) => state.to_mut().votes += u32::from(node == me),
        }
    }
}

#[test]
fn at_most_one_leader() {
    let model = ActorModel::new((), ()).actors([Voter, Voter, Voter]).init_network(Network::new_ordered([]));
    let model = model.max_crashes(1).property(Expectation::Always, "one-leader", |_, state| {
        state.actor_states.iter().filter(|node| node.votes >= 2).count() <= 1
    });
    // Without a bound, the search does not finish in a minute.
    let model = model.within_boundary(|_, state| state.network.len() <= 4);
    model.checker().spawn_bfs().join().assert_properties();
}
