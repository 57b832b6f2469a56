//! The setting `undo`, which picks a bug of a copied crate.

use misrule::{Setting, SetupError, Target};

/// Sets the crate's switch whenever a run opens. The process that holds snapshots is a fork, and inherits it.
pub(crate) fn with_bugs(target: Target, names: &'static [&str], undo: fn(usize)) -> Target {
    // The minimizer tries other words, which would move the switch of all open runs. It leaves a text alone.
    let setting = Setting::text("undo", "the name of a bug to bring into the crate");
    target.setting(setting).supervised(move |run, setup| {
        let name = Some(setup.settings.word("undo")).filter(|name| !name.is_empty()).unwrap_or("none");
        let position = names.iter().position(|known| *known == name);
        undo(position.ok_or_else(|| SetupError(format!("no bug `{name}`; known: {}", names.join(", "))))?);
        Ok(run)
    })
}
