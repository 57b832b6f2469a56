//! Names and their arguments.

use super::{Entity, Instantiated, Resolver};
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Definition, Node, Op, Slot, Temporal};
use crate::syntax::{Expr, Kind, Name, Segment};
use crate::value::Value;
use std::rc::Rc;

/// The operators of the language itself, with their arity and whether the result is negated.
pub(super) fn primitive(name: &str) -> Option<(Op, usize, bool)> {
    let (op, arity) = match name {
        "TRUE" => (Op::Const(Value::Bool(true)), 0),
        "FALSE" => (Op::Const(Value::Bool(false)), 0),
        "BOOLEAN" => (Op::Const(Value::set([false, true].map(Value::Bool))), 0),
        "STRING" => (Op::Strings, 0),
        "~" => (Op::Not, 1),
        "/\\" => (Op::And, 2),
        "\\/" => (Op::Or, 2),
        "=>" => (Op::Implies, 2),
        "<=>" => (Op::Equivalent, 2),
        "=" | "/=" => (Op::Equal, 2),
        "\\in" | "\\notin" => (Op::In, 2),
        "\\subseteq" => (Op::Subseteq, 2),
        "\\cup" => (Op::Cup, 2),
        "\\cap" => (Op::Cap, 2),
        "\\" => (Op::Minus, 2),
        "\\X" => (Op::Product, 2),
        "\\cdot" => (Op::Compose, 2),
        "SUBSET" => (Op::Subset, 1),
        "UNION" => (Op::Union, 1),
        "DOMAIN" => (Op::Domain, 1),
        "'" => (Op::Prime, 1),
        "UNCHANGED" => (Op::Unchanged(None), 1),
        "ENABLED" => (Op::Enabled(None), 1),
        "[]" => (Op::Temporal(Temporal::Always), 1),
        "<>" => (Op::Temporal(Temporal::Eventually), 1),
        "~>" => (Op::Temporal(Temporal::LeadsTo), 2),
        "-+->" => (Op::Temporal(Temporal::Other), 2),
        _ => return None,
    };
    Some((op, arity, matches!(name, "/=" | "\\notin")))
}

const PART: &str = "a reference to a part of a definition";

fn arguments(count: usize) -> String {
    format!("{count} argument{}", if count == 1 { "" } else { "s" })
}

impl<'a> Resolver<'a> {
    pub(super) fn lookup(&self, name: &str) -> Option<&Entity> {
        let local = self.locals.iter().rev().find(|(local, _)| *local == name);
        local.map(|(_, entity)| entity).or_else(|| Some(&self.names.get(name)?.entity))
    }

    pub(super) fn find(&self, name: &Name) -> Fallible<Entity> {
        self.lookup(&name.text).cloned().ok_or_else(|| {
            let hint = match name.text.as_str() {
                "Skip" | "Repeat" | "Each" | "Deviation" => "; add Misrule to EXTENDS",
                "Nat" | "+" | "-" | "*" | "<" | ">" | "<=" | ">=" | ".." | "%" | "\\div" => {
                    "; add Naturals to EXTENDS"
                }
                "Int" | "-." => "; add Integers to EXTENDS",
                "Seq" | "Len" | "Append" | "Head" | "Tail" | "SubSeq" | "SelectSeq" | "\\o" => {
                    "; add Sequences to EXTENDS"
                }
                "Cardinality" => "; add FiniteSets to EXTENDS",
                ":>" | "@@" => "; add TLC to EXTENDS",
                _ => "",
            };
            ErrorKind::Name.at(name.span, format!("{} is not defined{hint}", name.text.replace("-.", "-")))
        })
    }

    /// The arity of each parameter.
    pub(super) fn signature(&self, entity: &Entity) -> Rc<[usize]> {
        match entity {
            Entity::Const(_) | Entity::Variable(_) | Entity::Part { .. } => Rc::new([]),
            Entity::Local { arity, .. } => vec![0; *arity].into(),
            Entity::Definition(index) => Rc::clone(&self.program.definitions[*index].parameters),
            Entity::Native(_, parameters) => Rc::clone(parameters),
            Entity::Instance(instance) => Rc::clone(&instance.parameters),
        }
    }

    /// The parameters of the innermost scope from `first` on, as arguments.
    pub(super) fn passed_on(&mut self, first: usize, count: usize, span: Span) -> Vec<Node> {
        (first..first + count)
            .map(|index| self.node(Op::Local(Slot { up: 0, index: index as u16 }), Vec::new(), span))
            .collect()
    }

    /// The entity, applied to the parameters of the innermost scope.
    pub(super) fn forward(&mut self, entity: &Entity, span: Span) -> Fallible<Node> {
        let arguments = self.passed_on(0, self.signature(entity).len(), span);
        self.call(std::slice::from_ref(entity), arguments, span)
    }

    /// Applies `I!J!Op` to the arguments of all three.
    fn call(&mut self, path: &[Entity], arguments: Vec<Node>, span: Span) -> Fallible<Node> {
        if let Entity::Definition(index) = path[0]
            && self.undefined_recursive.contains(&index)
        {
            self.called_ahead.insert(index);
        }
        let slot = |depth: u16, index| Slot { up: self.depth - depth, index };
        let op = match &path[0] {
            Entity::Const(value) => Op::Const(value.clone()),
            Entity::Variable(index) => Op::Variable(*index),
            Entity::Local { depth, index, arity: 0, lazy } => {
                let node = self.node(Op::Local(slot(*depth, *index)), arguments, span);
                return Ok(Node { acts: *lazy, symbolic: *lazy, ..node });
            }
            Entity::Local { depth, index, .. } => Op::CallLocal(slot(*depth, *index)),
            Entity::Part { depth, item, of } => Op::Part(slot(*depth, 0), *item, *of),
            Entity::Definition(index) => match &self.program.definitions[*index] {
                // The error belongs to the user's line, not to the built-in module.
                definition if definition.settled && definition.built_in => match &definition.body.op {
                    Op::Unsupported(what) => return Ok(Self::unsupported(what, span)),
                    _ => Op::Call(*index),
                },
                _ => Op::Call(*index),
            },
            Entity::Native(native, _) => Op::Native(*native),
            Entity::Instance(_) if path.len() == 1 => {
                return Err(ErrorKind::Name.at(span, "an instance needs `!` and a name"));
            }
            Entity::Instance(instance) if instance.parameters.is_empty() => {
                return self.call(&path[1..], arguments, span);
            }
            // One scope takes all arguments. The instance's definitions see their parameters at its start.
            Entity::Instance(instance) => {
                let own = instance.parameters.len();
                let all = arguments.len();
                let depth = std::mem::replace(&mut self.depth, instance.depth);
                let index = self.declare("", span, vec![0; all].into());
                let body = self.scoped(|this| {
                    let rest = this.passed_on(own, all - own, span);
                    this.call(&path[1..], rest, span)
                });
                self.depth = depth;
                let defined = &mut self.program.definitions[index];
                defined.body = body?;
                defined.settled = true;
                Op::Call(index)
            }
        };
        Ok(self.node(op, arguments, span))
    }

    /// `x`, `F(a)` or `I(a)!F(b)`. The last name takes `more` arguments from the innermost scope.
    pub(super) fn application(&mut self, segments: &'a [Segment], more: usize, span: Span) -> Fallible<Node> {
        let (segments, selectors) =
            segments.split_at(segments.iter().take_while(|segment| !segment.selects()).count());
        let primitive = primitive(&segments[0].name.text).filter(|_| segments.len() == 1);
        // As an operator, `I!F` takes the arguments of `I` and then those of `F`.
        let is_bare = segments.iter().all(|segment| segment.arguments.is_empty());
        let mut left = more;
        let mut path = Vec::new();
        let mut all = Vec::new();
        for (position, Segment { name, arguments: given }) in segments.iter().enumerate() {
            let signature = if let Some((_, arity, _)) = primitive {
                vec![0; arity].into()
            } else {
                let entity = match path.last() {
                    None => self.find(name)?,
                    Some(Entity::Instance(instance)) => {
                        self.member(instance, &segments[position - 1].name, name)?
                    }
                    Some(Entity::Definition(index)) if given.is_empty() && position + 1 == segments.len() => {
                        let Some(part) = self.labeled(*index, name) else {
                            return Ok(Self::unsupported(PART, span));
                        };
                        *path.last_mut().expect("it has matched") = part.clone();
                        part
                    }
                    Some(_) => return Ok(Self::unsupported(PART, span)),
                };
                path.push(entity);
                self.signature(&path[position])
            };
            let is_last = position + 1 == segments.len();
            if !is_last && !matches!(path[position], Entity::Instance(_)) {
                continue;
            }
            if is_last && !selectors.is_empty() && (!signature.is_empty() || more > 0) {
                return Ok(Self::unsupported(PART, span));
            }
            let passed = if is_last {
                left
            } else if is_bare {
                left.min(signature.len())
            } else {
                0
            };
            let count = given.len() + passed;
            left -= passed;
            if count != signature.len() || (passed > 0 && signature.iter().any(|arity| *arity > 0)) {
                let message = format!("{} takes {}, not {count}", name.text, arguments(signature.len()));
                return Err(ErrorKind::Name.at(name.span, message));
            }
            for (argument, arity) in given.iter().zip(signature.iter()) {
                all.push(self.argument(argument, *arity)?);
            }
        }
        all.extend(self.passed_on(0, more, span));
        for selector in selectors {
            let Some(part) = path.pop().and_then(|whole| self.selected(whole, selector)) else {
                return Ok(Self::unsupported(PART, span));
            };
            path.push(part);
        }
        let Some((op, _, negated)) = primitive else { return self.call(&path, all, span) };
        let op = match op {
            Op::Unchanged(_) => Op::Unchanged(self.variables_of(&all[0]).map(Box::new)),
            // It binds the primed variables of its own module, before they are substituted.
            Op::Enabled(_) => Op::Enabled(self.refinement),
            op => op,
        };
        let node = self.node(op, all, span);
        Ok(if negated { self.node(Op::Not, vec![node], span) } else { node })
    }

    /// `owner!name`.
    fn member(&mut self, instance: &Instantiated, owner: &Name, name: &Name) -> Fallible<Entity> {
        let entry = instance.names.get(&name.text).filter(|entry| entry.exported && !entry.parameter);
        let missing =
            || ErrorKind::Name.at(name.span, format!("{} has no definition {}", owner.text, name.text));
        Ok(self.original(entry.ok_or_else(missing)?.entity.clone(), name))
    }

    /// `Op!:`, or `Op!2` for an item of a list of `/\` or `\/`.
    fn selected(&mut self, whole: Entity, selector: &Segment) -> Option<Entity> {
        if selector.name.text == ":" {
            return Some(whole);
        }
        let Entity::Definition(index) = whole else { return None };
        let list = self.program.definitions[index].body.bare();
        let depth = self.program.definitions[index].depth;
        let first = list.children.first().filter(|_| matches!(list.op, Op::And | Op::Or))?;
        // `a /\ b /\ c` has two operands.
        let has_bullets = first.span.start > list.span.start
            && self.sources.text(list.span).starts_with(['/', '\\', '∧', '∨']);
        let place = selector.name.text.parse::<usize>().ok()?.checked_sub(1)?;
        let item = list.children.get(place).filter(|_| has_bullets || list.children.len() == 2)?.clone();
        Some(self.part(item, depth))
    }

    /// `Op!label`, if no name is bound around the label.
    fn labeled(&mut self, index: usize, label: &Name) -> Option<Entity> {
        let Definition { body, depth, .. } = &self.program.definitions[index];
        let mut found = None;
        body.walk(|node| {
            let is_labeled = |own: &&Name| own.span == node.span && own.text == label.text;
            if found.is_none() && node.depth == *depth && self.labels.iter().any(is_labeled) {
                found = Some(node.clone());
            }
        });
        Some(self.part(found?, *depth))
    }

    /// A part of a definition at `depth`, as a definition of its own.
    fn part(&mut self, item: Node, depth: u16) -> Entity {
        item.walk(|_| self.nodes += 1);
        let index = self.declare("", item.span, Rc::new([]));
        let defined = &mut self.program.definitions[index];
        defined.body = item;
        defined.depth = depth;
        defined.settled = true;
        Entity::Definition(index)
    }

    /// Resolves the argument for a parameter of this arity: an expression, or a `Lambda`.
    pub(super) fn argument(&mut self, argument: &'a Expr, arity: usize) -> Fallible<Node> {
        let body = match &argument.kind {
            _ if arity == 0 => return self.expression(argument),
            Kind::Lambda(names, body) if names.len() == arity => self.scoped(|this| {
                for (name, index) in names.iter().zip(0..=u16::MAX) {
                    this.locals
                        .push((&name.text, Entity::Local { depth: this.depth, index, arity: 0, lazy: true }));
                }
                this.expression(body)
            }),
            Kind::Apply(segments) => self.scoped(|this| this.application(segments, arity, argument.span)),
            Kind::Unsupported(what) => Ok(Self::unsupported(what, argument.span)),
            _ => Err(ErrorKind::Name
                .at(argument.span, format!("an operator that takes {} is needed here", arguments(arity)))),
        }?;
        Ok(self.node(Op::Lambda, vec![body], argument.span))
    }
}
