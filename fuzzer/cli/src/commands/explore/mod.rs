//! `explore`: step through a target or a model in the browser.

mod choices;
mod exploration;
mod model_path;

use super::flags::setup;
use super::model::{Chosen, Instance};
use super::{SpecFlags, write_json};
use crate::exit::{Error, OK};
use crate::schedules;
use crate::session::Session;
use clap::Args;
use exploration::Exploration;
use misrule_campaign::watch::http::{self, Request, Response};
use misrule_files::commands::check_consent;
use misrule_files::spec::Given;
use misrule_report::{Failure, Step, live_data, live_page};
use model_path::ModelPath;
use serde_json::json;
use std::hash::{BuildHasher, RandomState};
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::sync::mpsc;

/// Steps through a target or a model in the browser
///
/// The page lists the enabled choices: messages, timers, requests and faults. Click one to execute it. You
/// can go back to any step and save the steps as a schedule. The page opens only on this machine, with the
/// printed URL. Press Ctrl-C to stop.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule explore omnipaxos\n  misrule explore 63b7d7bb\n  \
                  misrule explore small-raft --set nodes=5 --port 8080\n  \
                  misrule explore --model raft --size 3")]
pub(super) struct Arguments {
    /// A target, or a schedule or a failure's ID to continue from; with --model, a model [default: the
    /// only target]
    #[arg(value_name = "TARGET|FAILURE")]
    start: Option<String>,
    #[command(flatten)]
    instance: Instance,
    #[command(flatten)]
    spec: SpecFlags,
    /// Explore a model by itself; `misrule model list` shows all
    #[arg(long)]
    model: bool,
    /// Port to listen on; 0 picks a free one
    #[arg(long, default_value = "0")]
    port: u16,
    /// Run the command of a schedule from outside corpus/ and runs/, if its nodes are processes
    #[arg(long)]
    trust: bool,
    /// Print one JSON object with the URL, then serve
    #[arg(long)]
    json: bool,
}

/// The headline as long as nothing has failed.
const PICK: &str = "Pick what happens next";

/// The execution or the model path on the page.
trait Explored {
    /// Goes back to a step, if there is one.
    fn back(&mut self, step: usize) -> Option<()>;
    /// Takes one of the choices that are offered, counted from 0.
    fn pick(&mut self, choice: usize) -> Option<()>;
    /// The steps so far, and the choices.
    fn shown(&self) -> (Failure, Vec<Step>);
    /// The steps as a file.
    fn file(&self) -> String;
    /// Ends the command if a node has made a call that is not simulated.
    fn evaluated(&self) -> Result<(), Error> {
        Ok(())
    }
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let mut explored: Box<dyn Explored + '_> = if arguments.model {
        if arguments.spec.given() != Given::default() {
            return Err(Error::Usage("--spec follows a target, and --model explores none".to_owned()));
        }
        Box::new(ModelPath::start(Chosen::find(session, arguments.start.as_deref(), &arguments.instance)?)?)
    } else if arguments.instance.size.is_some() {
        return Err(Error::Usage("--size needs --model".to_owned()));
    } else {
        Box::new(open(arguments, session)?)
    };
    explored.evaluated()?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, arguments.port)).map_err(|error| {
        Error::Usage(format!("port {}: {error}; choose another with --port, or 0 for any", arguments.port))
    })?;
    let access = AccessCheck { host: listener.local_addr()?.to_string(), token: token() };
    let url = format!("http://{}/{}/", access.host, access.token);
    if arguments.json {
        write_json(session, &json!({ "url": url }))?;
    } else {
        writeln!(session.out, "{url}")?;
    }
    session.out.flush()?;
    // The target stays on this thread; connection threads forward their requests to it.
    let (ask, asked) = mpsc::channel::<(Request, mpsc::Sender<Response>)>();
    http::serve(listener, move |request| {
        access.refusal(&request).unwrap_or_else(|| {
            let (reply, answer) = mpsc::channel();
            let sent = ask.send((request, reply)).ok();
            let gone = || Response::text("503 Service Unavailable", "misrule explore has ended.\n");
            sent.and_then(|()| answer.recv().ok()).unwrap_or_else(gone)
        })
    })?;
    for (request, reply) in asked {
        // A client may be gone when its answer is ready.
        let _ = reply.send(answer(&mut *explored, &request));
        explored.evaluated()?;
    }
    Ok(OK)
}

fn open(arguments: &Arguments, session: &mut Session<'_>) -> Result<Exploration, Error> {
    let spec = arguments.spec.read(session)?;
    let Instance { set, contract, .. } = &arguments.instance;
    let start = match &arguments.start {
        Some(start) => start.as_str(),
        None => session.target_or_only(None)?.name,
    };
    let path = Path::new(start);
    let is_target = session.targets.iter().any(|target| target.name == start);
    // Anything else counts as a misspelled target, and the error lists the known ones.
    let is_name =
        start.starts_with(|c: char| c.is_ascii_digit()) || start.chars().all(|c| c.is_ascii_hexdigit());
    if !is_target && (is_name || path.extension().is_some() || session.at(path).exists()) {
        let mut loaded = schedules::load_with(session, path, None, spec.as_ref())?;
        check_consent(session, &loaded, arguments.trust)?;
        loaded.check_survives(&session.name)?;
        if !set.is_empty() || contract.is_some() {
            loaded.reopen(set, contract.as_deref())?;
        }
        for note in loaded.replay(false, &mut |_, _| {}).evaluated()?.notes {
            session.warn(&note)?;
        }
        return Ok(Exploration::of(loaded));
    }
    let target = session.target(start)?;
    Exploration::start(target, spec, setup(target, set, contract.as_deref())?)
}

/// Admits only requests that have the token and come from this page on this machine.
struct AccessCheck {
    host: String,
    token: String,
}

impl AccessCheck {
    /// The response that refuses a request, if any. The token stops cross-site requests, and the host check
    /// stops DNS rebinding.
    fn refusal(&self, request: &Request) -> Option<Response> {
        let port = self.host.rsplit(':').next().unwrap_or_default();
        let is_here = |host: &str| host == self.host || host.strip_prefix("localhost:") == Some(port);
        let from_here =
            request.header("Origin").is_none_or(|origin| origin.strip_prefix("http://").is_some_and(is_here));
        if !request.header("Host").is_some_and(is_here) || !from_here {
            return Some(Response::text("403 Forbidden", "Only the page of `misrule explore` may ask.\n"));
        }
        let has_token = request.path.strip_prefix('/').and_then(|path| path.split_once('/'));
        let wrong =
            || Response::text("404 Not Found", "Open the whole address that `misrule explore` printed.\n");
        if has_token.is_some_and(|(token, _)| token == self.token) { None } else { Some(wrong()) }
    }
}

/// 128 unguessable bits: every `RandomState` has its own random keys.
fn token() -> String {
    let half = || RandomState::new().hash_one(std::process::id());
    format!("{:016x}{:016x}", half(), half())
}

/// Serves the page, the schedule so far, or a click. The body `12` goes back to step 12, and `12 3` then also
/// takes choice 3, counted from 0.
fn answer(explored: &mut dyn Explored, request: &Request) -> Response {
    match (&*request.method, request.path.rsplit('/').next()) {
        ("GET", Some("")) => {
            Response { status: "200 OK", kind: "text/html; charset=utf-8", body: page(explored) }
        }
        ("GET", Some("schedule")) => Response::text("200 OK", explored.file()),
        ("POST", Some("")) => match take(explored, &request.body) {
            Some(()) => Response { status: "200 OK", kind: "application/json", body: data(explored) },
            None => Response::text("400 Bad Request", "There is no such step or choice.\n"),
        },
        _ => Response::text("404 Not Found", "There is no such page.\n"),
    }
}

/// Goes back to a step and takes a choice there. `None` if there is no such step or choice.
fn take(explored: &mut dyn Explored, asked: &str) -> Option<()> {
    let mut numbers = asked.split(' ').map(str::parse::<usize>);
    let step = numbers.next()?.ok()?;
    let choice = numbers.next().transpose().ok()?;
    if numbers.next().is_some() {
        return None;
    }
    explored.back(step)?;
    choice.map_or(Some(()), |choice| explored.pick(choice))
}

fn page(explored: &dyn Explored) -> String {
    let (failure, choices) = explored.shown();
    live_page(&failure, &choices)
}

fn data(explored: &dyn Explored) -> String {
    let (failure, choices) = explored.shown();
    live_data(&failure, &choices)
}
