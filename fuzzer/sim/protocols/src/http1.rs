//! The heads and the body framing of HTTP/1 messages (RFC 9112).
//!
//! Packet labels depend on what this module accepts, and they enter the trace hash.

use crate::ParseError;
use httparse::{EMPTY_HEADER, Header, Status};

/// The head of a request.
pub struct Request<'a> {
    /// The method, such as `GET`.
    pub method: &'a str,
    /// The path, with its query.
    pub target: &'a str,
    /// The headers, in order.
    pub headers: Vec<Header<'a>>,
    /// The length of the head in bytes.
    pub length: usize,
}

impl<'a> Request<'a> {
    /// Parses the head at the start of `bytes`.
    ///
    /// # Errors
    /// The head is incomplete or malformed, or has more than `headers_max` headers.
    pub fn parse(bytes: &'a [u8], headers_max: usize) -> Result<Self, ParseError> {
        let mut headers = vec![EMPTY_HEADER; headers_max];
        let mut head = httparse::Request::new(&mut headers);
        let length = complete(head.parse(bytes))?;
        Ok(Self {
            method: head.method.unwrap_or_default(),
            target: head.path.unwrap_or_default(),
            headers: head.headers.to_vec(),
            length,
        })
    }

    /// How the body is delimited.
    ///
    /// # Errors
    /// `Content-Length` is not a number.
    pub fn framing(&self) -> Result<Framing, ParseError> {
        Framing::of(&self.headers, Framing::Length(0))
    }
}

/// The head of a response.
pub struct Response<'a> {
    /// The status code.
    pub status: u16,
    /// The length of the head in bytes.
    pub length: usize,
    minor_version: u8,
    headers: Vec<Header<'a>>,
}

impl<'a> Response<'a> {
    /// Parses the head at the start of `bytes`.
    ///
    /// # Errors
    /// The head is incomplete or malformed, or has more than `headers_max` headers.
    pub fn parse(bytes: &'a [u8], headers_max: usize) -> Result<Self, ParseError> {
        let mut headers = vec![EMPTY_HEADER; headers_max];
        let mut head = httparse::Response::new(&mut headers);
        let length = complete(head.parse(bytes))?;
        Ok(Self {
            status: head.code.unwrap_or_default(),
            length,
            minor_version: head.version.unwrap_or_default(),
            headers: head.headers.to_vec(),
        })
    }

    /// How the body is delimited. This does not apply to a response to `HEAD`, which has no body.
    ///
    /// # Errors
    /// `Content-Length` is not a number.
    pub fn framing(&self) -> Result<Framing, ParseError> {
        match self.status {
            ..200 | 204 | 304 => Ok(Framing::Length(0)),
            _ => Framing::of(&self.headers, Framing::UntilClose),
        }
    }

    /// The value of the first header with this name.
    pub fn header(&self, name: &str) -> Option<&'a [u8]> {
        self.headers_named(name).next()
    }

    /// The values of all headers with this name.
    pub fn headers_named(&self, name: &str) -> impl Iterator<Item = &'a [u8]> {
        self.headers
            .iter()
            .filter(move |header| header.name.eq_ignore_ascii_case(name))
            .map(|header| header.value)
    }

    /// Whether the connection takes another request.
    pub fn keeps_alive(&self) -> bool {
        self.minor_version == 1
            && !self.header("connection").is_some_and(|it| it.eq_ignore_ascii_case(b"close"))
    }
}

/// How the body of a message is delimited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    /// The body has this many bytes.
    Length(u64),
    /// The body comes in chunks, and a trailer follows it.
    Chunked,
    /// The body ends when the connection closes.
    UntilClose,
}

impl Framing {
    fn of(headers: &[Header<'_>], default: Self) -> Result<Self, ParseError> {
        let last =
            |name: &str| headers.iter().rfind(|it| it.name.eq_ignore_ascii_case(name)).map(|it| it.value);
        match (last("transfer-encoding"), last("content-length")) {
            (Some(codings), _) if codings.to_ascii_lowercase().ends_with(b"chunked") => Ok(Self::Chunked),
            (None, Some(length)) => {
                String::from_utf8_lossy(length).parse().map(Self::Length).map_err(|_| ParseError::Invalid)
            }
            _ => Ok(default),
        }
    }

    /// Reads the body from the bytes that follow the head. `is_closed` says whether the sender has closed the
    /// connection after them.
    ///
    /// # Errors
    /// The body is incomplete, or its chunks are malformed, or its trailer has more than `headers_max`
    /// headers.
    pub fn body(self, mut bytes: &[u8], is_closed: bool, headers_max: usize) -> Result<Vec<u8>, ParseError> {
        match self {
            Self::Length(length) => take(&mut bytes, length).map(<[u8]>::to_vec),
            Self::Chunked => join_chunks(bytes, headers_max),
            Self::UntilClose if is_closed => Ok(bytes.to_vec()),
            Self::UntilClose => Err(ParseError::Incomplete),
        }
    }
}

/// The line that begins a chunk.
pub(crate) struct Chunk {
    line_length: usize,
    data_length: u64,
}

impl Chunk {
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, ParseError> {
        let (line_length, data_length) = complete(httparse::parse_chunk_size(bytes))?;
        Ok(Self { line_length, data_length })
    }

    pub(crate) fn is_last(&self) -> bool {
        self.data_length == 0
    }

    /// The length of the whole chunk: the line, the data, and the line break after any data.
    pub(crate) fn length(&self) -> u64 {
        let line_break = if self.is_last() { 0 } else { 2 };
        self.data_length.saturating_add(self.line_length as u64 + line_break)
    }
}

/// The length of the trailer at the start of `bytes`, with its empty line.
pub(crate) fn trailer_length(bytes: &[u8], headers_max: usize) -> Result<usize, ParseError> {
    let mut headers = vec![EMPTY_HEADER; headers_max];
    complete(httparse::parse_headers(bytes, &mut headers)).map(|(length, _)| length)
}

fn join_chunks(mut bytes: &[u8], headers_max: usize) -> Result<Vec<u8>, ParseError> {
    let mut body = Vec::new();
    loop {
        let chunk = Chunk::parse(bytes)?;
        let whole = take(&mut bytes, chunk.length())?;
        if chunk.is_last() {
            return trailer_length(bytes, headers_max).map(|_| body);
        }
        body.extend(&whole[chunk.line_length..][..chunk.data_length as usize]);
    }
}

fn take<'a>(bytes: &mut &'a [u8], length: u64) -> Result<&'a [u8], ParseError> {
    usize::try_from(length).ok().and_then(|length| bytes.split_off(..length)).ok_or(ParseError::Incomplete)
}

fn complete<T, E>(parsed: Result<Status<T>, E>) -> Result<T, ParseError> {
    match parsed {
        Ok(Status::Complete(value)) => Ok(value),
        Ok(Status::Partial) => Err(ParseError::Incomplete),
        Err(_) => Err(ParseError::Invalid),
    }
}

#[cfg(test)]
mod tests {
    use super::{Framing, ParseError, Request, Response};

    fn body(rest: &str, is_closed: bool) -> Result<Vec<u8>, ParseError> {
        let bytes = format!("HTTP/1.1 200 OK\r\n{rest}").into_bytes();
        let head = Response::parse(&bytes, 2)?;
        head.framing()?.body(&bytes[head.length..], is_closed, 2)
    }

    #[test]
    fn a_body_is_incomplete_until_its_last_byte() {
        for rest in [
            "content-LENGTH: 2\r\n\r\nab",
            "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\n\r\n",
            "Transfer-Encoding: Chunked\r\nContent-Length: 1\r\n\r\n2\r\nab\r\n0\r\nA: b\r\n\r\n",
        ] {
            assert_eq!(body(rest, false).unwrap(), b"ab", "{rest}");
            for end in 0..rest.len() {
                assert_eq!(body(&rest[..end], true), Err(ParseError::Incomplete), "{end} of {rest}");
            }
        }
    }

    #[test]
    fn without_a_length_only_a_response_has_a_body() {
        for rest in ["\r\nab", "Transfer-Encoding: identity\r\n\r\nab"] {
            assert_eq!(body(rest, false), Err(ParseError::Incomplete));
            assert_eq!(body(rest, true).unwrap(), b"ab");
        }
        let request = Request::parse(b"GET / HTTP/1.1\r\n\r\n", 2).unwrap();
        assert_eq!(request.framing(), Ok(Framing::Length(0)));
    }

    #[test]
    fn bad_lengths_and_too_many_headers_are_errors() {
        for (rest, error) in [
            ("Content-Length: -1\r\n\r\n", ParseError::Invalid),
            ("A: 1\r\nB: 2\r\nC: 3\r\n\r\n", ParseError::Invalid),
            ("Transfer-Encoding: chunked\r\n\r\nx\r\n", ParseError::Invalid),
            ("Transfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\na", ParseError::Incomplete),
        ] {
            assert_eq!(body(rest, true), Err(error), "{rest}");
        }
    }
}
