//! Names every public item of release 0101add, with the fields, variants and methods of each type. It only has to compile.
//!
//! Patterns are exhaustive wherever a user's may be, so a new field or variant fails here too.

#![allow(dead_code, unused_variables, deprecated, reason = "nothing here runs")]
#![allow(clippy::too_many_lines, reason = "lists")]

/// A struct has these fields.
macro_rules! shape {
    ($type:ty => $($pattern:tt)*) => {
        let _ = |value: &$type| {
            let $($pattern)* = value;
        };
    };
}

/// An enum has these variants.
macro_rules! variants {
    ($type:ty => $path:path: $($name:ident $(($($tuple:tt)*))? $({ $($field:tt)* })?),*) => {{
        use $path as Enum;
        let _ = |value: &$type| match value {
            $(Enum::$name $(($($tuple)*))? $({ $($field)* })? => stringify!($name),)*
        };
    }};
}

/// A type has these methods and constants.
macro_rules! members {
    ($type:ty: $($name:ident)*) => { $(let _ = &<$type>::$name;)* };
}

/// A trait has these methods and types.
macro_rules! of_trait {
    ($bound:path: $($method:ident)*; $($type:ident)*) => {{
        fn check<S: misrule::System, T: $bound>(_: &S) {
            $(let _ = T::$method;)*
            $(let _: Option<T::$type> = None;)*
        }
    }};
}

mod generic;
mod models;
mod others;
mod paths;
mod world;

fn main() {}
