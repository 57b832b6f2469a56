//! Learns the structure of a type from what its `Deserialize` asks for.

use super::fields::{BELOW, PEER};
use super::{Case, Field, Shape, Style};
use serde::de::value::{Error, MapDeserializer, SeqDeserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, IntoDeserializer, VariantAccess,
    Visitor,
};

/// A type that nests deeper is taken to be recursive.
const DEPTH_MAX: u32 = 12;

/// How many values a number has, and the longest list. A request gets the first pair with which it fits.
const RANGES: [(u32, usize); 6] = [(256, 4), (64, 4), (16, 3), (8, 3), (4, 2), (2, 1)];

/// The name and the shape of each variant of the enum `R`.
pub(crate) fn operations_of<R: DeserializeOwned>() -> Result<Vec<(&'static str, Shape)>, String> {
    let mut found = Type::default();
    // Each pass enters one variant of each enum.
    while !found.is_complete() {
        let before = found.clone();
        R::deserialize(Probe { found: &mut found, depth: 0 }).map_err(|error| error.to_string())?;
        if found == before {
            return Err("its `Deserialize` does not read all of its fields, or it has aliases".to_owned());
        }
    }
    if found.style != Some(Style::Enum) {
        return Err("it is not an enum with a variant for each operation".to_owned());
    }
    let operation = |variant: &Type| {
        let shape = RANGES.iter().find_map(|(numbers, length)| variant.shape(*numbers, *length));
        let name = variant.name;
        Ok((name, shape.ok_or_else(|| format!("`{name}` has over 4 billion values; use smaller fields"))?))
    };
    found.parts.iter().map(operation).collect()
}

/// A type, as far as it is known.
#[derive(Clone, Default, PartialEq)]
struct Type {
    /// Its name as a field or a variant.
    name: &'static str,
    style: Option<Style>,
    /// The most values of a scalar.
    count: u32,
    /// The fields of a record, the variants of an enum as records, or the item of a list.
    parts: Vec<Type>,
}

impl Type {
    fn is_complete(&self) -> bool {
        self.style.is_some() && self.parts.iter().all(Self::is_complete)
    }

    /// `None` if the type has too many values with these ranges.
    fn shape(&self, numbers: u32, length: usize) -> Option<Shape> {
        let style = self.style?;
        let scalar = |count| Some(Shape { style, count, cases: Vec::new() });
        let alternatives: Vec<(&str, Vec<&Self>)> = match style {
            Style::Unsigned | Style::Signed | Style::Letter => return scalar(self.count.min(numbers)),
            Style::Below | Style::Peer => return scalar(self.count),
            Style::Record => vec![("", self.parts.iter().collect())],
            Style::Enum | Style::Numbers => {
                self.parts.iter().map(|it| (it.name, it.parts.iter().collect())).collect()
            }
            Style::List | Style::Text => {
                (0..=length).map(|items| ("", vec![&self.parts[0]; items])).collect()
            }
        };
        let mut whole = Shape { style, count: 0, cases: Vec::new() };
        for (name, parts) in alternatives {
            let mut fields = Vec::new();
            let mut unit = 1_u32;
            for part in parts {
                let field = Field { name: part.name, unit, shape: part.shape(numbers, length)? };
                unit = unit.checked_mul(field.shape.count)?;
                fields.push(field);
            }
            whole.cases.push(Case { name, first: whole.count, fields });
            whole.count = whole.count.checked_add(unit)?;
        }
        Some(whole)
    }
}

/// A deserializer that records each question, and answers it with a placeholder.
struct Probe<'a> {
    found: &'a mut Type,
    depth: u32,
}

impl Probe<'_> {
    fn scalar(self, style: Style, count: u32) {
        self.found.style = Some(style);
        self.found.count = count;
    }

    /// Records a type with these parts, and returns a probe for each.
    fn open(self, style: Style, names: &[&'static str]) -> Result<Vec<Self>, Error> {
        if self.depth > DEPTH_MAX {
            return Err(Error::custom("it is recursive"));
        }
        if self.found.style.replace(style).is_none() {
            self.found.parts = names.iter().map(|name| Type { name, ..Type::default() }).collect();
        }
        Ok(self.found.parts.iter_mut().map(|found| Probe { found, depth: self.depth + 1 }).collect())
    }

    fn record<'de, V: Visitor<'de>>(self, names: &[&'static str], visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(SeqDeserializer::new(self.open(Style::Record, names)?.into_iter()))
    }

    fn only_part(self, style: Style) -> Result<Self, Error> {
        Ok(self.open(style, &[""])?.remove(0))
    }
}

/// Implements methods for numbers. The placeholder is 1, which the `NonZero` types accept.
macro_rules! numbers {
    ($style:ident $count:literal: $($method:ident)+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.scalar(Style::$style, $count);
            visitor.visit_u8(1)
        }
    )+};
}

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = Error;

    numbers!(Unsigned 256: deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128);
    numbers!(Signed 255: deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128);
    numbers!(Signed 255: deserialize_f32 deserialize_f64);
    serde::forward_to_deserialize_any!(bytes byte_buf identifier ignored_any);

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("it has a byte string, or serde's attribute `tag`, `untagged` or `flatten`"))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.open(Style::Enum, &["false", "true"])?.into_iter().try_for_each(Probe::unit_variant)?;
        visitor.visit_bool(false)
    }

    fn deserialize_char<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.scalar(Style::Letter, 26);
        visitor.visit_char('a')
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.only_part(Style::Text)?.deserialize_char(visitor)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let mut variants = self.open(Style::Enum, &["None", "Some"])?;
        variants.remove(0).unit_variant()?;
        visitor.visit_some(variants.remove(0).only_part(Style::Record)?)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.unit_variant()?;
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_unit(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(SeqDeserializer::new(self.open(Style::List, &[""])?.into_iter()))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let mut entry = self.only_part(Style::List)?.open(Style::Record, &["", ""])?;
        visitor.visit_map(MapDeserializer::new(std::iter::once((entry.remove(0), entry.remove(0)))))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.record(&vec![""; length], visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        match name {
            BELOW => self.scalar(Style::Below, length as u32),
            PEER => self.scalar(Style::Peer, length as u32),
            _ => return self.deserialize_tuple(length, visitor),
        }
        visitor.visit_u32(0)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &[&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.record(fields, visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        names: &[&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let variant = self.open(Style::Enum, names)?.into_iter().min_by_key(|it| it.found.is_complete());
        visitor.visit_enum(variant.ok_or_else(|| Error::custom("it has an enum without variants"))?)
    }
}

impl IntoDeserializer<'_> for Probe<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> EnumAccess<'de> for Probe<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        seed.deserialize(self.found.name.into_deserializer()).map(|name| (name, self))
    }
}

impl<'de> VariantAccess<'de> for Probe<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        self.open(Style::Record, &[]).map(drop)
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self.only_part(Style::Record)?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, names: &[&'static str], visitor: V) -> Result<V::Value, Error> {
        self.record(names, visitor)
    }
}
