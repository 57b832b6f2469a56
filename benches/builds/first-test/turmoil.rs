use std::cell::RefCell;
use std::rc::Rc;
use turmoil::{Builder, net::UdpSocket};

const NAMES: [&str; 3] = ["n1", "n2", "n3"];
const ASK: u8 = 0;
const VOTE_FOR: u8 = 1;

async fn voter(me: usize, votes: Rc<RefCell<[u32; 3]>>) -> turmoil::Result {
    let socket = UdpSocket::bind(("0.0.0.0", 9000)).await?;
    let mut choice = None;
    votes.borrow_mut()[me] = 0;
    for name in NAMES {
        socket.send_to(&[ASK, me as u8], (name, 9000)).await?;
    }
    loop {
        let mut message = [0; 2];
        socket.recv_from(&mut message).await?;
        match message {
            [ASK, from] => {
                let vote = [VOTE_FOR, *choice.get_or_insert(from)];
                socket.send_to(&vote, (NAMES[usize::from(from)], 9000)).await?;
            }
            [_, node] => votes.borrow_mut()[me] += u32::from(usize::from(node) == me),
        }
    }
}

#[test]
fn at_most_one_leader() {
    for seed in 0..10_000 {
        let mut sim = Builder::new().rng_seed(seed).build();
        let votes = Rc::new(RefCell::new([0; 3]));
        for (me, name) in NAMES.into_iter().enumerate() {
            let votes = votes.clone();
            sim.host(name, move || voter(me, votes.clone()));
        }
        for step in 0..300 {
            // turmoil injects no crashes, so the test picks one.
            if step == seed % 100 {
                sim.bounce(NAMES[seed as usize % 3]);
            }
            sim.step().unwrap();
            assert!(votes.borrow().iter().filter(|votes| **votes >= 2).count() <= 1, "one-leader");
        }
    }
}
