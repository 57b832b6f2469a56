//! What the configuration does to names: constants, and replaced definitions.

use super::apply::primitive;
use super::{Entity, Operator, Resolver};
use crate::config::{Config, Constant, Literal, Meaning};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Definition, Node, Op};
use crate::sources::Sources;
use crate::syntax::Name;
use crate::value::{Value, Words};
use std::cell::Cell;
use std::collections::BTreeMap;

/// Ranks all strings in TLC's order. TLC reads the configuration before the modules.
pub(super) fn words(config: &Config, of_modules: &[String]) -> Words {
    fn add(words: &mut Words, literal: &Literal) {
        match literal {
            Literal::String(text) | Literal::Model(text) => words.add(text),
            Literal::Set(elements) => elements.iter().for_each(|element| add(words, element)),
            Literal::Bool(_) | Literal::Number(_) => {}
        }
    }
    let mut words = Words::default();
    for constant in &config.constants {
        constant.arguments.iter().for_each(|argument| add(&mut words, argument));
        if let Meaning::Value(literal, _) = &constant.meaning {
            add(&mut words, literal);
        }
    }
    for word in of_modules {
        words.add(word);
    }
    words
}

impl Resolver<'_> {
    fn literal(&self, literal: &Literal) -> Value {
        match literal {
            Literal::Bool(truth) => Value::Bool(*truth),
            Literal::Number(number) => Value::Int(*number),
            Literal::String(text) => self.program.string(text),
            Literal::Model(name) => Value::Model(self.program.words.text(name)),
            Literal::Set(elements) => Value::set(elements.iter().map(|element| self.literal(element))),
        }
    }

    /// Resolves a constant of the root module. As in TLC, `<-` wins over `=`, and the last of several values
    /// wins.
    pub(super) fn constant(&mut self, name: &Name, arity: usize) -> Entity {
        let given = self.config.constants.iter().filter(|given| given.name.text == name.text);
        match given
            .max_by_key(|given| matches!(given.meaning, Meaning::Operator(_)))
            .map(|given| &given.meaning)
        {
            Some(Meaning::Value(literal, _)) if arity == 0 => Entity::Const(self.literal(literal)),
            _ => {
                let index = self.declare(&name.text, name.span, vec![0; arity].into());
                self.open_constants.push(index);
                Entity::Definition(index)
            }
        }
    }

    /// Resolves `I!name`. As in TLC, it keeps the original definition despite `name <- other`, so that
    /// `other` can call it.
    pub(super) fn original(&mut self, entity: Entity, name: &Name) -> Entity {
        let mut given = self.config.constants.iter().filter(|given| given.name.text == name.text).peekable();
        let is_replaced = given.peek().is_some() && given.all(|given| given.module.is_none());
        let (Entity::Definition(index), true) = (&entity, is_replaced) else { return entity };
        let definitions = &mut self.program.definitions;
        Entity::Definition(*self.originals.entry(*index).or_insert_with(|| {
            let replaced = &definitions[*index];
            definitions.push(Definition {
                name: replaced.name.clone(),
                prefix: replaced.prefix.clone(),
                parameters: replaced.parameters.clone(),
                body: replaced.body.clone(),
                memo: None,
                ..*replaced
            });
            definitions.len() - 1
        }))
    }

    /// Applies the configuration's `name = value` and `name <- other` to definitions. `self.names` must hold
    /// the root module's names.
    pub(super) fn replace_definitions(&mut self) -> Fallible<()> {
        let is_operator = |constant: &&Constant| matches!(constant.meaning, Meaning::Operator(_));
        let (operators, values): (Vec<_>, Vec<_>) = self.config.constants.iter().partition(is_operator);
        for constant @ Constant { name, module, meaning, .. } in values.into_iter().chain(operators) {
            let entries: Vec<_> = match module {
                None => self.names.get(&name.text).into_iter().collect(),
                Some(module) => {
                    let copies = self.copies.iter().filter(|(copy, _)| *copy == module.text);
                    copies.filter_map(|(_, names)| names.get(&name.text)).collect()
                }
            };
            // `a = a` often only declares a model value.
            if entries.is_empty() && (module.is_some() || matches!(meaning, Meaning::Operator(_))) {
                return Err(
                    ErrorKind::Config.at(name.span, format!("the module has no {} to replace", name.text))
                );
            }
            for entity in entries.into_iter().map(|entry| entry.entity.clone()).collect::<Vec<_>>() {
                match entity {
                    Entity::Definition(index) if module.is_some() => self.replace(index, constant)?,
                    // As in TLC, an instance of a module that the root extends sees the replacement too.
                    Entity::Definition(index) => {
                        let span = self.program.definitions[index].span;
                        let is_copy = |copy: &Definition| copy.span == span && copy.name == name.text;
                        let mut copies: Vec<_> = self.program.definitions.iter().map(is_copy).collect();
                        self.originals.values().for_each(|original| copies[*original] = false);
                        (0..copies.len())
                            .filter(|copy| copies[*copy])
                            .try_for_each(|copy| self.replace(copy, constant))?;
                    }
                    Entity::Const(_) => {}
                    _ => {
                        return Err(ErrorKind::Config
                            .at(name.span, format!("{} is not a constant or an operator", name.text)));
                    }
                }
            }
        }
        let Some(&index) = self.open_constants.first() else { return Ok(()) };
        let Definition { name, span, .. } = &self.program.definitions[index];
        let file = &self.sources.files()[Sources::CONFIG as usize];
        let lack = if file.text.is_empty() { "; that file is missing or empty" } else { "" };
        Err(ErrorKind::Config
            .at(*span, format!("the configuration {} gives the constant {name} no value{lack}", file.name)))
    }

    fn replace(&mut self, index: usize, constant: &Constant) -> Fallible<()> {
        let Definition { parameters, depth, .. } = &self.program.definitions[index];
        let parameters = parameters.clone();
        self.depth = depth + u16::from(!parameters.is_empty());
        let (entity, span) = match &constant.meaning {
            Meaning::Value(literal, span) => (Entity::Const(self.literal(literal)), *span),
            Meaning::Operator(other) => match primitive(&other.text) {
                Some((Op::Const(value), ..)) => (Entity::Const(value), other.span),
                _ => (self.find(other)?, other.span),
            },
        };
        // TLC takes a value for an operator too, and ignores the arguments.
        let is_value =
            !matches!(&constant.meaning, Meaning::Operator(other) if primitive(&other.text).is_none());
        let fits = match constant.arguments.len() {
            0 => self.signature(&entity) == parameters || is_value,
            given => *parameters == *vec![0; given],
        };
        if !fits {
            let message = format!("this does not have the parameters of {}", constant.name.text);
            return Err(ErrorKind::Config.at(span, message));
        }
        self.program.definitions[index].body =
            if constant.arguments.is_empty() { self.forward(&entity, span)? } else { self.table(constant) };
        self.open_constants.retain(|open| *open != index);
        self.depth = 0;
        Ok(())
    }

    /// The body of an operator that the configuration gives result by result.
    fn table(&mut self, Constant { name, arguments, .. }: &Constant) -> Node {
        let rows = self.config.constants.iter().rev().filter_map(|row| match &row.meaning {
            Meaning::Value(result, _) if row.name.text == name.text => {
                let key = Value::sequence(row.arguments.iter().map(|argument| self.literal(argument)));
                Some((key, self.literal(result)))
            }
            _ => None,
        });
        let table = self.node(Op::Const(Value::function(rows)), Vec::new(), name.span);
        let given = self.passed_on(0, arguments.len(), name.span);
        let key = self.node(Op::Tuple, given, name.span);
        self.node(Op::Index(Cell::new(0)), vec![table, key], name.span)
    }

    pub(super) fn operators(&mut self) -> Fallible<BTreeMap<String, Operator>> {
        let mut operators = BTreeMap::new();
        for (name, entry) in self.names.clone() {
            let signature = self.signature(&entry.entity);
            if signature.iter().all(|arity| *arity == 0) && !matches!(entry.entity, Entity::Instance(_)) {
                self.depth = u16::from(!signature.is_empty());
                let call = self.forward(&entry.entity, entry.span)?;
                operators.insert(name, Operator { call, arity: signature.len() });
            }
        }
        Ok(operators)
    }
}
