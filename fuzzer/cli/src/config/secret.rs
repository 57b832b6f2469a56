//! Keeps the passwords in URLs out of all errors, and out of `--print-config`.

use std::ffi::OsString;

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

/// An error without the passwords of the URLs that it quotes. Those among the command's `arguments` may also
/// have spaces, or a wrong scheme.
pub(crate) fn without_passwords(error: &str, arguments: &[OsString]) -> String {
    let typed = arguments.iter().filter_map(|it| it.to_str()).filter(|it| it.contains('/'));
    let in_error = error.split_whitespace().filter(|word| word.contains("://"));
    let mut text = error.to_owned();
    for url in typed.chain(in_error) {
        // misrule's own advice has that word.
        if let Some(user) = user_in(url).filter(|user| *user != ":PASSWORD") {
            text = text.replace(&format!("{user}@"), &format!("{HIDDEN}@"));
        }
        let parameters = url.split(['?', '&']).skip(1).filter_map(|it| it.split_once('='));
        for (name, value) in parameters.filter(|(name, _)| name.contains("pass")) {
            let value = value.trim_end_matches(['`', '\'', '"', ':', ';', ',']);
            text = text.replace(&format!("{name}={value}"), &format!("{name}={HIDDEN}"));
        }
    }
    text
}

/// What lies between the scheme and the last `@`, if that can be a user and a password.
fn user_in(url: &str) -> Option<&str> {
    let (before, _) = url.rsplit_once('@')?;
    let user = match before.split_once(":/") {
        Some((_, rest)) => rest.trim_start_matches('/'),
        None => before.split_once(':')?.1,
    };
    // Without a colon, a slash begins the path.
    (!user.is_empty() && (user.contains(':') || !user.contains('/'))).then_some(user)
}
