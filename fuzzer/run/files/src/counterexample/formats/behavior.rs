//! What all formats are read into. Values stay text: only a model can tell what they mean.

use std::rc::Rc;

/// The most states of a behavior.
pub(super) const STATES_MAX: usize = 1000;
/// The most variables or fields of a state.
const FIELDS_MAX: usize = 4096;

/// Why a file cannot be followed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The offset in the file, in bytes.
    pub at: usize,
    /// One sentence, without the position.
    pub message: String,
}

impl Problem {
    /// A problem at an offset.
    pub fn new(at: usize, message: impl Into<String>) -> Self {
        Self { at, message: message.into() }
    }

    /// `LINE:COLUMN: MESSAGE`, for the text of the file.
    pub fn located(&self, text: &str) -> String {
        let before = &text[..text.floor_char_boundary(self.at)];
        let line = before.matches('\n').count() + 1;
        let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
        format!("{line}:{column}: {}", self.message)
    }
}

/// The kind of model that a behavior belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Language {
    /// TLA+, or Quint.
    Tla,
    /// A `Model`.
    Rust,
}

/// How the values are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notation {
    /// As TLA+ or a Rust model prints them.
    Plain,
    /// Like `Plain`, but taken from JSON strings, so an offset in a value is none in the file.
    Quoted,
    /// TLC's JSON.
    TlcJson,
    /// The Informal Trace Format.
    Itf,
}

/// A variable or a field, with its value in one state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    /// The name.
    pub name: Rc<str>,
    /// The value's text, which the states that do not change it share.
    pub value: Rc<str>,
    /// The value's offset in the file.
    pub at: usize,
}

/// A state, and the action that led to it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// The offset in the file.
    pub at: usize,
    /// The action with its arguments. Empty for the initial state, and if the file does not name it.
    pub action: String,
    /// All variables, also those that the file shows only when they change.
    pub fields: Vec<Field>,
}

impl State {
    /// The action without its arguments. Of `Receive(m) > Reject(m)`, that is the innermost one.
    pub fn action_name(&self) -> Option<&str> {
        let innermost = self.action.rsplit(" > ").next()?;
        // A Rust model may say first which of its instances acts, as in `t1.2 Prepare(n1)`.
        let instance =
            innermost.split_once(' ').filter(|(first, _)| first.contains('.') && !first.contains('('));
        let name = instance
            .map_or(innermost, |(_, rest)| rest)
            .split(|c: char| !c.is_alphanumeric() && !"_!".contains(c))
            .next()?;
        Some(name).filter(|name| !name.is_empty())
    }

    /// The variable of this name.
    pub fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| &*field.name == name)
    }

    pub(super) fn set(&mut self, name: &str, value: &str, at: usize) -> Result<(), Problem> {
        let field = Field { name: name.into(), value: value.into(), at };
        match self.fields.iter().position(|known| known.name == field.name) {
            Some(index) => self.fields[index] = field,
            None if self.fields.len() < FIELDS_MAX => self.fields.push(field),
            None => return Err(Problem::new(at, format!("a state has at most {FIELDS_MAX} variables"))),
        }
        Ok(())
    }
}

/// A counterexample as its file has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Behavior {
    /// `None` for an excerpt of `model check` that does not name its model.
    pub language: Option<Language>,
    /// How the values are written.
    pub notation: Notation,
    /// The violated property, if the file names it.
    pub property: Option<String>,
    /// Whether the file says that it violates nothing.
    pub is_sound: bool,
    /// The initial state and at least one more.
    pub states: Vec<State>,
    /// What the user should know about how the file was read.
    pub notes: Vec<String>,
}

impl Behavior {
    pub(super) fn new(language: Option<Language>, notation: Notation) -> Self {
        Self { language, notation, property: None, is_sound: false, states: Vec::new(), notes: Vec::new() }
    }

    /// Whether the file shows states, and not only actions.
    pub fn has_values(&self) -> bool {
        self.states.iter().any(|state| !state.fields.is_empty())
    }

    pub(super) fn push(&mut self, state: State) -> Result<(), Problem> {
        if self.states.len() == STATES_MAX {
            let message = format!("a behavior to follow has at most {STATES_MAX} states");
            return Err(Problem::new(state.at, message));
        }
        self.states.push(state);
        Ok(())
    }

    /// Appends a state that starts as a copy of the last one. `number` is the one that the file gives it, and
    /// `first` that of an initial state.
    pub(super) fn push_numbered(
        &mut self,
        number: usize,
        first: usize,
        action: &str,
        at: usize,
    ) -> Result<(), Problem> {
        let expected = first + self.states.len();
        if number != expected {
            return Err(Problem::new(at, format!("expected state {expected}, but this is state {number}")));
        }
        let state = match self.states.last() {
            Some(last) => State { at, action: action.to_owned(), fields: last.fields.clone() },
            None => State { at, ..State::default() },
        };
        self.push(state)
    }

    /// Appends the step that leads back to the state at `index`.
    pub(super) fn close_loop(&mut self, index: usize, action: &str, at: usize) -> Result<(), Problem> {
        let Some(again) = self.states.get(index) else {
            return Err(Problem::new(at, "the behavior returns to a state that it does not have"));
        };
        self.push(State { at, action: action.to_owned(), fields: again.fields.clone() })?;
        self.note_loop();
        Ok(())
    }

    pub(super) fn note_loop(&mut self) {
        self.notes.push("the behavior ends in a loop, which is followed once".to_owned());
    }

    pub(super) fn note_others(&mut self) {
        let of = self.property.as_ref().map_or_default(|name| format!(", which violates {name}"));
        self.notes.push(format!("the file has several counterexamples; this follows the first{of}"));
    }

    pub(super) fn note_open_end(&mut self) {
        self.notes.push("nothing follows the last state, so the file may be cut off".to_owned());
    }
}
