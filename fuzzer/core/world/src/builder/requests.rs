//! The operations of a type of requests.

use super::word::assert_word;
use crate::schedule::vocabulary::shape::operations_of;
use crate::schedule::vocabulary::{Argument, Operation};
use serde::de::DeserializeOwned;
use std::any::type_name;

/// An operation for each variant of the enum `R`.
///
/// # Panics
/// If misrule cannot generate the type.
#[track_caller]
pub fn operations_for<R: DeserializeOwned>() -> Vec<Operation> {
    let shapes = match operations_of::<R>() {
        Ok(shapes) => shapes,
        Err(why) => panic!("misrule cannot generate `{}`: {why}", type_name::<R>()),
    };
    let mut operations = Vec::new();
    for (name, shape) in shapes {
        assert_word(name);
        operations.push(Operation::new(name, Argument::Fields(shape.kept())));
    }
    operations
}

/// The request that an operation stands for with this argument, if it has the type `R`.
pub fn request_of<R: DeserializeOwned>(operation: Operation, argument: u32) -> Option<R> {
    operation.argument.shape()?.decode(operation.name, argument)
}
