//! Splits invariants into conjuncts. They hold in a state's parent, so only the conjuncts whose variables
//! changed are checked again.

use crate::error::Fallible;
use crate::eval::Context;
use crate::program::{Node, Op, Variables};
use crate::spec::{Invariant, Spec};
use crate::value::State;

/// The maximum number of splits per invariant. Definitions that a configuration replaces may recurse
/// infinitely.
const MAX_SPLITS: usize = 256;

#[derive(Clone, Copy)]
enum Form<'a> {
    Whole,
    Part(&'a Node),
    /// `x \in S` or `x \subseteq S`, for this variable and a constant set.
    Type(&'a Node, usize),
}

pub(super) struct Conjunct<'a> {
    pub invariant: &'a Invariant,
    form: Form<'a>,
    /// The variables that the formula reads; `None` if it depends on more than the state.
    variables: Option<Variables>,
}

/// The conjuncts of a formula in order, through definitions without parameters.
fn split<'a>(spec: &'a Spec, root: &'a Node) -> Vec<&'a Node> {
    let mut parts = Vec::new();
    let mut open = vec![root];
    let mut splits = 0;
    while let Some(node) = open.pop() {
        let children = match node.op {
            _ if splits == MAX_SPLITS => None,
            Op::And => Some(&*node.children),
            // The error of a built-in definition belongs to its call.
            Op::Call(index) if node.children.is_empty() && !spec.program.definitions[index].built_in => {
                Some(std::slice::from_ref(&spec.program.definitions[index].body))
            }
            _ => None,
        };
        splits += usize::from(children.is_some());
        match children {
            Some(children) => open.extend(children.iter().rev()),
            None => parts.push(node),
        }
    }
    parts
}

impl<'a> Conjunct<'a> {
    /// The conjuncts of all invariants, in order and without duplicates.
    pub(super) fn all(spec: &'a Spec) -> Vec<Self> {
        let mut all = Vec::new();
        let mut seen = std::collections::BTreeSet::new();
        for invariant in &spec.checks {
            if invariant.variables.is_none() || invariant.formula.depth() > 0 {
                all.push(Self { invariant, form: Form::Whole, variables: invariant.variables });
                continue;
            }
            let mut parts = split(spec, invariant.formula.root());
            parts.retain(|node| seen.insert(std::ptr::from_ref(*node)));
            all.extend(parts.into_iter().map(|node| {
                let form = match (&node.op, &*node.children) {
                    (Op::In | Op::Subseteq, [Node { op: Op::Variable(index), .. }, set])
                        if spec.analysis.of(set).variables == 0 =>
                    {
                        Form::Type(node, *index)
                    }
                    _ => Form::Part(node),
                };
                Self { invariant, form, variables: Some(spec.analysis.of(node).variables) }
            }));
        }
        all
    }

    /// Evaluates the conjunct, given that it holds in `parent` and that only the variables in `changed` may
    /// differ.
    pub(super) fn holds(
        &self,
        here: &Context<'_>,
        parent: Option<&State>,
        changed: Variables,
    ) -> Fallible<bool> {
        match (self.form, parent) {
            (_, Some(_)) if self.variables.is_some_and(|variables| variables & changed == 0) => Ok(true),
            (Form::Type(node, index), Some(parent)) => here.keeps_type(node, &parent[index]),
            (Form::Type(node, _) | Form::Part(node), _) => here.truth(node, None),
            (Form::Whole, _) => here.holds(&self.invariant.formula),
        }
    }
}
