//! Other Unix systems have no `/proc` that shows when a process is idle. Guessing from a quiet pipe would
//! blame slow nodes for missing replies, so targets refuse to open there.

use misrule_world::SetupError;
use rustix::process::Pid;

/// Always an error.
pub(crate) fn check() -> Result<(), SetupError> {
    let text = "nodes that are processes need Linux: misrule reads /proc to tell when a step is over. \
                Run it in a Linux container or virtual machine";
    Err(SetupError(text.to_owned()))
}

/// Does nothing: a process cannot limit another one here.
pub(crate) fn limit_data(_process: Pid, _bytes: u64) {}

/// Always true, the cautious answer.
pub(crate) fn has_timeout(_call: &str) -> bool {
    true
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_target_says_that_it_needs_linux() {
        let targets = crate::targets();
        assert!(!targets.is_empty());
        for target in targets {
            let setup = target.setup(&[("node", "cat")], "", &[]).unwrap();
            let error = target.open(&setup).err().unwrap().to_string();
            assert!(error.contains("need Linux"), "{}: {error}", target.name);
        }
    }
}
