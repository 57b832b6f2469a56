//! Copies that reuse memory.

/// Implements `Clone` for a struct so that `clone_from` reuses the memory of each field. A derived `Clone`
/// does not, and a campaign restores snapshots hundreds of thousands of times.
#[doc(hidden)]
#[macro_export]
macro_rules! clone_in_place {
    ($name:ident $(<$parameter:ident>)? { $($field:ident),* $(,)? }) => {
        impl$(<$parameter: Clone>)? Clone for $name$(<$parameter>)? {
            fn clone(&self) -> Self {
                let Self { $($field),* } = self;
                Self { $($field: $field.clone()),* }
            }

            fn clone_from(&mut self, other: &Self) {
                let Self { $($field),* } = other;
                $(self.$field.clone_from($field);)*
            }
        }
    };
}
