//! Registers that a majority of nodes keeps (Attiya, Bar-Noy and Dolev 1995), as an ordinary tokio service.
//! It has a planted bug; look for `BUG`.

// These work on every system. On Linux with glibc, `use tokio::{fs, net};` does too.
use misrule_tokio::{fs, net};
use std::io::{self, ErrorKind};
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::Mutex;
use tokio::task::JoinSet;

const PORT: u16 = 7000;

/// The time of a write, and what it wrote. The greatest version is the newest; a register that nobody wrote
/// has the least.
type Version = (u32, u32);

struct Node {
    /// The names of all nodes.
    names: Vec<String>,
    /// Held while a file changes.
    files: Mutex<()>,
}

/// Runs a node.
pub(crate) async fn serve(name: String, names: Vec<String>) -> io::Result<()> {
    let listener = net::TcpListener::bind((name.as_str(), PORT)).await?;
    let node = Arc::new(Node { names, files: Mutex::new(()) });
    loop {
        let (stream, _) = listener.accept().await?;
        let node = Arc::clone(&node);
        tokio::spawn(async move { node.answer(BufReader::new(stream)).await });
    }
}

/// Asks a node for one thing. It answers with a version.
pub(crate) async fn ask(node: &str, request: &str) -> io::Result<Version> {
    let mut stream = BufReader::new(net::TcpStream::connect((node, PORT)).await?);
    stream.write_all(format!("{request}\n").as_bytes()).await?;
    parse(&read_line(&mut stream).await?)
}

/// Reads a line. One without an end is a part of what a node sent before it crashed.
async fn read_line(stream: &mut BufReader<net::TcpStream>) -> io::Result<String> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    if line.ends_with('\n') { Ok(line) } else { Err(ErrorKind::UnexpectedEof.into()) }
}

fn parse(text: &str) -> io::Result<Version> {
    let numbers = text
        .trim_end()
        .split_once(' ')
        .and_then(|(time, value)| Some((time.parse().ok()?, value.parse().ok()?)));
    numbers.ok_or_else(|| ErrorKind::InvalidData.into())
}

impl Node {
    async fn answer(&self, mut stream: BufReader<net::TcpStream>) -> io::Result<()> {
        let line = read_line(&mut stream).await?;
        let (time, value) = match line.trim_end().splitn(3, ' ').collect::<Vec<_>>()[..] {
            // BUG: the other nodes may have an older version, and the next client gets that. First tell a
            // majority of the one that this returns.
            ["get", key] => self.tell_majority(key, (0, 0)).await?,
            ["put", key, value] => {
                let (time, _) = self.tell_majority(key, (0, 0)).await?;
                let value = value.parse().map_err(io::Error::other)?;
                self.tell_majority(key, (time + 1, value)).await?
            }
            ["tell", key, version] => self.keep_newest(key, parse(version)?).await?,
            _ => return Err(ErrorKind::InvalidData.into()),
        };
        stream.write_all(format!("{time} {value}\n").as_bytes()).await
    }

    /// Tells a majority of a version, and returns the newest one that it has then.
    async fn tell_majority(&self, key: &str, (time, value): Version) -> io::Result<Version> {
        let mut asked = JoinSet::new();
        for name in self.names.clone() {
            let request = format!("tell {key} {time} {value}");
            asked.spawn(async move { ask(&name, &request).await });
        }
        let (mut newest, mut answers) = ((0, 0), 0);
        while let Some(answer) = asked.join_next().await {
            let Ok(version) = answer? else { continue };
            (newest, answers) = (version.max(newest), answers + 1);
            if answers > self.names.len() / 2 {
                return Ok(newest);
            }
        }
        Err(ErrorKind::NotConnected.into())
    }

    /// Stores a version if it is newer than the one in the register's file, and returns the newer one.
    async fn keep_newest(&self, key: &str, version: Version) -> io::Result<Version> {
        let _changing = self.files.lock().await;
        let old = match fs::read_to_string(key).await {
            Err(error) if error.kind() == ErrorKind::NotFound => (0, 0),
            text => parse(&text?)?,
        };
        misrule::sometimes!("late-write", version != (0, 0) && version < old);
        misrule::always!("stored-version-has-a-time", old.0 > 0 || old.1 == 0);
        if version > old {
            // A crash leaves the old file or the new one.
            let mut file = fs::File::create("new").await?;
            file.write_all(format!("{} {}", version.0, version.1).as_bytes()).await?;
            // Only this reports the error of a write.
            file.flush().await?;
            file.sync_all().await?;
            fs::rename("new", key).await?;
            fs::File::open(".").await?.sync_all().await?;
        }
        Ok(version.max(old))
    }
}
