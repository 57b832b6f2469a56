//! A child returns to any image of its memory, and its troubles stay its own.

#![expect(clippy::unwrap_used, reason = "helpers of a test")]

use misrule_interpose::snapshots::{Call, Image, Process, ProcessError, cpu_time, heartbeat, is_inside};
use std::cell::RefCell;
use std::hash::{BuildHasher, DefaultHasher, Hash, Hasher, RandomState};
use std::io::Read;
use std::sync::{Arc, Mutex, OnceLock};

static LATE: OnceLock<Mutex<Vec<u8>>> = OnceLock::new();

thread_local! {
    static LOCAL: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

#[derive(Hash)]
#[repr(align(256))]
struct Aligned(u8);

/// Keeps what it is told in every kind of memory.
struct Keeper {
    older: Arc<Mutex<Vec<u8>>>,
    clones: Vec<Arc<Mutex<Vec<u8>>>>,
    blocks: Vec<(Vec<u8>, Box<Aligned>)>,
}

impl Keeper {
    /// Returns a hash of all that it has.
    fn tell(&mut self, bytes: &[u8]) -> Vec<u8> {
        let late = LATE.get_or_init(Mutex::default);
        for byte in bytes {
            let size = usize::from(*byte).pow(u32::from(byte % 3));
            match byte % 7 {
                0 => self.clones.clear(),
                1 => self.clones.push(Arc::clone(&self.older)),
                2 => self.older.lock().unwrap().extend(vec![*byte; size]),
                3 => late.lock().unwrap().push(*byte),
                4 => LOCAL.with_borrow_mut(|local| local.push(RandomState::new().hash_one(byte) as u8)),
                5 => self.blocks.push((vec![0; size], Box::new(Aligned(*byte)))),
                _ => _ = self.blocks.pop(),
            }
        }
        assert!(self.blocks.iter().all(|(_, block)| (&raw const **block).is_aligned()));
        let mut hash = DefaultHasher::new();
        (Arc::strong_count(&self.older), &*self.older.lock().unwrap(), &*late.lock().unwrap())
            .hash(&mut hash);
        (&self.blocks, LOCAL.with_borrow(Clone::clone)).hash(&mut hash);
        hash.finish().to_le_bytes().to_vec()
    }
}

fn call(
    process: &mut Process,
    from: u64,
    keep: Option<u64>,
    request: &[u8],
) -> Result<Vec<u8>, ProcessError> {
    let call = Call { from: Image(from), is_new_thread: false, keep: keep.map(Image) };
    process.call(call, request, &|| false).map(<[u8]>::to_vec)
}

/// A lock that another test holds at the fork could stall the child, so the servers take none of theirs.
fn start(server: fn(&[u8]) -> Vec<u8>) -> Process {
    Process::start(&|| Box::new(server)).unwrap()
}

#[test]
fn each_image_goes_on_as_its_requests_do_from_the_start() {
    let older = Arc::new(Mutex::new(vec![1, 2, 3]));
    let mut process = Process::start(&|| {
        let mut keeper = Keeper { older: Arc::clone(&older), clones: Vec::new(), blocks: Vec::new() };
        Box::new(move |bytes| keeper.tell(bytes))
    })
    .unwrap();
    let mut rng = fastrand::Rng::with_seed(1);
    let mut held = vec![(0, Vec::new())];
    for name in 1..400 {
        let (from, before) = held[rng.usize(..held.len())].clone();
        let more: Vec<u8> = (0..rng.usize(..20)).map(|_| rng.u8(..)).collect();
        let all = [before, more.clone()].concat();
        let answer = call(&mut process, from, Some(name), &more).unwrap();
        assert_eq!(call(&mut process, 0, None, &all).unwrap(), answer, "image {name}");
        held.push((name, all));
        if held.len() > 20 {
            process.forget(Image(held.remove(rng.usize(1..held.len())).0));
        }
    }
    assert_eq!((Arc::strong_count(&older), older.lock().unwrap().len()), (1, 3), "the parent has changed");
    assert!(LATE.get().is_none() && !is_inside() && !cpu_time().is_zero());

    let with_all = process.bytes();
    held.drain(1..).for_each(|(name, _)| process.forget(Image(name)));
    call(&mut process, 0, None, &[]).unwrap();
    call(&mut process, 0, None, &[]).unwrap();
    assert!(process.bytes() * 4 < with_all, "{} of {with_all} bytes are left", process.bytes());
}

#[test]
fn a_new_thread_has_the_heap_of_its_image_but_not_its_thread_locals() {
    let mut process = Process::start(&|| {
        let mut kept = Vec::new();
        Box::new(move |bytes| {
            kept.extend(bytes);
            LOCAL.with_borrow_mut(|local| local.extend(bytes));
            [kept.clone(), LOCAL.with_borrow(Clone::clone)].concat()
        })
    })
    .unwrap();
    assert_eq!(call(&mut process, 0, Some(1), b"a").unwrap(), b"aa");
    let fresh = Call { from: Image(1), is_new_thread: true, keep: None };
    assert_eq!(process.call(fresh, b"b", &|| false).unwrap(), b"abb");
    assert_eq!(call(&mut process, 1, None, b"c").unwrap(), b"acac");
}

#[test]
fn requests_and_answers_may_be_large() {
    let request: Vec<u8> = (0..3_000_000_u32).map(|at| (at % 251) as u8).collect();
    assert!(call(&mut start(<[u8]>::to_vec), 0, None, &request).unwrap() == request);
}

#[test]
fn what_ends_the_child_is_a_trouble() {
    fn overflow(depth: u64) -> Vec<u8> {
        let frame = std::hint::black_box([depth; 512]);
        if depth == u64::MAX { Vec::new() } else { [overflow(depth + 1), vec![frame[7] as u8]].concat() }
    }
    type Handler = fn(&[u8]) -> Vec<u8>;
    let servers: [(Handler, ProcessError); 6] = [
        (|_| std::hint::black_box(Vec::with_capacity(1 << 31)), ProcessError::Memory),
        (|_| std::process::abort(), ProcessError::Crashed),
        (|_| std::panic::resume_unwind(Box::new(())), ProcessError::Crashed),
        (|_| overflow(0), ProcessError::Crashed),
        (|_| std::thread::scope(|scope| scope.spawn(Vec::new).join().unwrap()), ProcessError::Thread),
        (
            |_| {
                std::iter::repeat(0)
                    .inspect(|_| heartbeat())
                    .skip_while(|it| std::hint::black_box(*it) == 0)
                    .collect()
            },
            ProcessError::Canceled,
        ),
    ];
    for (server, cause) in servers {
        let mut process = start(server);
        let is_canceled = || cause == ProcessError::Canceled;
        let first = Call { from: Image::FIRST, is_new_thread: false, keep: None };
        assert_eq!(process.call(first, &[], &is_canceled), Err(cause.clone()));
        assert!(call(&mut process, 0, None, &[]).is_err());
    }
}

#[test]
#[ignore = "slow"]
fn a_lock_that_was_held_at_the_fork_stalls_only_the_child() {
    static LOCK: Mutex<Vec<u8>> = Mutex::new(Vec::new());
    let held = LOCK.lock().unwrap();
    let mut process = start(|_| LOCK.lock().unwrap().clone());
    drop(held);
    assert_eq!(call(&mut process, 0, None, &[]), Err(ProcessError::Stalled));
}

#[test]
fn the_child_keeps_no_pipe_of_its_parent_open() {
    let (mut reader, writer) = std::io::pipe().unwrap();
    let mut process = start(<[u8]>::to_vec);
    drop(writer);
    assert_eq!(reader.read(&mut [0]).unwrap(), 0);
    assert_eq!(call(&mut process, 0, None, b"alive").unwrap(), b"alive");
}
