//! omnipaxos 0.2.4 decides different entries when a repeated `Promise` arrives between two appends of one
//! batch.

use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, macros::Entry, messages::Message};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::process::ExitCode;

#[derive(Clone, Debug, Entry)]
struct Write(#[expect(dead_code, reason = "only printed")] &'static str);
type Server = OmniPaxos<Write, MemoryStorage<Write>>;

fn server(pid: u64) -> Server {
    let cluster = ClusterConfig { configuration_id: 1, nodes: vec![1, 2, 3], flexible_quorum: None };
    let config = ServerConfig {
        pid,
        election_tick_timeout: 100,
        resend_message_tick_timeout: 1,
        ..ServerConfig::default()
    };
    cluster.build_for_server(config, MemoryStorage::default()).expect("a valid configuration")
}

/// Takes what `from` sends to `to`. Nobody else gets a message.
fn sent(from: &mut Server, to: &Server) -> Vec<Message<Write>> {
    let mut messages = Vec::new();
    from.take_outgoing_messages(&mut messages);
    messages.retain(|message| message.get_receiver() == to.get_pid());
    messages
}

fn deliver(from: &mut Server, to: &mut Server) -> usize {
    let messages = sent(from, to);
    let count = messages.len();
    messages.into_iter().for_each(|message| to.handle_incoming(message));
    count
}

fn main() -> ExitCode {
    let [mut n1, mut n2] = [1, 2].map(server);
    n1.try_become_leader();
    deliver(&mut n1, &mut n2);
    deliver(&mut n2, &mut n1);
    sent(&mut n1, &n2); // The AcceptSync is lost, so n2 repeats its Promise.
    n2.tick();

    n1.append(Write("a")).expect("n1 leads");
    deliver(&mut n2, &mut n1); // n1 queues another AcceptSync, with `a`.
    n1.append(Write("b")).expect("n1 leads"); // This joins the message before that, which n2 ignores.
    deliver(&mut n1, &mut n2);
    n1.append(Write("c")).expect("n1 leads");
    while deliver(&mut n1, &mut n2) + deliver(&mut n2, &mut n1) > 0 {}
    println!(
        "n1 has decided {:?}\nn2 has decided {:?}",
        n1.read_decided_suffix(0),
        n2.read_decided_suffix(0)
    );
    let differ = n2.get_decided_idx() >= 2 && format!("{:?}", n1.read(1)) != format!("{:?}", n2.read(1));
    println!("{}", if differ { "Bug: the decided logs differ." } else { "No bug: the logs agree." });
    if differ { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
