//! `misrule explore`, driven as its page drives it: over a socket.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, http, text};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::process::{Child, Stdio};

/// A running command, ended with the test.
struct Explorer {
    child: Child,
    host: String,
    token: String,
}

impl Explorer {
    fn new(folder: &Folder, line: &str) -> Self {
        let mut child = folder.spawn(line, Stdio::piped(), Stdio::inherit());
        let mut url = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut url).unwrap();
        Self::at(child, &url)
    }

    fn at(child: Child, url: &str) -> Self {
        let (host, token) = url.trim().strip_prefix("http://").unwrap().split_once('/').unwrap();
        Self { child, host: host.to_owned(), token: token.trim_end_matches('/').to_owned() }
    }

    /// Status and body of the answer to a request with these lines in its head.
    fn ask(&self, first: &str, head: &str, body: &str) -> (String, String) {
        let request = format!("{first} HTTP/1.1\r\n{head}Content-Length: {}\r\n\r\n{body}", body.len());
        let answer = http(&self.host, &request);
        let (head, body) = answer.split_once("\r\n\r\n").unwrap();
        (head.split(' ').nth(1).unwrap().to_owned(), body.to_owned())
    }

    /// Asks as the page does.
    fn own(&self, method: &str, path: &str, body: &str) -> (String, String) {
        let (host, token) = (&self.host, &self.token);
        let head = format!("Host: {host}\r\nOrigin: http://{host}\r\n");
        self.ask(&format!("{method} /{token}/{path}"), &head, body)
    }

    /// What a click results in.
    fn take(&self, words: &str) -> Value {
        let (status, body) = self.own("POST", "", words);
        assert_eq!(status, "200", "{body}");
        serde_json::from_str(&body).unwrap()
    }
}

impl Drop for Explorer {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The position of the choice that begins so.
fn choice(data: &Value, start: &str) -> usize {
    let choices = data["choices"].as_array().unwrap();
    let found = choices.iter().position(|choice| choice.as_str().unwrap().starts_with(start));
    found.unwrap_or_else(|| panic!("no `{start}` in {choices:?}"))
}

#[test]
fn clicks_lead_to_a_failure_and_back_and_to_a_schedule() {
    let folder = Folder::new("explore");
    let explorer = Explorer::new(&folder, "explore canary-fails");
    assert!(explorer.own("GET", "", "").1.starts_with("<!doctype html>"));
    let mut data = explorer.take("0");
    let mut steps = 0;
    while data["failure"]["violates"].is_null() {
        data = explorer.take(&format!("{steps} {}", choice(&data, "deliver")));
        steps += 1;
        assert_eq!(data["total"], steps + 1, "the start and what was clicked");
    }
    assert_eq!((data["choices"].as_array().unwrap().len(), steps), (0, 5), "a failure is the end");
    let (_, schedule) = explorer.own("GET", "schedule", "");
    folder.write("saved.schedule", &schedule);
    assert_eq!(folder.json("replay saved.schedule --json")["verdict"], "fail", "{schedule}");

    let data = explorer.take("2");
    assert_eq!(data["total"], 3);
    let data = explorer.take(&format!("2 {}", choice(&data, "crash 1")));
    choice(&data, "restart 1");
    for wrong in ["", "x", "9", "3 999", "3 0 0", "-1"] {
        assert_eq!(explorer.own("POST", "", wrong).0, "400", "{wrong:?}");
    }

    let again = Explorer::new(&folder, "explore saved.schedule");
    assert_eq!(again.take("5")["failure"]["violates"], 5);
}

#[test]
fn others_are_refused() {
    let folder = Folder::new("refused");
    let explorer = Explorer::new(&folder, "explore canary-passes");
    let (host, token) = (&explorer.host, &explorer.token);
    let port = host.split(':').nth(1).unwrap();
    for (path, head, status) in [
        (token.as_str(), format!("Host: {host}\r\n"), "200"),
        (token, format!("Host: localhost:{port}\r\n"), "200"),
        ("", format!("Host: {host}\r\n"), "404"),
        ("0123", format!("Host: {host}\r\n"), "404"),
        (token, String::new(), "403"),
        (token, format!("Host: example.com:{port}\r\n"), "403"),
        (token, format!("Host: {host}\r\nOrigin: http://example.com\r\n"), "403"),
        (token, format!("Host: {host}\r\nOrigin: null\r\n"), "403"),
    ] {
        assert_eq!(explorer.ask(&format!("GET /{path}/"), &head, "").0, status, "{path} {head}");
    }
    for (line, part) in [
        (format!("explore canary-passes --port {port}"), "choose another with --port"),
        ("explore canary-pases".to_owned(), "did you mean `canary-passes`?"),
        ("explore missing.schedule".to_owned(), "missing.schedule"),
        ("explore canary-passes --set x=1".to_owned(), "`x`"),
    ] {
        let output = folder.run(&line);
        let err = text(&output.stderr);
        assert!(output.status.code() != Some(0) && err.contains(part), "{line}: {err}");
    }
}

#[test]
fn a_model_is_explored_alone() {
    let folder = Folder::new("model");
    let explorer = Explorer::new(&folder, "explore --model two-phase-commit --size 2");
    let start = explorer.take("0");
    let first = start["choices"][0].as_str().unwrap().to_owned();
    let data = explorer.take("0 0");
    assert_eq!((&data["total"], &data["steps"][1]["choice"]), (&2.into(), &first.as_str().into()), "{data}");
    assert!(!data["steps"][1]["model"].as_array().unwrap().is_empty(), "{data}");
    assert!(explorer.own("GET", "schedule", "").1.ends_with(&format!("size 2\n{first}\n")));
    assert_eq!(explorer.take("0")["total"], 1);
    let output = folder.run("explore --model rafd");
    assert!(text(&output.stderr).contains("unknown model `rafd`"), "{output:?}");
}

#[test]
fn the_model_of_a_target_is_explored_and_the_url_comes_as_json() {
    let folder = Folder::new("own-model");
    let line = "explore --model target:two-phase-commit --set transactions=3 --json";
    let mut child = folder.command(line).stdout(Stdio::piped()).spawn().unwrap();
    let mut objects =
        serde_json::Deserializer::from_reader(child.stdout.take().unwrap()).into_iter::<Value>();
    let object = objects.next().unwrap().unwrap();
    let explorer = Explorer::at(child, object["url"].as_str().unwrap());
    let start = explorer.take("0");
    assert!(start["choices"].as_array().unwrap().contains(&"Begin(t3.1)".into()), "{start}");
}
