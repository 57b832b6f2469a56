//! Ties the schedule of a server to a campaign of `misrule.toml`, so that `regress` tests the server as that
//! file describes it now.
//!
//! The tie is a comment, such as `# misrule.toml: [etcd] except flags nodes`. A replay ignores it, unless
//! the schedule has no settings of its own.

use crate::migrate::{self, Stored};
use misrule_host::exit::Error;
use misrule_host::project::{self, FILE, NamedTarget};
use misrule_host::session::Session;
use misrule_world::text::utf8;
use misrule_world::{Comment, CommentPlace, Header, ScheduleFile, Setting, SettingKind, Settings, Target};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fmt::{self, Display};
use std::path::Path;

const COMMENT: &str = "# misrule.toml:";

/// The campaign that a run or a schedule belongs to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tie {
    /// Its name in `misrule.toml`.
    pub name: String,
    /// The settings that do not follow the file, because `--set` or `--vary` chose them.
    pub except: BTreeSet<String>,
}

#[derive(Deserialize)]
struct Manifest {
    campaign: Tie,
    settings: BTreeMap<String, String>,
}

impl Manifest {
    fn read(run: &Path) -> Option<Self> {
        serde_json::from_slice(&crate::progress::read(&run.join("manifest.json")).ok()?).ok()
    }
}

impl Tie {
    /// The tie of a run directory, if its campaign had a name.
    pub fn of_run(run: &Path) -> Option<Self> {
        Manifest::read(run).map(|manifest| manifest.campaign)
    }

    /// The tie for a schedule in a run directory. `misrule.toml` may have changed since, so it is not read.
    pub fn of_failure(schedule: &Path, target: &Target, settings: &Settings) -> Option<Self> {
        let mut run = Manifest::read(schedule.canonicalize().ok()?.ancestors().nth(3)?)?;
        let except = run.campaign.except.iter().filter_map(|name| migrate::setting(target, name));
        run.campaign.except = except.map(str::to_owned).collect();
        let differs = |(name, value): &(&str, &str)| run.settings.get(*name).is_some_and(|it| it != value);
        run.campaign.except.extend(settings.iter().filter(differs).map(|(name, _)| name.to_owned()));
        Some(run.campaign)
    }

    /// The tie in the text of a schedule.
    pub fn read(text: &str, target: &Target) -> Result<Option<Self>, String> {
        let Some(line) = text.lines().find_map(|line| line.trim().strip_prefix(COMMENT)) else {
            return Ok(None);
        };
        let malformed = || format!("expected `{COMMENT} [NAME]` or `{COMMENT} [NAME] except SETTINGS`");
        let (name, rest) =
            line.trim().strip_prefix('[').and_then(|it| it.rsplit_once(']')).ok_or_else(malformed)?;
        let mut words = rest.split([' ', '\t', ',']).filter(|word| !word.is_empty());
        if words.next().is_some_and(|word| word != "except") {
            return Err(malformed());
        }
        let setting = |word| match Setting::find(&target.settings, word) {
            Some(known) => Ok(known.name.to_owned()),
            None => Err(format!("`{COMMENT}` names the unknown setting `{word}`")),
        };
        let except = words.filter_map(|word| migrate::setting(target, word)).map(setting);
        Ok(Some(Self { name: name.to_owned(), except: except.collect::<Result<_, _>>()? }))
    }

    /// Adds the comment to a file that has none.
    pub fn put(&self, file: &mut ScheduleFile) {
        if !file.comments.iter().any(|comment| comment.text.starts_with(COMMENT)) {
            file.comments.push(Comment { after: 0, place: CommentPlace::OwnLine, text: self.to_string() });
        }
    }
}

impl Display for Tie {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{COMMENT} [{}]{}", self.name, if self.except.is_empty() { "" } else { " except" })?;
        self.except.iter().try_for_each(|name| write!(f, " {name}"))
    }
}

/// The server that `misrule.toml` describes for one schedule.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Described {
    /// The campaign.
    pub tie: Tie,
    /// The project's directory.
    pub project: OsString,
    /// The settings to run with, in place of the header's.
    pub settings: Vec<(String, String)>,
    /// The settings that the file has changed since the schedule was written.
    pub changed: Vec<String>,
    /// The settings in which the schedule overrides the file.
    overridden: Vec<String>,
    /// Whether the schedule records no settings, so that the file has changed none.
    is_bare: bool,
}

impl Described {
    /// The server for steps that were written by hand, if they have a tie.
    pub(crate) fn of_bare_steps(
        session: &Session<'_>,
        path: &Path,
        bytes: &[u8],
    ) -> Result<Option<Self>, Error> {
        // The replay reports a wrong text, with its position.
        let Some(text) = utf8(bytes).ok().filter(|text| text.contains(COMMENT)) else { return Ok(None) };
        let Ok(Stored { header, .. }) = Stored::parse(bytes) else { return Ok(None) };
        let Ok(target) = session.target(&header.target) else { return Ok(None) };
        let is_bare = target.is_of_servers() && migrate::settings(target, header.settings).is_empty();
        let Some(project) = is_bare.then(|| project::of(session, path)).flatten() else { return Ok(None) };
        let campaigns = project::named_targets(session, &project)?;
        Self::find(text, target, &campaigns).map_err(|why| Error::Input(format!("{}: {why}", path.display())))
    }

    /// Finds the server of a schedule among the campaigns of its project. `None` if the schedule names none,
    /// and no single one has its commands.
    pub fn find(text: &str, target: &Target, campaigns: &[NamedTarget]) -> Result<Option<Self>, String> {
        let header =
            Stored::parse(text.as_bytes()).and_then(|it| it.of(target)).map_or_default(|it| it.header);
        // The replay reports a wrong header, with its position.
        let Ok(recorded) = Settings::resolve(&target.settings, &header.settings) else { return Ok(None) };
        let schedule = Recorded { target, header: &header, settings: recorded };
        let mut campaigns = campaigns.iter().filter(|campaign| campaign.target == target.name);
        if let Some(tie) = Tie::read(text, target)? {
            let Some(campaign) = campaigns.find(|campaign| campaign.name == tie.name) else {
                return Err(format!(
                    "{FILE} has no server [{}]; correct the line `{tie}`, or delete it to run the recorded \
                     commands",
                    tie.name
                ));
            };
            return Ok(schedule.under(campaign, tie));
        }
        let mut fitting: Vec<Self> = campaigns.filter_map(|campaign| schedule.guessed(campaign)).collect();
        fitting.sort_by_key(|it| (it.changed.len(), it.overridden.len()));
        // Two variants of one server may differ in just the flag that makes one of them unsafe.
        let is_clear =
            |best: &&Self| best.changed.is_empty() || fitting.iter().all(|it| it.settings == best.settings);
        Ok(fitting.first().filter(is_clear).cloned())
    }
}

impl Display for Described {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[{}] of {}", self.tie.name, Path::new(&self.project).join(FILE).display())?;
        if !self.changed.is_empty() && !self.is_bare {
            write!(f, ", which has changed `{}`", self.changed.join("`, `"))?;
        }
        if !self.overridden.is_empty() {
            write!(f, ", but with the schedule's own `{}`", self.overridden.join("`, `"))?;
        }
        Ok(())
    }
}

/// The server as a schedule records it.
struct Recorded<'a> {
    target: &'a Target,
    header: &'a Header,
    settings: Settings,
}

impl Recorded<'_> {
    fn under(&self, campaign: &NamedTarget, tie: Tie) -> Option<Described> {
        let known = &self.target.settings;
        let now = Settings::resolve(known, &migrate::settings(self.target, campaign.set.clone())).ok()?;
        let mut settings = self.header.settings.clone();
        let mut changed = Vec::new();
        let mut overridden = Vec::new();
        for (name, value) in now.iter() {
            let is_it = |it: &(String, String)| Setting::find(known, &it.0).is_some_and(|it| it.name == name);
            let former = self.target.former_defaults.iter().find(|(known, _)| *known == name);
            let implied = former.filter(|_| !settings.iter().any(is_it));
            let recorded = implied.map_or(self.settings.word(name), |(_, value)| value);
            // A new default of misrule is no change of the user's server.
            let is_new_default = former.is_some() && !campaign.set.iter().any(is_it);
            if is_new_default || value == recorded {
                continue;
            }
            if tie.except.contains(name) {
                overridden.push(name.to_owned());
                continue;
            }
            changed.push(name.to_owned());
            settings.retain(|setting| !is_it(setting));
            settings.extend((!value.is_empty()).then(|| (name.to_owned(), value.to_owned())));
        }
        settings.sort();
        let project = campaign.project.clone().into();
        Some(Described {
            tie,
            project,
            settings,
            changed,
            overridden,
            is_bare: self.header.settings.is_empty(),
        })
    }

    /// The server of a schedule without a tie, if the campaign has all its commands. Any value that it states
    /// may have come from `--set` or `--vary`, so it takes only the texts that it lacks.
    fn guessed(&self, campaign: &NamedTarget) -> Option<Described> {
        let mut tie = Tie { name: campaign.name.clone(), except: BTreeSet::new() };
        for name in self.under(campaign, tie.clone())?.changed {
            if Setting::find(&self.target.settings, &name)?.kind == SettingKind::Text {
                if self.settings.word(&name).is_empty() {
                    continue;
                }
                if !self.target.capabilities().inert_settings.contains(&name.as_str()) {
                    return None;
                }
            }
            tie.except.insert(name);
        }
        self.under(campaign, tie)
    }
}
