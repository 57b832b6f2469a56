//! As much of HTTP/1.1 (RFC 9112) as a client with one request at a time needs.

use misrule_protocols::ParseError;
use misrule_protocols::http1::Response;
use std::collections::BTreeMap;
use std::fmt::Write;

/// A response with more headers is invalid.
const HEADERS_MAX: usize = 128;

/// The bytes for `METHOD PATH BODY`. A redirect gives a `new_path`.
pub(super) fn request(
    text: &str,
    headers: &BTreeMap<String, String>,
    new_path: Option<&str>,
) -> Result<Vec<u8>, String> {
    let (method, rest) = text.trim().split_once(' ').unwrap_or_default();
    let (path, body) = rest.trim().split_once(char::is_whitespace).unwrap_or((rest.trim(), ""));
    if !path.starts_with('/') || !method.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return Err("`send` must be a method, a path and perhaps a body, as in `GET /keys/{key}`".to_owned());
    }
    let path = new_path.unwrap_or(path);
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

/// The head of the response, and the bytes after it.
pub(super) fn final_head(mut bytes: &[u8]) -> Result<(Response<'_>, &[u8]), ParseError> {
    let mut head = Response::parse(bytes, HEADERS_MAX)?;
    // Interim responses come before the real one. After 101 the connection no longer speaks HTTP.
    while matches!(head.status, 100 | 102..200) {
        bytes = &bytes[head.length..];
        head = Response::parse(bytes, HEADERS_MAX)?;
    }
    if head.status < 200 {
        return Err(ParseError::Invalid);
    }
    let rest = &bytes[head.length..];
    Ok((head, rest))
}

/// The status, the body, and whether the connection takes another request.
pub(super) fn response(
    bytes: &[u8],
    has_ended: bool,
    is_for_head: bool,
) -> Result<(u16, Vec<u8>, bool), ParseError> {
    let (head, rest) = final_head(bytes)?;
    let body = if is_for_head { Vec::new() } else { head.framing()?.body(rest, has_ended, HEADERS_MAX)? };
    Ok((head.status, body, head.keeps_alive()))
}

#[cfg(test)]
mod tests {
    use super::response;

    #[test]
    fn interim_responses_are_skipped() {
        let bytes = b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\n7";
        assert_eq!(response(bytes, false, false).ok(), Some((200, b"7".to_vec(), true)));
    }
}
