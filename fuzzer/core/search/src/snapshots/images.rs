//! Snapshots of any target: images of the memory of another process, which runs `image_process`.

use super::cache::{Backend, Cache, Miss, Saved};
use super::image_process::{BranchResult, Handler, Request};
use super::{Branch, SnapshotCounts, TaskContext};
use crate::campaign::Campaign;
use crate::codec::{decode, encode};
use crate::counts::Counts;
use crate::driver::PathSection;
use misrule_engine::Combination;
use misrule_interpose::snapshots::{Call, Image, Process, ProcessError};
use misrule_world::{Choice, cancel};
use serde::de::DeserializeOwned;
use std::borrow::Cow;

/// The maximum number of cached images of freshly opened worlds.
const OPENED_MAX: usize = 16;

pub(super) struct Images {
    cache: Cache<Image>,
    client: Client,
}

struct Client {
    process: Process,
    bytes_max: u64,
    /// The ID of the newest image.
    last_id: u64,
    /// Images of freshly opened worlds, the most recently used last.
    opened: Vec<(Combination, Image)>,
}

impl Images {
    pub(super) fn start(campaign: &Campaign<'_>, bytes_max: u64) -> Result<Self, ProcessError> {
        let process = Process::start(&|| {
            let mut handler = Handler::new(campaign);
            Box::new(move |request| handler.answer(request))
        })?;
        Ok(Self {
            cache: Cache::default(),
            client: Client { process, bytes_max, last_id: Image::FIRST.0, opened: Vec::new() },
        })
    }

    /// Runs a branch, and returns its counts.
    pub(super) fn run(
        &mut self,
        branch: &Branch<'_>,
        task: &mut TaskContext<'_>,
        counts: &mut SnapshotCounts,
    ) -> Result<Counts, Miss> {
        let client = &mut self.client;
        let Saved { state, path } =
            self.cache.origin(branch, &mut ImageBackend { client, branch }, counts)?;
        let recoveries = task.recoveries.clone();
        let request =
            Request::Branch { recipe: Cow::Borrowed(branch.recipe), until: branch.until, recoveries };
        let result: BranchResult =
            client.call(Call { from: state, is_new_thread: false, keep: None }, &request)?;
        counts.bytes_max = counts.bytes_max.max(client.process.bytes());
        let observed = &mut *task.observed;
        observed.before = path;
        observed.execution = result.execution;
        observed.keys = result.keys;
        observed.steps = result.steps;
        *task.recoveries = result.recoveries;
        Ok(result.counts)
    }
}

impl Client {
    fn call<T: DeserializeOwned>(&mut self, call: Call, request: &Request<'_>) -> Result<T, ProcessError> {
        decode(self.process.call(call, &encode(request), &cancel::requested)?).ok_or(ProcessError::Crashed)
    }

    /// Sends a request, and keeps an image of the resulting state unless the answer is `None`.
    fn keep<T: DeserializeOwned>(
        &mut self,
        from: Image,
        is_new_thread: bool,
        request: &Request<'_>,
    ) -> Result<(Image, T), Miss> {
        self.last_id += 1;
        let image = Image(self.last_id);
        let Some(answer) = self.call(Call { from, is_new_thread, keep: Some(image) }, request)? else {
            self.process.forget(image);
            return Err(Miss::Diverged);
        };
        Ok((image, answer))
    }

    fn opened(&mut self, combination: Combination) -> Result<Image, Miss> {
        let image = match self.opened.iter().position(|(known, _)| *known == combination) {
            Some(at) => self.opened.remove(at).1,
            None => self.keep::<()>(Image::FIRST, false, &Request::Open(combination))?.0,
        };
        self.opened.push((combination, image));
        if self.opened.len() > OPENED_MAX {
            self.process.forget(self.opened.remove(0).1);
        }
        Ok(image)
    }
}

struct ImageBackend<'a> {
    client: &'a mut Client,
    branch: &'a Branch<'a>,
}

impl Backend for ImageBackend<'_> {
    type State = Image;

    fn make(
        &mut self,
        from: Option<Image>,
        sections: Vec<PathSection<'_>>,
    ) -> Result<(Image, Vec<Choice>), Miss> {
        let Branch { recipe, mode, .. } = *self.branch;
        let sections = sections
            .into_iter()
            .map(|section| (Cow::Borrowed(section.recipe), section.until, section.has_begun))
            .collect();
        let request = Request::Replay { reset: from.is_none().then_some((mode.seed, mode.watch)), sections };
        let image = from.map_or_else(|| self.client.opened(recipe.combination), Ok)?;
        // An execution starts on a new thread, as in a replay, so it does not see thread-locals that were set
        // while opening the world.
        self.client.keep(image, from.is_none(), &request)
    }

    fn is_full(&self) -> bool {
        self.client.process.bytes() > self.client.bytes_max
    }

    fn forget(&mut self, image: Image) {
        self.client.process.forget(image);
    }
}
