//! The adapter: how misrule starts a node of the service, and how a client makes a request.

use misrule_tokio::{Answer, Node, Request, Service, per_node};
use std::io::Error;
use tonic::transport::Endpoint;
use tonic_register::proto::{GetRequest, PutRequest, register_client::RegisterClient};

pub(crate) fn tonic_register() -> misrule::Target {
    let peers = |node: Node| node.peers().iter().map(|name| format!("http://{name}:7000")).collect();
    let start = move |node| tonic_register::serve(([0, 0, 0, 0], 7000).into(), ".".into(), peers(node));
    let connect = || RegisterClient::new(Endpoint::from_static("http://127.0.0.1:7000").connect_lazy());
    let ask = move |Request { operation, key, value, .. }| async move {
        if operation == "put" {
            per_node(connect).put(PutRequest { key, value }).await.map_err(Error::other)?;
            return Ok(Answer::Nothing);
        }
        let reply = per_node(connect).get(GetRequest { key }).await.map_err(Error::other)?;
        Ok(reply.into_inner().value.map_or(Answer::Nothing, Answer::Number))
    };
    let service = Service::new("tonic-register", 3, start).clients(3, &["get", "put"], ask);
    service.may_stay_down(1).target().contract("tcp,posix-min").survives_contracts(&["ordered"])
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![tonic_register()])
}
