//! The adapter: how misrule starts a node of the service, and how a client makes a request.

use misrule_tokio::{Answer, Node, Request, Service};
use std::io::Error;
use tonic_register::proto::{GetRequest, PutRequest, register_client::RegisterClient};

pub(crate) fn tonic_register() -> misrule::Target {
    let peers = |node: Node| node.peers().iter().map(|name| format!("http://{name}:7000")).collect();
    let start = move |node| tonic_register::serve(([0, 0, 0, 0], 7000).into(), ".".into(), peers(node));
    let ask = |Request { node, operation, key, value, .. }| async move {
        let mut client =
            RegisterClient::connect(format!("http://{node}:7000")).await.map_err(Error::other)?;
        if operation == "put" {
            client.put(PutRequest { key, value }).await.map_err(Error::other)?;
            return Ok(Answer::Nothing);
        }
        let reply = client.get(GetRequest { key }).await.map_err(Error::other)?;
        Ok(reply.into_inner().value.map_or(Answer::Nothing, Answer::Number))
    };
    Service::new("tonic-register", 3, start).clients(3, &["get", "put"], ask).may_stay_down(1).target()
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![tonic_register()])
}
