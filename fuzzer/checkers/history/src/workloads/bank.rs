//! Transfers neither make nor destroy money. Only reads are looked at.

use super::anomaly::Anomalies;
use super::object::{NO_READ, Object, Read, Support};
use crate::limits::Budget;
use crate::{Misfit, Value};
use std::collections::BTreeSet;

/// The parameters of a bank. A read returns pairs of account and balance, or a plain list of balances for the
/// accounts 0, 1 and so on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Bank {
    /// The sum of all balances. Without it, reads must agree with the first one.
    pub total: Option<i64>,
    /// The names of the accounts, such as `0` or `alice`. If it is empty, any account is allowed.
    pub accounts: BTreeSet<String>,
    /// Whether a balance may be below 0.
    pub allows_negative: bool,
}

/// An account, and its balance unless that is null.
type Balance = (Value, Option<i64>);

impl Bank {
    /// A bank whose balances add up to `total`, and are never negative.
    pub fn with_total(total: i64) -> Self {
        Self { total: Some(total), ..Self::default() }
    }

    pub(super) fn check(
        &self,
        object: &Object<'_>,
        budget: &mut Budget<'_>,
        found: &mut Anomalies,
    ) -> Result<Support, Misfit> {
        // The total, and the read that it is from.
        let mut expected = self.total.map(|total| (i128::from(total), None));
        let mut has_compared = false;
        for read in object.reads.iter().take_while(|_| budget.step()) {
            let balances = balances(read)?;
            let Some(sum) = self.sum(read, &balances, found) else { continue };
            // Without a known total, balances that are all zero prove nothing: the bank may have lost all its
            // money.
            let is_informative = |(_, balance): &Balance| self.total.is_some() || *balance != Some(0);
            has_compared |= expected.is_some() && balances.iter().any(is_informative);
            let (total, source) = *expected.get_or_insert((sum, Some(read.at)));
            if sum != total {
                let operations: Vec<usize> = source.into_iter().chain([read.at]).collect();
                found.fail("wrong-total", &operations, || {
                    let source = if source.is_some() { " as in the first read" } else { "" };
                    format!("the balances add up to {sum}, not to {total}{source}")
                });
            } else if !self.allows_negative
                && let Some((account, Some(balance))) =
                    balances.iter().find(|(_, it)| it.is_some_and(i64::is_negative))
            {
                found.fail("negative-value", &[read.at], || {
                    format!("account {account} has the balance {balance}")
                });
            }
        }
        Ok(match object.reads.len() {
            0 => Support::Lacking(NO_READ),
            1 if self.total.is_none() => Support::Lacking("only one read succeeded, and no total is given"),
            _ => Support::given(has_compared, "no read has a balance to compare"),
        })
    }

    /// The sum of a read's balances, unless it has a wrong account or lacks a balance.
    fn sum(&self, read: &Read<'_>, balances: &[Balance], found: &mut Anomalies) -> Option<i128> {
        if let Some((account, _)) = balances.iter().find(|(account, _)| !self.has(account)) {
            found.fail("unexpected-key", &[read.at], || format!("the bank has no account {account}"));
            return None;
        }
        if let Some((account, _)) = balances.iter().find(|(_, balance)| balance.is_none()) {
            found.fail("nil-balance", &[read.at], || format!("the balance of account {account} is null"));
            return None;
        }
        Some(balances.iter().filter_map(|(_, balance)| balance.map(i128::from)).sum())
    }

    /// Compares names, because JSON writes the account 0 as `"0"`.
    fn has(&self, account: &Value) -> bool {
        match account {
            _ if self.accounts.is_empty() => true,
            Value::Text(name) => self.accounts.contains(name),
            other => self.accounts.contains(&other.to_string()),
        }
    }
}

fn balances(read: &Read<'_>) -> Result<Vec<Balance>, Misfit> {
    let misfit = || read.misfit("a map from accounts to whole numbers");
    let entries = match read.result {
        Value::List(entries) => &entries[..],
        Value::Nil => &[],
        _ => return Err(misfit()),
    };
    let balance = |(position, entry): (i64, &Value)| {
        let (account, balance) = match entry {
            Value::List(pair) if pair.len() == 2 => (pair[0].clone(), &pair[1]),
            balance => (Value::Integer(position), balance),
        };
        match balance {
            Value::Integer(balance) => Ok((account, Some(*balance))),
            Value::Nil => Ok((account, None)),
            _ => Err(misfit()),
        }
    };
    (0..).zip(entries).map(balance).collect()
}
