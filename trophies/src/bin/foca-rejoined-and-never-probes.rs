//! foca 2.0.0: a member that rejoins on a `TurnUndead` stops all its timers, and lists a dead peer forever.

use foca::{AccumulatingRuntime, Config, Foca, Identity, Member, PostcardCodec};
use rand::{SeedableRng, rngs::SmallRng};
use std::{process::ExitCode, time::Duration};

/// An address, and a count of its identities.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct Id(u8, u8);

impl Identity for Id {
    type Addr = u8;
    fn addr(&self) -> u8 {
        self.0
    }
    fn renew(&self) -> Option<Self> {
        Some(Id(self.0, self.1 + 1))
    }
    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.1 > other.1
    }
}

fn main() -> ExitCode {
    let config = Config::new_lan(3.try_into().unwrap());
    let new = |id| Foca::new(id, config.clone(), SmallRng::seed_from_u64(1), PostcardCodec);
    let mut out = AccumulatingRuntime::new();
    let [mut one, mut two] = [Id(1, 0), Id(2, 0)].map(new);
    // As after a partition in which only the second member's suspicion has expired.
    one.apply_many([Member::alive(Id(2, 0))].into_iter(), true, &mut out).unwrap();
    let mut replies = AccumulatingRuntime::new();
    two.apply_many([Member::down(Id(1, 0))].into_iter(), true, &mut replies).unwrap();
    one.gossip(&mut out).unwrap();
    two.handle_data(&out.to_send().unwrap().1, &mut replies).unwrap();
    one.handle_data(&replies.to_send().unwrap().1, &mut out).unwrap();

    // The second member crashes. All timers of the first fire in time.
    let (mut timers, mut now) = (Vec::new(), Duration::ZERO);
    while one.num_members() > 0 && now < Duration::from_secs(3600) {
        while let Some((after, timer)) = out.to_schedule() {
            timers.push((now + after, timer));
        }
        if timers.is_empty() {
            println!("{:?} has no timer left, and lists {:?}", one.identity(), one.iter_members().next());
            return ExitCode::SUCCESS;
        }
        timers.sort();
        let (due, timer) = timers.remove(0);
        one.handle_timer(timer, &mut out).unwrap();
        now = due;
    }
    ExitCode::FAILURE
}
