//! The frames on the pipes between a supervisor and its workers: one byte for the kind, four for the length,
//! then the content.

use std::io::{self, Read, Write};

/// The kind of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// To a worker: its configuration, then each order.
    Order,
    /// To a worker: end the order.
    Stop,
    /// From a worker: it has started.
    Ready,
    /// From a worker, while it works.
    Progress,
    /// From a worker: the answer.
    Done,
}

const KINDS: [Kind; 5] = [Kind::Order, Kind::Stop, Kind::Ready, Kind::Progress, Kind::Done];

pub(super) fn write_frame(to: &mut impl Write, kind: Kind, content: &[u8]) -> io::Result<()> {
    let length = u32::try_from(content.len()).map_err(io::Error::other)?;
    let mut head = [kind as u8, 0, 0, 0, 0];
    head[1..].copy_from_slice(&length.to_le_bytes());
    to.write_all(&head)?;
    to.write_all(content)?;
    to.flush()
}

pub(super) fn read_frame(from: &mut impl Read) -> io::Result<(Kind, Vec<u8>)> {
    let mut head = [0; 5];
    from.read_exact(&mut head)?;
    let kind = *KINDS.get(usize::from(head[0])).ok_or_else(|| io::Error::other("no frame"))?;
    let length = u32::from_le_bytes([head[1], head[2], head[3], head[4]]);
    let mut content = Vec::new();
    // The length may be damaged, so allocate only as bytes arrive.
    if from.take(u64::from(length)).read_to_end(&mut content)? < length as usize {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok((kind, content))
}
