//! Builds the structs of Linux as bytes, by the names of their fields.

/// The bytes of a C struct that is zero but for these integer fields.
macro_rules! bytes_of {
    ($type:ty { $($($field:ident).+: $value:expr),* $(,)? }) => {{
        let mut bytes = vec![0_u8; size_of::<$type>()];
        $(
            let place = &mut bytes[std::mem::offset_of!($type, $($field).+)..];
            $crate::linux::layout::put(place, |whole: &$type| whole.$($field).+, $value);
        )*
        bytes
    }};
}
pub(super) use bytes_of;

/// The accessor only gives the size of the field.
pub(super) fn put<Whole, Field>(place: &mut [u8], _accessor: fn(&Whole) -> Field, value: impl Into<i128>) {
    let size = size_of::<Field>();
    place[..size].copy_from_slice(&value.into().to_le_bytes()[..size]);
}
