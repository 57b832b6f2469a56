//! The listing of a server's disk.

#![cfg(target_os = "linux")]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use misrule_kernel::files::{FileType, Follow, Listed, Location, Lookup, Mode, Shared, list_disk};
use misrule_kernel::{Errno, Hooks, Machine, Setup, State};
use misrule_world::{
    BootError, Checker, Choice, Context, Contract, Fields, Input, Keep, Report, Run, Seen, System,
    Vocabulary, Watch, World,
};
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone, Default)]
struct Nothing;

impl Hooks for Nothing {
    fn polls(&self, _: Option<Duration>) {}
    fn on_thread(&self, _: &mut dyn FnMut()) {}
}

impl Fields for Nothing {
    fn fields(&self, _: &mut dyn FnMut(&str, &dyn Display)) {}
}

impl Checker<Writer> for Nothing {
    fn reset(&mut self, _: &Seen<'_, Writer>, _: &mut Report) {}
    fn after(&mut self, _: &Seen<'_, Writer>, _: &mut Report) {}
}

/// A node that fills its disk when it starts.
struct Writer(Vocabulary);

impl System for Writer {
    type Node = ();
    type Message = ();
    type View = Nothing;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<(), BootError> {
        let shared = Arc::new(Shared::none());
        let setup = Setup {
            me: 0,
            nodes: 1,
            hides_crashes: true,
            disk: cx.disk(),
            shared,
            seed: 1,
            now: Duration::ZERO,
        };
        Machine::new(setup, Box::new(Nothing)).with(fill).unwrap();
        Ok(())
    }

    fn handle(&self, (): &mut (), _: Input<()>, _: &mut Context<()>) {}

    fn view(&self, (): &(), _: &mut Nothing) {}

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

fn fill(state: &mut State) -> Result<(), Errno> {
    state.serve_processes();
    state.set_calendar(|| Duration::from_nanos(7));
    let [data, link, shared]: [Location; 3] = ["/tmp/a b", "/var/tmp/link", "/dev/shm/x"].map(|path| {
        let Ok(Lookup::Inside(found)) = state.locate(None, path.as_bytes(), Follow::Never) else {
            panic!("{path}")
        };
        found
    });
    state.make_at(&link, FileType::Link, 0o777, b"target")?;
    state.make_at(&shared, FileType::Regular, 0o600, &[])?;
    let file = state.open_at(&data, Mode { writes: true, creates: true, ..Mode::default() }, 0o640)?;
    state.write(file, b"synced", Some(8_192))?;
    state.sync_all()?;
    state.write(file, b"lost", Some(0)).map(drop)
}

fn line(Listed { path, attributes, target, content, .. }: Listed) -> String {
    let data: Vec<_> =
        content.iter().flat_map(|it| it.data(0)).map(|(at, bytes)| at..at + bytes.len()).collect();
    format!("{} {:o} {} {target:?} {data:?}", path.display(), attributes.mode, attributes.modified)
}

#[test]
fn a_listing_has_what_a_node_sees_or_will_find_after_its_crash() {
    let writer = Writer(Vocabulary { nodes: 1, ..Vocabulary::default() });
    let mut world = World::new(writer, Nothing, Contract::default().overridden("ordered").unwrap());
    let mut report = Report::default();
    world.reset(1, Watch::default(), &mut report);
    for data in ["0..4096, 8192..8198", "8192..8198"] {
        let expected = [
            "/tmp 41777 0 None []",
            &format!("/tmp/a b 100640 7 None [{data}]"),
            "/var 41777 0 None []",
            "/var/tmp 41777 0 None []",
            "/var/tmp/link 120777 7 Some(\"target\") []",
        ];
        assert_eq!(list_disk(&world.stored_files(0)).into_iter().map(line).collect::<Vec<_>>(), expected);
        world.step(Choice::Crash { node: 0, keep: Keep::prefix(0) }, &mut report);
    }
}
