//! From trees to a [`Program`]: `EXTENDS`, `INSTANCE`, and the replacements of the configuration.
//!
//! A module with constants or variables is resolved again for each instance, with its parameters standing for
//! the substitutions.

mod apply;
mod behavior;
mod configure;
mod definition;
mod expression;
mod node;

pub use behavior::Written;
pub(crate) use behavior::{Behavior, decompose};

use crate::config::Config;
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Definition, Native, Node, Program, Refinement, Variables};
use crate::sources::Sources;
use crate::syntax::{Declared, Module, Name, Parsed, Unit};
use crate::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::{replace, take};
use std::rc::Rc;

/// How deep `EXTENDS` and `INSTANCE` may nest.
const MAX_NESTING: usize = 100;

/// The meaning of a name.
#[derive(Clone)]
enum Entity {
    Const(Value),
    Variable(usize),
    /// `lazy` unless a quantifier binds it.
    Local {
        depth: u16,
        index: u16,
        arity: usize,
        lazy: bool,
    },
    Part {
        depth: u16,
        item: usize,
        of: usize,
    },
    Definition(usize),
    Native(Native, Rc<[usize]>),
    Instance(Rc<Instantiated>),
}

/// `I(parameters) == INSTANCE M`.
struct Instantiated {
    parameters: Rc<[usize]>,
    depth: u16,
    names: Rc<Names>,
}

#[derive(Clone)]
struct Entry {
    entity: Entity,
    /// Where it was declared or defined.
    span: Span,
    /// Whether it is a constant or a variable. `INSTANCE` does not pass those on.
    parameter: bool,
    exported: bool,
}

type Names = BTreeMap<String, Entry>;

/// The substitutions for the constants and variables of a module, and of the modules that it extends.
#[derive(Default)]
struct Setting {
    /// `None` for the root module, whose constants come from the configuration.
    substitutions: Option<(BTreeMap<String, Entity>, Span)>,
    resolved: BTreeMap<String, Rc<Names>>,
    refinement: Option<Refinement>,
}

/// An operator of the root module, applied to the names of one scope.
pub(crate) struct Operator {
    pub call: Node,
    pub arity: usize,
}

/// The result of [`resolve`].
pub(crate) struct Resolved {
    pub program: Program,
    /// The root module's operators, except those that take operators as arguments.
    pub operators: BTreeMap<String, Operator>,
    /// The assumptions of the root module and of the modules that it extends.
    pub assumptions: Vec<Node>,
    /// The definitions that stand for constants without parameters, which `<-` has replaced.
    pub constants: Vec<usize>,
    /// The files of the root module and of the modules that it extends.
    pub extended: Vec<u32>,
    /// Each `LET`, and each definition of an unnamed instance. Their parts use names that the root module may
    /// lack.
    pub enclosures: Vec<Span>,
}

struct Resolver<'a> {
    sources: &'a Sources,
    config: &'a Config,
    program: Program,
    /// Each module, with the names of its enclosing module if it is nested.
    modules: BTreeMap<&'a str, (&'a Module, Rc<Names>)>,
    /// Modules without parameters: all instances share them.
    shared: BTreeMap<String, Rc<Names>>,
    /// The names from each resolution of a module, for `<- [M]`.
    copies: Vec<(&'a str, Rc<Names>)>,
    open_modules: Vec<&'a str>,
    /// The refinement mapping of the current [`Setting`].
    refinement: Option<Refinement>,
    /// The largest number of variables in an instance with a refinement mapping.
    mapped_max: usize,
    /// The instances around the current module, such as `A!B!`.
    prefix: Rc<str>,
    /// For each definition that the configuration replaces, a copy with the original body for `I!Op`.
    originals: BTreeMap<usize, usize>,
    /// The definitions that draw at random, or run a command.
    drawing: BTreeSet<usize>,
    /// The labels of all files, each with the span of its expression.
    labels: Vec<&'a Name>,
    /// The names of the current module.
    names: Names,
    /// The bound names and `LET` definitions around the current expression.
    locals: Vec<(&'a str, Entity)>,
    depth: u16,
    nodes: usize,
    /// Declared `RECURSIVE`, and not defined yet.
    undefined_recursive: Vec<usize>,
    /// The recursive operators that were called before their definition.
    called_ahead: BTreeSet<usize>,
    /// Constants that `<-` must define.
    open_constants: Vec<usize>,
    assumptions: Vec<Node>,
    extended: Vec<u32>,
    enclosures: Vec<Span>,
}

pub(crate) fn resolve(sources: &Sources, files: &[Parsed], config: &Config) -> Fallible<Resolved> {
    let modules = files.iter().flat_map(|file| &file.modules);
    let mut resolver = Resolver {
        sources,
        config,
        program: Program {
            words: configure::words(config, &sources.words(files)),
            built_in: sources.files().iter().map(|file| file.built_in).collect(),
            ..Program::default()
        },
        modules: modules.rev().map(|module| (module.name.text.as_str(), (module, Rc::default()))).collect(),
        shared: BTreeMap::new(),
        copies: Vec::new(),
        open_modules: Vec::new(),
        refinement: None,
        mapped_max: 0,
        prefix: "".into(),
        originals: BTreeMap::new(),
        drawing: BTreeSet::new(),
        labels: files.iter().flat_map(|file| &file.labels).collect(),
        names: Names::new(),
        locals: Vec::new(),
        depth: 0,
        nodes: 0,
        undefined_recursive: Vec::new(),
        called_ahead: BTreeSet::new(),
        open_constants: Vec::new(),
        assumptions: Vec::new(),
        extended: Vec::new(),
        enclosures: Vec::new(),
    };
    let root = &files[Sources::ROOT as usize].modules[0].name;
    resolver.names = Names::clone(&*resolver.module(root, &mut Setting::default())?);
    let mut constants = resolver.open_constants.clone();
    constants.retain(|index| resolver.program.definitions[*index].parameters.is_empty());
    resolver.replace_definitions()?;
    let operators = resolver.operators()?;
    resolver.program.nodes = resolver.nodes + 1;
    let Resolver { program, assumptions, extended, enclosures, .. } = resolver;
    Ok(Resolved { program, operators, assumptions, constants, extended, enclosures })
}

/// Runs `work` with enough stack for one level of a tree.
pub(crate) fn deeper<T>(work: impl FnOnce() -> T) -> T {
    stacker::maybe_grow(128 << 10, 2 << 20, work)
}

impl<'a> Resolver<'a> {
    fn find_module(&self, name: &Name) -> Fallible<(&'a Module, Rc<Names>)> {
        let found = self.modules.get(name.text.as_str()).cloned();
        found.ok_or_else(|| ErrorKind::Name.at(name.span, format!("there is no module {}", name.text)))
    }

    /// The constants and variables of a module and of those that it extends, each with whether it is a
    /// variable.
    fn parameters(&self, name: &Name) -> Fallible<Vec<(Declared, bool)>> {
        let mut open = vec![name];
        let mut seen = Vec::new();
        let mut all = Vec::new();
        while let Some(name) = open.pop() {
            if seen.contains(&&name.text) {
                continue;
            }
            seen.push(&name.text);
            let module = self.find_module(name)?.0;
            open.extend(&module.extends);
            for unit in &module.units {
                match unit {
                    Unit::Constants(constants) => {
                        all.extend(constants.iter().map(|constant| (constant.clone(), false)));
                    }
                    Unit::Variables(names) => {
                        all.extend(
                            names.iter().map(|name| (Declared { name: name.clone(), arity: 0 }, true)),
                        );
                    }
                    _ => {}
                }
            }
        }
        Ok(all)
    }

    /// All names of a module, at the present depth.
    fn module(&mut self, name: &Name, setting: &mut Setting) -> Fallible<Rc<Names>> {
        let (module, around) = self.find_module(name)?;
        let key = module.name.text.as_str();
        if setting.substitutions.is_none() && !self.extended.contains(&module.name.span.file) {
            self.extended.push(module.name.span.file);
        }
        // Under a refinement mapping, a module cannot be shared, because its `ENABLED` binds that instance's
        // variables.
        let may_share = setting.refinement.is_none() || self.is_built_in(module.name.span);
        if let Some(names) = setting.resolved.get(key).or_else(|| self.shared.get(key).filter(|_| may_share))
        {
            return Ok(Rc::clone(names));
        }
        if self.open_modules.contains(&key) || self.open_modules.len() >= MAX_NESTING {
            return Err(ErrorKind::Name
                .at(name.span, format!("module {key} depends on itself, or is nested too deeply")));
        }
        let is_shared = may_share && around.is_empty() && self.parameters(name)?.is_empty();
        let depth = if is_shared { 0 } else { self.depth };
        let hidden =
            around.iter().map(|(name, entry)| (name.clone(), Entry { exported: false, ..entry.clone() }));
        let outer = (
            replace(&mut self.names, hidden.collect()),
            take(&mut self.locals),
            replace(&mut self.depth, depth),
            self.refinement,
        );
        // A module inside another one also has that one's variables.
        self.refinement =
            setting.refinement.or(self.refinement.filter(|_| !around.is_empty())).filter(|_| !is_shared);
        self.open_modules.push(key);
        deeper(|| self.contents(module, setting))?;
        self.open_modules.pop();
        let names = Rc::new(replace(&mut self.names, outer.0));
        self.locals = outer.1;
        self.depth = outer.2;
        self.refinement = outer.3;
        self.copies.push((key, Rc::clone(&names)));
        (if is_shared { &mut self.shared } else { &mut setting.resolved })
            .insert(key.to_owned(), Rc::clone(&names));
        Ok(names)
    }

    fn contents(&mut self, module: &'a Module, setting: &mut Setting) -> Fallible<()> {
        for name in &module.extends {
            let names = self.module(name, setting)?;
            self.import(names.iter().filter(|(_, entry)| entry.exported), true, name.span)?;
        }
        let undefined_recursive = self.undefined_recursive.len();
        for unit in &module.units {
            match unit {
                Unit::Constants(constants) => {
                    constants.iter().try_for_each(|constant| {
                        self.parameter(&constant.name, Some(constant.arity), setting)
                    })?;
                }
                Unit::Variables(names) => {
                    names.iter().try_for_each(|name| self.parameter(name, None, setting))?;
                }
                Unit::Assume(name, formula) => {
                    let node = self.expression(formula)?;
                    if setting.substitutions.is_none() {
                        self.assumptions.push(node.clone());
                    }
                    name.iter().try_for_each(|name| self.fact(name, node.clone()))?;
                }
                Unit::Theorem(name, formula) => {
                    // Proofs are skipped, and a theorem may use names that only a prover knows.
                    let locals = self.locals.len();
                    let depth = self.depth;
                    let undefined_recursive = self.undefined_recursive.len();
                    let node = self.expression(formula);
                    self.locals.truncate(locals);
                    self.undefined_recursive.truncate(undefined_recursive);
                    self.depth = depth;
                    self.fact(name, node.unwrap_or_else(|_| Self::unsupported("a theorem", formula.span)))?;
                }
                Unit::Module(inner) => {
                    _ = self.modules.insert(&inner.name.text, (inner, Rc::new(self.names.clone())));
                }
                Unit::Recursive(_) | Unit::Definition(_) | Unit::Instance(_) => self.unit(unit, false)?,
            }
        }
        self.check_recursive_defined(undefined_recursive)
    }

    fn fact(&mut self, name: &'a Name, body: Node) -> Fallible<()> {
        let index = self.declare(&name.text, name.span.to(body.span), Rc::new([]));
        self.program.definitions[index].body = body;
        self.define(name, Entity::Definition(index), Some(true))
    }

    fn check_recursive_defined(&self, since: usize) -> Fallible<()> {
        let Some(&index) = self.undefined_recursive.get(since) else { return Ok(()) };
        let Definition { name, span, .. } = &self.program.definitions[index];
        Err(ErrorKind::Name.at(*span, format!("{name} is declared RECURSIVE, but not defined")))
    }

    /// A constant with its arity, or a variable.
    fn parameter(&mut self, name: &'a Name, arity: Option<usize>, setting: &Setting) -> Fallible<()> {
        let entity = match (&setting.substitutions, arity) {
            (Some((substitutions, span)), _) => substitutions.get(&name.text).cloned().ok_or_else(|| {
                ErrorKind::Name.at(*span, format!("this instance needs `WITH {} <- ...`", name.text))
            })?,
            (None, Some(arity)) => self.constant(name, arity),
            (None, None) => {
                self.count_variables(1, name.span)?;
                self.program.variables.push(name.text.clone());
                Entity::Variable(self.program.variables.len() - 1)
            }
        };
        self.define(name, entity, Some(true))?;
        self.names.entry(name.text.clone()).and_modify(|entry| entry.parameter = true);
        Ok(())
    }

    /// Checks that `more` variables fit beside the real ones and the mapped ones of any instance.
    fn count_variables(&self, more: usize, at: Span) -> Fallible<()> {
        if self.program.variables.len() + self.mapped_max + more > Variables::BITS as usize {
            return Err(
                ErrorKind::Limit.at(at, format!("misrule takes at most {} variables", Variables::BITS))
            );
        }
        Ok(())
    }

    fn is_built_in(&self, span: Span) -> bool {
        self.sources.files()[span.file as usize].built_in
    }

    /// Gives a name its meaning: in the module, exported or not, or else until the end of a `LET`.
    fn define(&mut self, name: &'a Name, entity: Entity, exported: Option<bool>) -> Fallible<()> {
        let Some(exported) = exported else {
            self.locals.push((&name.text, entity));
            return Ok(());
        };
        let entry = Entry { entity, span: name.span, parameter: false, exported };
        match self.names.insert(name.text.clone(), entry) {
            // Redefining a built-in is allowed, because a specification may predate an operator of the
            // community modules.
            Some(first) if !self.is_built_in(first.span) => {
                let message =
                    format!("{} is already defined at {}", name.text, self.sources.place(first.span));
                Err(ErrorKind::Name.at(name.span, message))
            }
            _ => Ok(()),
        }
    }

    /// Imports names. Like SANY, this keeps the first of two definitions with the same name and number of
    /// parameters.
    fn import<'n>(
        &mut self,
        names: impl Iterator<Item = (&'n String, &'n Entry)>,
        exported: bool,
        at: Span,
    ) -> Fallible<()> {
        for (name, entry) in names {
            let Some(first) = self.names.get(name) else {
                self.names.insert(name.clone(), Entry { exported, ..entry.clone() });
                continue;
            };
            let mine = self.is_built_in(first.span);
            let theirs = self.is_built_in(entry.span);
            let alike = first.parameter == entry.parameter
                && self.signature(&first.entity) == self.signature(&entry.entity);
            if !(alike || mine || theirs) {
                let [first, second] = [first.span, entry.span].map(|span| self.sources.place(span));
                return Err(
                    ErrorKind::Name.at(at, format!("{name} is defined both at {first} and at {second}"))
                );
            }
            let winner = if mine && !theirs && !alike { entry } else { first };
            self.names.insert(name.clone(), Entry { exported: exported || first.exported, ..winner.clone() });
        }
        Ok(())
    }
}
