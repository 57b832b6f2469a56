//! `none`: no built-in operation, for users who bring their own.

use crate::{Entry, Invocation, Subject, Workload};
use misrule_world::{Answer, Violation};
use serde_json::Value;

pub(crate) const ENTRY: Entry = Entry {
    name: "none",
    guarantee: "The user's own checks pass.",
    operations: &[],
    properties: &[],
    make: |_| Box::new(Empty),
    settings: Vec::new,
    subject: Subject::Other,
    converges: None,
};

#[derive(Clone)]
struct Empty;

impl Workload for Empty {
    fn request(&mut self, _: Invocation) -> Option<Value> {
        None
    }

    fn check_reply(&mut self, _: Invocation, _: &Value) -> Result<Answer, Violation> {
        Ok(Answer::Nothing)
    }
}
