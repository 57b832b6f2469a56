//! Stands in for the commands of the feature `lab`, to say what they need.

pub(super) use missing as runner;
pub(super) use missing as lens;
pub(super) use missing as report;

pub(super) mod missing {
    use crate::exit::Error;
    use crate::session::Session;
    use std::ffi::OsString;

    /// Needs the feature `lab` of the crate `misrule`
    #[derive(Debug, clap::Args)]
    pub(in crate::commands) struct Arguments {
        /// Print one JSON object
        #[arg(long)]
        json: bool,
        #[arg(hide = true, trailing_var_arg = true, allow_hyphen_values = true)]
        rest: Vec<OsString>,
    }

    pub(in crate::commands) fn run(_: &Arguments, _: &mut Session<'_>) -> Result<u8, Error> {
        let text = "this program lacks the command: enable the feature `lab` of its dependency `misrule`";
        Err(Error::Usage(text.to_owned()))
    }
}
