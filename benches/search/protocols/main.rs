//! The targets of `adapters/protocols`, each with a setting `undo` that picks a bug. undone.py builds it.

#[path = "../../../adapters/protocols/src/broadcast/mod.rs"]
mod broadcast;
#[path = "../../../adapters/protocols/src/crdt_map.rs"]
mod crdt_map;
#[path = "../../../adapters/protocols/src/gossip/mod.rs"]
mod gossip;
#[path = "../test/setting.rs"]
mod setting;
#[path = "../../../adapters/protocols/src/swim.rs"]
mod swim;
#[path = "../../../adapters/protocols/src/yrs_text.rs"]
mod yrs_text;

use setting::with_bugs;

fn main() -> std::process::ExitCode {
    misrule_host::build::stamp(env!("UNDONE_COMMIT"));
    misrule::main(vec![
        with_bugs(crdt_map::target(), crdts::BUGS, crdts::undo),
        with_bugs(swim::target(), foca::BUGS, foca::undo),
        with_bugs(gossip::target(), iroh_gossip::BUGS, iroh_gossip::undo),
        with_bugs(broadcast::target(), plumtree::BUGS, plumtree::undo),
        with_bugs(yrs_text::target(), yrs::BUGS, yrs::undo),
    ])
}
