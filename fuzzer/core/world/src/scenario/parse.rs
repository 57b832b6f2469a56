//! Reads stages, and checks their names.
//!
//! ```text
//! stage = event ("and" event)* [NUMBER "times"] ["without" event ("or" event)*]
//! event = subject (FIELD "=" VALUE)* (("at" | "from" | "to") NODE)*
//! ```

use super::order;
use super::stages::{
    Event, Node, Relation, STAGES_MAX, SUBJECTS_MAX, Stage, StageError, Stages, Subject, VARIABLES_MAX,
};
use super::words::{Mistake, Word, split};
use crate::schedule::choice::failpoint::Named;
use crate::schedule::choice::server_fault::ServerFault;
use crate::schedule::choice::{ChoiceKind, On};
use crate::schedule::vocabulary::shape::FieldValue;
use crate::schedule::vocabulary::{Vocabulary, did_you_mean, nearest};
use crate::support::spelling::position;
use std::vec::IntoIter;

/// The words that end a subject.
const CONNECTIVES: [&str; 7] = ["and", "or", "without", "times", "at", "from", "to"];
/// The words that begin a subject, besides those of choices and of the faults of servers.
const KEYWORDS: [&str; 9] =
    ["goal", "predicate", "action", "log", "function", "step", "crash-point", "send", "answer"];
/// The most names that an error lists.
const LISTED_MAX: usize = 12;
/// The most events of one stage.
const EVENTS_MAX: usize = 64;

/// What the stages of a scenario can name in one target.
pub struct Names<'a> {
    /// Its nodes, messages, timers and operations.
    pub vocabulary: &'a Vocabulary,
    /// Its goals, as far as they are known before a campaign.
    pub goals: Vec<&'a str>,
    /// Whether it may have further goals. `goal NAME` then takes any name.
    pub has_other_goals: bool,
    /// Its predicates.
    pub predicates: Vec<&'a str>,
    /// The actions of its model and its specification.
    pub actions: Vec<&'a str>,
    /// Whether it has a model that does not list its actions. `action NAME` then takes any name.
    pub has_other_actions: bool,
    /// The fields of its views.
    pub fields: Vec<&'a str>,
    /// Why an event with this subject cannot happen in the campaign, if so.
    pub obstacle: &'a dyn Fn(&Subject) -> Option<String>,
}

impl Stages {
    /// Reads one stage from each text.
    ///
    /// # Errors
    /// The first mistake in the syntax, the first unknown name, or an order that no execution can have.
    pub fn parse(texts: &[impl AsRef<str>], names: &Names<'_>) -> Result<Self, StageError> {
        let mut stages = Self::default();
        for (written, text) in texts.iter().map(AsRef::as_ref).enumerate() {
            let read = split(text).and_then(|words| {
                let words = words.into_iter();
                Parser { stages: &mut stages, names, words, written, text }.stage()
            });
            read.map_err(|(offset, problem)| StageError { stage: written, offset, problem })?;
        }
        if stages.all.is_empty() {
            return Err(StageError { stage: 0, offset: 0, problem: "a scenario needs a stage".to_owned() });
        }
        order::check(&stages)?;
        Ok(stages)
    }
}

struct Parser<'a> {
    stages: &'a mut Stages,
    names: &'a Names<'a>,
    words: IntoIter<Word<'a>>,
    /// The position of the stage, and its text.
    written: usize,
    text: &'a str,
}

impl<'a> Parser<'a> {
    fn stage(&mut self) -> Result<(), Mistake> {
        let events = self.events("and")?;
        let times = self.times()?;
        let without = if self.takes("without") { self.events("or")? } else { Vec::new() };
        if let Some(word) = self.words.next() {
            let expected = if without.is_empty() { "`and`, `without`" } else { "`or`" };
            return word.mistake(format!(
                "expected `at`, {expected} or the end, found `{}`; a name with spaces needs quotes",
                word.text
            ));
        }
        if times > STAGES_MAX - self.stages.all.len() {
            return Err((0, format!("a scenario has at most {STAGES_MAX} stages")));
        }
        let stage = Stage { written: self.written, text: self.text.trim().to_owned(), events, without };
        self.stages.all.extend(std::iter::repeat_n(stage, times));
        Ok(())
    }

    fn events(&mut self, connective: &str) -> Result<Vec<Event>, Mistake> {
        let mut events = vec![self.event()?];
        while self.takes(connective) {
            let event = self.event()?;
            if events.len() == EVENTS_MAX {
                return Err((event.offset, format!("`{connective}` joins at most {EVENTS_MAX} events")));
            }
            events.push(event);
        }
        Ok(events)
    }

    fn times(&mut self) -> Result<usize, Mistake> {
        let Some(number) = self.next_if(is_number) else { return Ok(1) };
        match number.text.parse() {
            _ if !self.takes("times") => number.mistake(format!("expected `{} times`", number.text)),
            Ok(0) => number.mistake("a stage happens at least once; `without` forbids an event"),
            times => Ok(times.unwrap_or(usize::MAX)),
        }
    }

    fn peek(&self) -> Option<&Word<'a>> {
        self.words.as_slice().first()
    }

    fn next_if(&mut self, is_it: impl FnOnce(&Word<'a>) -> bool) -> Option<Word<'a>> {
        self.peek().is_some_and(is_it).then(|| self.words.next())?
    }

    fn takes(&mut self, keyword: &str) -> bool {
        self.next_if(|word| word.keyword() == keyword).is_some()
    }

    /// The next word, unless it ends the subject.
    fn name(&mut self) -> Option<Word<'a>> {
        self.next_if(|word| !CONNECTIVES.contains(&word.keyword().as_str()) && !is_number(word))
    }

    fn need(&mut self, expected: &str) -> Result<Word<'a>, Mistake> {
        self.name().ok_or_else(|| match self.peek() {
            Some(word) => (word.offset, format!("expected {expected}, found `{}`", word.text)),
            None => (self.text.len(), format!("expected {expected}")),
        })
    }

    fn event(&mut self) -> Result<Event, Mistake> {
        let first = self.need("an event, such as a goal or `crash`")?;
        let subject = self.subject(first)?;
        if let Some(why) = (self.names.obstacle)(&subject) {
            return first.mistake(format!("`{}` cannot happen: {why}", first.text));
        }
        let end = self.peek().map_or(self.text.len(), |word| word.offset);
        let spelling = self.text[first.offset..end].trim();
        let fields = self.fields(&subject)?;
        let (node, peer) = self.nodes(&subject)?;
        // A misspelled value is unequal to all, so the summary must know whether the field ever has it.
        if let Subject::Field(name, Relation::Unequal, value) = &subject {
            let equal = Subject::Field(name.clone(), Relation::Equal, value.clone());
            self.index_of(equal, &format!("{name} = {value}"), first)?;
        }
        Ok(Event {
            subject: self.index_of(subject, spelling, first)?,
            node,
            peer,
            fields,
            offset: first.offset,
        })
    }

    /// The position of a subject among those of the scenario. A new one is added.
    fn index_of(&mut self, subject: Subject, spelling: &str, first: Word<'_>) -> Result<u8, Mistake> {
        let Stages { subjects, spellings, .. } = &mut *self.stages;
        let index = subjects.iter().position(|known| *known == subject).unwrap_or(subjects.len());
        if index == SUBJECTS_MAX {
            return first.mistake(format!("a scenario has at most {SUBJECTS_MAX} different events"));
        }
        if index == subjects.len() {
            subjects.push(subject);
            spellings.push((self.written, spelling.to_owned()));
        }
        Ok(index as u8)
    }

    fn subject(&mut self, first: Word<'a>) -> Result<Subject, Mistake> {
        let relation = |word: &Word<'_>| Relation::ALL.into_iter().find(|(_, sign)| *sign == word.keyword());
        if let Some((relation, _)) = self.peek().and_then(relation) {
            self.words.next();
            return self.field(first, relation);
        }
        let Names { goals, predicates, actions, has_other_goals, has_other_actions, .. } = self.names;
        let keyword = first.keyword();
        Ok(match keyword.as_str() {
            "goal" if *has_other_goals => Subject::Goal(self.need("a goal")?.text.to_owned()),
            "goal" => Subject::Goal(known("goal", self.need("a goal")?, goals)?),
            "predicate" => Subject::Predicate(known("predicate", self.need("a predicate")?, predicates)?),
            "action" => Subject::Action(action(self.need("an action")?, actions, *has_other_actions)?),
            "log" => Subject::Log(self.need("a part of a line, in quotes")?.text.to_owned()),
            "function" => Subject::Function(self.need("the name of a function")?.text.to_owned()),
            "step" => Subject::Step,
            "crash-point" => Subject::CrashPoint,
            "send" => Subject::Send(self.argument(ChoiceKind::Deliver)?),
            "answer" => Subject::Answer(self.argument(ChoiceKind::Request)?),
            _ if let Some(kind) = choice_kinds().find(|kind| kind.word() == keyword) => {
                Subject::Choice(kind, self.argument(kind)?)
            }
            _ if let Some(fault) = ServerFault::ALL.into_iter().find(|fault| fault.word() == keyword) => {
                let function = if fault == ServerFault::Failpoint { self.name() } else { None };
                let named = function.map(|word| Ok((word.text.to_owned(), self.failpoint_values()?)));
                Subject::Fault(fault, named.transpose()?)
            }
            _ => self.bare(first)?,
        })
    }

    /// A name without a keyword is a goal, or else a predicate, or else an action.
    fn bare(&self, word: Word<'_>) -> Result<Subject, Mistake> {
        let Names { vocabulary, goals, predicates, actions, .. } = self.names;
        let found = (known("", word, goals).map(Subject::Goal))
            .or_else(|_| known("", word, predicates).map(Subject::Predicate))
            .or_else(|_| known("", word, actions).map(Subject::Action));
        found.or_else(|_| {
            let has_it = |kind: &ChoiceKind| {
                arguments(*kind, vocabulary).is_some_and(|(_, names)| names.contains(&word.text))
            };
            if let Some(kind) = choice_kinds().find(has_it) {
                return word.mistake(format!("write `{} {}`", kind.word(), word.text));
            }
            let faults = ServerFault::ALL.map(ServerFault::word);
            let keywords = KEYWORDS.into_iter().chain(choice_kinds().map(ChoiceKind::word)).chain(faults);
            let mut all: Vec<&str> = keywords.collect::<Vec<&'static str>>();
            all.extend(goals.iter().chain(predicates).chain(actions));
            let hint = did_you_mean(nearest(word.text, all));
            word.mistake(format!("`{}` is no goal, predicate, action or kind of step{hint}", word.text))
        })
    }

    fn field(&mut self, name: Word<'_>, relation: Relation) -> Result<Subject, Mistake> {
        let fields = &self.names.fields;
        // The fields inside an `Option` or an enum exist only in some states.
        let is_inner = name.text.split_once('.').is_some_and(|(outer, _)| fields.contains(&outer));
        let name = if is_inner { name.text.to_owned() } else { known("field", name, fields)? };
        let value = self.words.next().ok_or_else(|| (self.text.len(), "expected a value".to_owned()))?;
        let needs_number = !matches!(relation, Relation::Equal | Relation::Unequal);
        if needs_number && value.text.parse::<i128>().is_err() {
            return value.mistake(format!("expected a whole number, found `{}`", value.text));
        }
        Ok(Subject::Field(name, relation, value.text.to_owned()))
    }

    /// The name of a message kind, timer, local step or operation, if the choice has one and it follows.
    fn argument(&mut self, kind: ChoiceKind) -> Result<Option<String>, Mistake> {
        let vocabulary = self.names.vocabulary;
        let Some((what, names)) = arguments(kind, vocabulary) else { return Ok(None) };
        let Some(word) = self.name() else { return Ok(None) };
        if kind.row().on == On::Message && vocabulary.open_kinds {
            return Ok(Some(word.text.to_owned()));
        }
        known(what, word, &names).map(Some)
    }

    /// The next `KEY = VALUE`, if one follows. A key may be named `at` or `to`.
    fn assignment(&mut self) -> Result<Option<(Word<'a>, Word<'a>)>, Mistake> {
        let [key, sign, rest @ ..] = self.words.as_slice() else { return Ok(None) };
        if sign.keyword() != "=" {
            return Ok(None);
        }
        let pair = (*key, *rest.first().ok_or_else(|| (self.text.len(), "expected a value".to_owned()))?);
        self.words.nth(2);
        Ok(Some(pair))
    }

    /// The values that a failpoint must have.
    fn failpoint_values(&mut self) -> Result<Named, Mistake> {
        let mut named = Named::default();
        while let Some((key, value)) = self.assignment()? {
            let put = named.put(&known("field", key, &Named::KEYS)?, value.text);
            put.or_else(|it| value.mistake(format!("expected {it}, found `{}`", value.text)))?;
        }
        Ok(named)
    }

    /// The values that the fields of a request must have.
    fn fields(&mut self, subject: &Subject) -> Result<Vec<FieldValue>, Mistake> {
        let (Subject::Choice(ChoiceKind::Request, Some(name)) | Subject::Answer(Some(name))) = subject else {
            return Ok(Vec::new());
        };
        let operation = self.names.vocabulary.operations.iter().find(|it| it.name == name);
        let shape = operation.and_then(|operation| operation.argument.shape());
        let mut fields = Vec::new();
        while let Some((key, value)) = self.assignment()? {
            let Some(shape) = shape.filter(|shape| !shape.field_names().is_empty()) else {
                return key.mistake("this operation has no named fields");
            };
            let field = known("field", key, &shape.field_names())?;
            let parsed = shape.parse_field(&field, value.text).expect("the field is known");
            fields
                .push(parsed.or_else(|it| value.mistake(format!("expected {it}, found `{}`", value.text)))?);
        }
        Ok(fields)
    }

    /// The event's node, and the other end of its message or link.
    fn nodes(&mut self, subject: &Subject) -> Result<(Node, Node), Mistake> {
        let on = match subject {
            Subject::Choice(kind, _) => kind.row().on,
            Subject::Send(_) => On::Message,
            _ => On::Node,
        };
        let mut ends = [None; 2];
        while let Some(word) = self.next_if(|it| ["at", "from", "to"].contains(&it.keyword().as_str())) {
            let end = match (word.keyword().as_str(), on) {
                ("at", On::Link) => {
                    return word.mistake("a link has two ends: write `from a`, `to b` or both");
                }
                ("at", _) => 0,
                (_, On::Node) => return word.mistake("this event has one node: write `at`"),
                (keyword, _) => usize::from((keyword == "from") == subject.is_incoming()),
            };
            if ends[end].replace(self.node()?).is_some() {
                return word.mistake("the event has named this node already");
            }
        }
        Ok((ends[0].unwrap_or_default(), ends[1].unwrap_or_default()))
    }

    fn node(&mut self) -> Result<Node, Mistake> {
        let vocabulary = self.names.vocabulary;
        let nodes = vocabulary.nodes;
        let word = self.need("a name for the node, such as `a` or `n1`")?;
        let name = word.keyword();
        if let Some(number) = name.strip_prefix('n').filter(|it| is_digits(it)) {
            let numbering = vocabulary.numbering;
            let node = number.parse().ok().and_then(|it| numbering.node(it)).filter(|node| *node < nodes);
            let all = format!("{} to {}", numbering.name(0), numbering.name(nodes - 1));
            return node
                .map_or_else(|| word.mistake(format!("the nodes are {all}")), |it| Ok(Node::Fixed(it)));
        }
        if name.is_empty() || !name.chars().all(|sign| sign.is_alphanumeric() || "-_".contains(sign)) {
            return word.mistake(format!("`{}` is no name for a node; use letters and digits", word.text));
        }
        let variables = &mut self.stages.variables;
        let index = variables.iter().position(|known| *known == name).unwrap_or(variables.len());
        if index == usize::from(nodes) {
            let others = variables.join(", ");
            return word.mistake(format!(
                "each name is another node, and the target has none left for `{name}` beside {others}"
            ));
        }
        if index == VARIABLES_MAX {
            return word.mistake(format!("a scenario has at most {VARIABLES_MAX} names for nodes"));
        }
        variables.extend((index == variables.len()).then_some(name));
        Ok(Node::Variable(index as u8))
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_number(word: &Word<'_>) -> bool {
    !word.is_quoted && is_digits(word.text)
}

/// The kinds of choices that happen at a node or on a link.
fn choice_kinds() -> impl Iterator<Item = ChoiceKind> {
    let has_place = |kind: &ChoiceKind| matches!(kind.row().on, On::Message | On::Node | On::Link);
    ChoiceKind::all().filter(has_place).filter(|kind| *kind != ChoiceKind::Draw)
}

/// What may follow the word of a choice, and all such names.
fn arguments(kind: ChoiceKind, vocabulary: &Vocabulary) -> Option<(&'static str, Vec<&'static str>)> {
    match kind {
        _ if kind.row().on == On::Message => Some(("message", vocabulary.kinds.clone())),
        ChoiceKind::Timer => Some(("timer", vocabulary.timers.clone())),
        ChoiceKind::Local => Some(("local step", vocabulary.locals.clone())),
        ChoiceKind::Request => {
            let offered = vocabulary.operations.iter().filter(|operation| operation.weight > 0);
            Some(("operation", offered.map(|operation| operation.name).collect()))
        }
        _ => None,
    }
}

/// The name or the pattern of an action. `Deliver` is known if the model lists `Deliver Vote`.
fn action(word: Word<'_>, actions: &[&str], has_others: bool) -> Result<String, Mistake> {
    let name =
        word.text.split(|sign: char| !sign.is_alphanumeric() && sign != '_').next().unwrap_or_default();
    let is_pattern = word.text.contains(['*', '(', '{']) || name == word.text;
    if has_others || is_pattern && actions.iter().any(|known| known.split(' ').next() == Some(name)) {
        return Ok(word.text.to_owned());
    }
    known("action", word, actions)
}

/// The name that the word spells.
fn known(what: &str, word: Word<'_>, names: &[&str]) -> Result<String, Mistake> {
    if let Some(at) = position(word.text, names.iter().copied()) {
        return Ok(names[at].to_owned());
    }
    let hint = match nearest(word.text, names.iter().copied()) {
        _ if names.is_empty() => "; the target has none".to_owned(),
        None if names.len() <= LISTED_MAX => format!("; there are: {}", names.join(", ")),
        near => did_you_mean(near),
    };
    word.mistake(format!("unknown {what} `{}`{hint}", word.text))
}
