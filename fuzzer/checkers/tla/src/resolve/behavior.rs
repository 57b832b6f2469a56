//! The initial predicate and the next-state relation that a configuration names.

use crate::error::{ErrorKind, Fallible, Span};
use crate::labels::Survey;
use crate::program::{Definition, Node, Op, Program, Temporal};
use std::collections::BTreeSet;

/// How many temporal formulas a specification may consist of.
const MAX_FORMULAS: usize = 1000;

/// Conjuncts of a specification.
#[derive(Default)]
struct Parts {
    init: Vec<Node>,
    next: Vec<Node>,
}

/// Where the initial predicate and the next-state relation are written. One is missing if its text would mean something else in
/// the root module, as below an instance or a `LET`.
#[derive(Clone, Debug, Default)]
pub struct Written {
    /// The conjuncts.
    pub init: Option<Vec<Span>>,
    /// The action.
    pub next: Option<Span>,
}

pub(crate) struct Behavior {
    pub init: Node,
    pub next: Node,
    pub written: Written,
}

struct Splitter<'a> {
    program: &'a mut Program,
    survey: &'a Survey,
    /// The definitions without parameters that were taken apart.
    seen: BTreeSet<usize>,
    formulas: usize,
    /// See [`Resolved::enclosures`](super::Resolved::enclosures).
    enclosures: &'a [Span],
    /// Whether the formula at hand sees other names than the root module.
    is_nested: bool,
    written: Written,
}

/// Takes `Init /\ [][Next]_vars /\ Fairness` apart. It may add definitions, which `survey` then lacks.
pub(crate) fn decompose(
    program: &mut Program,
    survey: &Survey,
    enclosures: &[Span],
    formula: &Node,
    at: Span,
) -> Fallible<Behavior> {
    let mut parts = Parts::default();
    let written = Written { init: Some(Vec::new()), next: None };
    let mut splitter = Splitter {
        program,
        survey,
        seen: BTreeSet::new(),
        formulas: 0,
        enclosures,
        is_nested: false,
        written,
    };
    splitter.split(formula, &mut parts)?;
    match (parts.init.as_slice(), parts.next.as_slice()) {
        ([first, ..], [next]) => {
            let init = Node { op: Op::And, acts: true, kids: parts.init.as_slice().into(), ..*first };
            Ok(Behavior { init, next: next.clone(), written: splitter.written })
        }
        _ => Err(ErrorKind::Unsupported.at(
            at,
            "misrule needs a specification of the form Init /\\ [][Next]_vars; or give INIT and NEXT",
        )),
    }
}

impl Splitter<'_> {
    fn visible(&self, node: &Node) -> Option<Span> {
        let Span { file, start, end } = node.span;
        let encloses = |outer: &Span| outer.file == file && outer.start < start && end <= outer.end;
        (!self.is_nested && !self.enclosures.iter().any(encloses)).then_some(node.span)
    }

    fn split_nested(&mut self, node: &Node, parts: &mut Parts) -> Fallible<()> {
        let was_nested = std::mem::replace(&mut self.is_nested, true);
        self.split(node, parts)?;
        self.is_nested = was_nested;
        Ok(())
    }

    fn split(&mut self, node: &Node, parts: &mut Parts) -> Fallible<()> {
        if !self.survey.of(node).temporal {
            match (self.visible(node), &mut self.written.init) {
                (Some(span), Some(spans)) => spans.push(span),
                _ => self.written.init = None,
            }
            parts.init.push(node.clone());
            return Ok(());
        }
        self.formulas += 1;
        if self.formulas > MAX_FORMULAS {
            let message = format!("the specification consists of more than {MAX_FORMULAS} temporal formulas");
            return Err(ErrorKind::Limit.at(node.span, message));
        }
        super::deeper(|| match node.op {
            Op::And | Op::Once(_) => node.kids.iter().try_for_each(|kid| self.split(kid, parts)),
            Op::Call(index) => {
                let Definition { body, depth, prefix, .. } = &self.program.definitions[index];
                match (body.clone(), node.kids.is_empty() && *depth == 0) {
                    (_, true) if !self.seen.insert(index) => Ok(()),
                    (body, true) if prefix.is_empty() => self.split(&body, parts),
                    (body, true) => self.split_nested(&body, parts),
                    (body, false) => self.split_inside(node, &body, parts),
                }
            }
            Op::Let => self.split_inside(node, &node.kids[1], parts),
            Op::Temporal(Temporal::Always) => self.always(node, parts),
            _ => Ok(()),
        })
    }

    fn always(&mut self, node: &Node, parts: &mut Parts) -> Fallible<()> {
        let operand = node.kids[0].bare();
        let inner = match operand.op {
            Op::Call(index) => self.program.definitions[index].body.bare(),
            _ => operand,
        };
        match inner.op {
            Op::MayStep if matches!(operand.op, Op::MayStep) => {
                self.written.next = self.visible(&inner.kids[0]);
                parts.next.push(inner.kids[0].clone());
            }
            Op::MayStep => {
                let action = inner.kids[0].clone();
                parts.next.push(self.in_scope_of(operand, action));
            }
            _ if self.survey.of(operand).temporal => {}
            _ => {
                let message = "misrule, like TLC, cannot take this conjunct of a specification";
                return Err(ErrorKind::Unsupported.at(node.span, message));
            }
        }
        Ok(())
    }

    /// Splits the body of a call or a `LET`.
    fn split_inside(&mut self, outer: &Node, body: &Node, parts: &mut Parts) -> Fallible<()> {
        let mut inner = Parts::default();
        self.split_nested(body, &mut inner)?;
        if !inner.init.is_empty() {
            let init = Node { op: Op::And, kids: inner.init.into(), acts: true, picks: false, ..*body };
            parts.init.push(self.in_scope_of(outer, init));
        }
        parts.next.extend(inner.next.into_iter().take(2).map(|action| self.in_scope_of(outer, action)));
        Ok(())
    }

    /// The call or the `LET` with another body.
    fn in_scope_of(&mut self, outer: &Node, body: Node) -> Node {
        let Op::Call(index) = outer.op else {
            return Node { op: Op::Let, kids: Box::new([outer.kids[0].clone(), body]), acts: true, ..*outer };
        };
        let definitions = &mut self.program.definitions;
        let original = &definitions[index];
        let parameters = original.parameters.clone();
        let prefix = original.prefix.clone();
        definitions.push(Definition {
            name: String::new(),
            prefix,
            parameters,
            body,
            memo: None,
            ..*original
        });
        Node { op: Op::Call(definitions.len() - 1), acts: true, ..outer.clone() }
    }
}
