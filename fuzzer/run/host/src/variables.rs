//! Keeps the values of `--set env.KEY=VALUE` out of all files and output, since they may be secrets.
//!
//! The process starts itself again with `{env:MISRULE_ENV_KEY}` in place of each value, and with the value in
//! that variable. So no command ever has the value among its settings, and all workers inherit it. No shell
//! has such a variable by chance, so a replay never takes another value unnoticed.

use crate::exit::UNWRITTEN;
use crate::numbers;
use misrule_world::programs::{TYPED_PREFIX, VARIABLE_START};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

/// Is set for a misrule that another has started. Its `--set` also has the values of `misrule.toml`, which
/// are the project's own.
pub(crate) const CHILD: &str = "MISRULE_CHILD";

/// Whether the variable is known to hold no secret.
fn is_harmless(name: &str) -> bool {
    ["HOME", "LANG", "PATH", "TMPDIR", "TZ", "USER"].contains(&name)
}

/// The values of the command line, by the names that stand for them.
#[derive(Default)]
struct Values(BTreeMap<String, String>);

impl Values {
    fn take_from(&mut self, arguments: &mut [OsString]) {
        let mut follows_flag = false;
        for argument in arguments.iter_mut().take_while(|argument| *argument != "--") {
            let text = argument.to_str().unwrap_or_default().to_owned();
            let flag = if follows_flag { "" } else { "--set=" };
            follows_flag = text == "--set";
            let Some(Ok((name, value))) = text.strip_prefix(flag).map(numbers::setting) else { continue };
            let mut value = Value::from(value);
            if self.take(&name, &mut value) {
                let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                *argument = format!("{flag}{name}={value}").into();
            }
        }
    }

    /// Puts names in place of the values in the setting at `path`. Returns whether it had any.
    fn take(&mut self, path: &str, setting: &mut Value) -> bool {
        match (&path.split('.').collect::<Vec<_>>()[..], &mut *setting) {
            (["env", key] | ["roles", _, "env", key], Value::String(value)) => {
                let is_taken = !value.is_empty() && !value.contains(VARIABLE_START) && !is_harmless(key);
                if is_taken {
                    *value = format!("{VARIABLE_START}{}}}", self.name_for(path, value));
                }
                is_taken
            }
            (["env" | "roles"] | ["roles", _] | ["roles", _, "env"], table) => {
                let parsed = table.as_str().and_then(|text| serde_json::from_str(text).ok());
                let mut entries: Map<_, _> =
                    parsed.or_else(|| table.as_object().cloned()).unwrap_or_default();
                let mut has_any = false;
                for (key, entry) in &mut entries {
                    has_any |= self.take(&format!("{path}.{key}"), entry);
                }
                if has_any {
                    *table = entries.into();
                }
                has_any
            }
            _ => false,
        }
    }

    /// The name follows from the path, so that a later command that sets one role's value leaves the others.
    /// It ends in a number if another value has that name already.
    fn name_for(&mut self, path: &str, value: &str) -> String {
        let role_and_key = path.split('.').skip(1).step_by(2).collect::<Vec<_>>().join("_");
        let key = TYPED_PREFIX.to_owned() + &role_and_key.replace('-', "_");
        let mut name = key.clone();
        let mut number = 1;
        while self.0.entry(name.clone()).or_insert_with(|| value.to_owned()) != value {
            number += 1;
            name = format!("{key}_{number}");
        }
        name
    }
}

/// The typed values that these settings name.
pub fn typed_in(settings: &[(String, String)]) -> BTreeMap<String, OsString> {
    let is_named = |name: &str| {
        let reference = format!("{VARIABLE_START}{name}}}");
        name.starts_with(TYPED_PREFIX) && settings.iter().any(|(_, text)| text.contains(&reference))
    };
    let all = env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value)));
    all.filter(|(name, _)| is_named(name)).collect()
}

/// Starts this program again if its command line has such values. It returns only if there are none, or with
/// the exit code for an error that it has printed.
pub fn restart_without_values() -> Option<ExitCode> {
    let mut arguments: Vec<OsString> = env::args_os().collect();
    let mut values = Values::default();
    values.take_from(&mut arguments);
    // `compare` stores nothing, and its first trace may need another value of the same variable.
    let compares = arguments.get(1).is_some_and(|command| command == "compare");
    if values.0.is_empty() || compares || env::var_os(CHILD).is_some() {
        return None;
    }
    let restart =
        |program| Command::new(program).arg0(&arguments[0]).args(&arguments[1..]).envs(&values.0).exec();
    let error = env::current_exe().map_or_else(|error| error, restart);
    _ = writeln!(io::stderr(), "error: cannot pass on the values of `--set env`: {error}");
    Some(UNWRITTEN.into())
}

#[cfg(test)]
mod tests {
    use super::Values;
    use std::ffi::{OsStr, OsString};

    #[test]
    fn each_way_to_type_a_value_leaves_only_a_name() {
        for (typed, left, names) in [
            ("--set env.A=x=y --set=env.B=z", "--set env.A={A} --set=env.B={B}", "A=x=y B=z"),
            (r#"--set env={"A":"x"}"#, r#"--set env={"A":"{A}"}"#, "A=x"),
            (r#"--set roles={"r":{"env":{"A":"x"}}}"#, r#"--set roles={"r":{"env":{"A":"{r_A}"}}}"#, "r_A=x"),
            (r#"--set roles.r-s.env={"A":"x"}"#, r#"--set roles.r-s.env={"A":"{r_s_A}"}"#, "r_s_A=x"),
            (
                "--set roles.r.env.A=x --set env.r_A=y --set env.A=x",
                "--set roles.r.env.A={r_A} --set env.r_A={r_A_2} --set env.A={A}",
                "A=x r_A=x r_A_2=y",
            ),
            ("--set env.A={env:B} --set env.HOME=/node --set env.E= --set node=env.A=x env.A=x", "", ""),
            ("--set env=nonsense -- --set env.A=x", "", ""),
        ] {
            let mut arguments: Vec<OsString> = typed.split(' ').map(OsString::from).collect();
            let mut values = Values::default();
            values.take_from(&mut arguments);
            let line = arguments.join(OsStr::new(" ")).into_string().unwrap();
            assert_eq!(line.replace("env:MISRULE_ENV_", ""), if left.is_empty() { typed } else { left });
            let taken: Vec<_> = values.0.iter().map(|(name, value)| format!("{name}={value}")).collect();
            assert_eq!(taken.join(" ").replace("MISRULE_ENV_", ""), names);
        }
    }
}
