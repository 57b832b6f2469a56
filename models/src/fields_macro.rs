//! The macro that lists the fields of a view or a state.

/// Implements [`Fields`](crate::Fields) for a struct, showing the listed fields as `Debug` prints them. A
/// nested field such as `node.term` is named `term`. Mark a field that holds node numbers with `as nodes`, so
/// that it [prints their names](crate::AsNodes).
///
/// ```
/// struct Node { term: u64 }
/// struct View { node: Node, vote: Option<u8> }
/// misrule_models::fields!(View { node.term, vote as nodes });
///
/// let mut shown = String::new();
/// let view = View { node: Node { term: 3 }, vote: Some(0) };
/// misrule_models::Fields::fields(&view, &mut |name, value| shown += &format!("{name}={value} "));
/// assert_eq!(shown, "term=3 vote=Some(n1) ");
/// ```
#[macro_export]
macro_rules! fields {
    (@shown $value:expr) => { $value };
    (@shown $value:expr, nodes) => { $crate::AsNodes(&$value) };
    ($view:ident { $($($field:ident).+ $(as $mark:ident)?),+ $(,)? }) => {
        impl $crate::Fields for $view {
            fn fields(&self, visit: &mut dyn FnMut(&str, &dyn ::std::fmt::Display)) {
                $(
                    let name = [$(stringify!($field)),+];
                    let value = &$crate::fields!(@shown self.$($field).+ $(, $mark)?);
                    visit(name[name.len() - 1], &format_args!("{:?}", value));
                )+
            }
        }
    };
}
