//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod raft_allocation;
mod raft_following;
mod raft_naive;
mod sequence_paxos;
mod sequence_paxos_following;
mod sequence_paxos_naive;
mod two_phase_commit_naive;
