//! The adapter of the service in `service.rs`: how its nodes start, and what clients ask them for.

mod service;

use misrule::Target;
use misrule_tokio::{Answer, Service};

/// The target: three nodes and three clients, which must see one store.
pub(crate) fn tokio_register() -> Target {
    Service::new("tokio-register", 3, |node| service::serve(node.name(), node.names()))
        .clients(3, &["get", "put"], |request| async move {
            let line = match request.operation {
                "get" => format!("get {}", request.key),
                _ => format!("put {} {}", request.key, request.value),
            };
            let (time, value) = service::ask(&request.node, &line).await?;
            // No write has the time 0.
            Ok(if request.operation == "get" && time > 0 { Answer::Number(value) } else { Answer::Nothing })
        })
        .may_stay_down(1)
        .target()
        // Connections, and a disk that tears and reorders unsynced writes.
        .contract("tcp,posix-min")
        // `fuzz --vary all` also draws these.
        .survives_contracts(&["explicit-sync", "ordered"])
        .version("0.1.0")
        .description("registers that a majority of three nodes keeps")
}

fn main() -> std::process::ExitCode {
    misrule::main(vec![tokio_register()])
}
