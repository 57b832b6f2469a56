//! The initial predicate and the next-state relation that a configuration names.

use crate::error::{ErrorKind, Fallible, Span};
use crate::labels::Analysis;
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

/// The source positions of the initial predicate and the next-state relation. A field is `None` if its text
/// would mean something else in the root module, for example inside an instance or a `LET`.
#[derive(Clone, Debug, Default)]
pub struct Written {
    /// The conjuncts of the initial predicate.
    pub init: Option<Vec<Span>>,
    /// The next-state relation.
    pub next: Option<Span>,
}

pub(crate) struct Behavior {
    pub init: Node,
    pub next: Node,
    pub written: Written,
}

/// A `LET` that names a temporal formula.
#[derive(Clone, Copy)]
struct Named {
    scope: u16,
    is_conjunct: bool,
}

struct Splitter<'a> {
    program: &'a mut Program,
    analysis: &'a Analysis,
    /// The definitions without parameters that were taken apart.
    seen: BTreeSet<usize>,
    formulas: usize,
    /// See [`Resolved::enclosures`](super::Resolved::enclosures).
    enclosures: &'a [Span],
    /// Whether the current formula sees other names than the root module.
    is_nested: bool,
    /// The `LET`s whose scope the current formula is in, the outermost first.
    named: Vec<Named>,
    written: Written,
}

/// Takes `Init /\ [][Next]_vars /\ Fairness` apart. It may add definitions, which `analysis` then lacks.
pub(crate) fn decompose(
    program: &mut Program,
    analysis: &Analysis,
    enclosures: &[Span],
    formula: &Node,
    at: Span,
) -> Fallible<Behavior> {
    let mut parts = Parts::default();
    let written = Written { init: Some(Vec::new()), next: None };
    let mut splitter = Splitter {
        program,
        analysis,
        seen: BTreeSet::new(),
        formulas: 0,
        enclosures,
        is_nested: false,
        named: Vec::new(),
        written,
    };
    splitter.split(formula, &mut parts)?;
    match (parts.init.as_slice(), parts.next.as_slice()) {
        ([first, ..], [next]) => {
            let init = Node { op: Op::And, acts: true, children: parts.init.as_slice().into(), ..*first };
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

    /// The place in `named` of the formula that the node names.
    fn place_of(&self, node: &Node) -> Option<usize> {
        let Op::Local(slot) = node.op else { return None };
        self.named.iter().position(|named| named.scope == node.depth - slot.up)
    }

    fn is_temporal(&self, node: &Node) -> bool {
        let mut is_temporal = self.analysis.of(node).temporal;
        node.walk(|part| is_temporal |= self.place_of(part).is_some());
        is_temporal
    }

    fn split(&mut self, node: &Node, parts: &mut Parts) -> Fallible<()> {
        if !self.is_temporal(node) {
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
            Op::And | Op::Once(_) => node.children.iter().try_for_each(|child| self.split(child, parts)),
            Op::Call(index) => self.split_call(node, index, parts),
            Op::Let if self.is_temporal(&node.children[0]) => self.split_naming(node, parts),
            Op::Let => self.split_inside(node, &node.children[1], parts),
            Op::Temporal(Temporal::Always) => self.always(node, parts),
            _ => {
                if let Some(place) = self.place_of(node) {
                    self.named[place].is_conjunct = true;
                }
                Ok(())
            }
        })
    }

    fn split_call(&mut self, call: &Node, index: usize, parts: &mut Parts) -> Fallible<()> {
        let Definition { body, depth, prefix, .. } = &self.program.definitions[index];
        // These scopes are not visible in the body, which has its own at the same depths.
        let hidden = self.named.split_off(self.named.partition_point(|named| named.scope <= *depth));
        match (body.clone(), call.children.is_empty() && *depth == 0) {
            (_, true) if !self.seen.insert(index) => {}
            (body, true) if prefix.is_empty() => self.split(&body, parts)?,
            (body, true) => self.split_nested(&body, parts)?,
            (body, false) => self.split_inside(call, &body, parts)?,
        }
        self.named.extend(hidden);
        Ok(())
    }

    /// Splits a `LET`, and the formula that it names if that is a conjunct of its body. The body may read the
    /// variables of that formula, so it comes last.
    fn split_naming(&mut self, node: &Node, parts: &mut Parts) -> Fallible<()> {
        self.named.push(Named { scope: node.depth + 1, is_conjunct: false });
        let mut of_body = Parts::default();
        self.split_inside(node, &node.children[1], &mut of_body)?;
        if self.named.pop().is_some_and(|named| named.is_conjunct) {
            self.split_nested(&node.children[0], parts)?;
        }
        parts.init.extend(of_body.init);
        parts.next.extend(of_body.next);
        Ok(())
    }

    fn always(&mut self, node: &Node, parts: &mut Parts) -> Fallible<()> {
        let operand = node.children[0].bare();
        let inner = match operand.op {
            Op::Call(index) => self.program.definitions[index].body.bare(),
            _ => operand,
        };
        match inner.op {
            Op::MayStep if matches!(operand.op, Op::MayStep) => {
                self.written.next = self.visible(&inner.children[0]);
                parts.next.push(inner.children[0].clone());
            }
            Op::MayStep => {
                let action = inner.children[0].clone();
                parts.next.push(self.in_scope_of(operand, action));
            }
            _ if self.is_temporal(operand) => {}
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
            let init = Node { op: Op::And, children: inner.init.into(), acts: true, picks: false, ..*body };
            parts.init.push(self.in_scope_of(outer, init));
        }
        parts.next.extend(inner.next.into_iter().take(2).map(|action| self.in_scope_of(outer, action)));
        Ok(())
    }

    /// The call or the `LET` with another body.
    fn in_scope_of(&mut self, outer: &Node, body: Node) -> Node {
        let Op::Call(index) = outer.op else {
            return Node {
                op: Op::Let,
                children: Box::new([outer.children[0].clone(), body]),
                acts: true,
                ..*outer
            };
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
