//! Runs one node on real sockets and files: `tonic-register-server 127.0.0.1:7001 data http://127.0.0.1:7002
//! http://127.0.0.1:7003`.

use tonic_register::{Error, serve};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    tracing_subscriber::fmt().with_writer(std::io::stderr).init();
    let mut arguments = std::env::args().skip(1);
    let (Some(address), Some(directory)) = (arguments.next(), arguments.next()) else {
        return Err("usage: tonic-register-server ADDRESS DIRECTORY [URL of each other node]".into());
    };
    serve(address.parse()?, directory.into(), arguments.collect()).await
}
