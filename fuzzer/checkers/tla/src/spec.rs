//! A specification that is ready to be evaluated.

use crate::config::Config;
use crate::error::{Error, ErrorKind, Fallible, Problem, Span};
use crate::eval::{DEFAULT_FUEL, History, Machine, Path, Route};
use crate::labels::{self, Analysis, Label, Mentions};
use crate::program::{Definition, Node, Op, Program, Variables};
use crate::resolve::{Behavior, Operator, Resolved, Written, decompose, resolve};
use crate::runtime::{Runtime, Setup};
use crate::sources::Sources;
use crate::syntax::Name;
use crate::temporal::Properties;
use crate::value::{Shape, State, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A module with its configuration, and all names resolved.
pub struct Spec {
    sources: Sources,
    config: Config,
    pub(crate) program: Program,
    pub(crate) operators: BTreeMap<String, Operator>,
    /// The files of the root module and of those that it extends.
    pub(crate) extended: Vec<u32>,
    /// The files whose module extends `Misrule`.
    pub(crate) mappings: Vec<u32>,
    /// The name of the root module.
    pub(crate) title: Span,
    behavior: Option<(Node, Node)>,
    written: Written,
    pub(crate) analysis: Analysis,
    pub(crate) checks: Vec<Invariant>,
    pub(crate) properties: Properties,
    invariants: Vec<String>,
    mentioned: BTreeSet<String>,
    labels: Vec<Label>,
    notes: Vec<String>,
}

/// An invariant, or a conjunct `[]P` of a property.
pub(crate) struct Invariant {
    pub name: String,
    pub formula: Route,
    /// The variables that the formula reads; `None` if it depends on more than the state.
    pub variables: Option<Variables>,
    pub is_property: bool,
}

/// A state of a behavior, with the actions that led to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stage {
    /// Indexes into [`Spec::labels`], outermost action first. Empty for an initial state.
    pub labels: Vec<usize>,
    /// Those actions with their arguments, such as `Prepare(2)`, if the root module can name them.
    pub calls: Vec<String>,
    /// The state after them.
    pub state: State,
}

/// An operator that the configuration names.
fn named<'a>(operators: &'a BTreeMap<String, Operator>, name: &Name) -> Fallible<&'a Node> {
    match operators.get(&name.text) {
        Some(Operator { call, arity: 0 }) => Ok(call),
        Some(_) => Err(ErrorKind::Config.at(name.span, format!("{} must not have parameters", name.text))),
        None => Err(ErrorKind::Config.at(name.span, format!("the module does not define {}", name.text))),
    }
}

fn behavior(resolved: &mut Resolved, config: &Config, analysis: &Analysis) -> Fallible<Option<Behavior>> {
    let Resolved { program, operators, enclosures, .. } = resolved;
    let named = |name| named(operators, name);
    match (&config.specification, &config.init, &config.next) {
        (None, None, None) => Ok(None),
        (Some(name), None, None) => {
            let formula = named(name)?;
            match decompose(program, analysis, enclosures, formula, name.span) {
                // Such a model only evaluates its assumptions.
                Err(_) if program.variables.is_empty() => Ok(None),
                parts => parts.map(Some),
            }
        }
        (None, Some(init), Some(next)) => {
            let written = Written { init: Some(vec![init.span]), next: Some(next.span) };
            Ok(Some(Behavior { init: named(init)?.clone(), next: named(next)?.clone(), written }))
        }
        (Some(name), ..) | (None, Some(name), None) | (None, None, Some(name)) => {
            Err(ErrorKind::Config.at(name.span, "give either SPECIFICATION, or both INIT and NEXT"))
        }
    }
}

/// Checks that the constants are constant, and that the assumptions hold.
fn check_constants(resolved: &Resolved, analysis: &Analysis) -> Fallible<()> {
    let Resolved { program, constants, assumptions, .. } = resolved;
    let nothing = Path::at(Rc::new([]));
    for Definition { name, body, .. } in constants.iter().map(|index| &program.definitions[*index]) {
        if analysis.of(body).variables != 0
            && Machine::new(program, DEFAULT_FUEL).before(&nothing).value(body, None).is_err()
        {
            return Err(
                ErrorKind::Config.at(body.span, format!("this reads a variable, but {name} is a constant"))
            );
        }
    }
    for assumption in assumptions {
        if !Machine::new(program, DEFAULT_FUEL).before(&nothing).truth(assumption, None)? {
            return Err(ErrorKind::Config.at(assumption.span, "this assumption is false"));
        }
    }
    Ok(())
}

/// The formulas that must hold in every state.
fn invariants(
    resolved: &Resolved,
    config: &Config,
    properties: &Properties,
    analysis: &Analysis,
) -> Fallible<Vec<Invariant>> {
    let invariant = |name: &str, formula: Route, is_property| {
        let Mentions { variables, beyond_state, .. } = analysis.of(formula.root());
        Invariant {
            name: name.to_owned(),
            formula,
            variables: (!beyond_state).then_some(variables),
            is_property,
        }
    };
    let own = config
        .invariants
        .iter()
        .map(|name| Ok(invariant(&name.text, Route::to(named(&resolved.operators, name)?), false)));
    own.chain(properties.always.iter().map(|part| Ok(invariant(&part.name, part.formula.clone(), true))))
        .collect()
}

/// Warns about misspelled mapping operators, which would make the mapping silently check less.
fn misspelled(operators: &BTreeMap<String, Operator>) -> impl Iterator<Item = String> {
    let own = operators.iter().filter(|(_, operator)| {
        operator.call.span.file == Sources::ROOT && (1..=2).contains(&operator.arity)
    });
    own.filter_map(|(name, _)| {
        let stem = |name: &str| name.to_lowercase().trim_end_matches('s').to_owned();
        let meant = ["Step", "Agrees", "Copies"]
            .into_iter()
            .find(|meant| stem(meant) == stem(name) && !operators.contains_key(*meant))?;
        Some(format!("{name} is no part of a mapping; that operator is called {meant}"))
    })
}

impl Spec {
    /// Resolves all names and checks the assumptions.
    ///
    /// # Errors
    /// A name is unknown, the configuration does not fit, or an assumption is false.
    pub fn load(sources: &Sources) -> Result<Self, Error> {
        Self::resolved(sources, None, true).map_err(|problem| sources.locate(&problem))
    }

    /// Like [`load`](Self::load), but for model checking without an implementation. The specification may
    /// then use `TLCGet`, files and randomness.
    ///
    /// # Errors
    /// The same as for [`load`](Self::load).
    pub fn load_with(sources: &Sources, setup: Setup) -> Result<Self, Error> {
        Self::resolved(sources, Some(setup), true).map_err(|problem| sources.locate(&problem))
    }

    /// Loads a specification, and checks its assumptions if `assumes` is set. Workers skip them, because they
    /// may have side effects.
    pub(crate) fn resolved(sources: &Sources, setup: Option<Setup>, assumes: bool) -> Fallible<Self> {
        let (files, config) = sources.parse()?;
        let mut resolved = resolve(sources, &files, &config)?;
        resolved.program.runtime = setup.map(Runtime::new);
        let analysis = Analysis::new(&resolved.program);
        let bodies = resolved.program.definitions.iter().map(|definition| &definition.body);
        bodies.chain(&resolved.assumptions).for_each(|root| analysis.forbid_trials(root));
        let behavior = behavior(&mut resolved, &config, &analysis)?;
        let (behavior, written) = behavior.map(|it| ((it.init, it.next), it.written)).unzip();
        // Splitting the specification may have added definitions.
        let analysis = analysis.completed(&resolved.program);
        for definition in &mut resolved.program.definitions {
            // A memo evaluates the argument first, and a prime on the parameter would then mean nothing.
            definition.memo.take_if(|_| analysis.of(&definition.body).primes);
        }
        if assumes {
            check_constants(&resolved, &analysis)?;
        }
        let others =
            [&config.constraints, &config.action_constraints, &config.postconditions].into_iter().flatten();
        let single = [&config.view, &config.symmetry, &config.alias].into_iter().flatten();
        others.chain(single).try_for_each(|name| named(&resolved.operators, name).map(drop))?;
        let mut properties = Properties::default();
        for name in &config.properties {
            properties.add(&resolved.program, &name.text, named(&resolved.operators, name)?)?;
        }
        let checks = invariants(&resolved, &config, &properties, &analysis)?;
        let Resolved { program, operators, .. } = &mut resolved;
        let call = |name: &str| operators.get(name).map(|operator| &operator.call);
        let labels = labels::assign(
            program,
            &analysis,
            behavior.iter().map(|(_, next)| next).chain(call("Next")),
            call("Step"),
        );
        // A module with variables of its own is a specification, and may name its operators as it likes.
        let is_mapping =
            !program.variables.iter().any(|name| operators[name].call.span.file == Sources::ROOT);
        let unused = config.postconditions.iter().filter(|_| program.runtime.is_none());
        let ignored = config.ignored.iter().map(|name| format!("{} is ignored", name.text));
        let ignored = ignored.chain(unused.map(|name| format!("POSTCONDITION {} is ignored", name.text)));
        let notes = ignored.chain(misspelled(operators).filter(|_| is_mapping)).collect();
        let users = files.iter().zip(sources.files()).filter(|(_, file)| !file.built_in);
        let root = &files[Sources::ROOT as usize].modules[0];
        Ok(Self {
            sources: sources.clone(),
            mappings: files
                .iter()
                .flat_map(|file| &file.modules)
                .flat_map(|module| &module.extends)
                .filter(|name| name.text == "Misrule")
                .map(|name| name.span.file)
                .collect(),
            title: root.name.span,
            mentioned: users.flat_map(|(parsed, _)| parsed.words.iter().cloned()).collect(),
            invariants: config.invariants.iter().map(|name| name.text.clone()).collect(),
            program: resolved.program,
            operators: resolved.operators,
            extended: resolved.extended,
            config,
            behavior,
            written: written.unwrap_or_default(),
            analysis,
            checks,
            properties,
            labels,
            notes,
        })
    }

    /// The source files.
    pub fn sources(&self) -> &Sources {
        &self.sources
    }

    /// The configuration as written.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The source positions of the initial predicate and the next-state relation.
    pub fn written(&self) -> &Written {
        &self.written
    }

    /// The names of the variables, in the order of a [`State`].
    pub fn variables(&self) -> &[String] {
        &self.program.variables
    }

    /// The names of the configuration's invariants.
    pub fn invariants(&self) -> &[String] {
        &self.invariants
    }

    /// The actions, then the deviations.
    pub fn labels(&self) -> &[Label] {
        &self.labels
    }

    /// Warnings about ignored parts of the configuration, and about misspelled mapping operators.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Whether the configuration has a `VIEW`.
    pub fn has_view(&self) -> bool {
        self.config.view.is_some()
    }

    /// Whether the root module has an operator of this name.
    pub fn defines(&self, name: &str) -> bool {
        self.operators.contains_key(name)
    }

    /// Whether one of the user's modules has this identifier or string.
    pub fn mentions(&self, word: &str) -> bool {
        self.mentioned.contains(word)
    }

    /// Makes a string value.
    pub fn string(&self, text: &str) -> Value {
        self.program.string(text)
    }

    /// Makes a model value. It equals the configuration's model value of the same name.
    pub fn model_value(&self, name: &str) -> Value {
        Value::Model(self.program.words.text(name))
    }

    /// Makes the shape of records with these fields.
    pub fn shape(&self, fields: &[&str]) -> Shape {
        Shape::new(&fields.iter().map(|field| self.string(field)).collect::<Vec<_>>())
    }

    /// Makes a record. For many records with the same fields, a [`Shape`] is faster.
    pub fn record<'a>(&self, fields: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
        Value::function(fields.into_iter().map(|(name, value)| (self.string(name), value)))
    }

    /// The initial states, perhaps some of them twice.
    ///
    /// # Errors
    /// The initial predicate cannot be evaluated, or the configuration has none.
    pub fn initial_states(&self) -> Result<Vec<State>, Error> {
        let mut states = Vec::new();
        let result = self.each_initial(|state| {
            states.push(state);
            Ok(false)
        });
        result.map(|()| states).map_err(|problem| self.locate(&problem))
    }

    /// The states that one step leads to, perhaps some of them twice.
    ///
    /// # Errors
    /// The next-state relation cannot be evaluated, or the configuration has none.
    pub fn successors(&self, state: &State) -> Result<Vec<State>, Error> {
        let from = Path::at(Rc::clone(state));
        let machine = Machine::new(&self.program, DEFAULT_FUEL);
        let mut states = Vec::new();
        let result = self.behavior().and_then(|(_, next)| {
            machine.at(&from).act(next, None, &mut |step| {
                states.push(step.next_state(next)?);
                Ok(false)
            })
        });
        result.map(|_| states).map_err(|problem| self.locate(&problem))
    }

    pub(crate) fn locate(&self, problem: &Problem) -> Error {
        self.sources.locate(problem)
    }

    pub(crate) fn named(&self, name: &Name) -> Fallible<&Node> {
        named(&self.operators, name)
    }

    /// The initial predicate and the next-state relation.
    pub(crate) fn behavior(&self) -> Fallible<&(Node, Node)> {
        let missing = || {
            ErrorKind::Config
                .at(self.title, "this module needs a configuration with SPECIFICATION, or with INIT and NEXT")
        };
        self.behavior.as_ref().ok_or_else(missing)
    }

    /// Calls `each` for the initial states, until it returns true.
    pub(crate) fn each_initial(&self, mut each: impl FnMut(State) -> Fallible<bool>) -> Fallible<()> {
        let init = &self.behavior()?.0;
        let nothing = Path::at(Rc::new([]));
        let machine = Machine::new(&self.program, DEFAULT_FUEL);
        machine.draw_for(u64::MAX);
        machine.before(&nothing).act(init, None, &mut |start| each(start.next_state(init)?)).map(drop)
    }

    pub(crate) fn stage(&self, history: &History) -> Stage {
        let call = |(index, arguments): &(usize, Vec<Value>)| {
            let name = &self.program.definitions[*index].name;
            self.operators
                .get(name)
                .filter(|operator| matches!(operator.call.op, Op::Call(own) if own == *index))?;
            let arguments: Vec<_> = arguments.iter().map(Value::to_string).collect();
            Some(if arguments.is_empty() {
                name.clone()
            } else {
                format!("{name}({})", arguments.join(", "))
            })
        };
        let labels = history.labels.iter().map(|label| usize::from(*label)).collect();
        Stage {
            labels,
            calls: history.calls.iter().filter_map(call).collect(),
            state: Rc::clone(&history.state),
        }
    }
}
