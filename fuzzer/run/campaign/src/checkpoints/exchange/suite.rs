//! What every exchange does.

use super::{Exchange, Put};
use std::collections::BTreeSet;
use tempfile::TempDir;

/// A temporary folder, in memory where that is possible: there a flush costs nothing.
pub(super) fn scratch() -> TempDir {
    TempDir::new_in("/dev/shm").or_else(|_| TempDir::new()).unwrap()
}

fn names(names: &[&str]) -> BTreeSet<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

/// Asserts what an empty exchange does, and leaves it without groups.
pub(super) fn behaves(exchange: &mut dyn Exchange) {
    keeps_what_was_put_first(exchange);
    removes_groups(exchange);
    refuses_names_that_are_paths(exchange);
    assert_eq!(exchange.claim("3-1", "computing"), Ok(true));
    assert_eq!(exchange.claim("3-1", "still computing"), Ok(true), "it has it already");
}

fn keeps_what_was_put_first(exchange: &mut dyn Exchange) {
    assert_eq!(exchange.names("results-1"), Ok(names(&[])));
    assert_eq!(exchange.get("results-1", "0"), Ok(None));
    let large: Vec<u8> = (0..3_000_000_u32).map(|at| (at.wrapping_mul(at) >> 7) as u8).collect();
    let values: [(&str, &[u8]); 3] = [("0", b"\r\n\0\xff"), ("empty", b""), ("large_1", &large)];
    for (name, value) in values {
        assert_eq!(exchange.put("results-1", name, value), Ok(Put::First), "{name}");
        assert_eq!(exchange.put("results-1", name, value), Ok(Put::Same), "{name}");
        assert_eq!(exchange.put("results-1", name, b"another"), Ok(Put::Different), "{name}");
        assert!(exchange.get("results-1", name).unwrap().unwrap() == value, "{name}");
    }
    assert_eq!(exchange.names("results-1"), Ok(names(&["0", "empty", "large_1"])));
}

fn removes_groups(exchange: &mut dyn Exchange) {
    assert_eq!(exchange.put("results-10", "0", b"stays"), Ok(Put::First));
    assert_eq!(exchange.remove("results-1"), Ok(()));
    assert_eq!(exchange.remove("results-1"), Ok(()), "there is none any more");
    assert_eq!(exchange.names("results-1"), Ok(names(&[])));
    assert_eq!(exchange.get("results-1", "0"), Ok(None));
    assert_eq!(exchange.get("results-10", "0"), Ok(Some(b"stays".to_vec())));
    assert_eq!(exchange.put("results-1", "0", b"again"), Ok(Put::First));
    assert_eq!(exchange.remove("results-1"), Ok(()));
    assert_eq!(exchange.remove("results-10"), Ok(()));
}

fn refuses_names_that_are_paths(exchange: &mut dyn Exchange) {
    for name in ["", ".", "..", "../x", "a/b", "/x", "a:b", "a b", "a\0", "ä", "x".repeat(101).as_str()] {
        for (group, value) in [(name, "0"), ("results-1", name)] {
            let error = exchange.put(group, value, b"x").unwrap_err();
            assert!(error.text.contains(&format!("{name:?}")), "{error}");
            assert!(exchange.get(group, value).is_err(), "{name:?}");
        }
        assert!(exchange.names(name).is_err(), "{name:?}");
        assert!(exchange.remove(name).is_err(), "{name:?}");
    }
}
