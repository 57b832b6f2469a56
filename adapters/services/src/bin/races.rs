//! The races of `examples.rs` on plain `std`, one target each.

#[path = "../races/examples.rs"]
mod examples;

use misrule_tokio::{Answer, Service, per_node};
use std::sync::{self, Arc};
use std::thread;

fn target((name, race): (&'static str, fn())) -> misrule::Target {
    let ask = move |_| async move {
        // One race runs at a time, so a deadlock stalls the service.
        let _turn = per_node(Arc::<tokio::sync::Mutex<()>>::default).lock_owned().await;
        Ok(tokio::task::spawn_blocking(race).await.map(|()| Answer::Nothing)?)
    };
    Service::new(name, 1, |_| std::future::pending::<()>()).clients(1, &["put"], ask).target().steps_max(50)
}

fn main() -> std::process::ExitCode {
    misrule::main(examples::ALL.map(target).into())
}
