use super::{amount, count, length, memory, patience, seed, setting, some_count, some_time, steps, time};
use misrule_report::terminal::grouped;
use misrule_world::Rng;
use std::time::Duration;

#[test]
fn counts_are_read_as_people_write_them() {
    for (number, texts) in [
        (0, &["0", "0k"][..]),
        (2_500, &["25E2", "2.5k", "2.5 K", "2,500"]),
        (1_500_000, &["1,500,000", "1.5M", "1.5m", "1.50 M", "1.5e6", "1.5E+6", "1500k"]),
        (1_920_000_000, &["1.92 G"]),
        (u64::MAX, &["18446744073709551615"]),
    ] {
        for text in texts {
            assert_eq!(count(text), Ok(number), "{text}");
        }
    }
    for (says, texts) in [
        (
            "is not a count",
            &["", "e6", "1e", "M", "1.5", "1.2345k", "-1", "1Mi", "1é", "1e-3", "1.000.000"][..],
        ),
        ("is not a count", &["1,5M", "1,00", "1000,000", "0,500", "1 5", "1.5,000M", "1,", "5min"]),
        ("is not a count", &["1.000", "25.500", "1,500k", "1 500", "1'500"]),
        ("is too large", &["1e30", "99999999999G", "18446744073709551616"]),
    ] {
        for text in texts {
            assert!(count(text).is_err_and(|error| error.contains(says)), "{text}: {:?}", count(text));
        }
    }
    assert_eq!((steps("30k"), amount::<u16>("1k")), (Ok(30_000), Ok(1_000)));
    assert!(steps("0").is_err() && steps("5G").is_err() && amount::<u8>("1k").is_err());
    assert!(some_count("0").is_err() && length("1M").is_ok() && length("1000001").is_err());
}

#[test]
fn seeds_are_numbers_or_commits() {
    let commit = "0123456789abcdef0123456789ABCDEF01234567";
    assert_eq!((seed("7"), seed("1000"), seed("0xFF")), (Ok(7), Ok(1_000), Ok(255)));
    assert_eq!(seed(commit), Ok(0x0123_4567_89ab_cdef));
    assert_eq!(seed(&format!("{commit}{}", &commit[..24])), seed(commit));
    assert!(seed("0123456789abcdef").is_err() && seed("x").is_err() && seed("").is_err());
}

#[test]
fn times_are_read_as_people_write_them() {
    for (milliseconds, texts) in [
        (500, &["500ms", "500 MS", "0.5s", "0.5"][..]),
        (1_500, &["1500 ms"]),
        (30_000, &["30", "30s", "30 s", "30S", "30 seconds"]),
        (245_000, &["4 min 5 s", "4M5S"]),
        (5_400_000, &["1h30m", "1H30M", "1.5h", "90m", "90 Minutes", "1 h 30 min", "5400"]),
        (604_800_000, &["7d", "7D", "7 days", "1w", "6.5d12h"]),
    ] {
        for text in texts {
            assert_eq!(time(text), Ok(Duration::from_millis(milliseconds)), "{text}");
        }
    }
    for (says, texts) in [
        ("is not a time", &["", "s", "1é", "1h30", "1,5h", "-1s", "1:30", "20 parsecs"][..]),
        ("minutes or months", &["5M", "5 M"]),
        ("is not a time", &["1,500h", "1,500"]),
        ("whole number of milliseconds", &["500us", "1.5ms"]),
        ("too many digits", &["18446744073709551615s 1000ms"]),
        ("too long", &["999999999999999999s"]),
    ] {
        for text in texts {
            assert!(time(text).is_err_and(|error| error.contains(says)), "{text}: {:?}", time(text));
        }
    }
    assert!(some_time("0ms").is_err() && patience("499ms").is_err() && patience("0.5s").is_ok());
}

#[test]
fn sizes_are_binary_and_a_bare_number_is_mib() {
    for (mib, texts) in [
        (64, &["64", "64M", "64MB", "65536k"][..]),
        (1_536, &["1.5G", "1.5 GiB", "1536MiB", "1536 MiB"]),
        (4_096, &["4G", "4g", "4GB", "4Gi", "4096", "4294967296B"]),
        (1 << 24, &["16T"]),
    ] {
        for text in texts {
            assert_eq!(memory(text), Ok(mib), "{text}");
        }
    }
    for text in
        ["", "G", "4", "63", "17T", "4294967296", "1,5G", "1,500G", "4 0G", "-4G", "184467440737095516159"]
    {
        assert!(memory(text).is_err(), "{text}");
    }
}

#[test]
fn settings_have_a_key() {
    assert_eq!(setting("a=b=c"), Ok(("a".to_owned(), "b=c".to_owned())));
    assert_eq!(setting("a = b c"), setting("a=b c"));
    assert!(setting("=b").is_err() && setting("a").is_err());
}

#[test]
fn printed_values_read_back() {
    let mut rng = Rng::new(1);
    for _ in 0..2_000 {
        let number = misrule_world::mix(rng.below(u32::MAX).into()) >> rng.below(64);
        assert_eq!((count(&grouped(number)), seed(&number.to_string())), (Ok(number), Ok(number)));
        let duration = Duration::from_millis(number);
        assert_eq!(time(&format!("{}ms", duration.as_millis())), Ok(duration));
    }
}

#[test]
fn random_text_is_read_or_named_in_the_error() {
    let parts =
        ["0", "1", "500", "18446744073709551615", ".", ",", " ", "_", "e", "M", "ms", "y", "é", "+", "0x"];
    let mut rng = Rng::new(2);
    for _ in 0..20_000 {
        let text: String =
            (0..=rng.below(6)).map(|_| parts[rng.below(parts.len() as u32) as usize]).collect();
        let errors = [count(&text).err(), seed(&text).err(), time(&text).err(), memory(&text).err()];
        assert!(errors.iter().flatten().all(|error| error.contains(&text)), "{text}: {errors:?}");
    }
}
