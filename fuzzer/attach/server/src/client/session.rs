//! What a node's built-in client remembers of earlier replies: cookies, and the values that templates keep.

use super::http;
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Clone, Default)]
pub(super) struct Session {
    cookies: BTreeMap<String, String>,
    pub(super) kept: BTreeMap<String, Value>,
}

impl Session {
    /// Takes the cookies of a response. The client has one server, so it ignores their domains and paths. Of
    /// their lifetimes it honors only those with which servers delete a cookie (RFC 6265, 5.2).
    pub(super) fn take_cookies(&mut self, response: &[u8]) {
        let Ok((head, _)) = http::final_head(response) else { return };
        for header in head.headers_named("set-cookie") {
            let header = String::from_utf8_lossy(header);
            let mut parts = header.split(';').map(|part| part.split_once('='));
            let Some((name, value)) = parts.next().flatten() else { continue };
            let deletes = |(attribute, value): (&str, &str)| match &*attribute.trim().to_ascii_lowercase() {
                "max-age" => value.trim().parse::<i64>().is_ok_and(|age| age <= 0),
                "expires" => value.contains("1970"),
                _ => false,
            };
            if parts.flatten().any(deletes) {
                self.cookies.remove(name.trim());
            } else {
                self.cookies.insert(name.trim().to_owned(), value.trim().to_owned());
            }
        }
    }

    /// The value of the header `Cookie`, if there is any.
    pub(super) fn cookie(&self) -> Option<String> {
        let pairs: Vec<_> = self.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        (!pairs.is_empty()).then(|| pairs.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::Session;

    #[test]
    fn cookies_are_set_replaced_and_deleted() {
        let mut session = Session::default();
        for (headers, cookie) in [
            ("Set-Cookie: broken", None),
            ("Set-Cookie: b=x=; HttpOnly\r\nset-cookie: a = 1; Max-Age=9", Some("a=1; b=x=")),
            ("Set-Cookie: a=2\r\nSet-Cookie: b=; Expires=Thu, 01 Jan 1970 00:00:00 GMT", Some("a=2")),
            ("Set-Cookie: a=; Path=/; max-age=0", None),
        ] {
            session.take_cookies(format!("HTTP/1.1 200 OK\r\n{headers}\r\n\r\n").as_bytes());
            assert_eq!(session.cookie().as_deref(), cookie, "{headers}");
        }
    }
}
