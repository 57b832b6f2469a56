//! A test for each schedule of a user's corpus, run by `cargo test` and `cargo nextest`.

use crate::exit::{Error, OK};
use crate::session::Session;
use crate::{Target, in_session};
use clap::{Args, Parser};
use misrule_campaign::Limits;
use misrule_campaign::corpus::regress::{Replaces, Tested, replay_all, schedules_below};
use misrule_files::listing::any_below;
use misrule_report::terminal::clean;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The exit code of failed tests.
const FAILED: u8 = 101;

/// Replays the schedules of a corpus as tests
#[derive(Debug, Parser)]
#[expect(clippy::struct_excessive_bools, reason = "switches of the command line, each read alone")]
struct Arguments {
    /// Run only tests whose names contain one of these
    filters: Vec<String>,
    /// Skip tests whose names contain this; can be repeated
    #[arg(long, value_name = "FILTER")]
    skip: Vec<String>,
    /// Match whole names
    #[arg(long)]
    exact: bool,
    /// List the tests
    #[arg(long)]
    list: bool,
    /// Run only ignored tests: there are none
    #[arg(long)]
    ignored: bool,
    #[command(flatten)]
    workers: Limits,
    /// Record that schedules pass now: their bugs are fixed, and they become guards
    #[arg(long)]
    update: bool,
    #[command(flatten)]
    _accepted: Accepted,
}

/// What `cargo test`, `cargo nextest` and editors also pass to tests. It changes nothing here.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "switches of the command line, each read alone")]
struct Accepted {
    #[arg(long, hide = true)]
    include_ignored: bool,
    #[arg(long, alias = "no-capture", hide = true)]
    nocapture: bool,
    #[arg(long, hide = true)]
    show_output: bool,
    #[arg(long, short, hide = true)]
    quiet: bool,
    #[arg(long, hide = true)]
    format: Option<String>,
    #[arg(long, hide = true)]
    color: Option<String>,
    #[arg(short = 'Z', hide = true)]
    unstable: Vec<String>,
}

/// Tests that the schedules in `folder/TARGET/` behave as recorded, for each of `targets`. Each schedule is
/// one test, named after its file. This is the whole `main` of a test without a harness:
///
/// ```toml
/// [[test]]
/// name = "corpus"
/// harness = false
/// ```
///
/// ```no_run
/// # fn my_target() -> misrule::Target { unimplemented!() }
/// fn main() -> std::process::ExitCode {
///     misrule::corpus_tests(vec![my_target()], "corpus")
/// }
/// ```
///
/// `folder` is relative to the package. `cargo test --test corpus -- --update` lets schedules whose bugs are
/// fixed record that they pass.
#[expect(clippy::needless_pass_by_value, reason = "as in `main`")]
pub fn corpus_tests(targets: Vec<Target>, folder: &str) -> ExitCode {
    in_session(&targets, |session| {
        run(&Arguments::parse(), session, Path::new(folder)).unwrap_or_else(|error| {
            let _ = writeln!(session.err, "error: {error}");
            FAILED
        })
    })
}

fn run(arguments: &Arguments, session: &mut Session<'_>, folder: &Path) -> Result<u8, Error> {
    let folders: Vec<PathBuf> = session.targets.iter().map(|target| folder.join(target.name)).collect();
    // A filter that is meant for other tests may leave nothing, so it may find nothing too.
    let list = if arguments.filters.is_empty() { schedules_below } else { any_below };
    let mut files = list(session, &folders)?;
    let all = files.len();
    let name = |file: &Path| file.strip_prefix(folder).unwrap_or(file).display().to_string();
    let fits =
        |name: &str, filter: &String| if arguments.exact { name == filter } else { name.contains(filter) };
    files.retain(|file| {
        let name = name(file);
        let is_wanted =
            arguments.filters.is_empty() || arguments.filters.iter().any(|filter| fits(&name, filter));
        is_wanted && !arguments.ignored && !arguments.skip.iter().any(|filter| fits(&name, filter))
    });
    if arguments.list {
        for file in &files {
            writeln!(session.out, "{}: test", name(file))?;
        }
        return Ok(OK);
    }
    writeln!(session.out, "\nrunning {} tests", files.len())?;
    let tests = crate::server_tests::tests_of(session, &files, None, Replaces::Nothing)?;
    let tested = replay_all(session, &tests, arguments.workers, arguments.update, None)?;
    let (passed, failed): (Vec<&Tested>, Vec<&Tested>) =
        tested.iter().partition(|tested| tested.outcome.word_and_code().1 == OK);
    for tested in &tested {
        let word = if tested.outcome.word_and_code().1 == OK { "ok" } else { "FAILED" };
        writeln!(session.out, "test {} ... {word}", name(Path::new(&tested.file)))?;
    }
    for tested in tested.iter().filter(|tested| !tested.text.is_empty()) {
        writeln!(session.out, "\n{}", clean(&tested.text))?;
    }
    let is_ok = passed.len() == files.len();
    writeln!(
        session.out,
        "\ntest result: {}. {} passed; {} failed; 0 ignored; 0 measured; {} filtered out\n",
        if is_ok { "ok" } else { "FAILED" },
        passed.len(),
        failed.len(),
        all - files.len()
    )?;
    Ok(if is_ok { OK } else { FAILED })
}
