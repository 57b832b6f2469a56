//! Reads the experiment files of earlier releases. `misrule_host::migrate` has the words that they share with
//! `misrule.toml`.

use super::Experiment;
use misrule_host::migrate;
use misrule_host::session::Session;
use std::mem;
use toml::de::{DeTable, DeValue};

/// Gives the keys of the file's bugs and arms today's names.
pub(super) fn keys(file: &mut DeTable<'_>) {
    for (_, value) in file {
        let DeValue::Array(tables) = value.get_mut() else { continue };
        for table in tables.iter_mut() {
            if let DeValue::Table(table) = table.get_mut() {
                migrate::keys(table);
            }
        }
    }
}

/// Gives settings, contracts and properties the names that today's `fuzz` takes. This changes the
/// registration, so register the experiment as its file has it.
pub(crate) fn values(session: &Session<'_>, experiment: &mut Experiment) {
    for arm in &mut experiment.arms {
        arm.contract = arm.contract.as_deref().map(migrate::contract);
    }
    for bug in &mut experiment.bugs {
        let target = session.target(&bug.target).ok();
        bug.contract = bug.contract.as_deref().map(migrate::contract);
        for (name, value) in mem::take(&mut bug.set) {
            bug.set.extend(migrate::setting(target, &name).map(|name| (name.to_owned(), value)));
        }
        let has = |name: &str| target.is_some_and(|it| it.properties.iter().any(|(own, _)| *own == name));
        for name in &mut bug.until {
            if let Some(new) = migrate::property(name).filter(|new| has(new) && !has(name)) {
                new.clone_into(name);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::experiment::file::File;
    use misrule_host::session::Session;
    use std::io;

    #[test]
    fn an_old_file_gives_a_command_line_of_today() {
        let text = "question = 'q'\nseed = 1\ncampaigns = 2\nbudget = '1s'\n\
                    [[bug]]\ntarget = 't'\nset = { rules = 4, nodes = 3 }\ncontract = 'clock=drift-10'\n\
                    recovery = 'never'\n[[arm]]\nguidance = 'rounds'";
        let mut experiment = File::read("x.toml", text.to_owned()).unwrap().experiment;
        super::values(&Session::silent(&[], &mut io::sink(), &mut io::sink()), &mut experiment);
        assert_eq!(
            experiment.cells()[0].search_words().join(" "),
            "fuzz t --strategy rounds --contract clock=within-10% --liveness never --set nodes=3"
        );
    }
}
