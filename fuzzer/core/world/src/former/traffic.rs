//! Earlier releases kept the counts of processes in the lists of a [`Tally`]. Code that stores them there
//! still compiles, and gets them back.

use crate::processes::counts::{Requests, Traffic};
use crate::report::tally::Tally;
use crate::support::names::kept;

const MARK: &str = "@traffic";
const WRITES_FILES: &str = "writes-files@traffic";

impl Traffic {
    /// Adds these counts to a tally.
    #[deprecated(note = "misrule no longer reads or writes these counts in a tally")]
    pub fn add_to(&self, tally: &mut Tally) {
        let mut counts = vec![
            ("messages".to_owned(), self.messages),
            ("between-nodes".to_owned(), self.between_nodes),
            ("real-time".to_owned(), self.real_time.into()),
            ("simulated".to_owned(), self.simulated.0),
            ("simulated-after-fault".to_owned(), self.simulated.1),
            ("after-fault".to_owned(), self.after_fault),
        ];
        counts.extend(self.inexact.iter().map(|(why, executions)| (format!("inexact {why}"), *executions)));
        for Requests { name, asked, succeeded } in &self.requests {
            counts.extend([(format!("asked {name}"), *asked), (format!("succeeded {name}"), *succeeded)]);
        }
        counts.extend(self.stable_after.iter().map(|(millis, values)| (format!("stable {millis}"), *values)));
        let transitions = counts.into_iter().map(|(name, count)| (kept(&(name + MARK)), count)).collect();
        tally.add(&Tally { transitions, ..Tally::default() });
    }

    /// Notes in a tally that a service has written to a file.
    #[deprecated(note = "misrule no longer reads or writes these counts in a tally")]
    pub fn note_file_write(tally: &mut Tally) {
        tally.transitions.push((WRITES_FILES, 1));
    }

    /// Whether a tally has that note. [`take`](Self::take) removes it.
    #[deprecated(note = "misrule no longer reads or writes these counts in a tally")]
    pub fn has_file_write(tally: &Tally) -> bool {
        tally.transitions.iter().any(|(name, _)| *name == WRITES_FILES)
    }

    /// Takes the counts out of a tally.
    #[deprecated(note = "misrule no longer reads or writes these counts in a tally")]
    pub fn take(tally: &mut Tally) -> Self {
        let own = tally.transitions.extract_if(.., |(name, _)| name.ends_with(MARK));
        let own: Vec<_> = own.map(|(name, count)| (name.trim_end_matches(MARK), count)).collect();
        let count = |name: &str| own.iter().find(|(known, _)| *known == name).map_or(0, |(_, count)| *count);
        let all =
            |prefix| own.iter().filter_map(move |(name, count)| Some((name.strip_prefix(prefix)?, *count)));
        let requests =
            |(name, asked)| Requests { name, asked, succeeded: count(&format!("succeeded {name}")) };
        let mut stable_after: Vec<_> =
            all("stable ").filter_map(|(millis, values)| Some((millis.parse().ok()?, values))).collect();
        stable_after.sort_unstable();
        Self {
            requests: all("asked ").map(requests).collect(),
            messages: count("messages"),
            between_nodes: count("between-nodes"),
            real_time: count("real-time") > 0,
            simulated: (count("simulated"), count("simulated-after-fault")),
            after_fault: count("after-fault"),
            inexact: all("inexact ").collect(),
            stable_after,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Requests, Tally, Traffic};

    #[test]
    #[expect(deprecated, reason = "it tests the old methods")]
    fn traffic_adds_up_in_a_tally_and_leaves_it_as_it_was() {
        let traffic = |times: u64| Traffic {
            requests: vec![Requests { name: "send", asked: 3 * times, succeeded: times }],
            messages: 9 * times,
            between_nodes: 5 * times,
            real_time: true,
            simulated: (7 * times, 4 * times),
            after_fault: times,
            inexact: vec![("a thread spun", times)],
            stable_after: vec![(0, times), (120, 2 * times)],
        };
        let plain = Tally { transitions: vec![("Vote", 2)], ..Tally::default() };
        let mut tally = plain.clone();
        traffic(1).add_to(&mut tally);
        traffic(2).add_to(&mut tally);
        assert_eq!((Traffic::take(&mut tally), &tally), (traffic(3), &plain));
        assert_eq!(Traffic::take(&mut tally), Traffic::default());
    }
}
