//! How names of lenses, strategies and settings are resolved.

use crate::resolve::{guidance, is_unfollowed, lenses, settings, stated};
use crate::toy::toy;
use misrule_files::resolve::ModelLenses::{LastResort, Preferred};
use misrule_host::exit::Error;
use misrule_world::Target;

fn of_default(target: &Target, given: Option<&str>, guidance: &str) -> Result<Vec<String>, Error> {
    lenses(target, &settings(target, &[]).unwrap(), given, guidance, Preferred)
}

#[test]
fn what_no_model_follows_has_lenses_at_the_implementation() {
    let all = &["pairs@model", "delivery@model", "pairs@impl", "delivery@impl"];
    let mut target = toy().modelled(|settings| settings.integer("bound") == 4);
    target.lenses = all.to_vec();
    for (bound, unfollowed) in [("4", false), ("7", true)] {
        let settings = settings(&target, &[("bound".to_owned(), bound.to_owned())]).unwrap();
        let get = |given| lenses(&target, &settings, given, "frontier", Preferred).unwrap();
        let at = if unfollowed { "impl" } else { "model" };
        assert_eq!(is_unfollowed(&target, &settings), unfollowed);
        assert_eq!(get(None)[..2], [format!("delivery@{at}"), "shape".to_owned()]);
        let unjudged = lenses(&target, &settings, None, "frontier", LastResort).unwrap();
        assert_eq!(unjudged[..2], ["delivery@impl", "shape"]);
        assert_eq!(get(Some("pairs")), [format!("pairs@{at}")]);
        assert_eq!(get(Some("pairs@model")), ["pairs@model"], "the target says why not");
    }
    let without_model = toy().modelled(|_| false);
    assert!(!is_unfollowed(&without_model, &settings(&without_model, &[]).unwrap()));
}

#[test]
fn lenses_resolve_to_full_names() {
    let mut target = toy();
    target.lenses = vec!["pairs@model", "pairs@impl", "waiting@impl"];
    let get = |target: &_, given| of_default(target, given, "frontier").unwrap();
    assert_eq!(get(&target, None), ["pairs@model", "shape", "goals"]);
    assert_eq!(of_default(&target, None, "mallory").unwrap(), ["happens-before"]);
    assert_eq!(of_default(&target, None, "modelfuzz").unwrap(), ["pairs@model"], "it has no `message`");
    assert_eq!(
        get(&target, Some("pairs,waiting,pairs@impl,pairs")),
        ["pairs@model", "waiting@impl", "pairs@impl"]
    );
    for strategy in ["random", "pct"] {
        assert!(of_default(&target, None, strategy).unwrap().is_empty());
    }
    assert!(of_default(&target, Some("none"), "frontier").is_err());
    assert_eq!(get(&target, Some("shape,pairs")), ["pairs@model", "shape"], "signals come last");
    assert_eq!(get(&target, Some("role+commit,up@impl")), ["role+commit@model", "up@impl"], "facets");
    assert!(of_default(&target, Some("role+role"), "frontier").is_err());
    let error = |given| of_default(&target, Some(given), "frontier").unwrap_err().to_string();
    assert!(error("shappe").contains("`shape`?"));
    assert!(
        error("piars").contains("unknown lens `piars` (did you mean `pairs@impl`?)")
            || error("piars").contains("known: pairs@model"),
        "{}",
        error("piars")
    );
    target.lenses = vec![];
    assert_eq!(of_default(&target, None, "frontier").unwrap()[0], "shape");
    assert_eq!(guidance(None).unwrap(), "mixed");
    assert!(guidance(Some("fronteir")).unwrap_err().to_string().contains("did you mean `frontier`?"));
}

#[test]
fn headers_name_only_what_differs() {
    let target = toy();
    let given = |value: &str| [("bound".to_owned(), value.to_owned())];
    assert!(stated(&target, &settings(&target, &given("4")).unwrap()).is_empty());
    assert_eq!(stated(&target, &settings(&target, &given("7")).unwrap()), given("7"));
    assert!(settings(&target, &given("x")).is_err());
}
