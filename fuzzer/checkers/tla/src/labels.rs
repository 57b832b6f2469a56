//! Which definitions are the actions of a specification, and what each definition mentions.

use crate::program::{Native, Node, Op, Program, Variables, indexes};
use crate::runtime::is_orderless;
use crate::sources::Sources;

/// The maximum number of labeled actions. Further actions are followed but not counted. The remaining labels
/// are reserved for deviations.
const MAX_ACTIONS: u8 = 224;

/// An action of the specification, or a deviation of the mapping.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Label {
    /// The name of the definition, or the deviation's text.
    pub name: String,
    /// Whether it is a deviation.
    pub deviation: bool,
}

/// A set of labels, by index.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Labels([u64; 4]);

impl Labels {
    #[inline]
    pub(crate) fn with(mut self, label: u8) -> Self {
        self.0[usize::from(label / 64)] |= 1 << (label % 64);
        self
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = usize> {
        self.0
            .into_iter()
            .enumerate()
            .flat_map(|(word, bits)| indexes(bits.into()).map(move |bit| word * 64 + bit))
    }

    pub(crate) fn deviations(self, program: &Program) -> usize {
        self.iter()
            .filter(|label| program.deviations.iter().any(|(_, deviation)| usize::from(*deviation) == *label))
            .count()
    }
}

/// The variables and features that an expression uses, directly or through calls.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Mentions {
    pub variables: Variables,
    pub primes: bool,
    pub temporal: bool,
    /// Whether it asks `TLCGet`, or draws at random.
    pub beyond_state: bool,
    /// Whether it uses `TLCGet` or `TLCSet`, or writes a file. It is then no constant, even without a
    /// variable.
    pub registers: bool,
    /// Whether it needs the states to be visited one by one, for a register, a count of the search, or an
    /// effect.
    pub order: bool,
}

/// [`Mentions`] of every definition.
pub(crate) struct Analysis(Vec<Mentions>);

impl Analysis {
    pub(crate) fn new(program: &Program) -> Self {
        Self(Vec::new()).completed(program)
    }

    /// Extends the analysis to newly added definitions. No older definition may call them.
    pub(crate) fn completed(mut self, program: &Program) -> Self {
        let known = self.0.len();
        self.0.resize(program.definitions.len(), Mentions::default());
        // Definitions mostly call earlier ones, so few rounds are needed.
        let mut changed = true;
        while std::mem::take(&mut changed) {
            for (index, definition) in program.definitions.iter().enumerate().skip(known) {
                let mentions = self.of(&definition.body);
                changed |= std::mem::replace(&mut self.0[index], mentions) != mentions;
            }
        }
        self
    }

    /// A `Once` normally discovers that it is not constant by a trial evaluation. A trial must not draw
    /// random numbers or have side effects, so this marks such nodes in advance.
    pub(crate) fn forbid_trials(&self, root: &Node) {
        if !self.of(root).beyond_state {
            return;
        }
        root.walk(|node| {
            let Op::Once(kept) = &node.op else { return };
            let Mentions { variables, beyond_state, registers, .. } = self.of(node);
            kept.varies.set(beyond_state && (!kept.draws_once || variables != 0 || registers));
        });
    }

    pub(crate) fn of(&self, node: &Node) -> Mentions {
        let mut all = Mentions::default();
        node.walk(|node| match node.op {
            Op::Variable(index) => all.variables |= 1 << index,
            Op::Prime | Op::Unchanged(_) | Op::MayStep | Op::MustStep => all.primes = true,
            Op::Temporal(_) => all.temporal = true,
            Op::Native(native) if native.draws() || native.is_impure() => {
                let key = node.children.first().and_then(|key| key.constant()?.as_str());
                all.beyond_state = true;
                all.registers |= native.is_impure() && native != Native::Run && key != Some("config");
                all.order |= native.is_impure() && !(native == Native::Get && key.is_some_and(is_orderless));
            }
            Op::Call(index) => {
                let called = self.0[index];
                all.variables |= called.variables;
                all.primes |= called.primes;
                all.temporal |= called.temporal;
                all.beyond_state |= called.beyond_state;
                all.registers |= called.registers;
                all.order |= called.order;
            }
            _ => {}
        });
        all
    }
}

/// Finds actions: the definitions with primes that are alternatives of the next-state relation or of another
/// action, and those that a mapping calls in other modules. One that only chooses among others is not an
/// action itself.
struct Finder<'a> {
    program: &'a Program,
    analysis: &'a Analysis,
    /// For each definition, whether it was visited as a part, and as an alternative.
    visited: Vec<[bool; 2]>,
    actions: Vec<usize>,
}

impl<'a> Finder<'a> {
    /// The one conjunct that does something, if there is only one.
    fn main_part(&self, conjunction: &'a Node) -> Option<&'a Node> {
        let mut parts = conjunction.children.iter().filter(|child| {
            !matches!(child.op, Op::Unchanged(_)) && child.acts && self.analysis.of(child).primes
        });
        parts.next().filter(|_| parts.next().is_none())
    }

    /// Whether the node only chooses among named actions. `chosen` is true if the node is already inside a
    /// choice.
    fn only_chooses(&self, mut node: &'a Node, mut chosen: bool) -> bool {
        // Bounded, since a definition may be its own body.
        for _ in 0..1000 {
            node = match node.op {
                Op::Or => return node.children.iter().all(|child| self.only_chooses(child, true)),
                Op::Call(_) | Op::Unchanged(_) if chosen => return true,
                Op::Call(index) => &self.program.definitions[index].body,
                Op::Exists | Op::Let => {
                    chosen |= matches!(node.op, Op::Exists);
                    &node.children[1]
                }
                Op::And if chosen => match self.main_part(node) {
                    Some(part) => part,
                    None => break,
                },
                _ => break,
            };
        }
        false
    }

    fn visit(&mut self, root: &'a Node, alternative: bool) {
        let mut open = vec![(root, alternative)];
        while let Some((node, alternative)) = open.pop() {
            let mut push = |children: &'a [Node], alternative| {
                open.extend(children.iter().rev().map(|child| (child, alternative)));
            };
            match node.op {
                Op::Or | Op::Compose | Op::Native(Native::Repeat | Native::Each) => {
                    push(&node.children, true);
                }
                Op::Exists => push(&node.children[1..], true),
                Op::And => {
                    let main = self.main_part(node).filter(|_| alternative);
                    open.extend(
                        node.children
                            .iter()
                            .rev()
                            .map(|child| (child, main.is_some_and(|main| std::ptr::eq(main, child)))),
                    );
                }
                Op::Case | Op::Let | Op::Lambda | Op::Once(_) | Op::Implies | Op::MayStep | Op::MustStep => {
                    push(&node.children, alternative);
                }
                Op::Call(index) => {
                    let definition = &self.program.definitions[index];
                    let alternative = alternative && !matches!(definition.body.op, Op::Unchanged(_));
                    if std::mem::replace(&mut self.visited[index][usize::from(alternative)], true) {
                        continue;
                    }
                    let chooses = definition.name.is_empty() || self.only_chooses(&definition.body, false);
                    if alternative && !chooses && self.analysis.0[index].primes {
                        self.actions.push(index);
                    }
                    open.push((&definition.body, alternative && chooses));
                }
                _ => {}
            }
        }
    }

    /// The actions of other modules that the mapping's definitions call.
    fn visit_mapping(&mut self, step: &'a Node) {
        let mut open = vec![step];
        let mut seen = vec![false; self.visited.len()];
        let mut calls = Vec::new();
        while let Some(node) = open.pop() {
            match node.op {
                Op::Native(Native::Deviation) | Op::Enabled(_) => continue,
                Op::Call(index) if !std::mem::replace(&mut seen[index], true) => {
                    let definition = &self.program.definitions[index];
                    if definition.span.file == Sources::ROOT {
                        open.push(&definition.body);
                    } else {
                        calls.push(node);
                    }
                }
                _ => {}
            }
            open.extend(node.children.iter().rev());
        }
        for call in calls {
            self.visit(call, true);
        }
    }
}

/// With `Next == Add`, the action is `Add`.
fn behind_aliases<'a>(program: &'a Program, next: &'a Node) -> &'a Node {
    let inner = |node: &&'a Node| {
        let Op::Call(index) = node.op else { return None };
        Some(&program.definitions[index].body).filter(|body| matches!(body.op, Op::Call(_)))
    };
    // Bounded, since a definition may be its own body.
    std::iter::successors(Some(next), inner).take(100).last().unwrap_or(next)
}

/// Labels the definitions that are actions, and then the deviations. `next` are the candidates for the
/// next-state relation: the first that has actions counts.
pub(crate) fn assign<'a>(
    program: &mut Program,
    analysis: &Analysis,
    next: impl Iterator<Item = &'a Node>,
    step: Option<&Node>,
) -> Vec<Label> {
    let visited = vec![[false; 2]; program.definitions.len()];
    let mut finder = Finder { program, analysis, visited, actions: Vec::new() };
    for next in next {
        if finder.actions.is_empty() {
            finder.visit(behind_aliases(program, next), true);
        }
    }
    if let Some(step) = step {
        finder.visit_mapping(step);
    }
    let mut labels: Vec<Label> = Vec::new();
    let mut label = |name: &str, deviation| {
        let label = Label { name: name.to_owned(), deviation };
        let known = labels.iter().position(|known| *known == label);
        let limit = if deviation { u8::MAX } else { MAX_ACTIONS - 1 };
        let index = u8::try_from(known.unwrap_or(labels.len())).ok().filter(|index| *index <= limit)?;
        labels.extend(known.is_none().then_some(label));
        Some(index)
    };
    for index in finder.actions {
        program.definitions[index].label = label(&program.definitions[index].name, false);
    }
    for definition in &program.definitions {
        definition.body.walk(|node| {
            if let (Op::Native(Native::Deviation), Some(Op::Const(name))) =
                (&node.op, node.children.first().map(|child| &child.op))
            {
                program.deviations.extend(
                    name.as_str().and_then(|text| label(text, true)).map(|label| (name.clone(), label)),
                );
            }
        });
    }
    labels
}
