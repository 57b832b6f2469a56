//! Finds the shape of an operation from its argument.
//!
//! `Argument` is a released enum, and cannot gain a variant. A typed argument is therefore `Argument::Below`
//! with a reserved bound, which stands for a position in this table. Positions differ between processes, and
//! are never stored or hashed.

use super::Shape;
use std::sync::OnceLock;

/// The first reserved bound. No shape has more values.
pub(super) const FIRST_BOUND: u32 = 0xFFF7_3A00;

static SHAPES: [OnceLock<Box<Shape>>; 1_024] = [const { OnceLock::new() }; 1_024];

impl Shape {
    /// The bound that stands for this shape.
    ///
    /// # Panics
    /// The process has too many different shapes.
    pub fn register(&self) -> u32 {
        let at = SHAPES.iter().position(|slot| **slot.get_or_init(|| Box::new(self.clone())) == *self);
        FIRST_BOUND + at.expect("a program has at most 1,024 different requests") as u32
    }

    pub(crate) fn registered(bound: u32) -> Option<&'static Self> {
        Some(SHAPES.get(bound.checked_sub(FIRST_BOUND)? as usize)?.get()?)
    }
}
