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
        let settings = format!("nodes = 1\nclient = 'sh echo.sh'\nready = 'up'\nnode = \"sh -c '{script}'\"");
        let error = user.replay(&settings, "", 65);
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
            let missing = user.command(&line).output().unwrap();
            let error = text(&missing.stdout) + &text(&missing.stderr);
            let is_told = error.matches("the variable KEY is not set").count() == 1;
            assert!(is_told && !missing.status.success(), "{line}: {error}");
            all += &printed(&user.command(&line).env("KEY", SECRET).output().unwrap(), code);
        }
        assert!(all.contains("the key is {env:KEY}") && !all.contains(SECRET), "{all}");
        assert!(user.0.read(format!("{PROJECT}/{schedule}")).contains("of-the-project"));
        let files = user.0.shell(&format!("grep -rl {SECRET} {PROJECT}"));
        assert_eq!((files.status.code(), text(&files.stdout)), (Some(1), String::new()));
        fs::remove_dir_all(user.0.at(PROJECT).join("corpus")).unwrap();
    }
    // This failure does not depend on the variable.
    user.expect("fuzz n --set env.UNUSED=1 --set env.KEY={env:GIVEN} --seed 1 --workers 1 --out other", 1);
    assert!(user.expect("keep other", 0).contains("the failure shows without it"));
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
