//! Definitions and instances, in a module or a `LET`.

use super::{Entity, Entry, Instantiated, Names, Resolver, Setting, deeper};
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Definition, Native, Op, Refinement, Variables};
use crate::syntax::{self, Declared, Instance, Kind, Name, Unit};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

fn arities(parameters: &[Declared]) -> Rc<[usize]> {
    parameters.iter().map(|parameter| parameter.arity).collect()
}

impl<'a> Resolver<'a> {
    /// A definition without a body yet, at the present depth.
    pub(super) fn declare(&mut self, name: &str, span: Span, parameters: Rc<[usize]>) -> usize {
        let body = Self::unsupported("a definition that is missing", span);
        let name = name.to_owned();
        let depth = self.depth;
        let built_in = self.is_built_in(span);
        self.program.definitions.push(Definition {
            name,
            prefix: Rc::clone(&self.prefix),
            span,
            parameters,
            depth,
            body,
            settled: false,
            built_in,
            function: false,
            recursive: false,
            memo: None,
            label: None,
        });
        self.program.definitions.len() - 1
    }

    /// Runs `work` in a scope of these parameters, if there are any.
    fn with_parameters<T>(
        &mut self,
        parameters: &'a [Declared],
        work: impl FnOnce(&mut Self) -> Fallible<T>,
    ) -> Fallible<T> {
        if parameters.is_empty() {
            return work(self);
        }
        self.scoped(|this| {
            for (Declared { name, arity }, index) in parameters.iter().zip(0..=u16::MAX) {
                this.locals.push((
                    &name.text,
                    Entity::Local { depth: this.depth, index, arity: *arity, lazy: true },
                ));
            }
            work(this)
        })
    }

    /// Runs `work` in one more scope.
    pub(super) fn scoped<T>(&mut self, work: impl FnOnce(&mut Self) -> Fallible<T>) -> Fallible<T> {
        let locals = self.locals.len();
        self.depth += 1;
        let result = deeper(|| work(self));
        self.depth -= 1;
        self.locals.truncate(locals);
        result
    }

    /// A unit that a module or a `LET` may have.
    pub(super) fn unit(&mut self, unit: &'a Unit, in_let: bool) -> Fallible<()> {
        let exported = |local: bool| (!in_let).then_some(!local);
        match unit {
            Unit::Recursive(operators) => operators.iter().try_for_each(|Declared { name, arity }| {
                let index = self.declare(&name.text, name.span, vec![0; *arity].into());
                self.undefined_recursive.push(index);
                self.program.definitions[index].recursive = true;
                self.define(name, Entity::Definition(index), exported(false))
            }),
            Unit::Definition(definition) => self.definition(definition, exported(definition.local)),
            Unit::Instance(instance) => self.instance(instance, exported(instance.local)),
            _ => unreachable!("the callers take the other units"),
        }
    }

    fn recursive_declaration(&self, name: &Name) -> Option<usize> {
        let Entity::Definition(index) = self.lookup(&name.text)? else { return None };
        self.undefined_recursive.iter().position(|undefined_recursive| undefined_recursive == index)
    }

    fn definition(&mut self, definition: &'a syntax::Definition, exported: Option<bool>) -> Fallible<()> {
        let syntax::Definition { name, parameters, body, function, .. } = definition;
        let replaced = exported.is_some()
            && self.config.constants.iter().any(|constant| constant.name.text == name.text);
        let marker = match &body.kind {
            Kind::Apply(segments) if self.is_built_in(body.span) => segments[0].name.text.as_str(),
            _ => "",
        };
        let native = Native::named(&name.text).filter(|_| marker == "NATIVE");
        if let (Some(native), false) = (native, replaced) {
            return self.define(name, Entity::Native(native, arities(parameters)), exported);
        }
        let declaration =
            self.recursive_declaration(name).map(|position| self.undefined_recursive.remove(position));
        let index = declaration.unwrap_or_else(|| self.declare(&name.text, name.span, arities(parameters)));
        let declared = &mut self.program.definitions[index];
        // RECURSIVE cannot declare that a parameter is an operator, so take the arities from the definition,
        // unless an earlier call has already passed a value.
        if declared.parameters.len() == parameters.len() && !self.called_ahead.contains(&index) {
            declared.parameters = arities(parameters);
        }
        if declared.parameters != arities(parameters) {
            return Err(ErrorKind::Name
                .at(name.span, format!("{} has other parameters than RECURSIVE says", name.text)));
        }
        // A call finds the scopes of a recursive operator from its declaration, so they must be those of its
        // body.
        if declared.depth != self.depth {
            return Err(ErrorKind::Unsupported
                .at(name.span, "misrule needs RECURSIVE and its definition in the same LET"));
        }
        self.program.definitions[index].function = *function;
        if *function && declaration.is_none() {
            self.define(name, Entity::Definition(index), exported)?;
        }
        let mut node = self.with_parameters(parameters, |this| match (native, marker) {
            (Some(native), _) => this.forward(&Entity::Native(native, arities(parameters)), name.span),
            (None, "NATIVE" | "UNSUPPORTED") => Ok(Self::unsupported(&name.text, name.span)),
            _ => this.expression(body),
        })?;
        if parameters.is_empty() {
            node = self.cached(node);
        }
        node = self.drawn_once(index, node);
        let entity = match &node.op {
            Op::Const(value) if parameters.is_empty() && !replaced => Entity::Const(value.clone()),
            _ => Entity::Definition(index),
        };
        let defined = &mut self.program.definitions[index];
        let converts = self.depth == 0
            && *defined.parameters == [0]
            && !node.varies
            && matches!(
                node.op,
                Op::Function | Op::Map | Op::Record(_) | Op::Case | Op::Native(Native::Merge)
            );
        defined.memo = (converts && !replaced && declaration.is_none()).then(Box::default);
        defined.body = node;
        defined.settled = !replaced;
        defined.span = name.span.to(body.span);
        if *function || declaration.is_some() { Ok(()) } else { self.define(name, entity, exported) }
    }

    fn instance(&mut self, instance: &'a Instance, exported: Option<bool>) -> Fallible<()> {
        let earlier = self.program.definitions.len();
        let names = self.with_parameters(&instance.parameters, |this| {
            let mut setting = this.setting(instance)?;
            let outer = Rc::clone(&this.prefix);
            if let Some(name) = &instance.name {
                this.prefix = format!("{outer}{}!", name.text).into();
            }
            let names = this.module(&instance.module, &mut setting);
            this.prefix = outer;
            names
        })?;
        if let Some(name) = &instance.name {
            let instantiated =
                Instantiated { parameters: arities(&instance.parameters), depth: self.depth, names };
            return self.define(name, Entity::Instance(Rc::new(instantiated)), exported);
        }
        self.enclosures.extend(self.program.definitions[earlier..].iter().map(|definition| definition.span));
        let mut names = Names::clone(&names);
        names.retain(|_, entry| entry.exported && !entry.parameter);
        // As in TLC, `name <- other` replaces a definition that is imported from a module with parameters,
        // but not its uses inside that module.
        if !self.shared.contains_key(&instance.module.text) {
            for constant in self.config.constants.iter().filter(|constant| constant.module.is_none()) {
                let name = &constant.name.text;
                if let Some(Entry { entity: entity @ Entity::Definition(_), span, .. }) = names.get_mut(name)
                    && !self.is_built_in(*span)
                {
                    let index = self.declare(name, instance.module.span, self.signature(entity));
                    let scopes = u16::from(!self.signature(entity).is_empty());
                    self.depth += scopes;
                    let body = self.forward(entity, *span);
                    self.depth -= scopes;
                    self.program.definitions[index].body = body?;
                    *entity = Entity::Definition(index);
                }
            }
        }
        self.import(names.iter(), exported.unwrap_or(false), instance.module.span)
    }

    fn setting(&mut self, instance: &'a Instance) -> Fallible<Setting> {
        let parameters = self.parameters(&instance.module)?;
        let mut substitutions = BTreeMap::new();
        for (Declared { name, arity }, _) in &parameters {
            let implicit = self.lookup(&name.text).filter(|entity| self.signature(entity).len() == *arity);
            substitutions.extend(implicit.map(|entity| (name.text.clone(), entity.clone())));
        }
        for (name, expression) in &instance.substitutions {
            let Some((parameter, _)) =
                parameters.iter().find(|(parameter, _)| parameter.name.text == name.text)
            else {
                let message = format!("{} has no constant or variable {}", instance.module.text, name.text);
                return Err(ErrorKind::Name.at(name.span, message));
            };
            let node = self.argument(expression, parameter.arity)?;
            let entity = match node.op {
                Op::Const(value) => Entity::Const(value),
                Op::Variable(index) => Entity::Variable(index),
                _ => {
                    let index = self.declare("", expression.span, vec![0; parameter.arity].into());
                    let body = if parameter.arity == 0 {
                        self.cached(node)
                    } else {
                        node.children.into_vec().swap_remove(0)
                    };
                    let defined = &mut self.program.definitions[index];
                    defined.body = body;
                    defined.settled = true;
                    Entity::Definition(index)
                }
            };
            substitutions.insert(name.text.clone(), entity);
        }
        let variables: Vec<&Name> = parameters
            .iter()
            .filter(|(_, is_variable)| *is_variable)
            .map(|(variable, _)| &variable.name)
            .collect();
        let refinement = self.mark_refinement(&variables, &mut substitutions, instance.module.span)?;
        Ok(Setting {
            substitutions: Some((substitutions, instance.module.span)),
            resolved: BTreeMap::new(),
            refinement,
        })
    }

    /// Marks all variables of an instance as [`Op::Mapped`], unless each is replaced by a distinct variable.
    fn mark_refinement(
        &mut self,
        variables: &[&Name],
        substitutions: &mut BTreeMap<String, Entity>,
        at: Span,
    ) -> Fallible<Option<Refinement>> {
        let mut taken = BTreeSet::new();
        let is_own = |variable: &&Name| match substitutions.get(&variable.text) {
            Some(Entity::Variable(index)) => taken.insert(*index),
            _ => false,
        };
        if variables.iter().all(is_own) {
            return Ok(None);
        }
        let refinement = Refinement(self.program.definitions.len() as u32);
        self.mapped_max = self.mapped_max.max(variables.len());
        self.count_variables(0, at)?;
        for (variable, free) in variables.iter().zip((0..Variables::BITS as usize).rev()) {
            let Some(entity) = substitutions.get_mut(&variable.text) else { continue };
            let value = self.forward(entity, variable.span)?;
            let body = self.node(Op::Mapped(refinement, free), vec![value], variable.span);
            let index = self.declare("", variable.span, Rc::new([]));
            self.program.definitions[index].body = body;
            self.program.definitions[index].settled = true;
            *entity = Entity::Definition(index);
        }
        Ok(Some(refinement))
    }
}
