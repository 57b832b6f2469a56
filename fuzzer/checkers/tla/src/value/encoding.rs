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
pub(crate) struct Digester(Vec<u8>);

impl Digester {
    pub(crate) fn digest<'a>(
        &mut self,
        values: impl IntoIterator<Item = &'a Value>,
    ) -> Result<u128, TooLarge> {
        self.0.clear();
        values.into_iter().try_for_each(|value| self.write(value, 0))?;
        Ok(xxh3_128(&self.0))
    }

    /// The encoding of the last values.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// A tag of three bits and a number. Most take one byte.
    #[inline]
    fn head(&mut self, tag: u8, number: u64) {
        if number < 30 {
            self.0.push(tag << 5 | number as u8);
        } else if let Ok(number) = u16::try_from(number) {
            let [low, high] = number.to_le_bytes();
            self.0.extend_from_slice(&[tag << 5 | 0x1e, low, high]);
        } else {
            self.0.push(tag << 5 | 0x1f);
            self.0.extend_from_slice(&number.to_le_bytes());
        }
    }

    #[inline]
    fn write(&mut self, value: &Value, depth: usize) -> Result<(), TooLarge> {
        match value {
            Value::Bool(truth) => self.head(1, u64::from(*truth)),
            Value::Int(number) => self.head(2, number.cast_unsigned()),
            Value::Model(text) | Value::Str(text) => {
                if let Some(rank) = text.rank() {
                    self.head(value.kind(), u64::from(rank));
                } else {
                    if matches!(value, Value::Model(_)) {
                        self.head(1, FOREIGN_MODEL);
                    }
                    self.head(7, text.as_str().len() as u64);
                    self.0.extend_from_slice(text.as_str().as_bytes());
                }
            }
            Value::Set(parts) => return self.write_parts(4, parts, depth),
            Value::Seq(parts) => return self.write_parts(5, parts, depth),
            Value::Fun(function) => return self.write_parts(6, &function.0, depth),
        }
        Ok(())
    }

    fn write_parts(&mut self, tag: u8, parts: &[Value], depth: usize) -> Result<(), TooLarge> {
        if depth >= MAX_DEPTH || self.0.len() > MAX_BYTES {
            return Err(TooLarge);
        }
        self.head(tag, parts.len() as u64);
        parts.iter().try_for_each(|part| self.write(part, depth + 1))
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

/// Reads what a [`Digester`] of the same specification has written.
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
        let domain = self.value(&mut &*encoded, words);
        self.domains.insert(encoded.into(), domain.clone());
        domain
    }
}
