//! Lets a type be metadata of LibAFL without a serialized form.
//!
//! LibAFL requires `serde` of all metadata, and compiles about thirty functions for each type nested in it.
//! misrule never saves LibAFL's state, so that would only slow the build.

/// The error for any attempt to serialize or deserialize such metadata.
pub(super) const UNSAVED: &str = "misrule does not save LibAFL's state";

/// Registers a type that has no `serde` of its own.
macro_rules! impl_metadata {
    ($type:ident) => {
        libafl_bolts::impl_serdeany!($type);

        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
                Err(serde::ser::Error::custom($crate::afl::metadata::UNSAVED))
            }
        }

        impl<'de> serde::Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
                Err(serde::de::Error::custom($crate::afl::metadata::UNSAVED))
            }
        }
    };
}
pub(super) use impl_metadata;
