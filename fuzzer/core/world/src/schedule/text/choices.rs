//! Prints and parses a single choice.

use super::error::ParseError;
use super::format_1::{Dialect, Position};
use super::scan::{Word, Words, is_digits};
use super::server_faults::print_value;
use crate::schedule::choice::core::Core;
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::outcome::DiskOutcome;
use crate::schedule::choice::server_fault::any_server_fault;
use crate::schedule::choice::{Choice, ChoiceKind, MessageId, NO_CLIENT};
use crate::schedule::vocabulary::shape::Shape;
use crate::schedule::vocabulary::{Argument, Keyed, KeyedValues, Vocabulary};
use crate::support::spelling::plain;
use misrule_models::NodeId;

/// One choice as a line of a schedule, without the line end. A number that the vocabulary has no word for is
/// written as `?7`, which does not read back.
pub fn choice_line(vocabulary: &Vocabulary, choice: Choice) -> String {
    let word = choice.word();
    let numbering = vocabulary.numbering;
    let number = |node| numbering.number(node);
    match choice {
        Choice::Deliver(id) | Choice::Drop(id) | Choice::Duplicate(id) => {
            let count = match id.count().checked_sub(MessageId::COPY) {
                Some(copy) => format!("copy-{copy}"),
                None => id.count().to_string(),
            };
            let unknown = || format!("?{}", id.kind);
            let kind = vocabulary.kind_name(id.kind).map_or_else(unknown, str::to_owned);
            format!("{word} {} {kind} {count}", numbering.link(id.from, id.to))
        }
        Choice::Timer { node, timer } => {
            format!("{word} {} {}", number(node), name(&vocabulary.timers, timer))
        }
        Choice::Local { node, step } => {
            format!("{word} {} {}", number(node), name(&vocabulary.locals, step))
        }
        Choice::Request { node, operation, argument, client } => {
            let asks = if client == NO_CLIENT { String::new() } else { client_argument(client) };
            let Some(known) = vocabulary.operations.get(usize::from(operation)) else {
                return format!("{word} {} ?{operation} {argument}{asks}", number(node));
            };
            let argument = match known.argument {
                Argument::Fields(shape) => shape.print(argument),
                Argument::None => String::new(),
                Argument::Fresh | Argument::Below(_) => format!(" {argument}"),
                Argument::Peer => format!(" {}", u64::from(argument) + u64::from(number(0))),
                Argument::Keyed { values, .. } => format!(" {}", keyed(values, Keyed::of(argument))),
            };
            format!("{word} {} {}{argument}{asks}", number(node), known.name)
        }
        Choice::Retry { node, client } => format!("{word} {}{}", number(node), client_argument(client)),
        Choice::Abandon { client } => format!("{word}{}", client_argument(client)),
        Choice::Crash { node, keep } => format!("{word} {}{}", number(node), keep_argument(keep)),
        Choice::CrashAt { node, at, keep } => {
            format!("{word} {}{} at={at}", number(node), keep_argument(keep))
        }
        Choice::Disk { node, outcome, at } => {
            let at = if at == 1 { String::new() } else { format!(" at={at}") };
            format!("{word} {} {}{at}", number(node), outcome.word())
        }
        Choice::Restart { node } => format!("{word} {}", number(node)),
        Choice::Jump { node, ticks } => format!("{word} {} {ticks:+}", number(node)),
        Choice::Recover { core } => format!("{word} {}", numbering.set(core)),
        Choice::Cut { from, to }
        | Choice::Heal { from, to }
        | Choice::Clog { from, to }
        | Choice::Unclog { from, to } => format!("{word} {}", numbering.link(from, to)),
        Choice::Draw { node, name: draw, value } => {
            let unknown = format!("?{draw}");
            let draw = vocabulary.draws.get(usize::from(draw)).map_or(unknown.as_str(), |draw| draw.name);
            format!("{word} {} {draw} {value}", number(node))
        }
        any_server_fault!(node) => format!("{word} {}{}", number(node), print_value(choice)),
    }
}

/// The client that asks, counted from 1.
fn client_argument(client: u8) -> String {
    format!(" client={}", u16::from(client) + 1)
}

/// A key with its values.
fn keyed(values: KeyedValues, Keyed { key, from, value }: Keyed) -> String {
    match values {
        KeyedValues::None => format!("k{key}"),
        KeyedValues::Fresh => format!("k{key}={value}"),
        KeyedValues::FromTo => format!("k{key}={from}->{value}"),
    }
}

/// The ` keep=` argument of a crash. It is omitted if the crash keeps nothing.
fn keep_argument(keep: Keep) -> String {
    if keep == Keep::NONE { String::new() } else { format!(" keep={keep}") }
}

fn name(names: &[&'static str], at: u8) -> String {
    names.get(usize::from(at)).map_or_else(|| format!("?{at}"), |name| (*name).to_owned())
}

/// The value after `key` in the next word.
pub(super) fn value<'a>(words: &mut Words<'a>, key: &str) -> Result<Word<'a>, ParseError> {
    let expected = format!("`{key}…`");
    let word = words.need_joined(&expected, &["=", ","])?;
    match word.split_once("=") {
        Some((found, value)) if found.is(key.trim_end_matches('=')) => Ok(value),
        _ => Err(word.error(expected)),
    }
}

/// The number in `n2` or `c2`, as reports write nodes and clients; any other word as it is.
fn numbered<'a>(word: Word<'a>, letter: &str) -> Word<'a> {
    word.strip_prefix(letter).filter(|number| is_digits(number.text)).unwrap_or(word)
}

/// The form of a key with its values.
fn keyed_form(values: KeyedValues) -> &'static str {
    match values {
        KeyedValues::None => "a key like `k1`",
        KeyedValues::Fresh => "a key and a value like `k1=17`",
        KeyedValues::FromTo => "a key and two values like `k1=3->17`",
    }
}

/// The forms of what a crash keeps.
const KEEP: &str = "a number of units from 0 to 65535, `[0,2-4]` with units up to 30, `all`, `none`, \
                    `all-but-2`, `all-but-last-[0,2]`, `torn-last` or `sent`";

/// Reads the arguments of one choice.
pub(super) struct Reader<'w, 'a> {
    pub(super) words: &'w mut Words<'a>,
    pub(super) vocabulary: &'w Vocabulary,
    /// The dialect of the messages so far.
    pub(super) dialect: &'w mut Dialect,
    /// The dialect that other words suggest, for a file without messages.
    pub(super) hint: &'w mut Option<Dialect>,
    /// Set if the choice names its message by position.
    pub(super) position: Option<Position>,
}

impl<'a> Reader<'_, 'a> {
    pub(super) fn choice(&mut self, kind: ChoiceKind) -> Result<Choice, ParseError> {
        Ok(match kind {
            ChoiceKind::Deliver => Choice::Deliver(self.message()?),
            ChoiceKind::Drop => Choice::Drop(self.message()?),
            ChoiceKind::Duplicate => Choice::Duplicate(self.message()?),
            ChoiceKind::Timer => {
                let node = self.node()?;
                let names = &self.vocabulary.timers;
                Choice::Timer { node, timer: self.name("a timer", names.iter().copied())? }
            }
            ChoiceKind::Local => {
                let node = self.node()?;
                let names = &self.vocabulary.locals;
                Choice::Local { node, step: self.name("a local step", names.iter().copied())? }
            }
            ChoiceKind::Request => self.request()?,
            ChoiceKind::Crash => self.crash()?,
            ChoiceKind::Restart => Choice::Restart { node: self.node()? },
            ChoiceKind::Cut => self.link().map(|(from, to)| Choice::Cut { from, to })?,
            ChoiceKind::Heal => self.link().map(|(from, to)| Choice::Heal { from, to })?,
            ChoiceKind::Clog => self.link().map(|(from, to)| Choice::Clog { from, to })?,
            ChoiceKind::Unclog => self.link().map(|(from, to)| Choice::Unclog { from, to })?,
            ChoiceKind::Draw => self.draw()?,
            ChoiceKind::Jump => self.jump()?,
            ChoiceKind::Disk => self.disk()?,
            ChoiceKind::Retry => Choice::Retry { node: self.node()?, client: self.client()? },
            ChoiceKind::Abandon => Choice::Abandon { client: self.client()? },
            ChoiceKind::Recover => self.recover()?,
            ChoiceKind::Server => unreachable!("each fault of servers has its own word"),
        })
    }

    pub(super) fn node(&mut self) -> Result<NodeId, ParseError> {
        let expected = self.node_range();
        let word = self.words.need(&expected)?;
        self.node_in(word)
    }

    fn node_range(&self) -> String {
        let (first, last) = self.numbers(self.vocabulary.nodes);
        format!("a node from {first} to {last}")
    }

    /// The numbers of the first and the last of this many nodes.
    fn numbers(&self, nodes: NodeId) -> (u64, u64) {
        let first = u64::from(self.vocabulary.numbering.number(0));
        (first, (first + u64::from(nodes)).saturating_sub(1))
    }

    fn node_in(&self, word: Word<'a>) -> Result<NodeId, ParseError> {
        self.node_among(word, self.vocabulary.nodes)
    }

    fn node_among(&self, word: Word<'a>, nodes: NodeId) -> Result<NodeId, ParseError> {
        let (first, last) = self.numbers(nodes);
        Ok((numbered(word, "n").number(first, last, "a node")? - first) as NodeId)
    }

    /// `1->2`
    fn link(&mut self) -> Result<(NodeId, NodeId), ParseError> {
        const EXPECTED: &str = "a link like `1->2`";
        // A message kind may be any word, so nothing is joined to a complete link.
        let mut ahead = *self.words;
        let is_complete =
            ahead.next().and_then(|word| word.split_once("->")).is_some_and(|(_, to)| !to.text.is_empty());
        let word = self.words.need_joined(EXPECTED, if is_complete { &[] } else { &["->"] })?;
        let (from, to) = word.split_once("->").ok_or_else(|| word.error(EXPECTED))?;
        Ok((self.node_in(from)?, self.node_in(to)?))
    }

    /// `1->2 Kind 3`, or `1->2 Kind copy-3` for a copy. By position: `1->2 #3 Kind`, `1->2 #3` or
    /// `1->2 Kind`.
    fn message(&mut self) -> Result<MessageId, ParseError> {
        let (from, to) = self.link()?;
        let mut ahead = *self.words;
        let place =
            ahead.next_raw().filter(|word| word.strip_prefix("#").is_some_and(|at| is_digits(at.text)));
        if let Some((word, number)) = place.and_then(|word| Some((word, word.strip_prefix("#")?))) {
            self.dialect.settle(Dialect::Positions, word)?;
            *self.words = ahead;
            let at = number.number(1, u64::from(u16::MAX), "a position")? as u16;
            let kind = if self.more() { Some(self.kind()?.1) } else { None };
            return Ok(self.by_position(Position { from, to, at: Some(at), kind }));
        }
        let (name, kind) = self.kind()?;
        // `Kind #3` is valid in neither dialect. Without this check, the number would pass for a comment.
        let mut ahead = *self.words;
        let is_last =
            ahead.next_raw().is_none_or(|word| word.strip_prefix("#").is_some_and(|at| !is_digits(at.text)));
        if is_last && *self.dialect != Dialect::Counts {
            self.dialect.settle(Dialect::Positions, name)?;
            return Ok(self.by_position(Position { from, to, at: None, kind: Some(kind) }));
        }
        let word = self.words.need("which message of that kind, like `1`")?;
        self.dialect.settle(Dialect::Counts, word)?;
        let copy = word.strip_prefix("copy-");
        let copies = if copy.is_some() { MessageId::COPY } else { 0 };
        let number = copy.unwrap_or(word);
        let count = number.number(1, u64::from(MessageId::COPY) - 1, "a count")? as u32;
        Ok(MessageId::new(from, to, kind, copies + count))
    }

    /// Records a position, and returns a placeholder ID that no real message has.
    fn by_position(&mut self, position: Position) -> MessageId {
        self.position = Some(position);
        MessageId::new(position.from, position.to, position.kind.unwrap_or(0), MessageId::COPY - 1)
    }

    fn kind(&mut self) -> Result<(Word<'a>, u8), ParseError> {
        const KIND: &str = "a message kind";
        let name = self.words.need(KIND)?;
        let kinds = self.vocabulary.kinds.iter().copied();
        let spelled = || name.among(kinds.clone()).and_then(|at| u8::try_from(at).ok());
        match self.vocabulary.kind(name.text).or_else(spelled) {
            Some(kind) => Ok((name, kind)),
            None if name.text.contains('@') => Err(name.error(
                "a kind and a count like `Append 1` (`@` is how reports name the step that sent a message; \
                 the failure's minimized.schedule has the count)",
            )),
            None => Err(name.error(KIND).near(name.text, kinds)),
        }
    }

    /// The position of the next word among `names`.
    fn name(
        &mut self,
        expected: &str,
        names: impl Iterator<Item = &'static str> + Clone,
    ) -> Result<u8, ParseError> {
        let word = self.words.need(expected)?;
        word.among(names.clone())
            .and_then(|at| u8::try_from(at).ok())
            .ok_or_else(|| word.error(expected).near(word.text, names))
    }

    fn request(&mut self) -> Result<Choice, ParseError> {
        let node = self.node()?;
        let operations = &self.vocabulary.operations;
        let operation = self.name("an operation", operations.iter().map(|operation| operation.name))?;
        let argument = match operations[usize::from(operation)].argument {
            Argument::Fields(shape) => self.fields(shape, node)?,
            Argument::None => 0,
            Argument::Fresh => self.number("a value", u64::from(u32::MAX))?,
            Argument::Below(bound) => self.below("a value", bound)?,
            Argument::Peer => {
                let expected =
                    format!("{} other than {}", self.node_range(), self.vocabulary.numbering.number(node));
                let word = self.words.need(&expected)?;
                let peer = self.node_in(word)?;
                if peer == node {
                    return Err(word.error(expected));
                }
                u32::from(peer)
            }
            Argument::Keyed { keys, values } => self.keyed(keys, values)?,
        };
        let asks = self.vocabulary.clients > 0 && self.more();
        let client = if asks { self.client()? } else { NO_CLIENT };
        Ok(Choice::Request { node, operation, argument, client })
    }

    /// `at=3 word="ab"`
    fn fields(&mut self, shape: &Shape, node: NodeId) -> Result<u32, ParseError> {
        let mut wrong = *self.words;
        let expected = match shape.parse(self.words.rest()) {
            Ok((value, rest)) if shape.takes(value, node, self.vocabulary.nodes) => {
                self.words.skip_to(rest);
                return Ok(value);
            }
            Ok(_) => format!("{} other than {} in each field of nodes", self.node_range(), node + 1),
            Err(mismatch) => {
                wrong.skip_to(mismatch.rest);
                mismatch.expected
            }
        };
        Err(wrong.need(&expected)?.error(expected))
    }

    /// `client=2`, or `session=2` as the early files of format 1 have it.
    fn client(&mut self) -> Result<u8, ParseError> {
        let is_early = self.is_next("session");
        self.hint.get_or_insert(if is_early { Dialect::Positions } else { Dialect::Counts });
        let key = if is_early { "session=" } else { "client=" };
        let word = numbered(value(self.words, key)?, "c");
        if self.vocabulary.clients == 0 {
            return Err(word.error("nothing, since the target has no clients"));
        }
        Ok(word.number(1, u64::from(self.vocabulary.clients), "a client")? as u8 - 1)
    }

    /// `k1`, `k1=17` or `k1=3->17`.
    fn keyed(&mut self, keys: u8, values: KeyedValues) -> Result<u32, ParseError> {
        let expected = keyed_form(values);
        let max = u64::from(Keyed::VALUE_MAX);
        let word = self.words.need_joined(expected, &["->", "="])?;
        let parts = word.split_once("=");
        let name = parts.map_or(word, |(name, _)| name);
        let rest = parts.map(|(_, rest)| rest);
        let key = name.strip_prefix("k").ok_or_else(|| word.error(expected))?;
        let Some(last) = u64::from(keys).checked_sub(1) else {
            return Err(word.error("nothing, since there are no keys"));
        };
        let key = key.number(0, last, "a key's number")? as u8;
        let put = |word: Word<'_>| Ok::<_, ParseError>(word.number(1, max, "a value")? as u16);
        let mut keyed = Keyed { key, from: 0, value: 0 };
        match (values, rest) {
            (KeyedValues::None, None) => {}
            (KeyedValues::Fresh, Some(rest)) => keyed.value = put(rest)?,
            (KeyedValues::FromTo, Some(rest)) => {
                let (from, to) = rest.split_once("->").ok_or_else(|| word.error(expected))?;
                keyed.from = from.number(0, max, "a value")? as u16;
                keyed.value = put(to)?;
            }
            _ => return Err(word.error(expected)),
        }
        Ok(keyed.argument())
    }

    /// `2 keep=[0,2-4] at=3`, where both may be missing.
    fn crash(&mut self) -> Result<Choice, ParseError> {
        let node = self.node()?;
        let mut keep = Keep::NONE;
        if !self.is_next("at") && self.more() {
            let word = value(self.words, "keep=")?;
            keep = plain(word.text).parse().map_err(|_| word.error(KEEP))?;
        }
        Ok(match self.at(0, "a number of disk operations")? {
            Some(at) => Choice::CrashAt { node, at, keep },
            None => Choice::Crash { node, keep },
        })
    }

    /// `2 sync-fails at=3`, where the position may be missing.
    fn disk(&mut self) -> Result<Choice, ParseError> {
        let node = self.node()?;
        let word = self.words.need("a disk outcome")?;
        let outcome = DiskOutcome::named(&plain(word.text)).ok_or_else(|| {
            let known = DiskOutcome::ALL.iter().map(|(_, known)| *known);
            word.error("a disk outcome").near(word.text, known)
        })?;
        let at = self.at(1, "a position among disk operations")?.unwrap_or(1);
        Ok(Choice::Disk { node, outcome, at })
    }

    /// `1,2,3`
    fn recover(&mut self) -> Result<Choice, ParseError> {
        let max = self.vocabulary.nodes;
        let (first, last) = self.numbers(max);
        let expected = format!("nodes from {first} to {last} like `1,2`");
        let mut named = 0;
        let list = self.words.need_joined(&expected, &[","])?;
        for part in list.parts() {
            let bit = 1_u64 << self.node_among(part, max)?;
            if named & bit != 0 {
                return Err(part.error("each node once"));
            }
            named |= bit;
        }
        let core = named as u32;
        if core == 0 {
            return Err(list.error("at least one of the first 32 nodes"));
        }
        if named != u64::from(core) && named != Core(core).members(max) {
            return Err(list.error("all nodes beyond the 32nd or none, since they belong to every core"));
        }
        Ok(Choice::Recover { core })
    }

    /// `at=3`, if anything follows.
    fn at(&mut self, min: u64, what: &str) -> Result<Option<u16>, ParseError> {
        if !self.more() {
            return Ok(None);
        }
        Ok(Some(value(self.words, "at=")?.number(min, u64::from(u16::MAX), what)? as u16))
    }

    fn more(&self) -> bool {
        let mut ahead = *self.words;
        ahead.next().is_some()
    }

    /// Whether the next word is `key`, with or without a value.
    fn is_next(&self, key: &str) -> bool {
        let mut ahead = *self.words;
        ahead.next().is_some_and(|word| word.split_once("=").map_or(word, |(found, _)| found).is(key))
    }

    /// `2 +30` or `2 -30`
    fn jump(&mut self) -> Result<Choice, ParseError> {
        const EXPECTED: &str = "ticks like `+30` or `-30`";
        let node = self.node()?;
        let word = self.words.need(EXPECTED)?;
        let forward = word.strip_prefix("+");
        let back = word.strip_prefix("-");
        let number = forward.or(back).ok_or_else(|| word.error(EXPECTED))?;
        let ticks = number.number(1, 1_000_000, "ticks")? as i32;
        Ok(Choice::Jump { node, ticks: if forward.is_some() { ticks } else { -ticks } })
    }

    fn draw(&mut self) -> Result<Choice, ParseError> {
        let node = self.node()?;
        let draws = &self.vocabulary.draws;
        let name = self.name("a draw", draws.iter().map(|draw| draw.name))?;
        let value = self.below("a value", draws[usize::from(name)].below)?;
        Ok(Choice::Draw { node, name, value })
    }

    fn below(&mut self, what: &str, bound: u32) -> Result<u32, ParseError> {
        match bound.checked_sub(1) {
            Some(max) => self.number(what, u64::from(max)),
            None => Err(self.words.need(what)?.error("nothing, since no value is below 0")),
        }
    }

    fn number(&mut self, what: &str, max: u64) -> Result<u32, ParseError> {
        Ok(self.words.need(what)?.number(0, max, what)? as u32)
    }
}
