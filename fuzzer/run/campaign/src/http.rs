//! A small HTTP server for people and programs on the same machine. It answers one request per connection.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

/// How long a client may take to send its request, and again to read the response.
const PATIENCE: Duration = Duration::from_secs(2);
/// Longer requests are refused. Those of browsers and Prometheus have a few hundred bytes.
const REQUEST_MAX: usize = 16 << 10;
/// More connections at a time are closed at once. Each has a thread.
const CONNECTIONS_MAX: usize = 64;

/// An HTTP request. All fields are empty if its head is malformed.
#[derive(Debug)]
pub struct Request {
    /// `GET` or the like.
    pub method: String,
    /// The path, without the query.
    pub path: String,
    /// The name and the value of each header.
    head: String,
    /// The body.
    pub body: String,
}

impl Request {
    /// The value of the first header with this name.
    pub fn header(&self, name: &str) -> Option<&str> {
        header(&self.head, name)
    }
}

fn header<'a>(head: &'a str, name: &str) -> Option<&'a str> {
    let mut lines = head.lines().skip(1).filter_map(|line| line.split_once(':'));
    lines.find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
}

/// An HTTP response.
#[derive(Debug)]
pub struct Response {
    /// The status code and its reason phrase, such as `200 OK`.
    pub status: &'static str,
    /// The type of the body, such as `text/html; charset=utf-8`.
    pub kind: &'static str,
    /// The body.
    pub body: String,
}

impl Response {
    /// An answer in plain text.
    pub fn text(status: &'static str, body: impl Into<String>) -> Self {
        Self { status, kind: "text/plain; charset=utf-8", body: body.into() }
    }
}

/// Starts a thread that answers requests until the process ends.
///
/// # Errors
/// The thread cannot be started.
pub fn serve(
    listener: TcpListener,
    answer: impl Fn(Request) -> Response + Send + Sync + 'static,
) -> io::Result<()> {
    let answer = Arc::new(answer);
    thread::Builder::new().name("http".to_owned()).spawn(move || listen(&listener, &answer)).map(drop)
}

fn listen(listener: &TcpListener, answer: &Arc<impl Fn(Request) -> Response + Send + Sync + 'static>) {
    loop {
        let Ok((stream, _)) = listener.accept() else {
            // The usual cause is too many open files, which takes a while to change.
            pause();
            continue;
        };
        // The reference count is one for each connection, plus one for this thread.
        if Arc::strong_count(answer) <= CONNECTIONS_MAX {
            let answer = Arc::clone(answer);
            // A client that goes away, or a thread that cannot start, costs one answer.
            let _ = thread::Builder::new().spawn(move || talk(stream, &*answer));
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "between two attempts to accept a connection")]
fn pause() {
    thread::sleep(Duration::from_millis(100));
}

fn talk(mut stream: TcpStream, answer: &impl Fn(Request) -> Response) -> io::Result<()> {
    let Response { status, kind, body } = answer(read(&mut stream)?);
    let length = body.len();
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\nCache-Control: no-store\r\n\
         Connection: close\r\n\r\n"
    );
    stream.set_write_timeout(Some(PATIENCE))?;
    stream.write_all((head + &body).as_bytes())
}

/// Reads one request, within [`TIMEOUT`] and [`REQUEST_MAX`].
#[expect(
    clippy::disallowed_methods,
    reason = "a client that sends a byte a second must not hold a thread for long"
)]
fn read(stream: &mut TcpStream) -> io::Result<Request> {
    let start = Instant::now();
    let mut bytes = Vec::new();
    let mut buffer = [0; 1 << 10];
    loop {
        let end = bytes.windows(4).position(|end| end == b"\r\n\r\n");
        if let Some(end) = end {
            let head = String::from_utf8_lossy(&bytes[..end]).into_owned();
            let length = header(&head, "Content-Length").map_or(Ok(0), str::parse::<usize>);
            let length = length.map_err(|_| io::ErrorKind::InvalidData)?;
            if let Some(body) = bytes.get(end + 4..).and_then(|rest| rest.get(..length)) {
                let mut words = head.split(' ');
                let mut word = || words.next().unwrap_or_default().to_owned();
                let method = word();
                let path = word();
                let path = path.split('?').next().unwrap_or_default().to_owned();
                return Ok(Request { method, path, body: String::from_utf8_lossy(body).into_owned(), head });
            }
        }
        let left = PATIENCE.checked_sub(start.elapsed()).filter(|left| !left.is_zero());
        stream.set_read_timeout(Some(left.ok_or(io::ErrorKind::TimedOut)?))?;
        let length = stream.read(&mut buffer)?;
        if length == 0 || bytes.len() + length > REQUEST_MAX {
            return Err(io::ErrorKind::InvalidData.into());
        }
        bytes.extend_from_slice(&buffer[..length]);
    }
}
