//! Recognizes the replies that send a client to another node.

use super::http;
use misrule_protocols::resp::{self, Value};

/// Where a request must go instead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Redirect {
    /// `None` for the same host.
    pub(super) host: Option<String>,
    /// `None` for the same port.
    pub(super) port: Option<u16>,
    /// The new path of an HTTP request.
    pub(super) path: Option<String>,
    /// Whether the command `ASKING` must come first.
    pub(super) is_asking: bool,
}

impl Redirect {
    /// The redirect in an HTTP response (RFC 9110, 15.4).
    pub(super) fn of_http(response: &[u8], is_read: bool) -> Option<Self> {
        let (head, _) = http::final_head(response).ok()?;
        // 302 and 303 may follow a write that has taken effect, so sending that again could apply it twice.
        if !(matches!(head.status, 301 | 307 | 308) || is_read && matches!(head.status, 302 | 303)) {
            return None;
        }
        let location = str::from_utf8(head.header("location")?).ok()?.split('#').next()?;
        let Some(rest) = location.strip_prefix("http://").or_else(|| location.strip_prefix("//")) else {
            return location
                .starts_with('/')
                .then(|| Self { path: Some(location.to_owned()), ..Self::default() });
        };
        let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let path = Some(if path.starts_with('/') { path.to_owned() } else { format!("/{path}") });
        let has_port = authority.contains(':') && !authority.ends_with(']');
        let to = if has_port { Self::to(authority) } else { Self::to(&format!("{authority}:80")) };
        Some(Self { path, ..to? })
    }

    /// The redirect in the replies of a Redis cluster. No command may have had an effect, or it would run
    /// twice.
    pub(super) fn of_resp<'a>(mut replies: &[u8], commands: impl Iterator<Item = &'a str>) -> Option<Self> {
        let mut first_error = None;
        for command in commands {
            let name = command.split_whitespace().next()?.to_ascii_uppercase();
            match resp::take_reply(&mut replies).ok()? {
                Value::Error(text) => _ = first_error.get_or_insert(text),
                _ if ["MULTI", "ASKING", "WAIT", "WAITAOF"].contains(&name.as_str()) => {}
                _ => return None,
            }
        }
        match str::from_utf8(first_error?).ok()?.split(' ').collect::<Vec<_>>()[..] {
            ["MOVED", _, address] | ["REDIRECT", address] => Self::to(address),
            ["ASK", _, address] => Some(Self { is_asking: true, ..Self::to(address)? }),
            _ => None,
        }
    }

    /// `HOST:PORT`
    fn to(address: &str) -> Option<Self> {
        let (host, port) = address.rsplit_once(':')?;
        let host = Some(host.to_owned()).filter(|host| !host.is_empty());
        Some(Self { host, port: Some(port.parse().ok()?), ..Self::default() })
    }
}

#[cfg(test)]
mod tests {
    use super::Redirect;

    fn shown(redirect: Option<Redirect>) -> String {
        let Some(Redirect { host, port, path, is_asking }) = redirect else { return "stays".to_owned() };
        let asking = if is_asking { " asking" } else { "" };
        format!("{}:{}{}{asking}", host.unwrap_or_default(), port.unwrap_or(0), path.unwrap_or_default())
    }

    #[test]
    fn a_request_is_sent_again_only_if_it_has_had_no_effect() {
        for (status, location, is_read, wanted) in [
            (307, "http://n2:81/a?b#c", false, "n2:81/a?b"),
            (308, "http://[fd00::2]?b", false, "[fd00::2]:80/?b"),
            (301, "/a", false, ":0/a"),
            (302, "//10.0.0.2", true, "10.0.0.2:80/"),
            (302, "/a", false, "stays"),
            (303, "/a", false, "stays"),
            (201, "/a", true, "stays"),
            (307, "https://n2/a", true, "stays"),
        ] {
            let response = format!("HTTP/1.1 {status} X\r\nLocation: {location}\r\n\r\n");
            assert_eq!(shown(Redirect::of_http(response.as_bytes(), is_read)), wanted, "{response}");
        }
        for (commands, replies, wanted) in [
            ("SET\nWAIT", "-MOVED 7 10.0.0.2:6379\r\n:0\r\n", "10.0.0.2:6379"),
            ("multi\nSET\nEXEC", "+OK\r\n-ASK 7 :6380\r\n-EXECABORT\r\n", ":6380 asking"),
            ("SET\nSET", "+OK\r\n-MOVED 7 n2:1\r\n", "stays"),
            ("SET\nSET", "-MOVED 7 n2:1\r\n+OK\r\n", "stays"),
            ("GET", "+MOVED 7 n2:1\r\n", "stays"),
        ] {
            assert_eq!(shown(Redirect::of_resp(replies.as_bytes(), commands.lines())), wanted, "{replies}");
        }
    }
}
