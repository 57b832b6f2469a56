//! The protocol between parent and child.

use crate::snapshots::{Call, Image};
use libc::c_int;
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicPtr, AtomicU64};

const WORD: usize = size_of::<u64>();
/// A damaged length must not ask for more memory than this.
const FRAME_MAX: usize = 1 << 30;

/// What the child counts, in memory that the parent reads at any time.
pub(super) struct Counters {
    /// Calls of `heartbeat`.
    pub(super) heartbeats: AtomicU64,
    /// In nanoseconds.
    pub(super) cpu_time: AtomicU64,
    /// The size of all images.
    pub(super) bytes: AtomicU64,
    /// Only the child uses it.
    pub(super) spare_stack: AtomicPtr<libc::c_void>,
}

/// Why a child exits. The codes are unlikely to be those of a handler that exits by itself.
#[derive(Clone, Copy)]
pub(super) enum ExitReason {
    Crashed = 201,
    System,
    Allocator,
    Thread,
    Memory,
}

impl ExitReason {
    pub(super) fn of(code: c_int) -> Option<Self> {
        [Self::Crashed, Self::System, Self::Allocator, Self::Thread, Self::Memory]
            .into_iter()
            .find(|it| *it as c_int == code)
    }

    pub(super) fn exit(self) -> ! {
        // SAFETY: it runs no code of the program.
        unsafe { libc::_exit(self as c_int) }
    }
}

/// A request, with the images to restore, keep and drop.
pub(super) struct Envelope<'a> {
    pub(super) call: Call,
    pub(super) forgotten: Vec<Image>,
    pub(super) request: &'a [u8],
}

impl<'a> Envelope<'a> {
    pub(super) fn encode(&self) -> Vec<u8> {
        let Call { from, is_new_thread, keep } = self.call;
        debug_assert!(keep != Some(Image::FIRST), "the first image is never replaced");
        let head =
            [from.0, is_new_thread.into(), keep.unwrap_or(Image::FIRST).0, self.forgotten.len() as u64];
        let words = head.into_iter().chain(self.forgotten.iter().map(|image| image.0));
        let mut bytes: Vec<u8> = words.flat_map(u64::to_ne_bytes).collect();
        bytes.extend_from_slice(self.request);
        bytes
    }

    pub(super) fn decode(mut bytes: &'a [u8]) -> Option<Self> {
        let mut word = || {
            let (word, rest) = bytes.split_first_chunk()?;
            bytes = rest;
            Some(u64::from_ne_bytes(*word))
        };
        let from = Image(word()?);
        let is_new_thread = word()? != 0;
        let keep = Some(Image(word()?)).filter(|image| *image != Image::FIRST);
        let forgotten = (0..word()?).map(|_| word().map(Image)).collect::<Option<_>>()?;
        Some(Self { call: Call { from, is_new_thread, keep }, forgotten, request: bytes })
    }
}

/// One end of the socket. The two ends take turns, so at most one frame is under way.
pub(super) struct Frames {
    socket: UnixStream,
    /// The length of a frame, and then its bytes.
    buffer: Vec<u8>,
    filled: usize,
}

impl Frames {
    pub(super) fn new(socket: UnixStream) -> Self {
        Self { socket, buffer: vec![0; 1 << 16], filled: 0 }
    }

    /// Sends a frame, and forgets the one that was received.
    pub(super) fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.filled = 0;
        self.socket.write_all(&[&(bytes.len() as u64).to_ne_bytes(), bytes].concat())
    }

    /// Reads the next frame. After a timeout, another call continues.
    pub(super) fn receive(&mut self) -> io::Result<()> {
        loop {
            let length =
                self.buffer[..self.filled].first_chunk().map(|word| u64::from_ne_bytes(*word) as usize);
            match length {
                Some(FRAME_MAX..) => return Err(ErrorKind::InvalidData.into()),
                Some(length) if self.filled >= WORD + length => return Ok(()),
                Some(length) if self.buffer.len() < WORD + length => self.buffer.resize(WORD + length, 0),
                _ => {}
            }
            match self.socket.read(&mut self.buffer[self.filled..])? {
                0 => return Err(ErrorKind::UnexpectedEof.into()),
                count => self.filled += count,
            }
        }
    }

    /// The frame that [`receive`](Self::receive) has read.
    pub(super) fn received(&self) -> &[u8] {
        &self.buffer[WORD..self.filled]
    }
}
