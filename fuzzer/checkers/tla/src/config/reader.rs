//! Reads a configuration. It has the tokens and comments of a module.

use super::{Config, Constant, Literal, Meaning};
use crate::error::{ErrorKind, Fallible};
use crate::syntax::{Name, Parser, Tok};

/// The kind of section that a keyword starts.
#[derive(Clone, Copy)]
enum Section {
    Constants,
    CheckDeadlock,
    /// One name, once.
    One(fn(&mut Config) -> &mut Option<Name>),
    /// Any number of names.
    Many(fn(&mut Config) -> &mut Vec<Name>),
    Ignored,
}

fn section(keyword: &str) -> Option<Section> {
    Some(match keyword {
        "CONSTANT" | "CONSTANTS" => Section::Constants,
        "CHECK_DEADLOCK" => Section::CheckDeadlock,
        "SPECIFICATION" => Section::One(|config| &mut config.specification),
        "INIT" => Section::One(|config| &mut config.init),
        "NEXT" => Section::One(|config| &mut config.next),
        "SYMMETRY" => Section::One(|config| &mut config.symmetry),
        "VIEW" => Section::One(|config| &mut config.view),
        "INVARIANT" | "INVARIANTS" => Section::Many(|config| &mut config.invariants),
        "PROPERTY" | "PROPERTIES" => Section::Many(|config| &mut config.properties),
        "CONSTRAINT" | "CONSTRAINTS" => Section::Many(|config| &mut config.constraints),
        "ACTION_CONSTRAINT" | "ACTION_CONSTRAINTS" => Section::Many(|config| &mut config.action_constraints),
        "ALIAS" => Section::One(|config| &mut config.alias),
        "POSTCONDITION" | "POSTCONDITIONS" => Section::Many(|config| &mut config.postconditions),
        "_PERIODIC" | "_RL_REWARD" | "_POSSIBLE" => Section::Ignored,
        _ => return None,
    })
}

impl Config {
    /// Reads the text of a `.cfg` file whose lines end in `\n`.
    ///
    /// # Errors
    /// The first syntax error. An invalid token is an error here, whereas TLC silently stops reading at it.
    pub fn parse(text: &str, file: u32) -> Fallible<Self> {
        let mut config = Self::default();
        let p = &mut Parser::new(text, file, 0);
        while p.peek() != Tok::End {
            if matches!(p.text(), "#" | "##" | "//" | ";") {
                return Err(p.expected(r"a keyword (a comment starts with `\*`)"));
            }
            let Some(section) = section(p.text()) else {
                return Err(p.expected("a keyword such as `CONSTANTS`, `SPECIFICATION` or `INVARIANT`"));
            };
            let keyword = p.take();
            let repeated = match section {
                Section::One(slot) => slot(&mut config).replace(name(p)?).is_some(),
                Section::CheckDeadlock => config.check_deadlock.replace(boolean(p)?).is_some(),
                Section::Constants => entries(p, &mut config.constants, constant)?,
                Section::Many(list) => entries(p, list(&mut config), name)?,
                Section::Ignored => {
                    config.ignored.push(keyword.clone());
                    entries(p, &mut Vec::new(), name)?
                }
            };
            if repeated {
                return Err(
                    ErrorKind::Syntax.at(keyword.span, format!("`{}` may stand only once", keyword.text))
                );
            }
        }
        Ok(config)
    }
}

/// Reads entries up to the next keyword. Always returns false ("not a forbidden repetition"), because such a
/// section may appear several times.
fn entries<T>(p: &mut Parser, list: &mut Vec<T>, entry: fn(&mut Parser) -> Fallible<T>) -> Fallible<bool> {
    while p.peek() != Tok::End && section(p.text()).is_none() {
        list.push(entry(p)?);
    }
    Ok(false)
}

fn name(p: &mut Parser) -> Fallible<Name> {
    if section(p.text()).is_some() { Err(p.expected("a name")) } else { p.word("a name") }
}

fn boolean(p: &mut Parser) -> Fallible<bool> {
    match p.text() {
        "TRUE" | "FALSE" => Ok(p.take().text == "TRUE"),
        _ => Err(p.expected("`TRUE` or `FALSE`")),
    }
}

/// A name or the symbol of an operator.
fn operator(p: &mut Parser) -> Fallible<Name> {
    if matches!(p.peek(), Tok::Operator(_)) { Ok(p.take()) } else { name(p) }
}

fn constant(p: &mut Parser) -> Fallible<Constant> {
    let mut name = if p.ahead(1) == Tok::Gets { operator(p)? } else { name(p)? };
    while p.eat(Tok::Bang) {
        let next = operator(p)?;
        name.text.extend(["!", &next.text]);
        name.span = name.span.to(next.span);
    }
    let mut arguments = Vec::new();
    if p.eat(Tok::Paren) {
        arguments = p.list(value)?;
        p.expect(Tok::ParenEnd, "`,` or `)`")?;
    }
    let replaced = arguments.is_empty() && p.eat(Tok::Gets);
    if !replaced && !p.eat_operator("=") {
        return Err(p.expected(if arguments.is_empty() { "`=` or `<-`" } else { "`=`" }));
    }
    let mut module = None;
    if p.eat(Tok::Square) {
        module = Some(p.word("the name of a module")?);
        p.expect(Tok::SquareEnd, "`]` after the name of a module")?;
    }
    let start = p.span();
    let meaning =
        if replaced { Meaning::Operator(operator(p)?) } else { Meaning::Value(value(p)?, p.since(start)) };
    Ok(Constant { name, arguments, module, meaning })
}

fn value(p: &mut Parser) -> Fallible<Literal> {
    let start = p.span();
    if p.eat(Tok::Brace) {
        let items = if p.peek() == Tok::BraceEnd { Vec::new() } else { p.nested(|p| p.list(value))? };
        p.expect(Tok::BraceEnd, "`,` or `}`")?;
        return Ok(Literal::Set(items));
    }
    let sign = if p.ahead(1) == Tok::Number && p.eat_operator("-") { "-" } else { "" };
    match (p.peek(), p.text()) {
        (Tok::Number, _) => match format!("{sign}{}", p.take().text).parse::<i32>() {
            Ok(number) => Ok(Literal::Number(number.into())),
            Err(_) => {
                Err(ErrorKind::Syntax.at(p.since(start), "a number here must be decimal and fit in 32 bits"))
            }
        },
        (Tok::String, text) => {
            p.take();
            Ok(Literal::String(text[1..text.len() - 1].to_owned()))
        }
        (_, "TRUE" | "FALSE") => boolean(p).map(Literal::Bool),
        (_, text) if p.at_word() && section(text).is_none() => Ok(Literal::Model(p.take().text)),
        _ => Err(p.expected("a number, a string, a name or a set of those (use `<-` for other values)")),
    }
}
