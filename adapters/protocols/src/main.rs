//! misrule with targets on published CRDT, gossip and membership crates.

mod gossip;
mod yrs_text;

fn main() -> std::process::ExitCode {
    misrule::main(vec![gossip::target(), yrs_text::target()])
}
