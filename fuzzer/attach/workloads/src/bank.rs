//! `bank`: transfers between accounts neither make nor destroy money.

use crate::{Entry, Invocation, PRECONDITION_FAILED, Subject, WELL_FORMED, Workload, field, list, violated};
use misrule_world::{Answer, Argument, Operation, Shape, Violation};
use serde_json::{Value, json};

/// The number of accounts.
pub const ACCOUNTS: u32 = 5;
/// What each account holds at first.
pub const BALANCE: u32 = 100;
const TOTAL: u32 = ACCOUNTS * BALANCE;
const AMOUNT_MAX: u32 = 5;

const READ: u8 = 0;

const CONSTANT: (&str, &str) =
    ("total-is-constant", "The balances of each read add up to the initial total.");

pub(crate) const ENTRY: Entry = Entry {
    name: "bank",
    guarantee: CONSTANT.1,
    operations: &[
        Operation { name: "read", argument: Argument::None, weight: 1 },
        Operation {
            name: "transfer",
            argument: Argument::Below(ACCOUNTS * ACCOUNTS * AMOUNT_MAX),
            weight: 2,
        },
    ],
    properties: &[CONSTANT, WELL_FORMED],
    make: |_| Box::new(Bank),
    settings: Vec::new,
    subject: Subject::Accounts,
    converges: None,
};

/// The fields that an operation's argument packs, if it has any. A constant cannot hold a shape.
pub fn fields_of(operation: &Operation) -> Option<Shape> {
    let amounts = Shape::one_of((1..=AMOUNT_MAX).map(|amount| amount.to_string()));
    Shape::record([("from", Shape::below(ACCOUNTS)), ("to", Shape::below(ACCOUNTS)), ("amount", amounts)])
        .filter(|_| *operation == ENTRY.operations[1])
}

#[derive(Clone)]
struct Bank;

impl Workload for Bank {
    fn request(&mut self, Invocation { operation, argument, .. }: Invocation) -> Option<Value> {
        if operation == READ {
            return Some(json!({ "type": "read" }));
        }
        let from = argument % ACCOUNTS;
        let to = argument / ACCOUNTS % ACCOUNTS;
        let amount = 1 + argument / ACCOUNTS / ACCOUNTS;
        // A client that reads both balances and then writes both would make money within one account.
        (from != to).then(|| json!({ "type": "transfer", "from": from, "to": to, "amount": amount }))
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        if invocation.operation != READ {
            return Ok(Answer::Bool(true));
        }
        let add_up = |value| list(value)?.iter().map(|it| it.as_i64().map(i128::from)).sum::<Option<i128>>();
        let sum = field(invocation, reply, "value", add_up)?;
        if sum == i128::from(TOTAL) {
            return Ok(Answer::Number(TOTAL));
        }
        let node = invocation.node_name();
        let text =
            format!("{node} shows the balances {}, which add up to {sum}, not {TOTAL}", reply["value"]);
        Err(violated(CONSTANT.0, text))
    }

    fn on_definite_error(&mut self, _: Invocation, code: u64) -> Answer {
        if code == PRECONDITION_FAILED { Answer::Bool(false) } else { Answer::Failed }
    }
}
