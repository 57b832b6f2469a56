//! Starts nodes, each with a folder and a home directory of its own.

#![allow(clippy::zero_sized_map_values, reason = "an image is empty only on systems without a tracer")]

use crate::clock::Clock;
use crate::process::{Process, Race, TimeSlice};
use crate::settings::{self, NODES_MAX};
use misrule_launch::{Guard, Home, Program, unwritable, wants_sources};
use misrule_tracer::{Identity, Image};
use misrule_world::{NodeId, Settings, SetupError, mix};
use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::process::CommandExt;

/// Starts the nodes of a run.
pub(crate) struct Launcher {
    /// How often each node has started again in this execution.
    restarts: RefCell<BTreeMap<NodeId, u32>>,
    slice: TimeSlice,
    program: Program,
    variables: Vec<(String, String)>,
    home: Home,
    /// The fields of the identity that are the same for all starts.
    identity: Identity,
    /// Each node as it was after its last `init`. `None` if nodes are not copied.
    images: RefCell<Option<BTreeMap<NodeId, Image>>>,
    /// Dropped last, when no process is left.
    guard: OnceCell<Guard>,
}

impl Launcher {
    pub(crate) fn new(settings: &Settings) -> Result<Self, SetupError> {
        let lists_calls = settings.word("calls") == "log";
        let mut home = Home::new(settings.word("home")).map_err(|why| SetupError::of_setting("home", why))?;
        let variables = settings::variables(settings.word("env"))?;
        home.share_paths_in(settings.word("node"));
        for (_, value) in &variables {
            home.share_paths_in(value);
        }
        Ok(Self {
            restarts: RefCell::default(),
            slice: TimeSlice::default(),
            program: settings::program(settings.word("node"))?,
            variables,
            home,
            identity: Identity {
                lists_calls,
                lists_sources: wants_sources(),
                // With total availability each request has a deadline, and a node may measure time by
                // counting its sleeps.
                polls_steadily: settings.word("availability") == "total",
                ..Identity::default()
            },
            images: RefCell::new((settings.word("start") == "copy").then(BTreeMap::new)),
            guard: OnceCell::new(),
        })
    }

    /// Starts a process for the node: in its old folder after a restart, otherwise in an empty one. `seed` is
    /// the execution's seed, and `init` the first line that the node will get.
    pub(crate) fn start(
        &self,
        node: NodeId,
        again: bool,
        clock: &Clock,
        seed: u64,
        init: &str,
    ) -> io::Result<Process> {
        if self.guard.get().is_none() {
            _ = self.guard.set(Guard::start()?);
            self.resolve_shim(clock)?;
        }
        let mut restarts = self.restarts.borrow_mut();
        let restarts = restarts.entry(node).or_default();
        *restarts = if again { *restarts + 1 } else { 0 };
        let number = u32::from(mix(seed) as u16) + *restarts * NODES_MAX + u32::from(node);
        let identity = Identity { seed: mix(seed ^ mix(number.into())), number, ..self.identity };
        if let (false, Some(images), Clock::Simulated(simulated)) =
            (again, &mut *self.images.borrow_mut(), clock)
        {
            // No node has changed a file, so its folders are still empty.
            match images.get(&node).and_then(|image| image.start(simulated, identity, init.as_bytes())) {
                Some(copy) => return Ok(Process::of(copy, clock, &self.slice)),
                None => _ = images.remove(&node),
            }
        }
        self.spawn(node, again, clock, identity)
    }

    /// Saves an image of a node that has handled its first line. Later executions with the same seed start
    /// from the image.
    pub(crate) fn save_image(&self, node: NodeId, process: &mut Process) {
        if let Some(images) = &mut *self.images.borrow_mut() {
            images.extend(process.image().map(|image| (node, image)));
        }
    }

    /// Discards all images for good once a node has changed a file: a real start might read or remove that
    /// file.
    pub(crate) fn invalidate_images(&self, process: &Process) {
        if process.has_side_effects() {
            self.images.take();
        }
    }

    fn spawn(&self, node: NodeId, again: bool, clock: &Clock, identity: Identity) -> io::Result<Process> {
        let guard = self.guard.get().ok_or_else(|| io::Error::other("no folder for nodes"))?;
        // Programs name temporary files after their process ID, and a replay has the same.
        let temporary = guard.folder("tmp");
        let folder = guard.folder(&node.to_string());
        for (folder, is_kept) in [(&folder, again), (&temporary, again || node > 0)] {
            if !is_kept {
                // The guard removes any leftovers.
                _ = fs::remove_dir_all(folder);
            }
            fs::create_dir_all(folder).map_err(|error| unwritable(folder, &error))?;
        }
        let home = guard.folder(&format!("home-{node}"));
        if !again {
            _ = fs::remove_dir_all(&home);
        }
        let mut command = self.program.command(clock.is_simulated());
        self.home.give(&mut command, &home).map_err(|error| unwritable(&home, &error))?;
        command
            .current_dir(folder)
            .env("TMPDIR", temporary)
            .envs(self.variables.iter().cloned())
            .process_group(guard.group().as_raw_nonzero().get());
        Process::start(command, clock, identity, &self.slice).map_err(|error| {
            io::Error::new(error.kind(), format!("`{}` cannot be started: {error}", self.program))
        })
    }

    /// Runs a shim once before all executions. Otherwise the first execution would get different random bytes
    /// and IDs than its replay.
    fn resolve_shim(&self, clock: &Clock) -> io::Result<()> {
        if self.program.is_shim() {
            let mut process =
                self.spawn(0, false, &Clock::new(clock.is_simulated(), 0)?, Identity::default())?;
            if process.send_input("", Race::default()).is_ok() {
                self.program.resolve_shim(process.id());
            }
        }
        Ok(())
    }

    /// Checks that nodes can still write to their folders.
    pub(crate) fn probe(&self) -> io::Result<()> {
        self.guard.get().map_or(Ok(()), Guard::probe)
    }
}
