//! As much of HTTP/1.1 (RFC 9112) as a client with one request at a time needs.

use httparse::{EMPTY_HEADER, Response, Status, parse_chunk_size};
use misrule_kernel::labels::Unread;
use std::collections::BTreeMap;
use std::fmt::Write;

/// The bytes for `METHOD PATH BODY`.
pub(super) fn request(text: &str, headers: &BTreeMap<String, String>) -> Result<Vec<u8>, String> {
    let (method, rest) = text.trim().split_once(' ').unwrap_or_default();
    let (path, body) = rest.trim().split_once(char::is_whitespace).unwrap_or((rest.trim(), ""));
    if !path.starts_with('/') || !method.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return Err("`send` must be a method, a path and perhaps a body, as in `GET /keys/{key}`".to_owned());
    }
    let body = body.trim();
    let kind =
        if body.starts_with(['{', '[']) { "application/json" } else { "application/x-www-form-urlencoded" };
    let length = body.len().to_string();
    let usual = [("host", "localhost"), ("content-type", kind), ("content-length", &length)];
    let given = headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let all: BTreeMap<_, _> =
        usual.into_iter().chain(given).map(|(name, value)| (name.to_lowercase(), value)).collect();
    let mut head = format!("{method} {path} HTTP/1.1\r\n");
    for (name, value) in all {
        _ = write!(head, "{name}: {value}\r\n");
    }
    Ok(format!("{head}\r\n{body}").into_bytes())
}

fn whole<T, E>(parsed: Result<Status<T>, E>) -> Result<T, Unread> {
    if let Status::Complete(value) = parsed.or(Err(Unread::Invalid))? {
        Ok(value)
    } else {
        Err(Unread::Incomplete)
    }
}

/// The status, the body, and whether the connection takes another request.
pub(super) fn response(bytes: &[u8], has_ended: bool) -> Result<(u16, Vec<u8>, bool), Unread> {
    let mut headers = [EMPTY_HEADER; 128];
    let mut head = Response::new(&mut headers);
    let rest = &bytes[whole(head.parse(bytes))?..];
    let header = |name| {
        let found = head.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name))?;
        Some(String::from_utf8_lossy(found.value).to_lowercase())
    };
    let status = head.code.ok_or(Unread::Invalid)?;
    let body = match (status, header("transfer-encoding"), header("content-length")) {
        (..200, ..) => return Err(Unread::Invalid),
        (204 | 304, ..) => Vec::new(),
        (_, Some(_), _) => chunks(rest)?,
        (_, _, Some(length)) => {
            rest.get(..length.parse().or(Err(Unread::Invalid))?).ok_or(Unread::Incomplete)?.to_vec()
        }
        _ if has_ended => rest.to_vec(),
        _ => return Err(Unread::Incomplete),
    };
    Ok((status, body, head.version == Some(1) && header("connection").as_deref() != Some("close")))
}

fn chunks(mut rest: &[u8]) -> Result<Vec<u8>, Unread> {
    let mut body = Vec::new();
    loop {
        let (start, size) = whole(parse_chunk_size(rest))?;
        if size == 0 {
            return if rest.ends_with(b"\r\n\r\n") { Ok(body) } else { Err(Unread::Incomplete) };
        }
        let (chunk, after) = rest[start..].split_at_checked(size as usize).ok_or(Unread::Incomplete)?;
        body.extend(chunk);
        rest = after.get(2..).ok_or(Unread::Incomplete)?;
    }
}
