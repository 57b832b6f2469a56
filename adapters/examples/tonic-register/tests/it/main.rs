//! Tests the service in misrule, and its server on real sockets and files.

#[path = "../../src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the program's")]
mod program;

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use tonic::transport::Channel;
use tonic_register::Error;
use tonic_register::proto::{GetRequest, PutRequest, register_client::RegisterClient};

#[test]
fn a_campaign_finds_the_planted_bug() {
    // Short executions and no minimizing keep this test quick in an unoptimized build.
    let campaign = misrule::Campaign::new(program::tonic_register()).steps_max(300).minimize(false);
    let result = campaign.seed(4).steps(50_000).run();
    // Once the bug is fixed, replace this line with `result.assert_ok();`.
    assert_eq!(result.failures()[0].property, "linearizable");
}

#[test]
fn two_executions_are_equal() {
    let mut program = Command::new(env!("CARGO_BIN_EXE_tonic-register"));
    let output = program.args(["check", "--executions", "2", "--steps", "100"]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// A real node without peers. Dropping it kills it.
struct Server(Child);

impl Server {
    async fn start(directory: &Path) -> Result<(Self, RegisterClient<Channel>), Error> {
        let mut command = Command::new(env!("CARGO_BIN_EXE_tonic-register-server"));
        let mut server = Self(command.arg("127.0.0.1:0").arg(directory).stderr(Stdio::piped()).spawn()?);
        let mut line = String::new();
        BufReader::new(server.0.stderr.as_mut().ok_or("no log")?).read_line(&mut line)?;
        let (_, address) = line.trim_end().split_once("listening on ").ok_or(line.as_str())?;
        Ok((server, RegisterClient::connect(format!("http://{address}")).await?))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

#[tokio::test]
async fn the_real_server_keeps_a_write_over_a_restart() -> Result<(), Error> {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("server-{}", std::process::id()));
    std::fs::create_dir_all(&directory)?;
    let get = GetRequest { key: "k".into() };

    let (server, mut client) = Server::start(&directory).await?;
    assert_eq!(client.get(get.clone()).await?.into_inner().value, None);
    client.put(PutRequest { key: "k".into(), value: 7 }).await?;
    drop(server);

    let (_server, mut client) = Server::start(&directory).await?;
    assert_eq!(client.get(get).await?.into_inner().value, Some(7));
    Ok(std::fs::remove_dir_all(directory)?)
}
