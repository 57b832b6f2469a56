//! Finds where tokio keeps its seed and its queues.

use super::local::{self, Local};
use super::{Closure, Runtime, Task, pick_task, untested_tokio};
use crate::memory::{Memory, WORD};
use crate::{IS_ACTIVE, on_scratch_thread, outside};
use std::collections::VecDeque;
use std::mem::MaybeUninit;
use std::sync::{Arc, Barrier, Mutex, OnceLock};
use tokio::runtime::Builder;
use tokio::task::JoinHandle;

/// How many tasks are put in a queue in order to recognize it.
const ENTRIES: usize = 5;
/// How far past a pointer's target to search for a queue, in words.
const REACH: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    /// The offset of the generator in a `Builder`.
    seed: usize,
    pub(super) tasks: Path,
    pub(super) closures: Path,
}

impl Layout {
    pub(super) fn seed(self, builder: &mut Builder, seed: u64) {
        // SAFETY: these bytes of every builder are the two `u32` of its generator, which may hold anything.
        unsafe { std::ptr::from_mut(builder).byte_add(self.seed).cast::<u64>().write_unaligned(seed | 1) };
    }
}

/// The offset of a pointer in a `LocalRuntime`, and that of a queue behind the pointer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Path {
    pub(super) pointer: usize,
    pub(super) offset: usize,
}

pub(super) fn found() -> Option<Layout> {
    static FOUND: OnceLock<Option<Layout>> = OnceLock::new();
    outside(|| {
        *FOUND.get_or_init(|| {
            if IS_ACTIVE && untested_tokio().is_none() { on_scratch_thread(find)? } else { None }
        })
    })
}

fn find() -> Option<Layout> {
    let memory = Memory::open()?;
    let once = || Some(Layout { seed: memory.seed()?, tasks: memory.tasks()?, closures: memory.closures()? });
    let layout = once().filter(|layout| once() == Some(*layout))?;
    let first = tried(layout, 2)?;
    let again = tried(layout, 2)?;
    let other = tried(layout, 4)?;
    let seed_works = first == again && first.draws != other.draws;
    let swap_works = first.order == [2, 1, 0];
    (seed_works && swap_works).then_some(layout)
}

/// What a runtime has done with a guessed layout.
#[derive(PartialEq, Eq)]
struct Trial {
    draws: [u32; 4],
    /// The order in which three tasks ran, after the last was picked to run first.
    order: Vec<usize>,
}

fn tried(layout: Layout, seed: u64) -> Option<Trial> {
    let runtime = Runtime::with_layout(Some(layout), Builder::new_current_thread(), seed).ok()?;
    let order = Arc::new(Mutex::new(Vec::new()));
    let draws = runtime.block_on(async {
        let tasks = [0, 1, 2].map(|number| {
            let order = Arc::clone(&order);
            tokio::spawn(async move { order.lock().map(|mut order| order.push(number)).is_ok() })
        });
        pick_task(|count| count - 1);
        for task in tasks {
            task.await.ok()?;
        }
        Some([u32::MAX; 4].map(tokio::macros::support::thread_rng_n))
    })?;
    let order = order.lock().ok()?.clone();
    Some(Trial { draws, order })
}

impl Memory {
    /// Building a runtime draws from the builder's generator, and changes nothing else in it.
    fn seed(&self) -> Option<usize> {
        let mut builder = Builder::new_current_thread();
        let mut changed = Vec::new();
        for _ in 0..4 {
            let bytes = |builder: &Builder| self.of(builder).into_iter().flat_map(usize::to_ne_bytes);
            let before = bytes(&builder);
            local::build(&mut builder).ok()?;
            changed.extend(
                before
                    .zip(bytes(&builder))
                    .enumerate()
                    .filter(|(_, (old, new))| old != new)
                    .map(|(at, _)| at),
            );
        }
        let first = *changed.iter().min()?;
        let last = *changed.iter().max()?;
        (last - first + 1 == size_of::<u64>()).then_some(first)
    }

    fn tasks(&self) -> Option<Path> {
        let runtime = local::build(&mut Builder::new_current_thread()).ok()?;
        // Read before `block_on`, which takes the pointer out of the runtime.
        let pointers = self.of::<Local>(&runtime);
        runtime.block_on(async {
            self.queue::<{ size_of::<Task>() / WORD }>(
                &pointers,
                &[(); ENTRIES].map(|()| tokio::spawn(async {})),
            )
        })
    }

    fn closures(&self) -> Option<Path> {
        let searched = Arc::new(Barrier::new(2));
        let waits = Arc::clone(&searched);
        let mut builder = Builder::new_current_thread();
        builder.max_blocking_threads(1).on_thread_start(move || _ = waits.wait());
        let runtime = local::build(&mut builder).ok()?;
        let path = self.queue::<{ size_of::<Closure>() / WORD }>(
            &self.of(&runtime),
            &[(); ENTRIES].map(|()| runtime.handle().spawn_blocking(|| ())),
        );
        searched.wait();
        path
    }

    /// The `VecDeque` that holds exactly these tasks, behind the nearest of the pointers.
    fn queue<const WIDTH: usize>(&self, pointers: &[usize], tasks: &[JoinHandle<()>]) -> Option<Path> {
        // A `VecDeque` with known contents shows which word holds which field.
        let mut own = VecDeque::with_capacity(2 * ENTRIES);
        own.extend([[MaybeUninit::<usize>::uninit(); WIDTH]; ENTRIES]);
        let words = self.of(&own);
        let position = |value: usize| words.iter().position(|word| *word == value);
        let len = position(ENTRIES)?;
        let head = position(0)?;
        let buffer = position(own.as_slices().0.as_ptr().addr())?;
        let capacity = position(own.capacity())?;
        let holds_tasks = |buffer: usize| {
            let entries = self.words(buffer, ENTRIES * WIDTH);
            let holds =
                |(entry, task): (&[usize], _)| self.of(task).first().is_some_and(|task| entry.contains(task));
            entries.len() == ENTRIES * WIDTH && entries.chunks(WIDTH).zip(tasks).all(holds)
        };
        let is_queue = |it: &[usize]| {
            it[len] == ENTRIES && it[head] == 0 && it[capacity] >= ENTRIES && holds_tasks(it[buffer])
        };
        let paths = pointers.iter().enumerate().filter_map(|(at, pointer)| {
            let offset = self.words(*pointer, REACH).windows(words.len()).position(is_queue)?;
            Some(Path { pointer: at * WORD, offset: offset * WORD })
        });
        paths.min_by_key(|path| path.offset)
    }
}
