//! Constructs nodes, and computes their static properties.

use super::Resolver;
use crate::error::Span;
use crate::program::{ConstantCache, Native, Node, Op, Variables};

impl Resolver<'_> {
    pub(super) fn unsupported(what: &str, span: Span) -> Node {
        let op = Op::Unsupported(what.into());
        Node {
            op,
            children: Box::new([]),
            span,
            id: 0,
            depth: 0,
            reach: u16::MAX,
            acts: false,
            symbolic: false,
            picks: false,
            varies: false,
            grows: false,
        }
    }

    /// A node at the current depth. A constant expression is wrapped, so that its value is cached.
    pub(super) fn node(&mut self, op: Op, mut children: Vec<Node>, span: Span) -> Node {
        self.nodes += 1;
        let grows = matches!(op, Op::Call(index) if self.program.definitions[index].recursive);
        for child in children.iter_mut().filter(|_| grows) {
            // A bound name would be passed on without being evaluated, and so without a check.
            if matches!(child.op, Op::Local(_) | Op::Part(..)) && !child.acts {
                *child = Node { op: Op::Case, children: Box::new([child.clone()]), picks: false, ..*child };
            }
            child.grows = true;
        }
        let acts = self.acts(&op, &children);
        let symbolic = self.is_symbolic(&op, &children);
        let (reach, varies) = match &op {
            Op::Local(slot) | Op::Part(slot, ..) | Op::CallLocal(slot) => (self.depth - slot.up, false),
            Op::Call(index) => {
                let definition = &self.program.definitions[*index];
                (if definition.depth == 0 { u16::MAX } else { 0 }, definition.body.varies)
            }
            Op::Native(native) if native.draws() || native.is_impure() => (u16::MAX, true),
            Op::Variable(_)
            | Op::Mapped(..)
            | Op::Native(Native::Skip | Native::Repeat | Native::Each | Native::Deviation) => {
                (u16::MAX, true)
            }
            _ => (u16::MAX, false),
        };
        let reach = children.iter().map(|child| child.reach).fold(reach, u16::min);
        let varies = varies || children.iter().any(|child| child.varies);
        let picks = match op {
            Op::Const(_) | Op::Variable(_) | Op::Local(_) | Op::Part(..) => true,
            Op::Index(_) => children.iter().all(|child| child.picks),
            _ => false,
        };
        let node = Node {
            op,
            children: children.into(),
            span,
            id: self.nodes as u32,
            depth: self.depth,
            reach,
            acts,
            symbolic,
            picks,
            varies,
            grows,
        };
        match node.op {
            Op::Call(_) | Op::Native(_) if node.children.is_empty() => node,
            Op::Lambda | Op::Once(_) | Op::Strings | Op::Temporal(_) => node,
            _ => self.cached(node),
        }
    }

    /// Wraps a node so that it is evaluated once, unless that cannot help.
    pub(super) fn cached(&self, node: Node) -> Node {
        if node.varies
            || !node.is_closed()
            || matches!(node.op, Op::Const(_) | Op::Once(_) | Op::Unsupported(_))
        {
            return node;
        }
        self.once(node, ConstantCache::default())
    }

    /// Notes whether a definition draws at random, or runs a command. If it may be a constant, it does so
    /// once.
    pub(super) fn drawn_once(&mut self, index: usize, body: Node) -> Node {
        let mut draws = false;
        body.walk(|node| match node.op {
            Op::Native(native) => draws |= native.draws() || native == Native::Run,
            Op::Call(called) => draws |= self.drawing.contains(&called),
            _ => {}
        });
        self.drawing.extend(draws.then_some(index));
        if draws && body.depth == 0 && !body.acts {
            self.once(body, ConstantCache { draws_once: true, ..ConstantCache::default() })
        } else {
            body
        }
    }

    fn once(&self, node: Node, kept: ConstantCache) -> Node {
        let Node { span, id, reach, acts, symbolic, .. } = node;
        Node {
            op: Op::Once(Box::new(kept)),
            children: Box::new([node]),
            span,
            id,
            depth: self.depth,
            reach,
            acts,
            symbolic,
            picks: false,
            varies: false,
            grows: false,
        }
    }

    fn acts(&self, op: &Op, children: &[Node]) -> bool {
        match op {
            // `apply` clears it for names that quantifiers bind.
            Op::Local(_)
            | Op::CallLocal(_)
            | Op::Prime
            | Op::Unchanged(_)
            | Op::MayStep
            | Op::MustStep
            | Op::Compose => true,
            Op::Native(native) => {
                matches!(native, Native::Skip | Native::Repeat | Native::Each | Native::Deviation)
            }
            Op::Call(index) => {
                let definition = &self.program.definitions[*index];
                !definition.settled || definition.body.acts
            }
            Op::And | Op::Or | Op::Case => children.iter().any(|child| child.acts),
            Op::Implies | Op::Forall | Op::Exists | Op::Let => children[1].acts,
            Op::Equal | Op::In | Op::Subseteq => children[0].acts,
            _ => false,
        }
    }

    fn is_symbolic(&self, op: &Op, children: &[Node]) -> bool {
        match op {
            Op::Local(_)
            | Op::CallLocal(_)
            | Op::Domain
            | Op::Strings
            | Op::Subset
            | Op::Product
            | Op::Functions
            | Op::Records(_) => true,
            Op::Native(native) => matches!(native, Native::Nat | Native::Int | Native::Range | Native::Seq),
            Op::Call(index) => {
                let definition = &self.program.definitions[*index];
                !definition.settled || definition.body.symbolic
            }
            Op::Cup | Op::Cap | Op::Minus | Op::Case => children.iter().any(|child| child.symbolic),
            Op::Filter => children[0].symbolic,
            Op::Let => children[1].symbolic,
            Op::Union => match children[0].bare() {
                Node { op: Op::Set, children, .. } => children.iter().any(|child| child.symbolic),
                Node { op: Op::Map, children, .. } => children[1].symbolic,
                _ => false,
            },
            _ => false,
        }
    }

    /// The variables of `x` or `<<x, vars>>`, if the expression is no more than that.
    pub(super) fn variables_of(&self, node: &Node) -> Option<Variables> {
        let mut open = vec![node];
        let mut seen = Vec::new();
        let mut variables = 0;
        while let Some(node) = open.pop() {
            match node.op {
                Op::Variable(index) => variables |= 1 << index,
                Op::Tuple => open.extend(&node.children),
                Op::Call(index) if seen.contains(&index) => {}
                Op::Call(index) if node.children.is_empty() && self.program.definitions[index].settled => {
                    seen.push(index);
                    open.push(&self.program.definitions[index].body);
                }
                _ => return None,
            }
        }
        Some(variables)
    }
}
