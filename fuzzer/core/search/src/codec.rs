//! The binary form of worker frames, journals and checkpoints: postcard, which no other module names.
//!
//! Only the executable that wrote the bytes reads them, so the form may change with any build. Files that
//! people keep are text.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The bytes of a value.
///
/// # Panics
/// If the type has no binary form, such as a sequence of unknown length: a bug of misrule.
pub fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).unwrap_or_else(|error| panic!("cannot encode: {error}"))
}

/// Decodes a value. `None` if the bytes are damaged, or some are left over.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    take(bytes).and_then(|(value, rest)| rest.is_empty().then_some(value))
}

/// The value at the start of `bytes`, and the bytes after it.
///
/// A damaged length asks for no memory, because postcard reserves none for more items than it has bytes left.
pub fn take<T: DeserializeOwned>(bytes: &[u8]) -> Option<(T, &[u8])> {
    postcard::take_from_bytes(bytes).ok()
}

/// A large value that travels with every task. Generic code is compiled into the crate that calls it, and the
/// crates above this one are not optimized. So these values are encoded here, and the others see only bytes.
pub(crate) trait Packed: Sized {
    fn pack(&self) -> Vec<u8>;
    fn unpack(bytes: &[u8]) -> Option<Self>;
}

/// Implements [`Packed`].
macro_rules! impl_packed {
    ($type:ty) => {
        impl $crate::codec::Packed for $type {
            #[inline(never)]
            fn pack(&self) -> Vec<u8> {
                $crate::codec::encode(self)
            }

            #[inline(never)]
            fn unpack(bytes: &[u8]) -> Option<Self> {
                $crate::codec::decode(bytes)
            }
        }
    };
}
pub(crate) use impl_packed;

/// For `#[serde(with = "packed")]` on a field that is [`Packed`].
pub(crate) mod packed {
    use super::Packed;
    use serde::de::{Error, Visitor};
    use serde::{Deserializer, Serializer};
    use std::fmt;
    use std::marker::PhantomData;

    pub(crate) fn serialize<S: Serializer>(value: &impl Packed, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bytes(&value.pack())
    }

    pub(crate) fn deserialize<'de, T: Packed, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
        from.deserialize_bytes(Unpack(PhantomData))
    }

    struct Unpack<T>(PhantomData<T>);

    impl<T: Packed> Visitor<'_> for Unpack<T> {
        type Value = T;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("the bytes of a value")
        }

        fn visit_bytes<E: Error>(self, bytes: &[u8]) -> Result<T, E> {
            T::unpack(bytes).ok_or_else(|| E::custom("the value is damaged"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{decode, encode};
    use misrule_world::Rng;
    use rustc_hash::FxHashMap;

    type Value = (Vec<u64>, Option<String>);

    #[test]
    fn only_whole_values_are_read() {
        for seed in 0..200 {
            let mut rng = Rng::new(seed);
            let numbers = (0..rng.below(9)).map(|_| u64::from(rng.below(300)) << rng.below(56)).collect();
            let value: Value = (numbers, rng.chance(1, 2).then(|| "é".repeat(rng.below(200) as usize)));
            let bytes = encode(&value);
            assert_eq!(decode(&bytes), Some(value));
            assert_eq!(decode::<Value>(&bytes[..rng.below(bytes.len() as u32) as usize]), None);
            assert_eq!(decode::<Value>(&[&bytes[..], &[0]].concat()), None);
        }
    }

    #[test]
    fn a_damaged_length_is_refused_and_reserves_no_memory() {
        for length in [1 << 30, u64::MAX >> 1, u64::MAX] {
            let bytes = encode(&(length, "a few bytes"));
            let allocated = allocation_counter::measure(|| {
                assert_eq!(decode::<String>(&bytes), None);
                assert_eq!(decode::<Vec<u64>>(&bytes), None);
                assert_eq!(decode::<FxHashMap<u8, u64>>(&bytes), None);
            });
            assert!(allocated.bytes_max < 1_000, "{allocated:?}");
        }
    }
}
