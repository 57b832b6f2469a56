//! The fields, variants and methods of `checks`, `history`, `exit`, `misrule-tokio` and `misrule-executor`.

fn members<R: misrule::checks::Replicated, Sp: misrule::history::Specification>() {
    shape! { misrule::checks::Entry => misrule::checks::Entry { term, hash } }
    shape! { misrule::checks::Facts => misrule::checks::Facts { term, index, heartbeat, promise } }
    members! { misrule::checks::Log: cut entry replica }
    variants! { misrule::checks::Promise => misrule::checks::Promise: Nothing, Term, Vote, Stored(_) }
    of_trait! { misrule::checks::Replicated: replica entry facts;  }
    members! { misrule::checks::Replication<R>: new recovers }
    variants! { misrule::exit::Error => misrule::exit::Error: Usage(_), Input(_), Write(_), Internal(_) }
    members! { misrule::exit::Error: code parse }
    shape! { misrule::history::Checked => misrule::history::Checked { verdict, partitions, steps, orders,
    explanation } }
    shape! { misrule::history::Explanation => misrule::history::Explanation { key, order, misplaced, allowed }
    }
    members! { misrule::history::Explanation: ALLOWED_MAX }
    members! { misrule::history::History: new operations open complete }
    shape! { misrule::history::Item<u8> => misrule::history::Item { call, process, invoked, returned } }
    shape! { misrule::history::Limits<'_> => misrule::history::Limits { stop_after_steps, expired } }
    shape! { misrule::history::Misfit => misrule::history::Misfit { event, field, text } }
    members! { misrule::history::Online<Sp>: new reset verdict given_up invoke answer allowed }
    variants! { misrule::history::OnlineVerdict => misrule::history::OnlineVerdict: Holds, Broken, Unknown }
    shape! { misrule::history::Operation => misrule::history::Operation { process, function, key, argument,
    outcome, invoked, returned } }
    members! { misrule::history::Operation: question }
    variants! { misrule::history::Order => misrule::history::Order: RealTime, PerClient }
    variants! { misrule::history::OrderError => misrule::history::OrderError: Open { process, since },
    NothingOpen { process } }
    variants! { misrule::history::Outcome => misrule::history::Outcome: Ok(_), Failed { error }, Unknown }
    shape! { misrule::history::Plan<'_, u8> => misrule::history::Plan { impossible, before, turn, guess } }
    shape! { misrule::history::ReadError => misrule::history::ReadError { line, column, text } }
    of_trait! { misrule::history::Specification: call init step allowed partition only_looks overwrites needs
    may_give plan answers_alike; State Call }
    variants! { misrule::history::Turn => misrule::history::Turn: AtOnce, Maybe, Never }
    variants! { misrule::history::Value => misrule::history::Value: Nil, Bool(_), Integer(_), Text(_), List(_)
    }
    members! { misrule::history::Value: to_json }
    variants! { misrule::history::Verdict => misrule::history::Verdict: Pass, Fail, Unknown }
    members! { misrule::history::Verdict: name }
    variants! { misrule::history::cycle::Broken => misrule::history::cycle::Broken: Missing(_), Surplus(_),
    Stray { element, next }, Joined { first, second, next }, Short { elements, cycle } }
    members! { misrule::history::specifications::Cell: register cas_register key_value }
    variants! { misrule::history::specifications::CellCall => misrule::history::specifications::CellCall:
    Read(_), Write(_), Append(_), CompareAndSet { from, to, equal } }
    variants! { misrule::history::specifications::LogCall => misrule::history::specifications::LogCall:
    Append(_, _), ReadAll(_), ReadAt(_, _) }
    variants! { misrule::history::specifications::Named => misrule::history::specifications::Named: Register,
    CasRegister, KeyValue, Queue, Log }
    members! { misrule::history::specifications::Named: ALL name find check }
    variants! { misrule::history::specifications::QueueCall => misrule::history::specifications::QueueCall:
    Enqueue(_), Dequeue(_) }
    shape! { misrule::history::survival::Survival<'_, u8> => misrule::history::survival::Survival { lost,
    invented, repeated } }
    members! { misrule::history::survival::Survival<'_, u8>: holds }
    shape! { misrule_executor::Deadlock => misrule_executor::Deadlock { tasks } }
    shape! { misrule_executor::Endless => misrule_executor::Endless { tasks } }
    shape! { misrule_executor::Event => misrule_executor::Event { id, kind, task } }
    variants! { misrule_executor::EventKind => misrule_executor::EventKind: Timer(_), Completion(_) }
    members! { misrule_executor::Executor: new ready is_idle poll now events fire tasks }
    members! { misrule_executor::Instant: START now since_start }
    members! { misrule_executor::JoinHandle<u8>: take is_finished }
    members! { misrule_executor::OneshotReceiver<u8>: take }
    members! { misrule_executor::OneshotSender<u8>: send is_closed }
    shape! { misrule_executor::TaskInfo => misrule_executor::TaskInfo { name, ready, waits, wakers } }
    variants! { misrule_executor::Wait => misrule_executor::Wait: Timer(_), Completion(_), Task(_), Oneshot }
    of_trait! { misrule_tokio::Ending: error;  }
    members! { misrule_tokio::Node: number name names peers setting }
    shape! { misrule_tokio::Request => misrule_tokio::Request { node, operation, key, value, expected, id } }
    members! { misrule_tokio::Service: clients_ask_again may_stay_down guided_by_reports target }
    members! { misrule_tokio::fs::DirEntry: path file_name }
    members! { misrule_tokio::fs::File: options sync_all sync_data set_len metadata }
    members! { misrule_tokio::fs::Metadata: len is_dir is_file }
    members! { misrule_tokio::fs::OpenOptions: new read write append truncate create create_new }
    members! { misrule_tokio::fs::ReadDir: next_entry }
    members! { misrule_tokio::net::TcpListener: accept poll_accept local_addr }
    members! { misrule_tokio::net::TcpStream: try_read try_write readable writable peek local_addr peer_addr
    set_nodelay split into_split }
    of_trait! { misrule_tokio::net::ToSocketAddrs: resolve;  }
    members! { misrule_tokio::net::UdpSocket: send recv_from recv local_addr }
    members! { misrule_tokio::task::JoinSet<u8>: new }
}
