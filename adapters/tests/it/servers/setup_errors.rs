//! What misrule says about a wrong setup, and which line it points at.

use super::Store;
use crate::common::{Folder, text};
use std::fs;

#[test]
#[ignore = "slow"]
fn nightly_what_is_wrong_with_the_setup_is_an_error_and_no_failure() {
    for (name, value, code, words) in [
        (
            "node",
            "sh -c 'echo no such flag; exit 2'",
            65,
            "exit code 2; the last line of its log: no such flag",
        ),
        ("node", "sh -c 'seq -f %099g 200; echo last; exit 2'", 65, "0200\nlast"),
        ("node", "sh -c 'echo panic: why; seq -f %099g 200; exit 2'", 65, "its log says: panic: why"),
        ("node", "perl -e 'syscall(300)'", 65, "it has tried fanotify_init, which misrule lacks"),
        ("node", "perl -e 'socket S, 2, 1, 0; setsockopt S, 6, 31, 0'", 65, "tried setsockopt(TCP_ULP), "),
        ("requests.get.send.x", "GET /", 64, "names no table"),
        ("node", "sh -c 'echo >/etc/x'", 65, "could not write /etc/x"),
        ("node", "sh -c 'echo it has expired; exit 1'", 65, "The setting `date`"),
        ("node", "sh -c ': >x; ./x'", 65, "`sh` called execve(\"./x\", "),
        ("node", "sleep {nmae}", 64, "setting `node`: nothing here is called {nmae}"),
        ("node", "sleep 1 2>&1", 64, "needs a shell"),
        ("client", "http:81", 65, "port 81: connection refused"),
        (
            "requests",
            r#"{"get": {"send": "GET /{key}", "value": "/typo"}, "put": {"send": "PUT /{key}/{value}"}}"#,
            65,
            "`get` gives null",
        ),
        ("ready", "never", 65, "matches `ready`"),
        ("ready", "(", 64, "setting `ready`"),
        ("setup", "false", 65, "`setup` ended by itself with exit code 1"),
        ("files", r#"{"../x": ""}"#, 64, "setting `files.../x`"),
        ("requests", r#"{"put": {"send": "PUT /"}}"#, 64, "`get` is missing"),
        ("requests", r#"{"get": {"sned": "GET /"}}"#, 64, "`requests.get`: unknown field `sned`"),
    ] {
        let output =
            Store::new("syncs").with("patience", &1).with(name, &value).fuzz("--executions 1 --workers 1");
        assert!(
            output.status.code() == Some(code) && text(&output.stderr).contains(words),
            "{value}: {output:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_wrong_setting_has_its_line_if_it_is_from_the_file() {
    let folder = Folder::new("line");
    for (line, command, code, words) in [
        ("view.b = '('", "fuzz one", 65, "misrule.toml:7:6: setting `view.b`"),
        ("may_exit = '('", "check one", 65, "misrule.toml:7:1: setting `may-exit`"),
        ("files.'a.conf' = '{nmae}'", "fuzz one", 65, "misrule.toml:7:7: setting `files.a.conf`"),
        ("view.b = '('", "fuzz one --set view.a=b", 65, "misrule.toml:7:6: setting `view.b`"),
        ("view.b = 'b'", "fuzz one --set view.b=(", 64, "error: setting `view.b`"),
        ("", "fuzz one --set flags={nmae}", 64, "error: setting `flags`"),
        ("ready = 'a'", "fuzz one --set ready=(", 64, "error: setting `ready`"),
    ] {
        let file = format!(
            "[one]\ntarget = 'server'\n[one.set]\nnode = 'cat'\nclient = 'cat'\nview.a = 'a'\n{line}\n"
        );
        fs::write(folder.path().join("misrule.toml"), file).unwrap();
        let output = folder.run(command);
        assert!(output.status.code() == Some(code) && text(&output.stderr).contains(words), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_refused_setup_has_its_line_in_a_campaign() {
    let folder = Folder::new("campaign-line");
    let file = "[one]\ntarget = 'server'\ncontract = 'fifo'\nset.node = 'cat'\nset.client = 'cat'\n\
                [two]\ntarget = 'raft'\nset.nodes = 4\n\
                [three]\ntarget = 'raft'\nfaults = 'drp=3'\ncontract = 'fiffo'\n\
                lens = 'pairs@impl,nope'\nstrategy = 'x'";
    fs::write(folder.path().join("misrule.toml"), file).unwrap();
    for (command, words) in [
        ("fuzz one", "misrule.toml:3:12: contract: servers need"),
        ("check one --set nodes=1", "misrule.toml:3:12: contract: servers need"),
        ("fuzz one --contract fifo", "error: contract: servers need"),
        ("fuzz two", "misrule.toml:8:5: setting `nodes`"),
        ("check three --faults none", "misrule.toml:12:12: unknown contract word `fiffo`"),
        ("check three --contract fifo", "misrule.toml:11:10: --faults drp=3"),
        ("check three --contract fifo --faults drp=3", "error: --faults drp=3"),
        ("fuzz three --contract fifo --faults none --strategy mixed", "misrule.toml:13:8: unknown lens"),
        ("fuzz three --contract fifo --faults none --lens pairs@impl", "misrule.toml:14:12: unknown strat"),
    ] {
        let output = folder.run(command);
        assert!(output.status.code() == Some(64) && text(&output.stderr).contains(words), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_refused_setup_has_its_line_in_a_schedule() {
    let folder = Folder::new("schedule-line");
    let server = "server 0.1.0\nset client=cat\nset node=cat";
    let file = "[one]\ntarget = 'server'\nset.node = 'cat'\nset.client = 'cat'\nset.ready = '('\n";
    fs::write(folder.path().join("misrule.toml"), file).unwrap();
    for (target, rest, flags, words) in [
        (server, "contract immediate", "", "x.schedule:5:10: contract: servers need"),
        (server, "set kind=bogus\ncontract tcp", "", "x.schedule:5:5: setting `kind`"),
        (server, "# a note\nset view={\"a\":\"(\"}\ncontract tcp", "", "x.schedule:6:5: setting `view.a`"),
        (server, "set nodes=3\nset Nodes=99\ncontract tcp", "", "x.schedule:6:5: setting `"),
        ("raft 0.7.0", "set nodes=3\nset Nodes=4\ncontract fifo", "", "x.schedule:4:5: setting `nodes`"),
        ("server 0.1.0", "set node=cat\ncontract tcp", "", "x.schedule:2:8: setting `client`"),
        ("server 0.1.0", "contract tcp", "--set node=cat", "x.schedule:2:8: setting `client`"),
        ("server 0.1.0", "set ready=(\ncontract tcp", "--set node=cat", "x.schedule:3:5: setting `ready`"),
        ("server 0.1.0", "contract tcp", "--set node={x}", "from --set or the campaign: setting `node`"),
        ("server 0.1.0", "contract tcp", "--set node=cat --set env.A=b", "x.schedule:2:8: setting `client`"),
        ("server 0.1.0", "contract tcp\n# misrule.toml: [one]", "", "from [one] of misrule.toml: setting"),
        ("echo 0.2.0", "set node=no-such-program\ncontract fifo", "", "x.schedule:3:5: setting `node`"),
        ("raft 0.7.0", "set nodes=4\ncontract fifo", "", "x.schedule:3:5: setting `nodes`"),
        ("kv 0.1.0", "set workload=cycle\nset keys=2\ncontract fifo", "", "x.schedule:4:5: setting `keys`"),
    ] {
        let schedule = format!("misrule schedule 2\ntarget {target}\n{rest}\nseed 1\n");
        fs::write(folder.path().join("x.schedule"), schedule).unwrap();
        let command = if flags.is_empty() { "replay" } else { "crash-states --schedule" };
        let output = folder.run(&format!("{command} x.schedule {flags}"));
        assert!(output.status.code() == Some(65) && text(&output.stderr).contains(words), "{output:?}");
    }
}
