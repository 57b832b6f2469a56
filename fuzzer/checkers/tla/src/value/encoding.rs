//! Values as bytes: to make digests of them, and to queue them or hand them to another thread.

use super::{Function, MAX_DEPTH, Value, Words};
use rustc_hash::FxHashMap;
use std::rc::Rc;
use xxhash_rust::xxh3::xxh3_128;

/// How many bytes the encoding of one variable may take. Shared parts count each time.
const MAX_BYTES: usize = 1 << 25;
/// After the tag of Booleans: the string that follows is the name of a model value.
const FOREIGN_MODEL: u64 = 2;

/// A value nests deeper than [`MAX_DEPTH`], or has millions of parts.
#[derive(Debug)]
pub(crate) struct TooLarge;

/// Makes digests of values by content. It keeps its buffer.
#[derive(Clone, Default)]
pub(crate) struct Digester {
    /// Longer than the encoding, so that writing a number needs no call and no branch.
    buffer: Vec<u8>,
    length: usize,
}

impl Digester {
    pub(crate) fn digest<'a>(
        &mut self,
        values: impl IntoIterator<Item = &'a Value>,
    ) -> Result<u128, TooLarge> {
        self.length = 0;
        for value in values {
            self.length = self.write(self.length, std::slice::from_ref(value), 0)?;
        }
        Ok(xxh3_128(self.bytes()))
    }

    /// The digest of values that are encoded already.
    pub(crate) fn digest_encoded(&mut self, bytes: &[u8]) -> u128 {
        self.length = self.put(0, bytes);
        xxh3_128(bytes)
    }

    /// The encoding of the last values.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.buffer[..self.length]
    }

    /// Writes at offset `at` and returns the end offset, as `head` and `write` do.
    #[inline(never)]
    fn put(&mut self, at: usize, bytes: &[u8]) -> usize {
        let end = at + bytes.len();
        if self.buffer.len() < end {
            self.buffer.resize(end + end / 2 + 32, 0);
        }
        self.buffer[at..end].copy_from_slice(bytes);
        end
    }

    /// A tag of three bits and a number, in one, three or nine bytes.
    #[inline]
    fn head(&mut self, at: usize, tag: u8, number: u64) -> usize {
        let Ok(short) = u16::try_from(number) else {
            let at = self.put(at, &[tag << 5 | 0x1f]);
            return self.put(at, &number.to_le_bytes());
        };
        let bytes = (u32::from(short) << 8 | u32::from(tag) << 5 | u32::from(short.min(0x1e))).to_le_bytes();
        match self.buffer.get_mut(at..).and_then(<[u8]>::first_chunk_mut) {
            Some(room) => *room = bytes,
            None => _ = self.put(at, &bytes),
        }
        at + if short < 0x1e { 1 } else { 3 }
    }

    fn write(&mut self, mut at: usize, values: &[Value], depth: usize) -> Result<usize, TooLarge> {
        for value in values {
            let (tag, number, parts) = match value {
                Value::Bool(truth) => (1, u64::from(*truth), None),
                Value::Int(number) => (2, number.cast_unsigned(), None),
                Value::Model(text) | Value::Str(text) => {
                    let Some(rank) = text.rank() else {
                        at = self.write_foreign(at, value, text.as_str());
                        continue;
                    };
                    (value.kind(), u64::from(rank), None)
                }
                Value::Set(parts) => (4, parts.len() as u64, Some(parts)),
                Value::Seq(parts) => (5, parts.len() as u64, Some(parts)),
                Value::Fun(Function(parts)) => (6, parts.len() as u64, Some(parts)),
            };
            at = self.head(at, tag, number);
            if let Some(parts) = parts {
                if depth >= MAX_DEPTH || at > MAX_BYTES {
                    return Err(TooLarge);
                }
                at = self.write(at, parts, depth + 1)?;
            }
        }
        Ok(at)
    }

    #[inline(never)]
    fn write_foreign(&mut self, mut at: usize, value: &Value, text: &str) -> usize {
        if matches!(value, Value::Model(_)) {
            at = self.head(at, 1, FOREIGN_MODEL);
        }
        at = self.head(at, 7, text.len() as u64);
        self.put(at, text.as_bytes())
    }
}

/// The tag and the number at the start of an encoding.
#[inline]
fn head(bytes: &mut &[u8]) -> (u8, u64) {
    let first = bytes[0];
    let (number, length) = match first & 0x1f {
        0x1e => (u16::from_le_bytes([bytes[1], bytes[2]]).into(), 3),
        0x1f => (u64::from_le_bytes(*bytes[1..].first_chunk().expect("a whole encoding")), 9),
        small => (small.into(), 1),
    };
    *bytes = &bytes[length..];
    (first >> 5, number)
}

/// Takes the encoding of one value off the start.
#[inline]
fn split_value<'a>(bytes: &mut &'a [u8]) -> &'a [u8] {
    let all = *bytes;
    let mut left = 1;
    while left > 0 {
        left -= 1;
        match head(bytes) {
            (1, FOREIGN_MODEL) => left += 1,
            (4..=6, parts) => left += parts,
            (7, length) => *bytes = &bytes[length as usize..],
            _ => {}
        }
    }
    &all[..all.len() - bytes.len()]
}

/// Decodes the bytes that a [`Digester`] of the same specification has written.
#[derive(Default)]
pub(crate) struct Decoder {
    /// Functions share their domains, which saves memory and makes comparing them quick.
    domains: FxHashMap<Box<[u8]>, Value>,
}

impl Decoder {
    const MAX_DOMAINS: usize = 1 << 12;

    /// Takes one value off the start.
    pub(crate) fn value(&mut self, bytes: &mut &[u8], words: &Words) -> Value {
        match head(bytes) {
            (0, rank) => Value::Model(words.ranked(rank as usize)),
            (1, FOREIGN_MODEL) => match self.value(bytes, words) {
                Value::Str(text) => Value::Model(text),
                _ => unreachable!("a name follows"),
            },
            (1, truth) => Value::Bool(truth == 1),
            (2, number) => Value::Int(number.cast_signed()),
            (3, rank) => Value::Str(words.ranked(rank as usize)),
            (4, count) => Value::Set((0..count as usize).map(|_| self.value(bytes, words)).collect()),
            (5, count) => Value::Seq((0..count as usize).map(|_| self.value(bytes, words)).collect()),
            (6, count) => {
                let part =
                    |place| if place == 0 { self.domain(bytes, words) } else { self.value(bytes, words) };
                Value::Fun(Function((0..count as usize).map(part).collect::<Rc<[_]>>()))
            }
            (_, length) => {
                let (text, rest) = bytes.split_at(length as usize);
                *bytes = rest;
                Value::Str(words.text(&String::from_utf8_lossy(text)))
            }
        }
    }

    fn domain(&mut self, bytes: &mut &[u8], words: &Words) -> Value {
        let encoded = split_value(bytes);
        if let Some(known) = self.domains.get(encoded) {
            return known.clone();
        }
        if self.domains.len() == Self::MAX_DOMAINS {
            self.domains.clear();
        }
        let domain = words.shared(self.value(&mut &*encoded, words));
        self.domains.insert(encoded.into(), domain.clone());
        domain
    }
}
