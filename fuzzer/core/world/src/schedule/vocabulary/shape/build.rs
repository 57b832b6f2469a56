//! Builds the shapes of requests that settings describe, and no Rust type.

use super::{Case, Field, Shape, Style};
use crate::support::names::kept;
use std::sync::{Mutex, PoisonError};

impl Shape {
    /// Interns the shape, so that an argument can be copied. Each distinct one is leaked once.
    pub fn kept(&self) -> &'static Self {
        static SHAPES: Mutex<Vec<&Shape>> = Mutex::new(Vec::new());
        let mut shapes = SHAPES.lock().unwrap_or_else(PoisonError::into_inner);
        let known = shapes.iter().copied().find(|known| *known == self);
        known.unwrap_or_else(|| {
            let shape: &Self = Box::leak(Box::new(self.clone()));
            shapes.push(shape);
            shape
        })
    }

    /// The numbers below `count`.
    pub fn below(count: u32) -> Self {
        Self { style: Style::Below, count, cases: Vec::new() }
    }

    /// These words, the simplest first.
    pub fn one_of(words: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let cases: Vec<Case> = (0..)
            .zip(words)
            .map(|(first, word)| Case { name: kept(word.as_ref()), first, fields: Vec::new() })
            .collect();
        Self { style: Style::Enum, count: cases.len() as u32, cases }
    }

    /// These numbers, of which the first ones are drawn most often.
    pub fn numbers(values: &[i64]) -> Self {
        if values.iter().zip(0..).all(|(value, position)| *value == position) {
            return Self { style: Style::Unsigned, ..Self::below(values.len() as u32) };
        }
        Self { style: Style::Numbers, ..Self::one_of(values.iter().map(i64::to_string)) }
    }

    /// A request with these fields, of which the first is the lowest digit. `None` if they have too many
    /// combinations.
    pub fn record<'a>(parts: impl IntoIterator<Item = (&'a str, Self)>) -> Option<Self> {
        let mut fields = Vec::new();
        let mut count = 1_u32;
        for (name, shape) in parts {
            let unit = count;
            count = count.checked_mul(shape.count)?;
            fields.push(Field { name: kept(name), unit, shape });
        }
        Some(Self { style: Style::Record, count, cases: vec![Case { name: "", first: 0, fields }] })
    }

    /// For each field of a record, the position of its value.
    pub fn positions(&self, value: u32) -> impl Iterator<Item = u32> {
        self.parts(value).map(|(_, part)| part)
    }
}
