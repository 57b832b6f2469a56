//! `new`: makes a project with a target to start from.

mod programs;
mod source;
mod template;

use super::{word, write_json};
use crate::exit::{Error, OK};
use crate::session::Session;
use clap::{Args, ValueEnum};
use misrule_host::files::{part, quoted, rename_new};
use serde_json::json;
use source::Source;
use std::fs;
use std::path::{Path, PathBuf};
use template::Template;

/// Makes a project with a target to start from: an example with a bug, a test, a corpus, a CI file
///
/// The project depends on misrule the way this program was installed: on the same commit of the git URL, on
/// the same version of the packages, or on the path of the clone. In the last case it builds in the clone's
/// `target/`, even if `CARGO_TARGET_DIR` is set. To build elsewhere, delete the project's
/// `.cargo/local.toml`, or its `.cargo/config.toml` if it has only that.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule new ../my-protocol\n  misrule new ../my-log --kind replicated-log\n  \
                        misrule new my-service --kind tokio --misrule ~/src/misrule\n  \
                        misrule new my-nodes --kind process"
)]
pub(super) struct Arguments {
    /// Directory to create; in Rust, its last part names the crate and the target
    #[arg(value_name = "NAME")]
    folder: PathBuf,
    /// What to start from
    #[arg(long, value_enum, default_value = "library")]
    kind: Kind,
    /// Depend on this clone of misrule, or on this program's commit at this git URL [default: where this
    /// program came from]
    #[arg(long, value_name = "PATH|URL")]
    misrule: Option<PathBuf>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

/// What a project starts from.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Kind {
    /// A state machine without I/O: two nodes and an invariant
    Library,
    /// A replicated log on a published Raft crate: disks, clients, ten properties, liveness phases
    ReplicatedLog,
    /// A service on tokio: three nodes with sockets and files, and their clients
    Tokio,
    /// A gRPC service on tonic that does not name misrule: three nodes, a real server, and a separate adapter
    Tonic,
    /// A lock service with a model and a mapping: only the model notices its bug
    Model,
    /// A program in any language that speaks JSON lines, as Maelstrom's nodes do: here in Python, without
    /// Rust
    Process,
    /// An unmodified server with a built-in client: here etcd, without Rust
    Server,
    /// An application with a database, a worker, a migration and its own tests: in Python, without Rust
    App,
}

impl Kind {
    /// The package in Rust, if the project has one.
    fn template(self) -> Option<Template> {
        match self {
            Self::Library => Some(template::LIBRARY),
            Self::ReplicatedLog => Some(template::REPLICATED_LOG),
            Self::Tokio => Some(template::TOKIO),
            Self::Tonic => Some(template::TONIC),
            Self::Model => Some(template::MODEL),
            Self::Process | Self::Server | Self::App => None,
        }
    }
}

/// Names that a crate cannot have: keywords, crates that are always there, and directories of cargo.
const RESERVED: &str = "abstract alloc as async await become box break const continue core crate do dyn \
                        else enum extern false final fn for gen if impl in let loop macro match mod move \
                        mut override priv proc_macro pub ref return self static std struct super test \
                        trait true try type typeof unsafe unsized use virtual where while yield build \
                        deps examples incremental";

/// Functions of the templates. The target's function is named after the project, so these names would clash.
const FUNCTIONS: [&str; 3] = ["main", "replicated", "target"];

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let shown = arguments.folder.display();
    let source = Source::find(session, arguments.misrule.as_deref());
    let is_server = matches!(arguments.kind, Kind::Server);
    let (example, fuzz) = if let Some(template) = arguments.kind.template() {
        let name = name(&arguments.folder)?;
        let source = source?;
        create(arguments, session, |folder| template.project(name, &source, folder))?;
        (template.name, "cargo run --release -- fuzz".to_owned())
    } else {
        let source = if arguments.misrule.is_some() { Some(source?) } else { source.ok() };
        let project = match arguments.kind {
            Kind::Server => programs::SERVER,
            Kind::App => programs::APP,
            _ => programs::NODES,
        };
        create(arguments, session, |folder| project.write(source.as_ref(), folder))?;
        (project.campaign, format!("misrule fuzz {}", project.campaign))
    };
    if arguments.json {
        write_json(session, &json!({ "folder": shown.to_string(), "example": example }))?;
        return Ok(OK);
    }
    let first = if is_server {
        format!("{shown} tests etcd, which must be installed. Run it")
    } else {
        format!("The code in {shown} has a planted bug. Find it")
    };
    let cd = quoted(&arguments.folder.to_string_lossy());
    writeln!(
        session.out,
        "{first}:\n\n  cd {cd}\n  {fuzz}\n\n\
         README.md there says what to do next.\nfolder={} example={example}",
        word(&shown.to_string())
    )?;
    Ok(OK)
}

/// Creates the directory and lets `fill` write into it. After an error, nothing is left behind.
fn create(
    arguments: &Arguments,
    session: &Session<'_>,
    fill: impl FnOnce(&Path) -> Result<(), Error>,
) -> Result<(), Error> {
    let shown = arguments.folder.display();
    let folder = session.at(&arguments.folder);
    if folder.symlink_metadata().is_ok() {
        return Err(Error::Usage(format!("{shown} exists; choose another name")));
    }
    let cannot = |error: std::io::Error| Error::Write(format!("cannot create {shown}: {error}"));
    let part = part(&folder);
    fs::create_dir(&part).map_err(cannot)?;
    let made = fs::canonicalize(&part)
        .map_err(cannot)
        .and_then(|part| fill(&part))
        .and_then(|()| rename_new(&part, &folder).map_err(cannot));
    if made.is_err() {
        let _ = fs::remove_dir_all(&part);
    }
    made
}

/// Writes a file, and creates its directories.
fn write(path: &Path, text: &str) -> Result<(), Error> {
    let written = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(path, text));
    written.map_err(|error| Error::Write(format!("cannot write {}: {error}", path.display())))
}

/// The crate's name, which is the last part of the path. Fails if a crate cannot have that name.
fn name(folder: &Path) -> Result<&str, Error> {
    let name = folder.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let wrong =
        |problem: &str| Err(Error::Usage(format!("`{name}` cannot be the name of a crate: {problem}")));
    if !name.starts_with(|c: char| c.is_ascii_lowercase()) {
        return wrong("begin with a lowercase letter");
    }
    if !name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '_') {
        return wrong("use lowercase letters, digits, `-` and `_`");
    }
    if RESERVED.split(' ').any(|taken| taken == name) {
        return wrong("Rust uses this word");
    }
    if FUNCTIONS.contains(&name) {
        return wrong("the code has a function of this name");
    }
    Ok(name)
}
