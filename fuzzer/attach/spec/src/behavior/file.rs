//! Reads the states of a file as states of the specification.

use super::examples::{self, Examples};
use super::rename::Renaming;
use super::term::{Malformed, Term};
use super::values::Converter;
use super::{json, printed, variants};
use misrule_tla::{Spec, State, Value};

/// How a file writes values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notation {
    /// TLA+.
    Tla,
    /// TLC's JSON.
    TlcJson,
    /// The Informal Trace Format.
    Itf,
}

/// A state as a file has it: the name and the text of each variable.
pub type Written<'a> = Vec<(&'a str, &'a str)>;

/// Why a counterexample does not fit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unfit {
    /// The specification has a fault, or lacks a view.
    Spec(misrule_tla::Error),
    /// The state at this index is at fault as a whole.
    State {
        /// The state's index.
        state: usize,
        /// One sentence.
        message: String,
    },
    /// A value is at fault.
    Value {
        /// The state's index.
        state: usize,
        /// The variable's name in the file.
        variable: String,
        /// The offset in the value's text.
        at: usize,
        /// One sentence.
        message: String,
    },
}

/// The values of one variable in a file.
pub(super) struct Column {
    variable: usize,
    /// For each state; `None` if the value is that of the state before.
    terms: Vec<Option<Term>>,
}

/// A file's states beside the specification's initial ones.
pub(super) struct File<'a> {
    spec: &'a Spec,
    written: &'a [Written<'a>],
    notation: Notation,
    pub initial: Vec<State>,
    /// For each variable, values that it takes. Empty unless the text of a value leaves its form open.
    samples: Vec<Vec<Value>>,
}

/// What TLA+ may call Quint's `main::raft::role`: `main_raft_role` if Quint has compiled the specification,
/// and `role` if a person has written it.
pub fn spellings(name: &str) -> [String; 2] {
    [name.replace("::", "_"), name.rsplit("::").next().unwrap_or(name).to_owned()]
}

impl<'a> File<'a> {
    pub(super) fn new(
        spec: &'a Spec,
        written: &'a [Written<'a>],
        notation: Notation,
        initial: Vec<State>,
    ) -> Self {
        let needs_samples = notation == Notation::TlcJson || spec.mentions("Variant");
        let samples = if needs_samples { examples::sample(spec, &initial) } else { Vec::new() };
        Self { spec, written, notation, initial, samples }
    }

    /// The names and texts in a state that could be those of the variable.
    fn candidates(&self, state: usize, variable: usize) -> Vec<(&'a str, &'a str)> {
        let wanted = &self.spec.variables()[variable];
        let all = || self.written.get(state).into_iter().flatten().copied();
        let exact = all().find(|(name, _)| spellings(name)[0] == *wanted);
        exact.map_or_else(|| all().filter(|(name, _)| spellings(name)[1] == *wanted).collect(), |it| vec![it])
    }

    fn text(&self, state: usize, variable: usize) -> Option<&str> {
        if let [(_, text)] = self.candidates(state, variable)[..] { Some(text) } else { None }
    }

    fn term(&self, text: &str, variable: usize) -> Result<Term, Malformed> {
        let mut term = match self.notation {
            Notation::Tla => printed::parse(text),
            Notation::TlcJson => json::parse_flattened(text),
            Notation::Itf => json::parse_itf(text, &|string| self.spec.mentions(string)),
        }?;
        if self.spec.mentions("Variant") {
            variants::fit(&mut term, &self.samples(variable), self.spec);
        }
        Ok(term)
    }

    fn unfit(&self, state: usize, variable: usize, at: usize, message: String) -> Unfit {
        let variable = self.candidates(state, variable).first().map_or("", |(name, _)| *name).to_owned();
        Unfit::Value { state, variable, at, message }
    }

    fn samples(&self, variable: usize) -> Examples<'_> {
        Examples::new(self.samples.get(variable).into_iter().flatten())
    }

    fn initial(&self, variable: usize) -> Examples<'_> {
        Examples::new(self.initial.iter().map(|state| &state[variable]))
    }

    pub(super) fn column(&self, variable: usize) -> Result<Column, Unfit> {
        let mut terms = Vec::new();
        let mut before = None;
        for state in 0..self.written.len() {
            let text = self.text(state, variable).ok_or_else(|| self.lacks(state, variable))?;
            let changed = Some(text).filter(|text| before.replace(*text) != Some(*text));
            let term = changed.map(|text| self.term(text, variable)).transpose();
            terms.push(term.map_err(|Malformed { at, message }| self.unfit(state, variable, at, message))?);
        }
        Ok(Column { variable, terms })
    }

    fn lacks(&self, state: usize, variable: usize) -> Unfit {
        let name = &self.spec.variables()[variable];
        let shared = (0..self.spec.variables().len()).filter(|other| self.text(state, *other).is_some());
        let shared: Vec<&str> = shared.map(|other| self.spec.variables()[other].as_str()).collect();
        let message = if let [(one, _), (other, _), ..] = self.candidates(state, variable)[..] {
            format!("the variable `{name}` may be `{one}` or `{other}`")
        } else if shared.is_empty() {
            format!("this state has none of the specification's variables, such as `{name}`")
        } else {
            format!("this state lacks the variable `{name}`; --view can pick among {}", shared.join(", "))
        };
        Unfit::State { state, message }
    }

    pub(super) fn renaming(&self, columns: &[Column]) -> Renaming<'_> {
        // A variable that is not compared may still be the one that lists the nodes.
        let first =
            |variable| Some((self.term(self.text(0, variable)?, variable).ok()?, self.initial(variable)));
        let firsts: Vec<_> = (0..self.spec.variables().len()).filter_map(first).collect();
        let mut renaming = Renaming::new(self.spec);
        for (term, initial) in &firsts {
            renaming.compare_members(term, initial);
        }
        for (term, initial) in &firsts {
            renaming.compare_scalars(term, initial);
        }
        renaming.place_others(columns.iter().flat_map(|column| &column.terms).flatten());
        renaming
    }

    /// The file's states. A variable that no view reads keeps an initial value.
    pub(super) fn states(&self, columns: &[Column], renaming: &Renaming<'_>) -> Result<Vec<State>, Unfit> {
        columns.iter().try_for_each(|column| self.check_size(column))?;
        let mut converter = Converter::new(self.spec, renaming);
        let mut values = self.initial[0].to_vec();
        let mut states = Vec::new();
        for state in 0..self.written.len() {
            for Column { variable, terms } in columns {
                let Some(term) = &terms[state] else { continue };
                let value = converter.value(term, &self.samples(*variable));
                values[*variable] = value.map_err(|message| self.unfit(state, *variable, 0, message))?;
                if state == 0 {
                    self.check_keys(*variable, examples::keys(&values[*variable]))?;
                }
            }
            states.push(values.as_slice().into());
        }
        Ok(states)
    }

    /// Says how the first of [`states`](Self::states) differs from the initial ones.
    pub(super) fn other_start(&self, first: &State) -> String {
        let is_other = |at: &usize| self.initial.iter().all(|state| state[*at] != first[*at]);
        let how = (0..first.len()).find(is_other).map_or_default(|at| {
            let [found, own] = [first, &self.initial[0]].map(|state| state[at].brief(80));
            format!(": `{}` is {found}, and not {own}", self.spec.variables()[at])
        });
        format!("the first state is no initial state of the specification{how}")
    }

    /// The usual misfit is another number of nodes. It comes first, since their names are then unknown too.
    fn check_size(&self, column: &Column) -> Result<(), Unfit> {
        let Some(Some(Term::Function(pairs))) = column.terms.first() else { return Ok(()) };
        match self.initial(column.variable).keys() {
            Some(own) if !own.is_empty() && own.len() != pairs.len() => {
                Err(self.other_keys(column.variable, &format!("{} keys", pairs.len()), own))
            }
            _ => Ok(()),
        }
    }

    fn check_keys(&self, variable: usize, keys: Option<Vec<Value>>) -> Result<(), Unfit> {
        match (keys, self.initial(variable).keys()) {
            (Some(keys), Some(own)) if !own.is_empty() && keys != own => {
                Err(self.other_keys(variable, &format!("the keys {}", Value::set(keys).brief(80)), own))
            }
            _ => Ok(()),
        }
    }

    fn other_keys(&self, variable: usize, found: &str, own: Vec<Value>) -> Unfit {
        let name = &self.spec.variables()[variable];
        let own = Value::set(own).brief(80);
        let message =
            format!("`{name}` has {found} here, but {own} in the configuration; use the same constants");
        self.unfit(0, variable, 0, message)
    }
}
