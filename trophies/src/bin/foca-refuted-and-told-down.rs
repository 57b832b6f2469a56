//! foca 2.0.0: one lost datagram, and a member that has refuted the suspicion in time is told all the same
//! that it is down.

use foca::{AccumulatingRuntime, Config, Foca, NoCustomBroadcast, OwnedNotification, PostcardCodec, Timer};
use rand::{SeedableRng, rngs::SmallRng};
use std::{net::SocketAddr, process::ExitCode, time::Duration};

/// A member, and what it wants sent, timed and told.
struct Node {
    foca: Foca<SocketAddr, PostcardCodec, SmallRng, NoCustomBroadcast>,
    wants: AccumulatingRuntime<SocketAddr>,
}

impl Node {
    fn new(port: u16) -> Self {
        let (address, config) = (([10, 0, 0, 1], port).into(), Config::new_lan(2.try_into().unwrap()));
        let foca = Foca::new(address, config, SmallRng::seed_from_u64(1), PostcardCodec);
        Self { foca, wants: AccumulatingRuntime::new() }
    }

    /// Whether there was a datagram, which arrives.
    fn sends(&mut self, to: &mut Self) -> bool {
        let datagram = self.wants.to_send();
        datagram.is_some_and(|(_, data)| to.foca.handle_data(&data, &mut to.wants).is_ok())
    }
}

fn main() -> ExitCode {
    let [mut one, mut two] = [1, 2].map(Node::new);
    one.foca.announce(*two.foca.identity(), &mut one.wants).unwrap();
    while one.sends(&mut two) || two.sends(&mut one) {}

    // The timers of the first member, each in time. The second one has only to answer.
    let (mut timers, mut now, mut has_lost) = (Vec::new(), Duration::ZERO, false);
    while now < Duration::from_secs(30) {
        while let Some((after, timer)) = one.wants.to_schedule() {
            timers.push((now + after, timer));
        }
        timers.sort_by_key(|(due, _)| *due);
        let (due, timer) = timers.remove(0);
        let pings = matches!(timer, Timer::ProbeRandomMember(_));
        one.foca.handle_timer(timer, &mut one.wants).unwrap();
        if pings && !has_lost {
            println!("{due:?}: a ping is lost");
            while one.wants.to_send().is_some() {}
            has_lost = true;
        }
        while one.sends(&mut two) || two.sends(&mut one) {}
        while let Some(told) = two.wants.to_notify() {
            println!("{due:?}: the other member is told {told:?}; members: {}", one.foca.num_members());
            if told == OwnedNotification::Defunct {
                return ExitCode::SUCCESS;
            }
        }
        now = due;
    }
    ExitCode::FAILURE
}
