use shuttle::rand::{Rng, thread_rng};
use shuttle::sync::{Arc, Mutex, mpsc};
use shuttle::thread;

enum Message {
    Ask(usize),
    VoteFor(usize),
}

fn voter(
    me: usize,
    inbox: mpsc::Receiver<Message>,
    peers: Vec<mpsc::Sender<Message>>,
    all: &Mutex<[u32; 3]>,
) {
    let mut choice = None;
    peers.iter().for_each(|peer| _ = peer.send(Message::Ask(me)));
    // Three requests and three votes.
    for message in inbox.iter().take(6) {
        // Shuttle has no crashes, so the test plays one.
        if thread_rng().gen_ratio(1, 10) {
            choice = None;
            all.lock().unwrap()[me] = 0;
        }
        match message {
            Message::Ask(from) => _ = peers[from].send(Message::VoteFor(*choice.get_or_insert(from))),
            Message::VoteFor(node) => all.lock().unwrap()[me] += u32::from(node == me),
        }
        assert!(all.lock().unwrap().iter().filter(|votes| **votes >= 2).count() <= 1, "one-leader");
    }
}

#[test]
fn at_most_one_leader() {
    let election = || {
        let (peers, inboxes): (Vec<_>, Vec<_>) = (0..3).map(|_| mpsc::channel()).unzip();
        let votes = Arc::new(Mutex::new([0; 3]));
        for (me, inbox) in inboxes.into_iter().enumerate() {
            let peers = peers.clone();
            let votes = votes.clone();
            thread::spawn(move || voter(me, inbox, peers, &votes));
        }
    };
    shuttle::check_random(election, 100_000);
}
