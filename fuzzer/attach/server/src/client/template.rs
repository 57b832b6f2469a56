//! Encodes a built-in client's request for one operation, and decodes the reply.

use super::http;
use super::redirect::Redirect;
use crate::template::{fill, of_node};
use base64::prelude::{BASE64_STANDARD, Engine};
use misrule_protocols::{ParseError, resp};
use misrule_workloads::{PRECONDITION_FAILED, is_rounded};
use misrule_world::NodeId;
use regex_lite::{Captures, Regex};
use serde::Deserialize;
use serde_json::{Value, json};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::{Display, Write};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Http,
    Resp,
}

#[derive(Clone, Deserialize)]
#[serde(try_from = "String")]
struct Pattern(Regex);

impl TryFrom<String> for Pattern {
    type Error = regex_lite::Error;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Regex::new(&text).map(Self)
    }
}

/// A JSON pointer in which `*` is each element of a list.
#[derive(Clone, Default, Deserialize)]
#[serde(try_from = "String")]
struct Pointer {
    path: String,
    is_base64: bool,
}

impl TryFrom<String> for Pointer {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let path = text.trim_end_matches("|base64");
        if path.contains('|') || !path.is_empty() && !path.starts_with('/') {
            return Err("`value` must be a JSON pointer such as /items/0, perhaps with |base64");
        }
        Ok(Self { path: path.to_owned(), is_base64: path != text })
    }
}

impl Pointer {
    /// `read` turns the strings that it finds into values.
    fn find(&self, path: &str, value: &Value, read: fn(&[u8]) -> Value) -> Value {
        let (first, rest) = path.split_once("/*").unwrap_or((path, ""));
        match value.pointer(first) {
            Some(Value::Array(all)) => all.iter().map(|each| self.find(rest, each, read)).collect(),
            Some(Value::String(text)) if self.is_base64 => {
                BASE64_STANDARD.decode(text).map_or_else(|_| json!(text), |bytes| read(&bytes))
            }
            Some(Value::String(text)) => read(text.as_bytes()),
            other => other.cloned().unwrap_or_default(),
        }
    }
}

/// Servers store numbers as strings. A number that parsing would round becomes a string, at any depth.
fn parsed(bytes: &[u8]) -> Value {
    let text = || String::from_utf8_lossy(bytes);
    match serde_json::from_slice(bytes) {
        Ok(value) if is_rounded(&value) => serde_json::from_str(&with_huge_numbers_quoted(&text()))
            .expect("quoting a number keeps JSON valid"),
        Ok(value) => value,
        Err(_) if bytes.is_empty() => Value::Null,
        Err(_) => text().into(),
    }
}

fn with_huge_numbers_quoted(json: &str) -> Cow<'_, str> {
    // It matches strings too, so that it skips the digits in them.
    let tokens = Regex::new(r#""(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*"#).expect("the expression is valid");
    tokens.replace_all(json, |found: &Captures<'_>| {
        let token = &found[0];
        let is_huge = serde_json::from_str(token).is_ok_and(|value| is_rounded(&value));
        if is_huge { format!("\"{token}\"") } else { token.to_owned() }
    })
}

/// Different IDs must stay different, so only the usual spelling of an integer becomes a number.
fn verbatim(bytes: &[u8]) -> Value {
    let text = lossless(bytes);
    match text.trim_end().parse::<i64>() {
        Ok(number) if number.to_string() == text.trim_end() => number.into(),
        _ if text.is_empty() => Value::Null,
        _ => text.into(),
    }
}

/// The bytes as text, with escapes if they are not UTF-8.
fn lossless(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| bytes.escape_ascii().to_string(), str::to_owned)
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `send`")]
pub(crate) struct Template {
    send: String,
    #[serde(default)]
    headers: BTreeMap<String, String>,
    value: Option<Pointer>,
    ok: Option<Pattern>,
    absent: Option<Pattern>,
    refused: Option<Pattern>,
    /// The parts of a successful reply that later requests have as placeholders.
    #[serde(default)]
    keep: BTreeMap<String, Pointer>,
    /// How often the client repeats a request that gets no reply.
    #[serde(default)]
    pub(crate) retries: Count,
    #[serde(skip)]
    added: BTreeMap<&'static str, String>,
    #[serde(skip)]
    redirect: Redirect,
    /// Whether the operation is the user's own, so that its name implies nothing about the reply.
    #[serde(skip)]
    pub(crate) is_own: bool,
}

/// A small number. `misrule.toml` gives numbers as strings.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(try_from = "Value")]
pub(crate) struct Count(pub(crate) u8);

impl TryFrom<Value> for Count {
    type Error = &'static str;

    fn try_from(value: Value) -> Result<Self, Self::Error> {
        bare(&value).parse().ok().filter(|count| *count <= 9).map(Self).ok_or("`retries` must be from 0 to 9")
    }
}

/// Maelstrom's codes.
const UNAVAILABLE: u8 = 11;
const CRASH: u8 = 13;

/// A reply that is an error. If it `is_definite`, the request has had no effect.
pub(crate) fn error(is_definite: bool, text: impl Display) -> Value {
    let code = if is_definite { UNAVAILABLE } else { CRASH };
    json!({ "type": "error", "code": code, "text": text.to_string() })
}

/// A server's response, before the template interprets it.
struct Response {
    text: String,
    value: Value,
    is_ok: bool,
    is_reusable: bool,
}

fn json_of(value: &resp::Value<'_>, is_ok: &mut bool) -> Value {
    *is_ok &= !matches!(value, resp::Value::Error(_));
    match value {
        resp::Value::Null => Value::Null,
        resp::Value::Text(text) | resp::Value::Error(text) => lossless(text).into(),
        resp::Value::List(all) => all.iter().map(|each| json_of(each, is_ok)).collect(),
    }
}

/// A string without its quotes.
fn bare(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn commands(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter(|line| !line.trim().is_empty())
}

impl Template {
    /// Whether `send` or a header has this placeholder.
    pub(super) fn uses(&self, name: &str) -> bool {
        let has = |text: &String| ["}", "|"].iter().any(|end| text.contains(&format!("{{{name}{end}")));
        self.headers.values().chain([&self.send]).any(has)
    }

    /// Whether `value` selects a part of the reply.
    pub(crate) fn has_pointer(&self) -> bool {
        self.value.as_ref().is_some_and(|pointer| !pointer.path.is_empty())
    }

    pub(crate) fn kept_names(&self) -> impl Iterator<Item = &str> {
        self.keep.keys().map(String::as_str)
    }

    /// What a successful reply has for later requests.
    pub(super) fn kept_of(&self, protocol: Protocol, bytes: &[u8]) -> Vec<(String, Value)> {
        let response = (!self.keep.is_empty()).then(|| self.parse_response(protocol, bytes, true).ok());
        let Some(Response { value, is_ok: true, .. }) = response.flatten() else { return Vec::new() };
        let find = |(name, pointer): (&String, &Pointer)| {
            (name.clone(), pointer.find(&pointer.path, &value, verbatim))
        };
        self.keep.iter().map(find).filter(|(_, value)| !value.is_null()).collect()
    }

    /// Adds a header that has no placeholders, unless the template has one of that name.
    pub(super) fn add_header(&mut self, name: &'static str, value: String) {
        if !self.headers.keys().any(|own| own.eq_ignore_ascii_case(name)) {
            self.added.insert(name, value);
        }
    }

    /// Changes the request as a redirect asks.
    pub(super) fn redirect(&mut self, redirect: Redirect) {
        if let (Some(host), Some(port)) = (&redirect.host, redirect.port) {
            self.added.insert("host", format!("{host}:{port}"));
        }
        self.redirect = redirect;
    }

    fn preface(&self) -> impl Iterator<Item = &str> {
        self.redirect.is_asking.then_some("ASKING").into_iter()
    }

    /// The RESP commands, with their placeholders.
    pub(super) fn commands(&self) -> impl Iterator<Item = &str> {
        self.preface().chain(commands(&self.send))
    }

    pub(crate) fn encode(
        &self,
        protocol: Protocol,
        request: &Value,
        node: NodeId,
    ) -> Result<Vec<u8>, String> {
        let filled =
            |text| fill(text, &|name, _| Ok(request.get(name).map(bare).or_else(|| of_node(name, node))));
        let text = filled(&self.send)?;
        if protocol == Protocol::Http {
            let headers = self.headers.iter().map(|(name, value)| Ok((name.clone(), filled(value)?)));
            let added = self.added.iter().map(|(name, value)| Ok(((*name).to_owned(), value.clone())));
            let headers = headers.chain(added).collect::<Result<_, String>>()?;
            return http::request(&text, &headers, self.redirect.path.as_deref());
        }
        let mut out = String::new();
        for command in self.preface().chain(commands(&text)) {
            let words = shlex::split(command)
                .filter(|words| !words.is_empty())
                .ok_or("a line of `send` is no command, or has an open quote")?;
            _ = write!(out, "*{}\r\n", words.len());
            for word in words {
                _ = write!(out, "${}\r\n{word}\r\n", word.len());
            }
        }
        if out.is_empty() { Err("`send` is empty".to_owned()) } else { Ok(out.into_bytes()) }
    }

    fn parse_response(
        &self,
        protocol: Protocol,
        mut bytes: &[u8],
        has_ended: bool,
    ) -> Result<Response, ParseError> {
        if protocol == Protocol::Http {
            let is_for_head = self.send.trim_start().starts_with("HEAD ");
            let (status, body, is_reusable) = http::response(bytes, has_ended, is_for_head)?;
            let text = format!("{status} {}", String::from_utf8_lossy(&body).trim());
            // Without a pointer into it, a body such as `2.10` is text.
            let is_json =
                self.has_pointer() || body.trim_ascii().first().is_some_and(|it| b"{[\"".contains(it));
            let value = if is_json { parsed(&body) } else { lossless(&body).into() };
            return Ok(Response { text, value, is_ok: status < 300, is_reusable });
        }
        self.preface().try_for_each(|_| resp::take_reply(&mut bytes).map(drop))?;
        let mut is_ok = true;
        let all = commands(&self.send)
            .map(|_| resp::take_reply(&mut bytes).map(|reply| json_of(&reply, &mut is_ok)));
        let value = match <[Value; 1]>::try_from(all.collect::<Result<Vec<_>, _>>()?) {
            Ok([only]) => only,
            Err(all) => all.into(),
        };
        Ok(Response { text: bare(&value), value, is_ok, is_reusable: bytes.is_empty() })
    }

    /// Returns the reply, and whether the connection takes another request.
    pub(super) fn decode(
        &self,
        protocol: Protocol,
        request: &Value,
        bytes: &[u8],
        has_ended: bool,
    ) -> Result<(Value, bool), ParseError> {
        let Response { text, value, is_ok, is_reusable } = self.parse_response(protocol, bytes, has_ended)?;
        let is_match = |pattern: &Option<Pattern>| pattern.as_ref().map(|pattern| pattern.0.is_match(&text));
        // Redis replies nil to a transaction or a conditional write that did not take effect.
        let ends_in_nil = protocol == Protocol::Resp
            && value.as_array().and_then(|all| all.last()).unwrap_or(&value).is_null();
        let pointer = self.value.clone().unwrap_or_default();
        let is_absent = is_match(&self.absent) == Some(true);
        let read = if request["type"] == "generate" { verbatim } else { parsed };
        let value = if is_absent { Value::Null } else { pointer.find(&pointer.path, &value, read) };
        // In HTTP, an empty body means success.
        let is_null = value.is_null() && (protocol == Protocol::Resp || self.value.is_some());
        let reply = match request["type"].as_str().unwrap_or_default() {
            _ if is_match(&self.refused) == Some(true) => error(true, &text),
            kind if self.is_own && (is_absent || is_ok && is_match(&self.ok) != Some(false)) => {
                json!({ "type": format!("{kind}_ok"), "value": value, "text": text })
            }
            kind if !(is_ok && is_match(&self.ok) != Some(false)
                || is_absent
                    && matches!(kind, "read" | "dequeue" | "cas" | "acquire" | "release" | "transfer")) =>
            {
                error(false, &text)
            }
            "cas" | "acquire" | "release" if is_absent || is_null || value == false || value == 0 => {
                json!({ "type": "error", "code": PRECONDITION_FAILED, "text": text })
            }
            "transfer" if is_absent => json!({ "type": "error", "code": PRECONDITION_FAILED, "text": text }),
            "write" | "add" | "enqueue" | "transfer" if ends_in_nil && self.ok.is_none() => {
                error(false, &text)
            }
            "generate" if value.is_null() => {
                error(false, format_args!("{text}, in which `value` finds no ID"))
            }
            "generate" => json!({ "type": "generate_ok", "id": value, "text": text }),
            kind => json!({ "type": format!("{kind}_ok"), "value": value, "text": text }),
        };
        Ok((reply, is_reusable))
    }
}

#[cfg(test)]
mod tests {
    use super::{ParseError, Protocol, Template};
    use misrule_world::Rng;
    use serde_json::{Value, json};

    /// The value of the reply, or its error code as a string.
    fn decoded(mut template: Value, kind: &str, bytes: &str) -> Value {
        let protocol = if bytes.starts_with("HTTP") { Protocol::Http } else { Protocol::Resp };
        template.as_object_mut().unwrap().entry("send").or_insert("X".into());
        let template: Template = serde_json::from_value(template).unwrap();
        let decode = |bytes: &[u8]| template.decode(protocol, &json!({ "type": kind }), bytes, false);
        let mut rng = Rng::new(1);
        for end in 0..bytes.len() {
            assert_eq!(decode(&bytes.as_bytes()[..end]), Err(ParseError::Incomplete), "{end} of {bytes}");
            let mut damaged = bytes.as_bytes().to_vec();
            damaged[end] = rng.next() as u8;
            assert!(decode(&damaged).ok().is_none_or(|(reply, _)| reply["type"].is_string()));
        }
        let (reply, _) = decode(bytes.as_bytes()).unwrap();
        reply
            .get("code")
            .map_or(reply.get("id").unwrap_or(&reply["value"]).clone(), |code| code.to_string().into())
    }

    fn http(status: u16, body: &str) -> String {
        format!("HTTP/1.1 {status} X\r\nContent-Length: {}\r\n\r\n{body}", body.len())
    }

    #[test]
    fn only_a_whole_reply_counts_and_an_unknown_error_leaves_the_outcome_open() {
        let chunked =
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n4\r\n1\r\n2\r\n0\r\nA: b\r\n\r\n";
        let huge = "18446744073709551617";
        for (template, kind, bytes, value) in [
            (json!({}), "read", chunked, json!(42)),
            (json!({ "value": "/a/*/v|base64" }), "read", &http(200, r#"{"a":[{"v":"Nw=="}]}"#), json!([7])),
            (json!({ "absent": "^404" }), "read", &http(404, "no"), json!(null)),
            (json!({ "absent": "^404" }), "write", &http(404, "no"), json!("13")),
            (json!({ "value": "/done" }), "cas", &http(200, "{}"), json!("22")),
            (json!({ "value": "/done" }), "cas", &http(503, "{}"), json!("13")),
            (json!({}), "cas", "HTTP/1.1 204 X\r\n\r\n", json!(null)),
            (json!({}), "generate", &http(200, "2.10"), json!("2.10")),
            (json!({}), "generate", &http(200, "21\n"), json!(21)),
            (json!({ "value": "/id" }), "generate", &http(200, r#"{"id":"0e01"}"#), json!("0e01")),
            (json!({ "value": "/id|base64" }), "generate", &http(200, r#"{"id":"/w=="}"#), json!("\\xff")),
            (json!({ "value": "/typo" }), "generate", &http(200, r#"{"id":1}"#), json!("13")),
            (json!({}), "read", &http(200, r#"{"\"1e30":[-1e30,2]}"#), json!({ "\"1e30": ["-1e30", 2] })),
            (json!({ "value": "/id" }), "generate", &http(200, &format!(r#"{{"id":{huge}}}"#)), json!(huge)),
            (json!({}), "read", &format!("+{huge}\r\n"), json!(huge)),
            (json!({}), "generate", "+007\r\n", json!("007")),
            (json!({}), "cas", "#f\r\n", json!("22")),
            (json!({}), "read", ">1\r\n+news\r\n|1\r\n+ttl\r\n:9\r\n:5\r\n", json!(5)),
            (json!({}), "write", "*-1\r\n", json!("13")),
            (json!({}), "cas", ":0\r\n", json!("22")),
            (json!({}), "read", "*2\r\n$1\r\n5\r\n:6\r\n", json!([5, 6])),
            (json!({}), "write", "*1\r\n-ERR\r\n", json!("13")),
            (json!({ "refused": "^READONLY" }), "write", "-READONLY\r\n", json!("11")),
            (json!({ "send": "SET\nWAIT", "ok": "2" }), "write", "+OK\r\n:1\r\n", json!("13")),
        ] {
            assert_eq!(decoded(template, kind, bytes), value, "{bytes}");
        }
    }
}
