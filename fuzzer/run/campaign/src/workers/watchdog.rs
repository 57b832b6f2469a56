//! Ends this process if it cannot end by itself. Nothing else gets it out of a step of the target that never
//! returns.

use crossbeam_channel::{RecvTimeoutError, Sender, bounded};
use misrule_host::clock::Stopwatch;
use misrule_host::exit::INTERRUPTED;
use misrule_host::interrupt;
use misrule_host::session::{Session, plain};
use misrule_report::terminal::clean;
use std::io::{self, Write};
use std::time::Duration;

/// How long a command has to end by itself.
const GRACE: Duration = Duration::from_millis(4_700);
const POLL_EVERY: Duration = Duration::from_millis(50);

/// Watches until it is dropped.
pub struct Watchdog {
    _watching: Sender<()>,
}

impl Watchdog {
    /// Starts a thread that exits the process soon after a signal or `time`. `on_timeout` returns a
    /// description of the saved results, and the exit code to use if `time` ran out. Returns `None` in a
    /// test, which shares its process.
    pub fn start(
        session: &Session<'_>,
        time: Option<Duration>,
        is_json: bool,
        on_timeout: impl FnOnce() -> (String, u8) + Send + 'static,
    ) -> Option<Self> {
        session.program.as_ref()?;
        // Nothing is sent: the thread ends when the sender is dropped.
        let (sender, dropped) = bounded::<()>(0);
        let begun = Stopwatch::start();
        let watch = move || {
            let mut ending: Option<Stopwatch> = None;
            while dropped.recv_timeout(POLL_EVERY) == Err(RecvTimeoutError::Timeout) {
                let is_ending = interrupt::requested() || time.is_some_and(|time| begun.elapsed() >= time);
                if is_ending && ending.get_or_insert_with(Stopwatch::start).elapsed() >= GRACE {
                    let (saved, code) = on_timeout();
                    exit(&saved, if interrupt::requested() { INTERRUPTED } else { code }, is_json);
                }
            }
        };
        std::thread::Builder::new().spawn(watch).ok().map(|_| Self { _watching: sender })
    }
}

fn exit(saved: &str, code: u8, is_json: bool) -> ! {
    let text = format!("did not end in time, perhaps because a step of the target hangs; {saved}");
    let _ = writeln!(io::stderr(), "\nerror: {}", clean(&text));
    if is_json {
        let object = serde_json::json!({ "error": text, "code": code });
        let _ = writeln!(io::stdout(), "{}", plain(&format!("{object:#}")));
    }
    std::process::exit(code.into())
}
