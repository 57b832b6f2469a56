//! The built-in modules. TLC accepts the assumptions in `tests/library` too, with the community modules;
//! `OfApalache` follows the documentation of its modules.

use crate::support::{files, gather};
use misrule_tla::{Error, ErrorKind, Sources, Spec};
use std::path::{Path, PathBuf};

fn modules_in(directory: &str) -> Vec<PathBuf> {
    files(&Path::new(env!("CARGO_MANIFEST_DIR")).join(directory), "tla")
}

fn load(body: &str) -> Result<(), Error> {
    Spec::load(&gather(&[("M", body)], "")?).map(drop)
}

#[test]
fn every_module_is_built_in_and_loads() {
    let paths = modules_in("src/library");
    assert!(paths.len() > 30);
    for path in paths {
        let name = path.file_stem().unwrap().to_str().unwrap();
        assert_eq!(load(&format!("EXTENDS {name}")), Ok(()), "{name}");
    }
}

#[test]
fn operators_give_the_results_of_tlc() {
    let paths = modules_in("tests/library");
    assert!(!paths.is_empty());
    let errors = paths.iter().filter_map(|path| {
        let root = (path.to_str().unwrap(), &*std::fs::read(path).unwrap());
        let sources = Sources::gather(root, ("M.cfg", b""), |_| Ok(None));
        sources.and_then(|sources| Spec::load(&sources)).err().map(|error| error.to_string())
    });
    assert_eq!(errors.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn a_module_exports_no_more_than_tlcs() {
    for (module, hidden) in
        [("Sequences", "Nat"), ("Bags", "Int"), ("Functions", "Cardinality({})"), ("Misrule", "Nat")]
    {
        let error = load(&format!("EXTENDS {module}\nx == {hidden}")).unwrap_err();
        assert_eq!((error.kind, error.place.line), (ErrorKind::Name, 3), "{module}");
    }
    assert_eq!(load("EXTENDS SequencesExt\nFirst == 1\nFrom == 2\nASSUME Last(<<First, From>>) = 2"), Ok(()));
}

#[test]
fn operators_fail_outside_their_domain() {
    for (call, kind) in [
        ("RandomElement({1})", ErrorKind::Unsupported),
        ("Last(<<>>)", ErrorKind::Evaluation),
        ("ChooseUnique({1, 2}, LAMBDA n : TRUE)", ErrorKind::Evaluation),
        ("SelectInSubSeq(<<1>>, 1, 2, LAMBDA n : TRUE)", ErrorKind::Evaluation),
    ] {
        let error = load(&format!("EXTENDS SequencesExt\nASSUME 1 = {call}")).unwrap_err();
        assert_eq!((error.kind, error.place.to_string().as_str()), (kind, "M.tla:3:12"), "{error}");
    }
}
