//! A small HTTP server for people and programs on the same machine. It answers one request per connection.

use misrule_host::clock::{Stopwatch, pause};
use misrule_protocols::{ParseError, http1};
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// How long a client may take to send its request, and again to read the response.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Longer requests are refused. Those of browsers and Prometheus have a few hundred bytes.
const REQUEST_MAX: usize = 16 << 10;
/// A header line has at least four bytes, so this many are enough for the longest request.
const HEADERS_MAX: usize = REQUEST_MAX / 4;
/// More connections at a time are closed at once. Each has a thread.
const CONNECTIONS_MAX: usize = 64;

/// An HTTP request. All fields are empty if its head is malformed.
#[derive(Debug, Default)]
pub struct Request {
    /// `GET` or the like.
    pub method: String,
    /// The path, without the query.
    pub path: String,
    /// The name and the value of each header.
    headers: Vec<(String, String)>,
    /// The body.
    pub body: String,
}

impl Request {
    /// The value of the first header with this name.
    pub fn header(&self, name: &str) -> Option<&str> {
        let (_, value) = self.headers.iter().find(|(known, _)| known.eq_ignore_ascii_case(name))?;
        Some(value)
    }

    fn parse(bytes: &[u8]) -> Result<Self, ParseError> {
        let Ok(head) = http1::Request::parse(bytes, HEADERS_MAX) else {
            // A malformed head still gets a response once it has ended: an empty request matches no path.
            let has_ended = bytes.windows(4).any(|end| end == b"\r\n\r\n");
            return has_ended.then(Self::default).ok_or(ParseError::Incomplete);
        };
        let body = head.framing()?.body(&bytes[head.length..], false, HEADERS_MAX)?;
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        Ok(Self {
            method: head.method.to_owned(),
            path: head.target.split('?').next().unwrap_or_default().to_owned(),
            headers: head.headers.iter().map(|header| (header.name.to_owned(), text(header.value))).collect(),
            body: text(&body),
        })
    }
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
            pause(Duration::from_millis(100));
            continue;
        };
        // The reference count is one for each connection, plus one for this thread.
        if Arc::strong_count(answer) <= CONNECTIONS_MAX {
            let answer = Arc::clone(answer);
            // A client that goes away, or a thread that cannot start, costs one answer.
            let _ = thread::Builder::new().spawn(move || handle_connection(stream, &*answer));
        }
    }
}

fn handle_connection(mut stream: TcpStream, answer: &impl Fn(Request) -> Response) -> io::Result<()> {
    let Response { status, kind, body } = answer(read(&mut stream)?);
    let length = body.len();
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\nCache-Control: no-store\r\n\
         Connection: close\r\n\r\n"
    );
    stream.set_write_timeout(Some(TIMEOUT))?;
    stream.write_all((head + &body).as_bytes())
}

/// Reads one request, within [`TIMEOUT`] and [`REQUEST_MAX`].
fn read(stream: &mut TcpStream) -> io::Result<Request> {
    // A client that sends a byte a second must not hold a thread for long.
    let start = Stopwatch::start();
    let mut bytes = Vec::new();
    let mut buffer = [0; 1 << 10];
    loop {
        match Request::parse(&bytes) {
            Ok(request) => return Ok(request),
            Err(ParseError::Invalid) => return Err(io::ErrorKind::InvalidData.into()),
            Err(ParseError::Incomplete) => {}
        }
        let left = TIMEOUT.checked_sub(start.elapsed()).filter(|left| !left.is_zero());
        stream.set_read_timeout(Some(left.ok_or(io::ErrorKind::TimedOut)?))?;
        let length = stream.read(&mut buffer)?;
        if length == 0 || bytes.len() + length > REQUEST_MAX {
            return Err(io::ErrorKind::InvalidData.into());
        }
        bytes.extend_from_slice(&buffer[..length]);
    }
}
