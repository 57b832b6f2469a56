use super::detect::{Found, detect};
use std::fs;

/// What is detected for the crate at `package` among these files.
fn among(package: &str, files: &[(&str, &str)]) -> Found {
    let root = std::env::temp_dir().join(format!("misrule-origin-{}", std::process::id()));
    for (path, text) in files {
        let path = root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    let mut found = detect(&root.join(package));
    found.place = found.place.replace(root.to_str().unwrap(), "");
    fs::remove_dir_all(root).unwrap();
    found
}

/// The files are as cargo 1.95 writes them. `.ci/install` runs the real thing.
#[test]
fn packages_checkouts_and_clones_are_told_apart() {
    let found =
        |origin, place: &str, commit: &str| Found { origin, place: place.into(), commit: commit.into() };
    let original = ("p/Cargo.toml.orig", "");
    assert_eq!(among("p", &[original]), found("package", "", ""));
    for (dirty, commit) in [("", "abc"), (",\n    \"dirty\": true", "abc-dirty")] {
        let info =
            format!("{{\n  \"git\": {{\n    \"sha1\": \"abc\"{dirty}\n  }},\n  \"path_in_vcs\": \"x\"\n}}");
        assert_eq!(among("p", &[original, ("p/.cargo_vcs_info.json", &info)]), found("package", "", commit));
    }

    let url = "https://example.com/misrule";
    for (fetched, place) in [
        (format!("abc\t\t{url}\n"), url),
        (format!("abc\tnot-for-merge\tbranch 'main' of {url}\nabc\t\t{url}\n"), url),
        (String::new(), ""),
    ] {
        let files = [
            ("git/db/m-1/FETCH_HEAD", fetched.as_str()),
            ("git/checkouts/m-1/a/.cargo-ok", ""),
            ("git/checkouts/m-1/a/.git/HEAD", "ref: refs/heads/master\n"),
            ("git/checkouts/m-1/a/.git/refs/heads/master", "abc\n"),
            ("git/checkouts/m-1/a/fuzzer/cli/Cargo.toml", ""),
        ];
        assert_eq!(among("git/checkouts/m-1/a/fuzzer/run/host", &files), found("git", place, "abc"));
    }

    assert_eq!(among("c/fuzzer/run/host", &[("c/fuzzer/cli/Cargo.toml", "")]), found("clone", "/c", ""));
    assert_eq!(among("c/vendor/misrule-host", &[("c/Cargo.toml", "")]), Found::default());
}

#[test]
fn the_version_of_libafl_is_the_pinned_one() {
    let pinned = format!("libafl = {{ version = \"={}\"", misrule_search::LIBAFL_VERSION);
    let manifest = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../Cargo.toml")).unwrap();
    assert!(manifest.contains(&pinned));
}
