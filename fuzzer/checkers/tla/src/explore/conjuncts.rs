//! Invariants, taken apart. They hold in a state's parent, so only what the step has changed is checked again.

use crate::error::Fallible;
use crate::eval::Context;
use crate::program::{Node, Op, Variables};
use crate::spec::{Invariant, Spec};
use crate::value::State;

/// How often one invariant is split. Definitions that a configuration replaces may call each other without end.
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
    /// None if its value depends on more.
    variables: Option<Variables>,
}

/// The conjuncts of a formula in order, through definitions without parameters.
fn split<'a>(spec: &'a Spec, root: &'a Node) -> Vec<&'a Node> {
    let mut parts = Vec::new();
    let mut open = vec![root];
    let mut splits = 0;
    while let Some(node) = open.pop() {
        let kids = match node.op {
            _ if splits == MAX_SPLITS => None,
            Op::And => Some(&*node.kids),
            // The error of a built-in definition belongs to its call.
            Op::Call(index) if node.kids.is_empty() && !spec.program.definitions[index].built_in => {
                Some(std::slice::from_ref(&spec.program.definitions[index].body))
            }
            _ => None,
        };
        splits += usize::from(kids.is_some());
        match kids {
            Some(kids) => open.extend(kids.iter().rev()),
            None => parts.push(node),
        }
    }
    parts
}

impl<'a> Conjunct<'a> {
    /// Those of all invariants, in order. One that several share comes once.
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
                let form = match (&node.op, &*node.kids) {
                    (Op::In | Op::Subseteq, [Node { op: Op::Variable(index), .. }, set])
                        if spec.survey.of(set).variables == 0 =>
                    {
                        Form::Type(node, *index)
                    }
                    _ => Form::Part(node),
                };
                Self { invariant, form, variables: Some(spec.survey.of(node).variables) }
            }));
        }
        all
    }

    /// It must hold in the `parent`, from which the variables `changed` may differ.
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
