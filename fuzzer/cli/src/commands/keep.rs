//! `keep`: copies a failure into the corpus.

use super::{word, write_json};
use crate::exit::Error;
use crate::failures::{Record, safe};
use crate::folder::write;
use crate::named;
use crate::schedules;
use crate::session::Session;
use clap::Args;
use misrule_world::text::print;
use misrule_world::{Comment, CommentPlace, Expectation};
use serde_json::json;
use std::path::Path;

/// Copies a failure into the corpus, where every campaign and `regress` replay it
///
/// The schedule gets a comment that says what it shows. Say there why it happens, as soon as you know.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule keep 63b7d7bb --comment 'n3 accepts a late AcceptSync and drops a decided entry.'\n  \
                  misrule keep runs/omnipaxos/latest/failures/0001-* --name late-accept-sync"
)]
pub(super) struct Arguments {
    /// The failure: the first digits of its fingerprint, looked up below runs/; or the path of its directory or schedule
    failure: String,
    /// Name of the new file, without its ending [default: the property and the first digits of the fingerprint]
    #[arg(long)]
    name: Option<String>,
    /// What the schedule shows [default: the failure's message]
    #[arg(long, value_name = "TEXT")]
    comment: Option<String>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let source = named::schedule(session, Path::new(&arguments.failure))?;
    let mut loaded = schedules::load(session, &source, None)?;
    misrule_campaign::commands::announce(session, &loaded)?;
    let Expectation::Fail { property, fingerprint } = &loaded.file.header.expect else {
        let text = format!("{}: no failure: its header has no line `expect fail`", loaded.path);
        return Err(Error::Input(text));
    };
    let id: String = fingerprint.chars().take(8).collect();
    let name = arguments.name.clone().unwrap_or_else(|| format!("{}-{id}", safe(property)));
    if name.is_empty() || name != safe(&name) {
        return Err(Error::Usage(format!("--name {name}: use letters, digits, `-` and `_`, at most 60")));
    }
    let kept = Path::new("corpus").join(loaded.target.name).join(format!("{name}.schedule"));
    let path = session.at(&kept);
    if path.symlink_metadata().is_ok() {
        return Err(Error::Usage(format!("{} exists; choose another name with --name", kept.display())));
    }
    let object =
        json!({ "file": kept.display().to_string(), "property": property, "fingerprint": fingerprint });
    let comment = arguments.comment.clone().or_else(|| message(session, &source));
    let text = comment.unwrap_or_else(|| format!("Breaks {property}."));
    loaded.file.comments.insert(0, Comment { after: 0, place: CommentPlace::OwnLine, text });
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    write(&path, &print(&loaded.file, loaded.run.about().vocabulary))?;
    if arguments.json {
        write_json(session, &object)?;
    } else {
        writeln!(
            session.out,
            "Next: say in its comment why it happens, then run `{} regress`",
            session.name
        )?;
        let value = |key: &str| word(object[key].as_str().unwrap_or_default());
        let (file, property, fingerprint) = (value("file"), value("property"), value("fingerprint"));
        writeln!(session.out, "file={file} property={property} fingerprint={fingerprint}")?;
    }
    Ok(crate::exit::OK)
}

/// What `failure.json` beside the schedule says of the failure.
fn message(session: &Session<'_>, schedule: &Path) -> Option<String> {
    Some(Record::read(session.at(schedule).parent()?)?.message)
}
