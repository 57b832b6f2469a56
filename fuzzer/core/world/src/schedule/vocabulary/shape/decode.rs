//! Builds a request of the user's type from its number.

use super::{Shape, Style, letter, signed};
use serde::de::value::{Error, MapDeserializer, SeqDeserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, IntoDeserializer, VariantAccess,
    Visitor,
};

impl Shape {
    /// The variant of `R` with this name and value. `None` if the type refuses the value, as `NonZeroU8`
    /// refuses 0.
    pub(crate) fn decode<R: DeserializeOwned>(&self, variant: &'static str, value: u32) -> Option<R> {
        R::deserialize(Value { shape: self, variant, number: value }).ok()
    }
}

#[derive(Clone, Copy)]
struct Value<'a> {
    shape: &'a Shape,
    variant: &'static str,
    number: u32,
}

impl Value<'_> {
    fn parts(self) -> impl Iterator<Item = Self> {
        self.shape.parts(self.number).map(|(field, number)| {
            let variant = field.shape.case(number).map_or("", |case| case.name);
            Self { shape: &field.shape, variant, number }
        })
    }
}

impl<'de> Deserializer<'de> for Value<'_> {
    type Error = Error;

    serde::forward_to_deserialize_any! {
        i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf seq tuple tuple_struct
        struct identifier ignored_any
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.shape.style {
            Style::Unsigned | Style::Below | Style::Peer => visitor.visit_u32(self.number),
            Style::Signed => visitor.visit_i64(signed(self.number)),
            Style::Letter => visitor.visit_char(letter(self.number)),
            Style::Text => visitor.visit_string(self.parts().map(|part| letter(part.number)).collect()),
            Style::Record | Style::Enum | Style::Numbers | Style::List => {
                visitor.visit_seq(SeqDeserializer::new(self.parts()))
            }
        }
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bool(self.variant == "true")
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.parts().next() {
            Some(inner) => visitor.visit_some(inner),
            None => visitor.visit_none(),
        }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let entries = self.parts().filter_map(|entry| entry.parts().next().zip(entry.parts().nth(1)));
        visitor.visit_map(MapDeserializer::new(entries))
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        visitor.visit_enum(self)
    }
}

impl IntoDeserializer<'_> for Value<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> EnumAccess<'de> for Value<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        seed.deserialize(self.variant.into_deserializer()).map(|name| (name, self))
    }
}

impl<'de> VariantAccess<'de> for Value<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self.parts().next().ok_or_else(|| Error::custom("the variant has no field"))?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_any(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        self.deserialize_any(visitor)
    }
}
