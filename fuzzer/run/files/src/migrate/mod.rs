//! Reads what earlier releases have stored. `misrule_host::migrate` has the old names, since it reads
//! `misrule.toml`. No other module knows an old format, key or name.
//!
//! | stored | is read by |
//! | --- | --- |
//! | the text of a schedule | [`Stored`], which runs nothing |
//! | the steps of a schedule of format 1 | `convert`, which executes them |
//! | a setting in any other file | [`setting`] |
//! | a run folder of the first release | [`Layout`], `early_run` |

mod convert;
pub(crate) mod early_run;
mod layout;
mod names;
mod positions;
mod server_faults;
mod stored;

pub use convert::Origin;
pub(crate) use convert::{Converted, convert};
pub use layout::Layout;
pub(crate) use names::rule;
pub use names::{implied_settings, needs, setting, settings};
pub(crate) use stored::marks_outdated;
pub use stored::{Stored, replaced_line};
