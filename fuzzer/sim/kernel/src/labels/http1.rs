//! Labels the messages of HTTP/1.

use super::{OPEN_MAX, Piece, Unread, reply, request};
use httparse::{EMPTY_HEADER, Header, Request, Response, Status};
use std::collections::VecDeque;

/// The same limit as hyper's.
const HEADERS_MAX: usize = 100;

/// The part of a message that comes next. A body has the label of its head.
pub(super) enum Reader {
    Head,
    Chunk(String),
    Trailer(String),
}

impl Reader {
    /// The piece that these bytes begin with. `open` has the requests without a response, oldest first.
    pub(super) fn next(&mut self, bytes: &[u8], open: &mut VecDeque<String>) -> Result<Piece, Unread> {
        match self {
            Self::Head if b"HTTP/".starts_with(&bytes[..bytes.len().min(5)]) => self.response(bytes, open),
            Self::Head => self.request(bytes, open),
            Self::Chunk(label) => {
                let (line, size) = complete(httparse::parse_chunk_size(bytes))?;
                let end = if size == 0 { 0 } else { 2 };
                let piece = Piece::new(size.saturating_add(line as u64 + end), &**label);
                if size == 0 {
                    *self = Self::Trailer(std::mem::take(label));
                }
                Ok(piece)
            }
            Self::Trailer(label) => {
                let mut headers = [EMPTY_HEADER; HEADERS_MAX];
                let (length, _) = complete(httparse::parse_headers(bytes, &mut headers))?;
                let piece = Piece::new(length as u64, std::mem::take(label));
                *self = Self::Head;
                Ok(piece)
            }
        }
    }

    fn request(&mut self, bytes: &[u8], open: &mut VecDeque<String>) -> Result<Piece, Unread> {
        let mut headers = [EMPTY_HEADER; HEADERS_MAX];
        let mut head = Request::new(&mut headers);
        let length = complete(head.parse(bytes))?;
        let label =
            request(head.method.unwrap_or_default().as_bytes(), head.path.unwrap_or_default().as_bytes());
        // With a request left out, later responses would get wrong names.
        if open.len() == OPEN_MAX {
            return Err(Unread::Invalid);
        }
        open.push_back(label.clone());
        self.message(length, head.headers, label, 0)
    }

    fn response(&mut self, bytes: &[u8], open: &mut VecDeque<String>) -> Result<Piece, Unread> {
        let mut headers = [EMPTY_HEADER; HEADERS_MAX];
        let mut head = Response::new(&mut headers);
        let length = complete(head.parse(bytes))?;
        let code = head.code.unwrap_or_default();
        let asked = if code < 200 { open.front().cloned() } else { open.pop_front() };
        let asked = asked.as_deref().unwrap_or("HTTP");
        let label = reply(asked, (code / 100 != 2).then(|| code.to_string()).as_deref());
        if matches!(code, ..200 | 204 | 304) || asked.starts_with("HEAD ") {
            return Ok(Piece::new(length as u64, label));
        }
        self.message(length, head.headers, label, u64::MAX)
    }

    /// A head of this length, with its body unless that comes in chunks. `unstated` is the length of a body without a header.
    fn message(
        &mut self,
        head: usize,
        headers: &[Header<'_>],
        label: String,
        unstated: u64,
    ) -> Result<Piece, Unread> {
        let value =
            |name: &str| headers.iter().rfind(|it| it.name.eq_ignore_ascii_case(name)).map(|it| it.value);
        let body = match (value("transfer-encoding"), value("content-length")) {
            (Some(codings), _) if codings.to_ascii_lowercase().ends_with(b"chunked") => {
                *self = Self::Chunk(label.clone());
                0
            }
            (None, Some(length)) => String::from_utf8_lossy(length).parse().map_err(|_| Unread::Invalid)?,
            _ => unstated,
        };
        Ok(Piece::new(body.saturating_add(head as u64), label))
    }
}

fn complete<T, E>(parsed: Result<Status<T>, E>) -> Result<T, Unread> {
    match parsed {
        Ok(Status::Complete(value)) => Ok(value),
        Ok(Status::Partial) => Err(Unread::Incomplete),
        Err(_) => Err(Unread::Invalid),
    }
}
