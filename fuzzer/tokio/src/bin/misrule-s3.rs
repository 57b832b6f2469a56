//! misrule's object store as a program, for a role among servers.
//!
//! A schedule of servers has no choices for a program's own faults. So the store writes, syncs or reads a
//! file wherever a fault could strike, and the faults of its node's disk become those of S3.

use misrule_tokio::s3::{self, Fault};
use std::fs::File;
use std::io::{self, Write};
use std::process::ExitCode;
use tokio::net::TcpListener;

const USAGE: &str = "usage: misrule-s3 ADDRESS:PORT";
const EXIT_USAGE: u8 = 64;
const FILE: &str = "misrule-s3.faults";

fn strikes(fault: Fault) -> bool {
    let touch = || match fault {
        Fault::Throttle | Fault::ErrorAfterWrite => File::create(FILE)?.write_all(b"."),
        // A sync that stalls is the delay, so its result does not count.
        Fault::Delay => File::create(FILE)?.sync_data().or(Ok(())),
        // A schedule counts reads apart from writes, so these faults do not shift the others.
        _ => std::fs::read(FILE).map(drop),
    };
    touch().is_err()
}

async fn serve(address: &str) -> io::Result<()> {
    // In a directory that cannot be written, every request would be throttled.
    File::create(FILE)?;
    s3::serve(TcpListener::bind(address).await?, strikes).await
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let address = arguments.first().and_then(|it| it.to_str()).filter(|it| it.contains(':'));
    let Some(address) = address.filter(|_| arguments.len() == 1) else {
        let _ = writeln!(io::stderr(), "{USAGE}");
        return EXIT_USAGE.into();
    };
    let Err(error) = serve(address).await else { return ExitCode::SUCCESS };
    let _ = writeln!(io::stderr(), "misrule-s3: {error}");
    ExitCode::FAILURE
}
