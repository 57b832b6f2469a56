//! Keeps the password in the URL of `--join` out of all output.

/// What is printed in place of a secret.
const HIDDEN: &str = "***";

/// The URL without user, password and query. A malformed URL is hidden completely: the password could be
/// anywhere in it.
pub(super) fn url(url: &str) -> String {
    shown(url).unwrap_or_else(|| HIDDEN.to_owned())
}

fn shown(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let (rest, query) = rest.split_at(rest.find(['?', '#']).unwrap_or(rest.len()));
    let (user, rest) =
        rest.rsplit_once('@').map_or((String::new(), rest), |(_, rest)| (format!("{HIDDEN}@"), rest));
    let (server, name) = rest.split_once('/')?;
    let (host, port) = server.rsplit_once(':').filter(|_| !server.ends_with(']')).unwrap_or((server, "0"));
    let is_name =
        |text: &str| !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
    let is_host = is_name(host) || host.starts_with('[') && host.ends_with(']');
    let is_valid =
        is_name(scheme) && is_host && port.parse::<u16>().is_ok() && is_name(name) && !query.contains('@');
    is_valid.then(|| format!("{scheme}://{user}{rest}"))
}

/// A message that may quote a misplaced URL, without what lies between `://` and the last `@`.
pub(super) fn message(text: &str) -> String {
    let parts = text.split_once("://").and_then(|(before, rest)| Some((before, rest.rsplit_once('@')?.1)));
    parts.map_or_else(|| text.to_owned(), |(before, after)| format!("{before}://{HIDDEN}@{after}"))
}
