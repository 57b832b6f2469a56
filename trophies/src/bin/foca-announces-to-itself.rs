//! foca 2.0.0: a member that has heard of its former identity sends packets to itself, and rejects them.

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
    let [mut one, mut two] = [Id(1, 1), Id(2, 0)].map(new);
    // The first member has restarted, and learns a peer's list from before that.
    one.apply_many([Id(1, 0), Id(2, 0)].map(Member::alive).into_iter(), true, &mut out).unwrap();

    // Its timers fire in time. The second member has only to answer.
    let mut replies = AccumulatingRuntime::new();
    let (mut timers, mut now) = (Vec::new(), Duration::ZERO);
    while now < Duration::from_secs(200) {
        while let Some((after, timer)) = out.to_schedule() {
            timers.push((now + after, timer));
        }
        timers.sort();
        let (due, timer) = timers.remove(0);
        one.handle_timer(timer, &mut out).unwrap();
        while let Some((to, data)) = out.to_send().or_else(|| replies.to_send()) {
            if to.addr() == 2 {
                two.handle_data(&data, &mut replies).unwrap();
            } else if one.handle_data(&data, &mut out) == Err(foca::Error::DataFromOurselves) {
                println!("{due:?}: {:?} rejects its own packet to {to:?}", one.identity());
                return ExitCode::SUCCESS;
            }
        }
        now = due;
    }
    ExitCode::FAILURE
}
