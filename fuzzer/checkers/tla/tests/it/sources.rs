//! Finding and decoding the files of a specification.

use crate::support::{files, gather, module, shared};
use misrule_tla::{Error, ErrorKind, Sources};

fn names(sources: &Sources) -> String {
    let names =
        sources.files().iter().map(|file| format!("{}{}", file.name, if file.built_in { "*" } else { "" }));
    names.collect::<Vec<_>>().join(" ").replace(".tla", "")
}

fn alone(root: &[u8], config: &[u8]) -> Result<Sources, Error> {
    Sources::gather(("specs/M.tla", root), ("M.cfg", config), |_| Ok(None))
}

#[test]
fn modules_load_in_sanys_order() {
    let root =
        "EXTENDS B, TLC\nx == LET I == INSTANCE C IN 1\n---- MODULE In ----\nEXTENDS D\n====\nINSTANCE In";
    let modules = [("A", root), ("B", "EXTENDS Naturals"), ("C", "EXTENDS B"), ("D", ""), ("Unused", "?")];
    assert_eq!(names(&gather(&modules, "").unwrap()), "A A.cfg B TLC* D Naturals* C");
}

/// TLC prints the set of these strings in this order.
#[test]
fn identifiers_sort_before_strings() {
    let root =
        r#"EXTENDS B, TLC ASSUME PrintT({"zq", "yq", "xq", "later", "inB", "idB", "b", "a"}) later == 1"#;
    let sources = gather(&[("A", root), ("B", r#"EXTENDS Naturals idB == {"inB", "xq"}"#)], "").unwrap();
    let mut words = sources.words(&sources.parse().unwrap().0);
    words.retain(|word| root.contains(&format!("{word:?}")));
    assert_eq!(words, ["later", "idB", "a", "b", "inB", "xq", "zq", "yq"]);
}

#[test]
fn a_file_replaces_only_a_community_module() {
    let modules = [("A", "EXTENDS Naturals, Folds"), ("Naturals", "?"), ("Folds", "")];
    assert_eq!(names(&gather(&modules, "").unwrap()), "A A.cfg Naturals* Folds");
}

#[test]
fn further_modules_stand_in_for_missing_files() {
    let root = "EXTENDS B, C\n====\n---- MODULE B ----\nEXTENDS Naturals\n====\n\
        ---- MODULE C ----\nEXTENDS Gone\n====\n\
                ---- MODULE Old ----\n?";
    let sources = gather(&[("A", root), ("C", "")], "").unwrap();
    assert_eq!(names(&sources), "A A.cfg C Naturals*");
    let (trees, _) = sources.parse().unwrap();
    assert_eq!(trees[0].modules.iter().map(|module| &module.name.text).collect::<Vec<_>>(), ["A", "B"]);
    let broken = gather(&[("A", &root.replace("B, C", "Old"))], "").unwrap_err();
    assert_eq!((broken.kind, broken.place.line), (ErrorKind::Syntax, 11));
}

#[test]
fn an_error_names_the_reference() {
    let error = |modules: &[(&str, &str)]| gather(modules, "").unwrap_err().to_string();
    assert_eq!(
        error(&[("A", "EXTENDS B"), ("B", "\nINSTANCE Gone")]),
        "B.tla:3:10: the module `Gone` is not built in, and there is no Gone.tla beside A.tla"
    );
    assert_eq!(
        error(&[("A", "EXTENDS B"), ("B", "INSTANCE C"), ("C", "EXTENDS TLC, B")]),
        "C.tla:2:14: the module `B` needs itself: B -> C -> B"
    );
    assert_eq!(error(&[("A", "EXTENDS A")]), "A.tla:2:9: the module `A` needs itself: A -> A");
    assert_eq!(
        alone(module("Other", "").as_bytes(), b"").unwrap_err().to_string(),
        "M.tla:1:13: the module `Other` must be in a file named Other.tla"
    );
    assert!(alone(b"", b"").unwrap_err().to_string().starts_with("M.tla:1:1: no module starts in this file"));
    let root = module("M", "EXTENDS B");
    let denied =
        Sources::gather(("M.tla", root.as_bytes()), ("M.cfg", b""), |_| Err("permission denied".to_owned()));
    assert_eq!(denied.unwrap_err().to_string(), "M.tla:2:9: cannot read B.tla: permission denied");
}

#[test]
fn size_is_bounded() {
    let large = alone(module("M", "").as_bytes(), &vec![b' '; 4 << 20]).unwrap_err();
    assert_eq!(large.to_string(), "M.cfg:1:1: with this file the specification has more than 4 MiB");
    let link = |name: &str| {
        let next = name[1..].parse().map_or(0, |number: u32| number + 1);
        module(name, &format!("EXTENDS M{next}")).into_bytes()
    };
    let endless = Sources::gather(("M.tla", &link("M")), ("M.cfg", b""), |file| {
        Ok(file.strip_suffix(".tla").map(link))
    });
    assert_eq!(endless.unwrap_err().message, "the specification has more than 256 modules");
}

#[test]
fn line_ends_do_not_count() {
    let ways: [fn(&str) -> Vec<u8>; 3] = [
        |text| text.replace('\n', "\r\n").into_bytes(),
        |text| text.replace('\n', "\r").into_bytes(),
        |text| text.trim_end().into(),
    ];
    let (root, config) = (module("M", "\\* Gödel\nx == /\\ \"é\"\n     /\\ 2"), "\\* ü\nINIT x\n");
    let plain = alone(root.as_bytes(), config.as_bytes()).unwrap();
    for save in ways {
        let saved = alone(&save(&root), &save(config)).unwrap();
        assert_eq!((saved.digest(), saved.parse()), (plain.digest(), plain.parse()));
        let error = alone(&save(&root.replace('2', "\"é\" ?")), b"").unwrap_err();
        assert_eq!(error.place.to_string(), "M.tla:4:13");
    }
    assert_ne!(alone(root.replace('2', "3").as_bytes(), config.as_bytes()).unwrap().digest(), plain.digest());
    assert_ne!(alone(root.as_bytes(), b"").unwrap().digest(), plain.digest());
}

#[test]
#[ignore = "needs ../shared"]
fn the_shared_examples_parse() {
    let directory = shared("examples");
    let configs = files(&directory, "cfg");
    assert!(configs.len() >= 18);
    for path in configs {
        let root = path.with_extension("tla");
        let read = |path| std::fs::read(path).unwrap();
        let beside = |name: &str| Ok(std::fs::read(path.with_file_name(name)).ok());
        let sources =
            Sources::gather((root.to_str().unwrap(), &read(&root)), ("M.cfg", &read(&path)), beside);
        assert_eq!(sources.map(drop), Ok(()), "{}", path.display());
    }
}
