//! What a failure cannot happen without: a fault, a kind of step, a setting, or a weakness of links or disks.

use crate::target::settings_with;
use misrule_world::{Choice, ChoiceKind, Contract, LinkOrder, Role, Setting, Setup, Target, Vocabulary};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

const REORDER: &str = "reorder";
const OF: &str = "of";
const SET: &str = "set";
const CONTRACT: &str = "contract";

/// The words of a contract with which a disk destroys data that others keep, each with the words that take it
/// back. Their faults have the same word in a schedule as the mild ones, but reach bugs of their own.
const HARSH_DISKS: [(&str, &str); 4] = [
    ("sync-fail=drops", "sync-fail=keeps"),
    ("lies=yes", "lies=no"),
    ("tear=garbage", "tear=any,collateral=none"),
    ("collateral=block", "collateral=none"),
];

/// The kinds of steps that have a name.
const NAMED: [ChoiceKind; 4] =
    [ChoiceKind::Deliver, ChoiceKind::Timer, ChoiceKind::Local, ChoiceKind::Request];

/// One entry of a rule's `needs`. It holds names, so that it outlives a build.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Need {
    /// A fault, by its word in a schedule.
    Fault(String),
    /// A fault that strikes a server with this role.
    FaultOfRole {
        /// Its word in a schedule.
        word: String,
        /// The name of the role.
        role: String,
    },
    /// A link that reorders messages.
    Reorder,
    /// A harsh disk, by its word in a contract, such as `sync-fail=drops`.
    Contract(String),
    /// A step, such as the word `deliver` with the name `Prepare`.
    Step {
        /// Its word in a schedule.
        word: String,
        /// The name of its message, timer, local step or operation.
        name: String,
    },
    /// A setting.
    Setting {
        /// Its name.
        name: String,
        /// Its value. `None` stands for any but the default.
        value: Option<String>,
    },
}

/// The name of a step's message, timer, local step or operation.
pub(crate) fn name_of(choice: Choice, names: &Vocabulary) -> Option<&str> {
    match choice {
        Choice::Deliver(id) => names.kinds.get(usize::from(id.kind)).copied(),
        Choice::Timer { timer, .. } => names.timers.get(usize::from(timer)).copied(),
        Choice::Local { step, .. } => names.locals.get(usize::from(step)).copied(),
        Choice::Request { operation, .. } => names.operations.get(usize::from(operation)).map(|it| it.name),
        _ => None,
    }
}

/// The role of the server that a choice is about. A link has none.
fn role_of(mut choice: Choice, names: &Vocabulary) -> Option<&String> {
    let mut nodes = choice.nodes_mut();
    let node = *nodes.next()?;
    names.roles.get(usize::from(node)).filter(|_| nodes.next().is_none())
}

impl Need {
    /// The need that a choice meets, if it is a fault or has a name.
    pub fn of(choice: Choice, names: &Vocabulary) -> Option<Self> {
        let word = choice.word().to_owned();
        if choice.role() == Role::Fault {
            return Some(match role_of(choice, names) {
                Some(role) => Self::FaultOfRole { word, role: role.clone() },
                None => Self::Fault(word),
            });
        }
        Some(Self::Step { word, name: name_of(choice, names)?.to_owned() })
    }

    /// The needs of the faults among these choices, and of those in which they end.
    pub fn of_faults(choices: &[Choice], names: &Vocabulary) -> BTreeSet<Self> {
        let all = choices.iter().flat_map(|choice| [Some(*choice), choice.ending()]).flatten();
        all.filter(|choice| choice.role() == Role::Fault).filter_map(|it| Self::of(it, names)).collect()
    }

    pub(super) fn is_fault(&self) -> bool {
        matches!(self, Self::Fault(_) | Self::FaultOfRole { .. })
    }

    /// The same need, at a server of any role.
    pub(super) fn without_role(&self) -> Self {
        match self {
            Self::FaultOfRole { word, .. } => Self::Fault(word.clone()),
            other => other.clone(),
        }
    }

    /// The harsh disks that a contract has.
    pub(super) fn of_contract(contract: Contract) -> impl Iterator<Item = Self> {
        let words = HARSH_DISKS.iter().filter(move |(word, _)| contract.overridden(word) == Ok(contract));
        words.map(|(word, _)| Self::Contract((*word).to_owned()))
    }

    /// Whether a target with these names has what it names.
    pub fn exists_in(&self, target: &Target, names: &Vocabulary) -> bool {
        match self {
            Self::Fault(_) | Self::Reorder | Self::Contract(_) => true,
            Self::FaultOfRole { role, .. } => names.roles.contains(role),
            Self::Setting { name, .. } => Setting::find(&target.settings, name).is_some(),
            Self::Step { word, name } if word == ChoiceKind::Deliver.word() => {
                names.open_kinds || names.kinds.contains(&&**name)
            }
            Self::Step { word, name } if word == ChoiceKind::Timer.word() => names.timers.contains(&&**name),
            Self::Step { word, name } if word == ChoiceKind::Local.word() => names.locals.contains(&&**name),
            Self::Step { name, .. } => names.operations.iter().any(|operation| operation.name == name),
        }
    }

    pub(super) fn is_met_by(&self, choice: Choice, names: &Vocabulary) -> bool {
        let is_fault = |word| choice.word() == word || choice.ending().is_some_and(|it| it.word() == word);
        match self {
            Self::Fault(word) => is_fault(word),
            Self::FaultOfRole { word, role } => is_fault(word) && role_of(choice, names) == Some(role),
            Self::Step { word, name } => choice.word() == word && name_of(choice, names) == Some(name),
            Self::Reorder | Self::Contract(_) | Self::Setting { .. } => false,
        }
    }

    /// Whether the liveness phase at the end of these choices may take such a step without listing it.
    pub(super) fn may_be_unlisted(&self, choices: &[Choice]) -> bool {
        matches!(choices.last(), Some(Choice::Recover { .. })) && self.is_protocol_step()
    }

    /// Whether it is a delivery, a timer or a local step.
    pub fn is_protocol_step(&self) -> bool {
        matches!(self, Self::Step { word, .. } if word != ChoiceKind::Request.word())
    }

    /// Whether an execution has it. The execution may still fail without it.
    pub(super) fn is_in(
        &self,
        target: &Target,
        setup: &Setup,
        names: &Vocabulary,
        choices: &[Choice],
    ) -> bool {
        match self {
            Self::Reorder => setup.contract.order == LinkOrder::Reorder,
            Self::Contract(_) => Self::of_contract(setup.contract).any(|own| own == *self),
            Self::Setting { name, value } => Setting::find(&target.settings, name).is_some_and(|setting| {
                let own = setup.settings.word(setting.name);
                value.as_ref().map_or(own != setting.default_value(), |value| own == value)
            }),
            Self::Fault(_) | Self::FaultOfRole { .. } | Self::Step { .. } => {
                self.may_be_unlisted(choices) || choices.iter().any(|choice| self.is_met_by(*choice, names))
            }
        }
    }

    /// The setup in which nothing has this need, if it is a matter of the setup and there is such a one.
    pub(super) fn setup_without(&self, target: &Target, setup: &Setup) -> Option<Setup> {
        let under = |contract| Setup { lenses: Vec::new(), contract, ..setup.clone() };
        match self {
            Self::Reorder => Some(under(Contract { order: LinkOrder::Fifo, ..setup.contract })),
            Self::Contract(word) => {
                let (_, mild) = HARSH_DISKS.iter().find(|(harsh, _)| harsh == word)?;
                setup.contract.overridden(mild).ok().map(under)
            }
            Self::Setting { name, .. } => {
                setup_with(target, setup, name, &Setting::find(&target.settings, name)?.default_value())
            }
            Self::Fault(_) | Self::FaultOfRole { .. } | Self::Step { .. } => None,
        }
    }
}

/// The setup of an experiment with another value of one setting.
pub(super) fn setup_with(target: &Target, setup: &Setup, name: &str, value: &str) -> Option<Setup> {
    let settings = settings_with(target, &setup.settings, [(name, value)]).ok()?;
    Some(Setup { lenses: Vec::new(), settings, contract: setup.contract })
}

impl fmt::Display for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Fault(word) => f.write_str(word),
            Self::FaultOfRole { word, role } => write!(f, "{word} {OF} {role}"),
            Self::Reorder => f.write_str(REORDER),
            Self::Contract(word) => write!(f, "{CONTRACT} {word}"),
            Self::Step { word, name } => write!(f, "{word} {name}"),
            Self::Setting { name, value: None } => write!(f, "{SET} {name}"),
            Self::Setting { name, value: Some(value) } => write!(f, "{SET} {name}={value}"),
        }
    }
}

impl FromStr for Need {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let rest = rest.trim();
        let is_step = NAMED.iter().any(|kind| kind.word() == word);
        let is_fault = Choice::fault_words().any(|fault| fault == word);
        match word {
            REORDER if rest.is_empty() => Ok(Self::Reorder),
            CONTRACT if HARSH_DISKS.iter().any(|(harsh, _)| *harsh == rest) => {
                Ok(Self::Contract(rest.to_owned()))
            }
            CONTRACT => Err(format!(
                "`{text}` is no need; after `{CONTRACT}`, write one of {}",
                HARSH_DISKS.map(|(harsh, _)| harsh).join(", ")
            )),
            SET if !rest.is_empty() => Ok(match rest.split_once('=') {
                Some((name, value)) => {
                    Self::Setting { name: name.trim().to_owned(), value: Some(value.trim().to_owned()) }
                }
                None => Self::Setting { name: rest.to_owned(), value: None },
            }),
            _ if is_step && !rest.is_empty() => {
                Ok(Self::Step { word: word.to_owned(), name: rest.to_owned() })
            }
            _ if is_fault && rest.is_empty() => Ok(Self::Fault(word.to_owned())),
            _ if is_fault && let Some((OF, role)) = rest.split_once(char::is_whitespace) => {
                Ok(Self::FaultOfRole { word: word.to_owned(), role: role.trim().to_owned() })
            }
            _ => Err(format!(
                "`{text}` is no need; write `deliver KIND`, `timer NAME`, `local NAME`, `request OPERATION`, \
                 `set NAME=VALUE`, `{CONTRACT} WORD`, `{REORDER}`, `FAULT {OF} ROLE`, or one of {}",
                Choice::fault_words().collect::<Vec<_>>().join(", ")
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Choice, Contract, HARSH_DISKS, Need};

    #[test]
    fn each_harsh_disk_of_each_preset_can_be_taken_back() {
        let presets = Contract::words().filter_map(|(word, _)| Contract::default().overridden(word).ok());
        let mut tested = std::collections::BTreeSet::new();
        for contract in presets {
            for (harsh, mild) in HARSH_DISKS {
                let has =
                    |contract| Need::of_contract(contract).any(|it| it == Need::Contract(harsh.to_owned()));
                if has(contract) {
                    assert_eq!(contract.overridden(mild).map(has), Ok(false), "{contract}");
                    tested.insert(harsh);
                }
            }
        }
        assert_eq!(tested.len(), HARSH_DISKS.len());
    }

    #[test]
    fn a_need_is_read_as_it_is_written() {
        let others = [
            "reorder",
            "kill of worker",
            "contract lies=yes",
            "deliver VoteNo",
            "request add server",
            "set nodes",
            "set flags=-a=1 -b",
        ];
        for text in Choice::fault_words().chain(others) {
            assert_eq!(text.parse::<Need>().map(|need| need.to_string()).as_deref(), Ok(text));
        }
        assert_eq!(" set  nodes = 5 ".parse::<Need>(), "set nodes=5".parse());
        for text in [
            "",
            "deliver",
            "set",
            "crash n1",
            "kill of",
            "restart",
            "reorder all",
            "chrash",
            "contract",
            "contract fifo",
        ] {
            assert!(text.parse::<Need>().is_err(), "{text}");
        }
    }
}
