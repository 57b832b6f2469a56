//! What programs get of the user's machine, and what misrule records of it.

#![cfg(target_arch = "x86_64")]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, failure_path, json, text};
use std::fs;
use std::io::ErrorKind;
use std::net::{TcpListener, UdpSocket};
use std::process::{Command, Output};

const PROJECT: &str = "src/project";
const SECRET: &str = "canary-5f1d9c";

/// Accepts each request, as a Maelstrom program or as a server's client.
const ECHO: &str = r#"exec sed -u 's/"src"/"x"/; s/"dest"/"src"/; s/"x"/"dest"/
s/"type":"\([a-z]*\)"/"type":"\1_ok"/; s/msg_id/in_reply_to/'"#;

/// Fails unless it sees just what it should, and then runs its arguments after the first.
const PROBE: &str = r#"files=$(cd && cat .rc notes/diary .config/other .m2/settings.xml own .config/app/conf \
    .m2/repository/library 2>/dev/null)
seen=$(echo $files $(tool) $UNNAMED $NAMED $(ls -A ~ ~/.config ~/.m2 | grep -E '[.]rc|notes|other|sett'))
echo "$1 sees $seen" >&2
shift
[ "$seen" = "named installed tool given" ] && exec "$@""#;

/// A home directory with private files, installed software and a project.
struct User(Folder);

impl User {
    fn new() -> Self {
        let home = Folder::new("user");
        for path in [".rc", "notes/diary", ".config/other", ".m2/settings.xml"] {
            home.write(path, "private\n");
        }
        home.write(".config/app/conf", "named\n");
        home.write(".m2/repository/library", "installed\n");
        home.write("tools/share/text", "tool\n");
        home.write_script("tools/bin/tool", "cat \"${0%/bin/tool}/share/text\"");
        let user = Self(home);
        user.write("probe.sh", PROBE);
        user.write("echo.sh", ECHO);
        user
    }

    fn write(&self, name: &str, content: &str) {
        self.0.write(format!("{PROJECT}/{name}"), content);
    }

    fn command(&self, line: &str) -> Command {
        let mut command = self.0.command(line);
        let path = format!("{}:{}", self.0.at("tools/bin").display(), std::env::var("PATH").unwrap());
        command.current_dir(self.0.at(PROJECT)).env("HOME", self.0.path()).env("PATH", path);
        command.env("UNNAMED", "private").env("GIVEN", "given");
        command
    }

    /// Runs a command that must exit with this code, and returns all that it has printed.
    #[track_caller]
    fn expect(&self, line: &str, code: i32) -> String {
        printed(&self.command(line).output().unwrap(), code)
    }

    /// Replays these steps on the server with these settings.
    #[track_caller]
    fn replay(&self, settings: &str, steps: &str, code: i32) -> String {
        self.write("misrule.toml", &format!("[s]\ntarget = 'server'\n[s.set]\n{settings}"));
        let header = "misrule schedule 7\ntarget server 0.1.0\ncontract tcp,ordered\nseed 1";
        self.write("s.schedule", &format!("{header}\n# misrule.toml: [s]\n{}\n", steps.replace("; ", "\n")));
        self.expect("replay --log s.schedule", code)
    }
}

#[track_caller]
fn printed(output: &Output, code: i32) -> String {
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{printed}");
    printed
}

const NAMED: &str = "home = '~/.config/app'\nenv.NAMED = '{env:GIVEN}'\nnodes = 1\n";

#[test]
#[ignore = "slow"]
fn each_program_of_a_cluster_sees_only_installed_software_and_what_is_named() {
    let user = User::new();
    let all = r#"node = "sh probe.sh server sleep 9999"
        prepare = "sh probe.sh prepare true"
        setup = "sh probe.sh setup true"
        operators.run = "sh probe.sh operator true"
        client = "sh probe.sh client sh echo.sh"
        checker = """sh probe.sh checker sh -c 'touch ~/own checked; echo \\{\\"verdict\\":\\"pass\\"}'"""
        workload = "none"
        operations.note = {}"#;
    let application = "kind = 'app'\nnode = 'sh probe.sh app sleep 9999'\ntests = 'sh probe.sh tests true'";
    let steps = "request 1 run; request 1 note client=1; timer 1 1s; recover 1";
    for (settings, steps, programs) in
        [(all, steps, &["server", "setup", "operator", "client"][..]), (application, "", &["app", "tests"])]
    {
        let log = user.replay(&format!("{NAMED}{settings}"), steps, 0);
        for program in programs {
            assert!(log.contains(&format!("{program} sees named installed tool given\n")), "{log}");
        }
    }
    assert!(user.0.at(PROJECT).join("checked").exists() && !user.0.at("own").exists());
}

#[test]
#[ignore = "slow"]
fn a_server_that_misses_a_file_of_a_native_run_is_told_how_to_get_it() {
    let user = User::new();
    user.write("config/app.json", "{}");
    for (script, says) in [
        ("cat config/app.json", "the project's config/app.json in its working directory /node"),
        ("cat ~/.rc", "~/.rc, which shows only if the setting `home` names it"),
    ] {
        user.write("node.sh", script);
        let error =
            user.replay("nodes = 1\nclient = 'sh echo.sh'\nready = 'up'\nnode = 'sh node.sh'", "", 65);
        assert!(error.contains(says), "{error}");
    }
    for (named, says) in [("gone", "has no `gone`"), ("..", "must lead below"), ("/etc", "must lead below")] {
        let error = user.expect(&format!("check echo --set node=cat --set home={named}"), 64);
        assert!(error.contains(says), "{error}");
    }
}

#[test]
#[ignore = "slow"]
fn a_maelstrom_program_has_a_new_home_directory_in_each_execution() {
    let user = User::new();
    user.write("node.sh", &format!("echo lost | tee ~/own >~/.rc\n{ECHO}"));
    for time in ["simulated", "real"] {
        let settings = format!("{NAMED}time = '{time}'\nnode = 'sh probe.sh node sh node.sh'");
        user.write("misrule.toml", &format!("[n]\ntarget = 'echo'\n[n.set]\n{settings}"));
        user.expect("fuzz n --seed 1 --executions 3 --steps-max 10 --faults none --workers 1", 0);
    }
    assert!(user.0.read(".rc") == "private\n" && !user.0.at("own").exists());
}

#[test]
#[ignore = "slow"]
fn a_typed_variable_is_recorded_by_its_name() {
    let user = User::new();
    let needs_key = format!("echo \"the key is $KEY\" >&2; [ \"$KEY\" = {SECRET} ] || exit 3");
    user.0.write("tools/checks.sh", &needs_key);
    let checks = format!(". {}", user.0.at("tools/checks.sh").display());
    user.write("server.sh", &format!("{checks}; echo up; sleep 0.5; echo \"bad $KEY\"; exec sleep 9999"));
    user.write("node.sh", &format!("{checks}; {}", ECHO.replace("'s/", "'s/echo\":\"/&x/; s/")));
    let campaigns = "[s]\ntarget = 'server'\n[s.set]\nnodes = 1\nnode = 'sh server.sh'\nready = 'up'\n\
        client = 'sh echo.sh'\nworkload = 'none'\noperations.note = {}\noperations.dump.when = 'end'\n\
        never.leak = 'bad canary'\nenv.OWN = 'of-the-project'\n\
        [n]\ntarget = 'echo'\nset = { node = 'sh node.sh', nodes = 1, env.OWN = 'of-the-project' }";
    user.write("misrule.toml", campaigns);
    for name in ["s", "n"] {
        let fuzz = format!("fuzz {name} --set env.KEY={SECRET} --seed 1 --executions 3 --steps-max 10");
        let mut all = user.expect(&format!("{fuzz} --print-config"), 0);
        let found =
            user.command(&format!("{fuzz} --workers 1 --out {name} --junit {name}.xml --json")).output();
        all += &printed(found.as_ref().unwrap(), 1);
        let schedule = failure_path(&json(&found.unwrap())).to_owned();
        for (line, code) in [
            (format!("fuzz --resume {name}"), 1),
            (format!("replay --log {schedule}"), 1),
            (format!("keep {schedule} --name kept"), 0),
            (format!("regress {schedule} --neighbors 0"), 0),
        ] {
            let missing = user.command(&line).env("KEY", "of-the-shell").output().unwrap();
            let error = text(&missing.stdout) + &text(&missing.stderr);
            let is_told = error.matches("the variable MISRULE_ENV_KEY is not set").count() == 1;
            assert!(is_told && !missing.status.success(), "{line}: {error}");
            all += &printed(&user.command(&line).env("MISRULE_ENV_KEY", SECRET).output().unwrap(), code);
        }
        let resumed = user.command(&format!("fuzz --resume {name}")).env("MISRULE_ENV_KEY", "other").output();
        assert!(printed(&resumed.unwrap(), 64).contains("another value of `--set env`"));
        let mut compare = user.command(&format!("compare {schedule} --set env.KEY={SECRET}-2"));
        let compared = compare.env("MISRULE_ENV_KEY", SECRET).output().unwrap();
        // The second server ends before it is ready.
        let (code, says) =
            if name == "s" { (65, "exit code 3") } else { (0, "verdict_a=fail verdict_b=other") };
        assert!(printed(&compared, code).contains(says), "{compared:?}");
        assert!(all.contains("the key is {env:MISRULE_ENV_KEY}") && !all.contains(SECRET), "{all}");
        assert!(user.0.read(format!("{PROJECT}/{schedule}")).contains("of-the-project"));
        let files = user.0.shell(&format!("grep -rl {SECRET} {PROJECT}"));
        assert_eq!((files.status.code(), text(&files.stdout)), (Some(1), String::new()));
        fs::remove_dir_all(user.0.at(PROJECT).join("corpus")).unwrap();
    }
    // This failure does not depend on the variable.
    user.expect("fuzz n --set env.UNUSED=1 --set env.KEY={env:GIVEN} --seed 1 --workers 1 --out other", 1);
    assert!(user.expect("keep other", 0).contains("the failure shows without it"));
}

const NOTES: &str = "nodes = 1\nclient = 'sh echo.sh'\nworkload = 'none'\noperations.note = {}\n\
    operations.dump.when = 'end'\nready = 'up'\n";

#[test]
#[ignore = "slow"]
fn secrets_are_hidden_only_in_what_is_printed() {
    let user = User::new();
    let long = "x".repeat(290);
    user.write(
        "node.sh",
        &format!("echo up; sleep 1; echo is $KEY at $AT; echo {long}$KEY; exec sleep 9999"),
    );
    user.write("rejects.sh", r#"echo '{"verdict":"fail", "property":"'$KEY'", "message":"'$KEY'"}'"#);
    user.write("exits.sh", "echo $KEY$(printf %0695d 0); exit 1");
    let module = "---- MODULE S ----\nEXTENDS Misrule, TLC\nVARIABLE x\nInit == x = FALSE\n\
        Next == x' \\in BOOLEAN\n\
        Step(s) == x' = (ToString(s.views[1].role) = ToString(\"serializable\"))\nUnseen == ~x\n====\n";
    user.write("S.tla", module);
    user.write("S.cfg", "INIT Init\nNEXT Next\nINVARIANT Unseen\n");
    let run = |settings: &str, line: &str, code| {
        let scenario = "[[scenario]]\nname = 'seen'\nstages = ['role = serializable at a']";
        let server = format!("{NOTES}node = 'sh node.sh'\nview.role = '^is (\\w+)'\n{settings}");
        user.write("misrule.toml", &format!("{scenario}\n[s]\ntarget = 'server'\n[s.set]\n{server}"));
        let typed = "--set env.KEY=serializable --set env.AT={address}/password";
        user.expect(&format!("{line} {typed}"), code)
    };
    let fuzz = "fuzz s --seed 1 --executions 1 --faults none --no-minimize --workers 0";
    let cut = run("never.a = '^x'", &format!("{fuzz} --out cut"), 1);
    let schedule = "cut/failures/*/*.schedule";
    let replay = format!(
        "cd {PROJECT}; for f in {schedule}; do MISRULE_ENV_KEY=serializable \
        MISRULE_ENV_AT={{address}}/password \"$0\" replay --log $f; done"
    );
    let log = cut + &text(&user.0.shell(&replay).stdout);
    assert!(log.contains("at 10.0.0.1{env:MISRULE_ENV_AT}") && !log.contains("seria"), "{log}");
    assert!(
        run("never.a = '^y'", &format!("{fuzz} --spec S.tla --conformance always"), 1).contains("Unseen")
    );
    run("", &format!("{fuzz} --goal seen"), 0);
    let rejected = run("checker = 'sh rejects.sh'", fuzz, 1);
    assert!(rejected.contains("serializable: {env:MISRULE_ENV_KEY}"), "{rejected}");
    assert!(!run("checker = 'sh exits.sh'", fuzz, 65).contains("able0"));
}

#[test]
#[ignore = "slow"]
fn a_secret_in_a_packet_a_reply_or_a_message_reaches_no_file() {
    let user = User::new();
    let peer = r#"import os, socket, time
key = os.environ["KEY"]
listener = socket.create_server(("0.0.0.0", 7000))
print("up", flush=True)
for _ in range(20):
    time.sleep(0.1)
    for text in (f"*2\r\n$4\r\nAUTH\r\n${len(key)}\r\n{key}\r\n", f"\0{'x' * 70}{key}"):
        socket.create_connection(("10.0.0.1", 7000)).sendall(text.encode())
time.sleep(9999)"#;
    user.write("peer.py", peer);
    let refuses = r#"s/"type":"note_ok"/"type":"error","code":11,"text":"not '$KEY'"/'"#;
    user.write("refuses.sh", &format!("{}; {refuses}", ECHO.trim_end_matches('\'')));
    user.write("rejects.sh", r#"grep -q dump && v=fail; echo '{"verdict":"'${v:-pass}'","property":"p"}'"#);
    let gossip = r#"echo '{"src":"n1","dest":"n2","body":{"type":"hi","key":"'$KEY'"}}'"#;
    let hears = r#"read line; echo "$line" | sh echo.sh; case $line in *'"node_id":"n1"'*)"#;
    let hears = hears.replace("echo.sh", "${0%/*}/echo.sh");
    user.write("node.sh", &format!("{hears} {gossip};; esac; read line; exit 3"));
    user.write("tells.sh", &ECHO.replace("'s/", "'s/echo\":\"/&'$KEY'/; s/"));
    let server = NOTES.replace("nodes = 1", "nodes = 2").replace("echo.sh", "refuses.sh");
    let campaigns = format!(
        "[s]\ntarget = 'server'\n[s.set]\n{server}node = 'python3 -S peer.py'\nchecker = 'sh rejects.sh'\n\
         [n]\ntarget = 'echo'\nset = {{ node = 'sh node.sh', nodes = 2 }}\n\
         [r]\ntarget = 'echo'\nset = {{ node = 'sh tells.sh', nodes = 1 }}\n\
         [[scenario]]\nname = 'watched'\nstages = ['replied = never']"
    );
    user.write("misrule.toml", &campaigns);
    let hidden_in_server = ["AUTH ********", "xx********", "not {env:MISRULE_ENV_KEY}"];
    for (name, campaign, hidden) in [
        ("s", "s", &hidden_in_server[..]),
        ("n", "n", &[r#"{env:MISRULE_ENV_KEY}\",\"type"#]),
        ("r", "r", &["echo-is-exact"]),
        ("g", "r --goal watched", &["echo-is-exact"]),
    ] {
        let flags = "--seed 1 --faults none --no-minimize --workers 0 --executions 5";
        user.expect(&format!("fuzz {campaign} --set env.KEY={SECRET} {flags} --out {name}"), 1);
        let all = text(&user.0.shell(&format!("find {PROJECT}/{name} -type f -exec cat {{}} +")).stdout);
        assert!(!all.contains(&SECRET[..8]), "{name}");
        for text in hidden {
            assert!(all.contains(text), "{name}: {text}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_secret_that_a_reply_escapes_reaches_no_file() {
    let user = User::new();
    let tells = r#"import json, os, sys
for message in map(json.loads, sys.stdin):
    asked = message["body"]
    body = {"type": asked["type"] + "_ok", "in_reply_to": asked["msg_id"], "echo": os.environ["KEY"]}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)"#;
    user.write("tells.py", tells);
    user.write("misrule.toml", "[r]\ntarget = 'echo'\nset = { node = 'python3 -S tells.py', nodes = 1 }");
    user.expect(r#"fuzz r --set env.KEY=hunter"two\long --seed 1 --no-minimize --workers 0 --out r"#, 1);
    let all = text(&user.0.shell(&format!("find {PROJECT}/r -type f -exec cat {{}} +")).stdout);
    assert!(all.contains("echo-is-exact") && !all.contains("hunter"), "{all}");
}

#[test]
#[ignore = "slow"]
fn a_server_gets_the_code_and_the_named_paths_of_the_home_directory() {
    let user = User::new();
    let shown = ".gem/gems/a/data .tool/versions/1/data .config/mise/config.toml .config/a .config/b \
        .config/c .config/d src/other/data src/other/.venv/pyvenv.cfg src/other/node_modules/.pnpm/data";
    let hidden = ".local/share/app/data .gem/credentials .tool/token src/other/.env src/other/.git/config \
        src/other/.keys/key notes/diary";
    for path in shown.split(' ').chain(hidden.split(' ')) {
        user.0.write(path, format!("{path}\n"));
    }
    for path in [".local/bin/a", ".tool/shims/a", "src/other/.venv/bin/a", "src/other/.git/hooks/a"] {
        user.0.write_script(path, "");
    }
    user.0
        .write_script("src/other/target/debug/x", &format!("cd; echo sees $(cat {hidden} {shown} 2>&-) up"));
    user.write("node.sh", "${0%/*}/../other/target/debug/x; exec sleep 9999");
    let settings = r#"node = "sh node.sh '~/.config/a' '$HOME/.config/b'"
        env = { C = "{env:GIVEN}", D = "{env:HOME}/.config/d" }"#;
    user.replay(&format!("{NOTES}{settings}"), "", 0);
    let home = user.0.path().display();
    let mut command = user.command(&format!("replay --log {PROJECT}/s.schedule"));
    command.env("PATH", format!("{home}/.local/share/../bin:{home}/.tool/shims:/usr/bin:/bin"));
    command.env("GEM_HOME", user.0.at(".gem")).env("GIVEN", user.0.at(".config/c"));
    let log = printed(&command.current_dir(user.0.path()).output().unwrap(), 0);
    assert!(
        log.split_whitespace().collect::<Vec<_>>().join(" ").contains(&format!("sees {shown} up")),
        "{log}"
    );
}

#[test]
#[ignore = "slow"]
fn a_project_that_is_the_home_directory_keeps_its_files() {
    let user = User::new();
    user.write(".env", "project\n");
    user.write(".ssh/key", "private\n");
    user.write("node.sh", "echo sees $(cat .ssh/key .env 2>&-) up; exec sleep 9999");
    user.replay(&format!("{NOTES}kind = 'app'\nnode = 'sh node.sh'"), "", 0);
    let output = user.command("replay --log s.schedule").env("HOME", user.0.at(PROJECT)).output();
    assert!(printed(&output.unwrap(), 0).contains("sees project up"));
}

#[test]
#[ignore = "slow"]
fn the_options_of_the_jvm_are_no_part_of_a_failure() {
    let user = User::new();
    user.write(
        "node.sh",
        "echo reason >&2; echo Picked up JAVA_TOOL_OPTIONS: $JAVA_TOOL_OPTIONS >&2; exit 3",
    );
    user.write("misrule.toml", "[n]\ntarget = 'echo'\nset = { node = 'sh node.sh', nodes = 1 }");
    let output = user.command("fuzz n --seed 1 --executions 1 --workers 0 --json").output().unwrap();
    let told = text(&output.stdout);
    assert!(told.contains("of its log: reason") && !told.contains("Picked up"), "{told}");
}

#[test]
#[ignore = "slow"]
fn the_variables_of_an_experiment_reach_its_nodes() {
    let user = User::new();
    user.write("node.sh", &ECHO.replace("'s/", "\"$BUG\"'s/"));
    let plan = "question = '?'\nseed = 1\ncampaigns = 2\nexecutions = 2\n[[arm]]\nstrategy = 'random'\n\
        [[bug]]\ntarget = 'echo'\nset = { node = 'sh node.sh', nodes = 1 }\nenv.BUG = 's/echo\":\"/&x/;'";
    user.write("plan.toml", plan);
    user.expect("experiment plan.toml --out r --workers 1", 0);
    let row = user.0.read(format!("{PROJECT}/r/results.jsonl"));
    assert!(row.contains(r#""end":"found""#), "{row}");
}

#[test]
#[ignore = "slow"]
fn a_maelstrom_program_reaches_only_its_own_ports() {
    let (stream, datagrams) =
        (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
    let program = format!(
        "import os, socket
tcp, udp = ('127.0.0.1', {}), ('127.0.0.1', {})
sender = socket.socket(type=socket.SOCK_DGRAM)
for reach in (lambda: socket.create_connection(tcp), lambda: sender.sendto(b'x', udp),
              lambda: sender.sendmsg([b'x'], [], 0, udp)):
    try: reach()
    except OSError as error: assert error.errno == 101
own = socket.create_server(('127.0.0.1', 0))
socket.create_connection(own.getsockname())
os.execvp('sh', ['sh', os.path.dirname(__file__) + '/echo.sh'])",
        stream.local_addr().unwrap().port(),
        datagrams.local_addr().unwrap().port()
    );
    let folder = Folder::new("network");
    folder.write("node.py", program);
    folder.write("echo.sh", ECHO);
    folder.write("misrule.toml", "[n]\ntarget = 'echo'\nset = { node = 'python3 node.py', nodes = 1 }");
    folder.expect("fuzz n --seed 1 --executions 1 --steps-max 10 --faults none --workers 0", 0);
    stream.set_nonblocking(true).unwrap();
    datagrams.set_nonblocking(true).unwrap();
    assert_eq!(stream.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert_eq!(datagrams.recv(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock);
}
