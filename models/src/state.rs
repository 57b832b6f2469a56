//! How states name their nodes and show their fields. Models, lenses and views of real nodes all use this.

use std::fmt::Display;

/// A node's index in its cluster, counted from 0. Reports count from 1.
pub type NodeId = u8;

/// A value that can be shown field by field: states of models, views of nodes.
pub trait Fields {
    /// Calls `visit` with the name and value of each field, always in the same order. Values must not
    /// contain floats, addresses or anything else that differs between two runs.
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display));
}

/// Implements [`Fields`] for a struct, showing the listed fields as `Debug` prints them. A nested field such
/// as `node.term` is named `term`.
///
/// ```
/// struct Node { term: u64 }
/// struct View { node: Node, leads: bool }
/// misrule_models::fields!(View { node.term, leads });
///
/// let mut shown = String::new();
/// let view = View { node: Node { term: 3 }, leads: true };
/// misrule_models::Fields::fields(&view, &mut |name, value| shown += &format!("{name}={value} "));
/// assert_eq!(shown, "term=3 leads=true ");
/// ```
#[macro_export]
macro_rules! fields {
    ($view:ident { $($($field:ident).+),+ $(,)? }) => {
        impl $crate::Fields for $view {
            fn fields(&self, visit: &mut dyn FnMut(&str, &dyn ::std::fmt::Display)) {
                $(
                    let name = [$(stringify!($field)),+];
                    visit(name[name.len() - 1], &format_args!("{:?}", self.$($field).+));
                )+
            }
        }
    };
}
