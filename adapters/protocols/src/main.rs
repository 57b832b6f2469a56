//! misrule with targets on published CRDT, gossip and membership crates.

mod broadcast;
mod crdt_map;
mod gossip;
mod swim;
mod yrs_text;

fn main() -> std::process::ExitCode {
    misrule::main(vec![
        crdt_map::target(),
        swim::target(),
        gossip::target(),
        broadcast::target(),
        yrs_text::target(),
    ])
}
