//! The command lines that the result of an experiment suggests.

use crate::experiment::{Bug, Cell};
use misrule_host::files::quoted;
use misrule_host::project::{self, NamedTarget};
use misrule_host::session::Session;
use misrule_search::STRATEGIES;

/// Writes commands for a user in the working directory.
pub(crate) struct Commands {
    pub(super) program: String,
    /// The campaigns of the directory's project.
    pub(super) campaigns: Vec<NamedTarget>,
}

impl Commands {
    pub(crate) fn of(session: &Session<'_>) -> Self {
        // A mistake in `misrule.toml` must not keep the result of a finished experiment from its user.
        let campaigns = project::here(session).and_then(|it| project::named_targets(session, &it).ok());
        Self { program: session.name.clone(), campaigns: campaigns.unwrap_or_default() }
    }

    /// The command that searches exactly as the cell does.
    pub(super) fn exact(&self, cell: Cell<'_>) -> String {
        self.line(cell, STRATEGIES[0].name)
    }

    /// Like [`exact`](Self::exact), but names the bug's campaign in place of its settings, which for a server
    /// fill a screen. That campaign may have further options, such as a specification or a budget. So no
    /// other campaign may stand in, and a seed need not give the same executions.
    pub(super) fn short(&self, cell: Cell<'_>) -> String {
        let campaign = self.campaigns.iter().find(|it| Some(&it.name) == cell.bug.from_campaign.as_ref());
        let Some((campaign, bug)) = campaign.and_then(|it| Some((it, in_terms_of(it, cell)?))) else {
            return self.exact(cell);
        };
        let strategy = campaign.strategy.as_deref().unwrap_or(STRATEGIES[0].name);
        self.line(Cell { bug: &bug, ..cell }, strategy)
    }

    /// `implied` is the strategy that needs no flag.
    fn line(&self, cell: Cell<'_>, implied: &str) -> String {
        let mut words = cell.search_words();
        let flag = words.iter().position(|word| word == "--strategy");
        if let Some(at) = flag.filter(|_| cell.arm.guidance == implied) {
            words.drain(at..at + 2);
        }
        let words: Vec<String> = words.iter().map(|word| quoted(word)).collect();
        format!(
            "{} {}",
            cell.program().map_or_else(|| self.program.clone(), |path| quoted(path)),
            words.join(" ")
        )
    }
}

/// The bug with the campaign as its target. `None` if that would search otherwise than the cell.
fn in_terms_of(campaign: &NamedTarget, cell: Cell<'_>) -> Option<Bug> {
    let bug = cell.bug;
    let adds_nothing = campaign.target == bug.target
        && campaign.set.iter().all(|(name, _)| bug.set.contains_key(name))
        && (campaign.contract.is_none() || bug.contract.is_some())
        && (campaign.faults.is_none() || bug.options.faults.is_some())
        && (campaign.vary.is_empty() || campaign.vary == cell.vary())
        && (campaign.lens.is_none() || cell.arm.lens.is_some());
    let mut rest = Bug { target: campaign.name.clone(), ..bug.clone() };
    rest.set.retain(|name, value| !campaign.set.contains(&(name.clone(), value.clone())));
    rest.options.vary.take_if(|vary| vary.values() == campaign.vary);
    let keeps_own_settings = campaign.has_set_table || rest.set.is_empty();
    (adds_nothing && keeps_own_settings).then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::{Commands, NamedTarget};
    use crate::experiment::file::File;

    #[test]
    fn only_the_named_campaign_replaces_the_settings_that_it_has() {
        let plan = "question = 'q'\nseed = 1\ncampaigns = 2\nbudget = '1s'\narm = [{ strategy = 'rounds' }]\n\
                    bug = [{ name = 'twin', target = 't', from-campaign = 'mine', \
                    set = { a = '1', b = '2' } }]";
        let experiment = File::read("x.toml", plan.to_owned()).unwrap().experiment;
        let campaign = |set: &[(&str, &str)]| NamedTarget {
            name: "mine".to_owned(),
            project: "".into(),
            target: "t".to_owned(),
            set: set.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect(),
            has_set_table: true,
            ..NamedTarget::default()
        };
        let short = |campaigns| {
            let commands = Commands { program: "m".to_owned(), campaigns };
            commands.short(experiment.cells()[0])
        };
        let near = || campaign(&[("a", "1"), ("b", "3")]);
        let same = || campaign(&[("a", "1"), ("b", "2")]);
        let twin = || NamedTarget { name: "twin".to_owned(), ..same() };
        assert_eq!(short(vec![twin(), near()]), "m fuzz mine --strategy rounds --set b=2");
        assert_eq!(short(vec![twin(), same()]), "m fuzz mine --strategy rounds");
        assert_eq!(short(vec![campaign(&[])]), "m fuzz mine --strategy rounds --set a=1 --set b=2");
        let listed = |campaign| NamedTarget { has_set_table: false, ..campaign };
        assert_eq!(short(vec![listed(same())]), "m fuzz mine --strategy rounds");
        for unfit in [
            twin(),
            listed(near()),
            campaign(&[("a", "1"), ("c", "1")]),
            NamedTarget { target: "u".to_owned(), ..same() },
            NamedTarget { contract: Some("fifo".to_owned()), ..same() },
            NamedTarget { faults: Some("none".to_owned()), ..same() },
            NamedTarget { vary: vec!["all".to_owned()], ..same() },
            NamedTarget { lens: Some("pairs".to_owned()), ..same() },
        ] {
            assert_eq!(short(vec![unfit]), "m fuzz t --strategy rounds --set a=1 --set b=2");
        }
    }
}
