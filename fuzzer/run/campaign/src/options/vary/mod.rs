//! Reads `--vary`.

mod covered;

pub use covered::covered;

use crate::options::{Options, Start};
use misrule_engine::{Axis, Combination, Subject, Varied};
use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_search::StrategyEntry;
use misrule_world::{Contract, Rng, Setting, SettingKind, Settings, Setup, Target};

/// Stands for all that the target promises to survive.
const ALL: &str = "all";

/// The most axes of contracts. Finding the combination of a stored schedule tries their whole product.
const CONTRACT_AXES_MAX: usize = 3;

/// How many combinations are sampled to find one with some property. There may be millions in all.
const PROBES: usize = 256;

fn refusal(text: &str) -> Error {
    Error::Usage(format!("--vary: {text}"))
}

/// The axes that the campaign varies. `contract` is the target's, overridden by `--contract`.
pub(crate) fn resolve(
    target: &Target,
    asked: &Options,
    contract: Contract,
    strategy: &str,
) -> Result<Varied, Error> {
    let mut axes = Vec::new();
    let mut names = Vec::new();
    for item in &asked.vary {
        let mut rest = Some(item.as_str());
        while let Some(text) = rest.take() {
            let (part, more) = text.split_once(',').map_or((text, None), |(part, more)| (part, Some(more)));
            rest = more;
            let Some((name, mut values)) = part.split_once('=') else {
                names.push(part.trim());
                continue;
            };
            let subject = subject(target, name.trim())?;
            // The words of a contract have commas too, so its values take the rest of the item.
            if subject == Subject::Contract {
                values = &text[name.len() + 1..];
                rest = None;
            }
            axes.push(axis(target, subject, contract, values.split('/'))?);
        }
    }
    let offered = offered(target, asked, contract)?;
    for name in names {
        let mut more = offered.clone();
        if !name.eq_ignore_ascii_case(ALL) {
            let subject = subject(target, name)?;
            more.retain(|axis| axis.subject == subject);
        } else if asked.spec.module.is_some() {
            return Err(refusal(
                "a specification may fix any setting; name those that it follows, not `all`",
            ));
        }
        // `all` may match nothing, because the CI job of a new project passes it for any target.
        if more.is_empty() && !name.eq_ignore_ascii_case(ALL) {
            return Err(refusal(&format!(
                "`{name}` has no values to draw: --set or --contract fixes them, or target `{}` names none \
                 with `survives`. List them as NAME=A/B",
                target.name
            )));
        }
        more.retain(|axis| axes.iter().all(|known| known.subject != axis.subject));
        axes.extend(more);
    }
    // The order of the flags must not change the campaign.
    let position = |name| target.settings.iter().position(|setting| setting.name == name);
    axes.sort_by_key(|axis| position(axis.name()).unwrap_or(usize::MAX));
    // A resolved plan states every setting, so a varied setting may be set to its usual value.
    let given = resolve::settings(target, &asked.set)?;
    for Axis { subject, values } in &axes {
        if let Subject::Setting(name) = *subject
            && is_set(target, asked, name)
            && given.word(name) != values[0]
        {
            return Err(refusal(&format!("--set gives `{name}` too; leave out one of the two")));
        }
    }
    check(&axes, strategy)?;
    Ok(Varied { axes })
}

fn check(axes: &[Axis], strategy: &str) -> Result<(), Error> {
    let is_twice =
        |pair: &&[Axis]| pair[0].subject == pair[1].subject && pair[0].subject != Subject::Contract;
    if let Some(pair) = axes.windows(2).find(is_twice) {
        return Err(refusal(&format!("`{}` is given twice", pair[0].name())));
    }
    if let Some(axis) = axes.iter().find(|axis| axis.values.len() > Axis::VALUES_MAX) {
        return Err(refusal(&format!("`{}` has more than {} values", axis.name(), Axis::VALUES_MAX)));
    }
    let contracts = axes.iter().filter(|axis| axis.subject == Subject::Contract).count();
    if axes.len() > Varied::AXES_MAX || contracts > CONTRACT_AXES_MAX {
        let most = Varied::AXES_MAX;
        return Err(refusal(&format!(
            "at most {most} lists of values, {CONTRACT_AXES_MAX} of them contracts"
        )));
    }
    if !axes.is_empty() && StrategyEntry::named(strategy).is_some_and(|entry| !entry.can_vary()) {
        return Err(refusal(&format!("strategy `{strategy}` needs the same settings in all executions")));
    }
    Ok(())
}

fn subject(target: &Target, name: &str) -> Result<Subject, Error> {
    match Setting::find(&target.settings, name) {
        // A text setting may hold a command, which must not run without being announced.
        Some(Setting { kind: SettingKind::Text, .. }) => {
            Err(refusal(&format!("`{name}` is text, and cannot vary")))
        }
        Some(setting) => Ok(Subject::Setting(setting.name)),
        None if name.eq_ignore_ascii_case(Axis::CONTRACT) => Ok(Subject::Contract),
        None => {
            let known = target.settings.iter().map(|setting| setting.name).chain([Axis::CONTRACT]);
            Err(refusal(&Error::unknown("setting", name, known).to_string()))
        }
    }
}

/// An axis with these values, each once and in its plain spelling.
fn axis<'a>(
    target: &Target,
    subject: Subject,
    contract: Contract,
    typed: impl Iterator<Item = &'a str>,
) -> Result<Axis, Error> {
    let plain = |typed: &str| match subject {
        Subject::Setting(name) => {
            let settings = resolve::settings(target, &[(name.to_owned(), typed.to_owned())])?;
            Ok(settings.word(name).to_owned())
        }
        Subject::Contract if typed.eq_ignore_ascii_case(Axis::UNCHANGED) => Ok(Axis::UNCHANGED.to_owned()),
        Subject::Contract => resolve::contract(contract, Some(typed)).map(|_| typed.to_ascii_lowercase()),
    };
    let mut values = Vec::new();
    for typed in typed {
        let value = plain(typed.trim()).map_err(|error| refusal(&error.to_string()))?;
        // One more than the limit is enough to refuse the list.
        if values.len() <= Axis::VALUES_MAX && !values.contains(&value) {
            values.push(value);
        }
    }
    Ok(Axis { subject, values })
}

/// Whether the user has fixed a setting. A run directory states all settings, so on a resume only those that
/// differ from their default count.
fn is_set(target: &Target, asked: &Options, name: &str) -> bool {
    let is_stored = matches!(asked.start, Start::Resume(_)) && asked.set.len() == target.settings.len();
    asked.set.iter().any(|(given, value)| {
        Setting::find(&target.settings, given)
            .is_some_and(|it| it.name == name && !(is_stored && it.default_value() == *value))
    })
}

/// The axes that the target promises to survive, except those that `--set` and `--contract` fix.
fn offered(target: &Target, asked: &Options, contract: Contract) -> Result<Vec<Axis>, Error> {
    let mut axes = Vec::new();
    for setting in target.settings.iter().filter(|setting| setting.kind != SettingKind::Text) {
        if is_set(target, asked, setting.name) {
            continue;
        }
        let default = setting.default_value();
        let promised = target.survives.iter().filter(|(name, _)| *name == setting.name);
        let values = [&*default].into_iter().chain(promised.flat_map(|(_, values)| values).copied());
        axes.push(axis(target, Subject::Setting(setting.name), contract, values)?);
    }
    let is_stored_default = matches!(asked.start, Start::Resume(_)) && contract == target.contract;
    let fixed = asked.contract.as_deref().filter(|_| !is_stored_default).unwrap_or_default();
    let is_free = |words: &&str| {
        contract
            .overridden(words)
            .is_ok_and(|drawn| drawn != contract && drawn.overridden(fixed) == Ok(drawn))
    };
    for promised in &target.survives_contracts {
        let values = [Axis::UNCHANGED].into_iter().chain(promised.iter().copied().filter(is_free));
        axes.push(axis(target, Subject::Contract, contract, values)?);
    }
    axes.retain(|axis| axis.values.len() > 1);
    Ok(axes)
}

/// What `--vary all` draws for a target.
pub fn all_of(target: &Target) -> Vec<Axis> {
    offered(target, &Options::default(), target.contract).unwrap_or_default()
}

/// A fixed sample of the combinations; empty if nothing varies.
pub(crate) fn probes(varied: &Varied) -> impl Iterator<Item = Combination> {
    let mut rng = Rng::new(0);
    let any = move || {
        let values = varied.axes.iter().map(|axis| rng.below(axis.values.len() as u32) as usize);
        values.enumerate().fold(Combination::default(), |drawn, (axis, value)| drawn.with(axis, value))
    };
    std::iter::repeat_with(any).take(if varied.is_empty() { 0 } else { PROBES })
}

/// The usual contract, and those of the [`probes`].
pub(crate) fn contracts(varied: &Varied, usual: Contract) -> Vec<Contract> {
    let drawn = std::iter::once(Combination::default()).chain(probes(varied));
    drawn.filter_map(|it| varied.contract(usual, it).ok()).collect()
}

/// The settings from which the default lenses are chosen. All combinations share the lenses, so this prefers
/// a combination that the model does not follow.
pub(crate) fn least_modelled(target: &Target, base: &Setup, varied: &Varied) -> Settings {
    let mut setups = probes(varied).filter_map(|combination| varied.setup(target, base, combination).ok());
    let unfollowed = setups.find(|setup| resolve::is_unfollowed(target, &setup.settings));
    unfollowed.map_or_else(|| base.settings.clone(), |setup| setup.settings)
}
