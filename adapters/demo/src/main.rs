//! misrule with the target `omnipaxos` alone. It builds much faster than the binary with all targets.

fn main() -> std::process::ExitCode {
    misrule::main(vec![misrule_omnipaxos::omnipaxos()])
}
