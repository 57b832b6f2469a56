//! Command lines of earlier releases. Renamed words are rewritten before clap sees them, so help and
//! completions show only the present ones. A word whose feature is gone gets a message that names its
//! replacement.
//!
//! Contract words and settings occur in files too, so `misrule_world::renamed` has those.

use crate::exit::Error;
use crate::session::Session;
use misrule_world::renamed;
use std::ffi::OsString;
use std::path::Path;

fn gone(what: &str, instead: &str) -> Error {
    Error::Usage(format!("{what} was removed; {instead}"))
}

/// Rewrites a command line, which begins with the program's name.
pub(crate) fn rewrite(session: &mut Session<'_>, arguments: &mut Vec<OsString>) -> Result<(), Error> {
    let at = 1 + usize::from(word(arguments, 1) == "help");
    // `lens` takes run directories, and one may have the name of a former subcommand.
    let is_folder = session.at(Path::new(word(arguments, at + 1))).is_dir();
    match (word(arguments, at), word(arguments, at + 1)) {
        ("minimise", _) => arguments[at] = "minimize".into(),
        ("lens", "report") if !is_folder => drop(arguments.remove(at + 1)),
        ("lens", "diagnose") if !is_folder => {
            return Err(gone(
                "`lens diagnose`",
                "compare lenses with `experiment`, or check one with `lens RUN`",
            ));
        }
        ("bench", _) => {
            return Err(gone(
                "`bench`",
                "time `fuzz TARGET --steps 5M --stop-after 0`, or run it under a profiler",
            ));
        }
        ("model", "check") if arguments.iter().any(|argument| argument == "--symmetry") => {
            return Err(gone("`--symmetry`", "leave it out: the verdict is the same, over more states"));
        }
        ("fuzz", _) => return fuzz(session, arguments),
        _ => {}
    }
    Ok(())
}

fn word(arguments: &[OsString], at: usize) -> &str {
    arguments.get(at).and_then(|argument| argument.to_str()).unwrap_or_default()
}

fn fuzz(session: &mut Session<'_>, arguments: &mut Vec<OsString>) -> Result<(), Error> {
    let mut at = 2;
    while at < arguments.len() && arguments[at] != "--" {
        let (flag, value, length) = match word(arguments, at).split_once('=') {
            Some((flag, value)) => (flag, value, 1),
            None => (word(arguments, at), word(arguments, at + 1), 2),
        };
        match flag_of_fuzz(session, flag, value)? {
            Some(words) => drop(arguments.splice(at..at + length, words.into_iter().map(OsString::from))),
            None => at += 1,
        }
    }
    Ok(())
}

/// The words that replace a flag and its value, or `None` if they stay.
fn flag_of_fuzz(
    session: &mut Session<'_>,
    flag: &str,
    value: &str,
) -> Result<Option<Vec<&'static str>>, Error> {
    match (flag, value) {
        ("--minimize", "yes") => return Ok(Some(Vec::new())),
        ("--minimize", "no") => return Ok(Some(vec!["--no-minimize"])),
        ("--minimize", _) => {
            return Err(Error::Usage(
                "failures are minimized by default; `--no-minimize` turns that off".to_owned(),
            ));
        }
        ("--until", old) => {
            let declared = |name: &str| {
                session.targets.iter().flat_map(|target| &target.properties).any(|(known, _)| *known == name)
            };
            if let Some(new) = renamed::property(old).filter(|new| declared(new) && !declared(old)) {
                session.warn(&format!(
                    "`{old}` is now `{new}`. A stricter property may fail first; `--set \
                     without=PROPERTY` turns it off"
                ))?;
                return Ok(Some(vec!["--until", new]));
            }
        }
        _ => {}
    }
    Ok(None)
}
