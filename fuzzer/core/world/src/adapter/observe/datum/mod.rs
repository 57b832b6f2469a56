//! Values without Rust types: messages, views and arguments as a specification reads them.

mod debug_text;

pub(crate) use debug_text::split_struct;

use misrule_models::{Fields, NodeId};
use std::borrow::Cow;
use std::fmt::{Debug, Display, Write};

/// A string, or the name of a field. A string literal costs no allocation.
pub type Name = Cow<'static, str>;

/// A message, view or argument in a form that converts directly to a TLA+ value.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Datum {
    /// The model value `None`, which differs from every other value.
    None,
    /// `TRUE` or `FALSE`.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// A string.
    Text(Name),
    /// A sequence or a tuple.
    Sequence(Vec<Datum>),
    /// A set, in any order.
    Set(Vec<Datum>),
    /// A function, as its pairs in any order.
    Map(Vec<(Datum, Datum)>),
    /// A record. If several fields have the same name, the first one counts.
    Record(Vec<(Name, Datum)>),
}

impl Datum {
    /// A record.
    pub fn record<N: Into<Name>>(fields: impl IntoIterator<Item = (N, Self)>) -> Self {
        let fields = fields.into_iter();
        // If this is a message, it will get `tag`, `from` and `to`.
        let mut all = Vec::with_capacity(fields.size_hint().0 + 3);
        all.extend(fields.map(|(name, value)| (name.into(), value)));
        Self::Record(all)
    }

    /// A sequence.
    pub fn sequence(items: impl IntoIterator<Item = impl Into<Self>>) -> Self {
        Self::Sequence(items.into_iter().map(Into::into).collect())
    }

    /// A set.
    pub fn set(items: impl IntoIterator<Item = impl Into<Self>>) -> Self {
        Self::Set(items.into_iter().map(Into::into).collect())
    }

    /// A function.
    pub fn map(pairs: impl IntoIterator<Item = (impl Into<Self>, impl Into<Self>)>) -> Self {
        Self::Map(pairs.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }

    /// Converts a value by [parsing](Self::parse) its `Debug` text.
    pub fn debug(value: &(impl Debug + ?Sized)) -> Self {
        Self::of_debug(&value)
    }

    fn of_debug(value: &dyn Debug) -> Self {
        let mut text = String::with_capacity(128);
        // If `Debug` fails, the text so far is all there is.
        let _ = write!(text, "{value:?}");
        Self::parse(&text)
    }

    /// Reads text in the form that `derive(Debug)` prints.
    ///
    /// | text | in TLA+ |
    /// | --- | --- |
    /// | `true`, `-3`, `"a"`, `'a'` | `TRUE`, `-3`, `"a"`, `"a"` |
    /// | `None`, `Some(3)` | the model value `None`, `3` |
    /// | `[1, 2]`, `(1, 2)` | `<<1, 2>>` |
    /// | `{1, 2}` | `{1, 2}` |
    /// | `{1: true}` | `{<<1, TRUE>>}`, since an empty map prints like an empty set |
    /// | `Leader` | `"Leader"` |
    /// | `Vote { term: 3 }` | `[tag \|-> "Vote", term \|-> 3]` |
    /// | `Ack(3)` | `[tag \|-> "Ack", args \|-> <<3>>]` |
    /// | anything else: `1.5`, `n2`, `007`, an integer beyond 64 bits | that text, as a string |
    pub fn parse(text: &str) -> Self {
        debug_text::parse(text)
    }

    /// A record of a view's fields, each [parsed](Self::parse). A field `t1.round` becomes `round` in a
    /// record `t1`.
    pub fn fields(view: &(impl Fields + ?Sized)) -> Self {
        let mut fields = Vec::new();
        let mut text = String::new();
        view.fields(&mut |name, value| add_field(&mut fields, &mut text, name, value));
        Self::Record(fields)
    }

    /// The text in a record's field `tag`.
    pub(crate) fn tag(&self) -> Option<&str> {
        let Self::Record(fields) = self else { return None };
        let (_, Self::Text(tag)) = fields.iter().find(|(name, _)| name == "tag")? else { return None };
        Some(tag)
    }

    /// A message as a specification sees it: always a record with `tag`, `from` and `to`. Its own `from` and
    /// `to` become `from_` and `to_`.
    pub(crate) fn into_message(self, kind: &'static str, from: NodeId, to: NodeId) -> Self {
        let mut fields = match self {
            Self::Record(fields) => fields,
            Self::Text(word) if debug_text::is_identifier(&word) => {
                vec![("tag".into(), Self::Text(word)), ("args".into(), Self::Sequence(Vec::new()))]
            }
            other => vec![("args".into(), Self::Sequence(vec![other]))],
        };
        let mut has_tag = false;
        for (name, _) in &mut fields {
            match &**name {
                "tag" => has_tag = true,
                "from" => *name = "from_".into(),
                "to" => *name = "to_".into(),
                _ => {}
            }
        }
        if !has_tag {
            fields.push(("tag".into(), kind.into()));
        }
        fields.push(("from".into(), Self::Int(i64::from(from) + 1)));
        fields.push(("to".into(), Self::Int(i64::from(to) + 1)));
        Self::Record(fields)
    }
}

/// `text` is a buffer.
fn add_field(fields: &mut Vec<(Name, Datum)>, text: &mut String, name: &str, value: &dyn Display) {
    text.clear();
    let _ = write!(text, "{value}");
    nest(fields, name, Datum::parse(text));
}

/// Adds a field below the records that the parts of its name stand for.
fn nest(mut fields: &mut Vec<(Name, Datum)>, mut name: &str, value: Datum) {
    for _ in 0..debug_text::DEPTH_MAX {
        let Some((outer, inner)) = name.split_once('.') else { break };
        let at = fields.iter().position(|(known, _)| known == outer).unwrap_or_else(|| {
            fields.push((outer.to_owned().into(), Datum::Record(Vec::new())));
            fields.len() - 1
        });
        if !matches!(fields[at].1, Datum::Record(_)) {
            break;
        }
        let Datum::Record(below) = &mut fields[at].1 else { unreachable!("matched above") };
        fields = below;
        name = inner;
    }
    fields.push((name.to_owned().into(), value));
}

macro_rules! from_integers {
    ($($integer:ty)+) => {$(
        impl From<$integer> for Datum {
            /// An integer that does not fit into `i64` becomes the string of its digits.
            #[inline]
            #[allow(
                clippy::unnecessary_fallible_conversions,
                clippy::useless_conversion,
                reason = "one body for all widths"
            )]
            fn from(value: $integer) -> Self {
                i64::try_from(value).map_or_else(|_| value.to_string().into(), Self::Int)
            }
        }
    )+};
}

from_integers!(u8 u16 u32 u64 u128 usize i8 i16 i32 i64 i128 isize);

impl From<bool> for Datum {
    #[inline]
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<&'static str> for Datum {
    #[inline]
    fn from(text: &'static str) -> Self {
        Self::Text(text.into())
    }
}

impl From<String> for Datum {
    fn from(text: String) -> Self {
        Self::Text(text.into())
    }
}

impl<T: Into<Self>> From<Option<T>> for Datum {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::None, Into::into)
    }
}

impl<T: Into<Self>> From<Vec<T>> for Datum {
    fn from(items: Vec<T>) -> Self {
        Self::sequence(items)
    }
}
