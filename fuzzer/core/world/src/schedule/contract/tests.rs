//! Tests of contracts and their words.

use super::{Contract, LinkOrder};
use crate::schedule::contract::storage::{DiskPreset, Grid, Namespace, TearMode};

#[test]
fn text_overrides_what_it_names() {
    let base = Contract { order: LinkOrder::Reorder, loss: true, ..Contract::default() };
    let fifo = base.overridden("fifo").unwrap();
    assert_eq!((fifo.order, fifo.loss, fifo.disk.preset), (LinkOrder::Fifo, false, DiskPreset::ExplicitSync));
    let more = base.overridden("+dup,ordered").unwrap();
    assert_eq!((more.order, more.loss, more.duplication), (LinkOrder::Reorder, true, true));
    assert_eq!(more.disk, DiskPreset::Ordered.fields());
}

#[test]
fn printed_contract_reads_back() {
    let presets = DiskPreset::ALL.iter().map(|(_, word)| *word);
    for text in presets.chain([
        "fifo",
        "reorder+loss+dup,immediate,capacity=7",
        "fifo+dup,ordered",
        "reorder=3+loss+dup=2",
        "fifo+dup=4096",
        "clock=within-0%",
        "reorder,clock=within-90%,delay=7,posix-min",
        "reorder=2",
        "capacity=9,down=2",
        "no-crash",
        "tcp,down=1",
        "posix-min,block=page,names=journalled,write-order=per-file,media=no-space+read-corrupt",
        "no-powersafe-overwrite,collateral=none,media=read-error,media-budget=9,block=1",
        "explicit-sync,survive=subset,tear=prefix,grid=write,sync-fail=drops,lies=yes,names=with-file",
    ]) {
        let contract = Contract::default().overridden(text).unwrap();
        assert_eq!(Contract::default().overridden(&contract.to_string()), Ok(contract), "{contract}");
    }
}

#[test]
fn words_change_single_fields() {
    let contract = Contract::default().overridden("posix-min,block=4096,names=with-file").unwrap();
    let disk = contract.disk;
    assert_eq!((disk.tear.unit, disk.tear.mode, disk.tear.grid), (4096, TearMode::AnySubset, Grid::Absolute));
    assert_eq!((disk.preset, disk.names), (DiskPreset::PosixMin, Namespace::WithFile));
    assert_eq!(contract.to_string(), "fifo,posix-min,block=4096,names=with-file,capacity=48");
}

#[test]
fn contradictions_are_told() {
    for (text, part) in [
        ("immediate,tear=any", "nothing to lose or to tear"),
        ("immediate,sync-fail=drops", "cannot fail"),
        ("explicit-sync,tear=prefix", "no part of a write does"),
        ("posix-min,collateral=block", "needs tear=garbage"),
        ("posix-min,media-budget=3", "there are none"),
        ("tcp,reorder", "the order of links is either `tcp` or `reorder`"),
        ("tcp+loss", "neither loses nor duplicates"),
        ("tcp,+dup", "neither loses nor duplicates"),
        ("ordered,posix-min", "the disk is either `ordered` or `posix-min`"),
        ("fifo,reorder", "the order of links is either `fifo` or `reorder`"),
        ("fifo,delay=3", "with `clock=free` there are none"),
        ("clock=within-5%,delay=3,clock=free", "clock is either `clock=within-5%` or `clock=free`"),
        ("reorder+loss,reorder=3", "is either `reorder+loss` or `reorder=3`"),
        ("capacity=3,capacity=4", "capacity is either `capacity=3` or `capacity=4`"),
    ] {
        let error = Contract::default().overridden(text).unwrap_err().to_string();
        assert!(error.contains("contradicts itself") && error.contains(part), "{error}");
    }
    assert!(Contract::default().overridden("posix-min,block=0").is_err());
    assert!(Contract::default().overridden("posix-min,media=sync-fails").is_err());
}

#[test]
fn distances_are_bounded_by_words() {
    let base = Contract::default().overridden("reorder=3+dup=2").unwrap();
    assert_eq!((base.reach(), base.duplicate_within), (3, 2));
    let any = base.overridden("reorder+dup").unwrap();
    assert_eq!((any.reach(), any.duplicate_within), (Contract::ANY_DISTANCE, Contract::ANY_DISTANCE));
    let fifo = base.overridden("fifo").unwrap();
    assert_eq!(
        (fifo.reach(), fifo.duplication, fifo.to_string()),
        (1, false, Contract::default().to_string())
    );
    assert_eq!(
        base.overridden("+loss").unwrap().to_string(),
        base.to_string().replace("3+dup", "3+loss+dup")
    );
    for wrong in ["reorder=1", "reorder=4097", "reorder=", "fifo=3", "fifo+dup=0", "+dup=x", "+loss=2"] {
        assert!(Contract::default().overridden(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn words_bound_how_many_nodes_are_down() {
    let one = Contract::default().overridden("down=1").unwrap();
    assert_eq!((one.down, one.overridden("no-crash").unwrap().down), (1, 0));
    assert_eq!(one.overridden("down=any"), Ok(Contract::default()));
    for wrong in ["down=0", "down=64", "down="] {
        assert!(Contract::default().overridden(wrong).is_err(), "{wrong}");
    }
}

/// The values that a listed word stands for: each alternative, and both ends of a range.
fn examples(word: &str) -> Vec<String> {
    let Some((name, values)) = word.split_once('=') else { return vec![word.to_owned()] };
    let values =
        values.replace("BYTES", "sector|page|64").replace("OUTCOME+OUTCOME", "no-space+read-corrupt");
    let values = values.replace("0..90%", "0%|within-90%").replace("..", "|");
    values.split('|').map(|value| format!("{name}={value}")).collect()
}

#[test]
fn every_word_is_explained() {
    let words: Vec<(&str, &str)> = Contract::words().collect();
    for (at, (word, about)) in words.iter().enumerate() {
        assert!(about.split(' ').count() >= 3 && !about.ends_with('.'), "{word}: {about}");
        assert!(
            words[..at].iter().all(|(other, its)| other != word && its != about),
            "{word} is listed twice"
        );
        for example in examples(word) {
            assert!(
                Contract::default().put(&example).is_some(),
                "`{word}` is listed, `{example}` is refused"
            );
        }
    }
}

#[test]
fn case_and_spaces_change_nothing() {
    let read = |text: &str| Contract::default().overridden(text).unwrap();
    let clean = read("reorder=3+loss,posix-min,block=page,clock=within-10%");
    assert_eq!(read(" Reorder = 3 + LOSS, posix-min ,\u{a0}Block=Page, clock=within-10 %"), clean);
    assert!(Contract::default().overridden("capacity=1 2").is_err());
}

#[test]
fn a_preset_resets_the_other_words_about_the_disk() {
    let base = Contract::default().overridden("posix-min,block=64,names=journalled").unwrap();
    assert_eq!(base.overridden("posix-min").unwrap().disk, DiskPreset::PosixMin.fields());
    assert_eq!(base.reset_by("fsyncgate"), ["block=64", "names=journalled"]);
    assert_eq!(base.reset_by("fsyncgate,block=sector"), ["names=journalled"]);
    assert_eq!(base.reset_by("reorder,block=sector"), [""; 0]);
}

#[test]
fn clocks_are_free_unless_a_word_says_otherwise() {
    let free = Contract::default();
    assert_eq!((free.clock.within, free.to_string().contains("clock")), (None, false));
    let bounded = free.overridden("clock=within-10%,delay=5").unwrap();
    assert_eq!((bounded.clock.within, bounded.clock.delay), (Some(10), Some(5)));
    assert!(bounded.to_string().ends_with(",capacity=48,clock=within-10%,delay=5"), "{bounded}");
    assert_eq!(bounded.overridden("clock=free"), Ok(free));
    for wrong in
        ["clock=within-91%", "clock=within-", "clock=within-5", "clock=10", "delay=0", "delay=1000001"]
    {
        assert!(Contract::default().overridden(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn bad_words_are_named_with_a_suggestion() {
    let error = Contract::default().overridden("fifo,explicit-snyc").unwrap_err().to_string();
    assert!(error.contains("`explicit-snyc` (did you mean `explicit-sync`?)"), "{error}");
    assert!(Contract::default().overridden("capacity=0").is_err());
    assert!(Contract::default().overridden("fifo+lossy").is_err());
}
