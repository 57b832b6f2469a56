//! Answers over HTTP: metrics for Prometheus, and the pages of a campaign for people.

use super::Pages;
use super::metrics::metrics;
use crate::watch::http::{self, Request, Response};
use misrule_files::status::Status;
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener, ToSocketAddrs};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// Why nothing is served.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The text is no address.
    #[error("cannot serve at `{0}`: {1}; write an address and a port, such as 127.0.0.1:9184")]
    Address(String, io::Error),
    /// Other machines can reach this address.
    #[error("other machines could read what is served at {0}; use 127.0.0.1, or add --public if they may")]
    Public(SocketAddr),
    /// Another program has the port, or this one may not have it.
    #[error("cannot serve at {0}: {1}; choose another port, or 0 for any that is free")]
    Bind(String, io::Error),
}

/// Serves the metrics of the last status and, once it has them, pages, until the process ends.
#[derive(Debug)]
pub struct Server {
    address: SocketAddr,
    shared: Arc<Shared>,
}

/// The state that the server's thread reads.
#[derive(Debug)]
struct Shared {
    /// Whether other machines may ask.
    is_public: bool,
    last: Mutex<Status>,
    pages: OnceLock<Pages>,
}

impl Server {
    /// Starts a thread that serves at `address`, such as `127.0.0.1:9184`. If it `is_public`, other machines
    /// may ask.
    ///
    /// # Errors
    /// The address is wrong, taken, or other machines could reach it and may not.
    pub fn start(address: &str, is_public: bool) -> Result<Self, ServeError> {
        let wrong = |error| ServeError::Address(address.to_owned(), error);
        let addresses: Vec<SocketAddr> = address.to_socket_addrs().map_err(wrong)?.collect();
        if let Some(open) = addresses.iter().find(|address| !is_public && !address.ip().is_loopback()) {
            return Err(ServeError::Public(*open));
        }
        let taken = |error| ServeError::Bind(address.to_owned(), error);
        let listener = TcpListener::bind(&*addresses).map_err(taken)?;
        let address = listener.local_addr().map_err(taken)?;
        let shared = Arc::new(Shared { is_public, last: Mutex::default(), pages: OnceLock::new() });
        let own = Arc::clone(&shared);
        http::serve(listener, move |request| own.answer(&request)).map_err(taken)?;
        Ok(Self { address, shared })
    }

    /// Where it serves: with port 0, the system chose one.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Replaces the status from which the metrics are made.
    pub fn update(&self, status: &Status) {
        self.shared.last.lock().unwrap_or_else(PoisonError::into_inner).clone_from(status);
    }

    /// Serves these pages from now on.
    pub fn show(&self, pages: Pages) {
        // There is one run directory for each process.
        let _ = self.shared.pages.set(pages);
    }
}

impl Shared {
    fn answer(&self, request: &Request) -> Response {
        if !self.is_public && request.header("Host").is_some_and(is_foreign) {
            return Response::text("403 Forbidden", "Ask for localhost or an IP address.\n");
        }
        let found = if request.method == "GET" { self.file(&request.path) } else { None };
        let (kind, body) = match (found, self.pages.get()) {
            (Some(found), _) => found,
            (None, Some(_)) => return Response::text("404 Not Found", "There is GET / and GET /metrics.\n"),
            (None, None) => return Response::text("404 Not Found", "There is only GET /metrics.\n"),
        };
        Response { status: "200 OK", kind, body }
    }

    /// The content type and body for a path.
    fn file(&self, path: &str) -> Option<(&'static str, String)> {
        if path == "/metrics" {
            let status = self.last.lock().unwrap_or_else(PoisonError::into_inner).clone();
            return Some(("text/plain; version=0.0.4; charset=utf-8", metrics(&status)));
        }
        let pages = self.pages.get()?;
        let page = match path.strip_prefix("/failures/") {
            Some(rest) => pages.failure(rest.strip_suffix("/failure.html")?)?,
            None if path == "/" => pages.campaign(true).ok()?,
            None => return None,
        };
        Some(("text/html; charset=utf-8", page))
    }
}

/// Whether the `Host` header names another machine. This guards against DNS rebinding, by which a web page
/// could read the responses.
fn is_foreign(host: &str) -> bool {
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
    name != "localhost" && name.parse::<IpAddr>().is_err() && host.parse::<SocketAddr>().is_err()
}

#[cfg(test)]
mod tests {
    use super::{ServeError, Server};
    use crate::watch::Pages;
    use misrule_files::status::Status;
    use std::fs;
    use std::io::{Read, Write};
    use std::net::{Shutdown, SocketAddr, TcpStream};

    fn ask(address: SocketAddr, request: &str) -> String {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer
    }

    #[test]
    fn the_last_status_is_served_whatever_others_send() {
        let server = Server::start("127.0.0.1:0", false).unwrap();
        let address = server.address();
        let mut open = Vec::new();
        for at in 0..50 {
            let mut stream = TcpStream::connect(address).unwrap();
            // The server may close the connection before all of it has been sent.
            let _ = match at % 5 {
                0 => Ok(()),
                1 => stream.write_all(b"GET /metr"),
                2 => stream.write_all(&vec![b'x'; 1 << 20]),
                3 => stream.write_all(b"\xff\x00\r\n\r\n"),
                _ => stream.shutdown(Shutdown::Both),
            };
            open.push(stream);
        }
        for executions in [7, 8] {
            server.update(&Status { target: "kv".to_owned(), executions, ..Status::default() });
            let answer = ask(address, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
            let (head, body) = answer.split_once("\r\n\r\n").unwrap();
            assert!(head.starts_with("HTTP/1.1 200 OK\r\nContent-Type: text/plain; version=0.0.4"), "{head}");
            assert!(head.contains(&format!("\r\nContent-Length: {}\r\n", body.len())), "{head}");
            assert!(
                body.contains(&format!("\nmisrule_executions_total{{target=\"kv\"}} {executions}\n")),
                "{body}"
            );
        }
        for request in ["GET / HTTP/1.1\r\n\r\n", "POST /metrics HTTP/1.1\r\n\r\n", "\r\n\r\n"] {
            assert!(ask(address, request).starts_with("HTTP/1.1 404 "), "{request}");
        }
    }

    #[test]
    fn pages_are_served_and_no_other_file() {
        let directory = tempfile::tempdir().unwrap();
        let folder = directory.path().to_owned();
        let failure = folder.join("failures/0001-safe-c605f74c");
        fs::create_dir_all(&failure).unwrap();
        fs::write(failure.join("failure.html"), "what broke").unwrap();
        fs::write(folder.join("failure.html"), "secret").unwrap();
        fs::write(folder.join("failures/failure.html"), "secret").unwrap();
        #[cfg(unix)]
        std::os::unix::fs::symlink(&folder, folder.join("failures/link")).unwrap();
        let server = Server::start("127.0.0.1:0", false).unwrap();
        let get = |path: &str, host: &str| {
            ask(server.address(), &format!("GET {path} HTTP/1.1\r\nhost: {host}\r\n\r\n"))
        };
        let page = "/failures/0001-safe-c605f74c/failure.html";
        assert!(get(page, "localhost").starts_with("HTTP/1.1 404 "), "there are no pages yet");
        server.show(Pages { folder: folder.clone(), shown: "r".to_owned(), program: "misrule".to_owned() });
        assert!(get("/", "[::1]:80").contains(&format!("<a href=\"{}\">safe</a>", &page[1..])));
        assert!(get(page, "127.0.0.1:9184").ends_with("\r\n\r\nwhat broke"));
        for path in ["..", ".", "", "link", "%2e%2e", "0001-safe-c605f74c/.."] {
            let answer = get(&format!("/failures/{path}/failure.html"), "localhost");
            assert!(answer.starts_with("HTTP/1.1 404 ") && !answer.contains("secret"), "{path}: {answer}");
        }
        assert!(get("/", "evil.example:9184").starts_with("HTTP/1.1 403 "));
    }

    #[test]
    fn wrong_addresses_are_refused_with_a_way_out() {
        let taken = Server::start("127.0.0.1:0", false).unwrap().address().to_string();
        let error = Server::start(&taken, false).unwrap_err();
        assert!(matches!(error, ServeError::Bind(..)) && error.to_string().contains(&taken), "{error}");
        let error = Server::start("0.0.0.0:0", false).unwrap_err();
        assert!(error.to_string().contains("--public"), "{error}");
        assert!(Server::start("0.0.0.0:0", true).is_ok());
        for text in ["", "9184", "127.0.0.1", "127.0.0.1:99999"] {
            assert!(matches!(Server::start(text, false), Err(ServeError::Address(..))), "{text}");
        }
    }
}
