//! A key-value store in one SQLite database. Each request has a connection and a thread of its own, so
//! SQLite's locks decide who goes first.

use misrule::world::Setting;
use misrule_tokio::{Answer, Node, Request, Service, per_node};
use rusqlite::{Connection, OptionalExtension};
use std::io::{self, Error};
use std::sync::{Arc, OnceLock};

/// The pragmas of this node's connections. Set once the database is ready.
#[derive(Clone, Default)]
struct Pragmas(Arc<OnceLock<String>>);

fn connect(pragmas: &str) -> rusqlite::Result<Connection> {
    let connection = Connection::open("store.db")?;
    connection.execute_batch(pragmas)?;
    Ok(connection)
}

async fn serve(node: Node) -> io::Result<()> {
    let journal = node.setting("journal");
    let synchronous = node.setting("synchronous");
    let pragmas = format!("PRAGMA journal_mode = {journal}; PRAGMA synchronous = {synchronous};");
    // It stays open, or each request would end with a checkpoint.
    let connection = connect(&pragmas).map_err(Error::other)?;
    let create = "CREATE TABLE IF NOT EXISTS store (key TEXT PRIMARY KEY, value INTEGER)";
    connection.execute_batch(create).map_err(Error::other)?;
    per_node(Pragmas::default).0.get_or_init(|| pragmas);
    std::future::pending().await
}

fn answer(pragmas: &str, request: &Request) -> rusqlite::Result<Answer> {
    let connection = connect(pragmas)?;
    if request.operation == "put" {
        connection.execute("REPLACE INTO store VALUES (?, ?)", (&request.key, request.value))?;
        return Ok(Answer::Nothing);
    }
    let select = "SELECT value FROM store WHERE key = ?";
    let value = connection.query_row(select, [&request.key], |row| row.get(0)).optional()?;
    Ok(value.map_or(Answer::Nothing, Answer::Number))
}

async fn ask(request: Request) -> io::Result<Answer> {
    let pragmas = per_node(Pragmas::default).0.get().cloned().ok_or(io::ErrorKind::NotConnected)?;
    tokio::task::spawn_blocking(move || answer(&pragmas, &request)).await?.map_err(Error::other)
}

fn main() -> std::process::ExitCode {
    let target = Service::new("sqlite-store", 1, serve)
        .clients(3, &["get", "put"], ask)
        .target()
        .contract("tcp,posix-min")
        .setting(Setting::words(
            "journal",
            vec!["wal", "delete", "truncate"],
            "wal",
            "the pragma `journal_mode`",
        ))
        .setting(Setting::words(
            "synchronous",
            vec!["full", "extra", "off"],
            "full",
            "the pragma `synchronous`",
        ));
    misrule::main(vec![target])
}
