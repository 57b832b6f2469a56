//! The actions that no step of a search has taken.

use crate::error::Span;
use crate::eval::Cover;
use crate::program::{Definition, Node, Op};
use crate::spec::Spec;
use std::collections::BTreeSet;

/// The role of a node within a parent that was taken.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Disjunct,
    /// Of an `IF` or a `CASE`.
    Arm,
    /// It holds whenever the node around it does. If no step has passed through it, it was only tested.
    Part,
}

struct Finder<'a> {
    spec: &'a Spec,
    cover: &'a Cover,
    /// The values of all `LET`s that were passed.
    locals: Vec<&'a Node>,
    dead: Vec<(&'a Node, Role)>,
    /// The definitions that may have held as tests, once every variable had its value.
    tested: BTreeSet<usize>,
}

/// Whether a parameter is used, and only as a disjunct.
fn is_disjunct(definition: &Definition, place: u16) -> bool {
    let is_parameter = |node: &&Node| match node.op {
        Op::Local(slot) => slot.index == place && node.reach == definition.depth + 1,
        _ => false,
    };
    let mut uses = 0;
    let mut disjuncts = 0;
    definition.body.walk(|node| uses += usize::from(is_parameter(&node)));
    let mut open = vec![&definition.body];
    while let Some(node) = open.pop() {
        disjuncts += usize::from(is_parameter(&node));
        open.extend(if matches!(node.op, Op::Or) { &*node.children } else { &[] });
    }
    uses > 0 && uses == disjuncts
}

impl Spec {
    /// The names of the actions that were never taken. An unnamed disjunct is identified by its source
    /// position.
    pub(super) fn never_taken(&self, next: &Node, cover: &Cover) -> Vec<String> {
        let mut finder =
            Finder { spec: self, cover, locals: Vec::new(), dead: Vec::new(), tested: BTreeSet::new() };
        finder.visit(next);
        let mut seen = BTreeSet::new();
        let names = finder.dead.iter().flat_map(|(node, role)| finder.names(node, *role));
        names.filter(|name| seen.insert(name.clone())).collect()
    }
}

impl<'a> Finder<'a> {
    fn visit(&mut self, next: &'a Node) {
        let definitions = &self.spec.program.definitions;
        let mut open = vec![(next, Role::Disjunct)];
        let mut seen = BTreeSet::new();
        while let Some((node, role)) = open.pop() {
            if !node.acts {
                continue;
            }
            if !self.cover.has(node) {
                if role == Role::Part {
                    self.tested.extend(self.called(node, |_| false));
                } else {
                    self.dead.push((node, role));
                }
                continue;
            }
            let mut push =
                |children: &'a [Node], role| open.extend(children.iter().rev().map(|child| (child, role)));
            match node.op {
                Op::Or => push(&node.children, Role::Disjunct),
                Op::Case => {
                    open.extend(
                        node.children.chunks(2).rev().filter_map(|arm| Some((arm.last()?, Role::Arm))),
                    );
                }
                Op::Implies | Op::Forall => push(&node.children[1..], Role::Arm),
                Op::MayStep => push(&node.children[..1], Role::Arm),
                Op::Let => {
                    self.locals.push(&node.children[0]);
                    push(&node.children[1..], Role::Part);
                    let is_action = self.cover.has(&node.children[0]);
                    push(&node.children[..usize::from(is_action)], Role::Part);
                }
                Op::Call(index) => {
                    for (argument, place) in
                        node.children.iter().zip(0..).collect::<Vec<_>>().into_iter().rev()
                    {
                        let role =
                            if is_disjunct(&definitions[index], place) { Role::Disjunct } else { Role::Part };
                        open.push(match argument.op {
                            Op::Lambda => (&argument.children[0], Role::Part),
                            _ => (argument, role),
                        });
                    }
                    open.extend(seen.insert(index).then_some((&definitions[index].body, Role::Part)));
                }
                Op::And | Op::Exists | Op::Once(_) | Op::MustStep | Op::Compose => {
                    push(&node.children, Role::Part);
                }
                _ => {}
            }
        }
    }

    /// The named actions that a node calls, in order. Does not descend into an action for which `stops` is
    /// true.
    fn called(&self, root: &'a Node, stops: impl Fn(usize) -> bool) -> Vec<usize> {
        let mut found = Vec::new();
        let mut seen = BTreeSet::new();
        let mut open = vec![root];
        while let Some(node) = open.pop() {
            match node.op {
                Op::Enabled(_) => continue,
                Op::Call(index) if seen.insert(index) => {
                    let definition = &self.spec.program.definitions[index];
                    let is_named =
                        !definition.name.is_empty() && !definition.built_in && self.changes(&definition.body);
                    found.extend(is_named.then_some(index));
                    open.extend((!is_named || !stops(index)).then_some(&definition.body));
                }
                _ => {}
            }
            open.extend(node.children.iter().rev());
        }
        found
    }

    fn changes(&self, node: &Node) -> bool {
        node.acts && self.spec.analysis.of(node).primes && !matches!(node.op, Op::Unchanged(_))
    }

    /// The names to report for a node that no step has passed through.
    fn names(&self, node: &'a Node, role: Role) -> Vec<String> {
        let definitions = &self.spec.program.definitions;
        let is_taken =
            |index: usize| self.cover.has(&definitions[index].body) || self.tested.contains(&index);
        let encloses = |span: Span| {
            span.file == node.span.file && span.start <= node.span.start && node.span.end <= span.end
        };
        if self.tested.iter().any(|index| encloses(definitions[*index].span)) {
            return Vec::new();
        }
        let is_labeled = |index: usize| definitions[index].label.is_some();
        let mut dead = self.called(node, |index| is_taken(index) || is_labeled(index));
        dead.retain(|index| !is_taken(*index) && is_labeled(*index));
        if dead.is_empty() {
            dead = self.called(node, |_| true);
            dead.retain(|index| !is_taken(*index));
        }
        let sources = self.spec.sources();
        let place = |span: Span| format!("the disjunct at {}", sources.place(span));
        match node.op {
            _ if !dead.is_empty() => dead
                .into_iter()
                .map(|index| format!("{}{}", definitions[index].prefix, definitions[index].name))
                .collect(),
            _ if role != Role::Disjunct => Vec::new(),
            Op::Local(_) if self.is_dead_local(node) => vec![sources.text(node.span).to_owned()],
            _ if self.changes(node) => vec![place(node.span)],
            _ => Vec::new(),
        }
    }

    /// Whether a name stands for an action of a `LET` that was never taken.
    fn is_dead_local(&self, name: &Node) -> bool {
        let is_before = |value: &&&Node| {
            value.depth + 1 == name.reach
                && value.span.file == name.span.file
                && value.span.end <= name.span.start
        };
        let value = self.locals.iter().filter(is_before).max_by_key(|value| value.span.start);
        value.is_some_and(|value| self.changes(value) && !self.cover.has(value))
    }
}
