//! Reads the setting `date`.

use std::time::Duration;

/// The tracer tells a timer's time of day from its uptime by their sizes, and counts nanoseconds in 64 bits.
const YEARS: std::ops::RangeInclusive<u64> = 2000..=2099;

fn days_of(month: u64, year: u64) -> u64 {
    match month {
        // Among `YEARS` and back to 1970, each fourth year is a leap year.
        2 => 28 + u64::from(year.is_multiple_of(4)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

/// The end of a day such as `2027-01-31`, counted from 1970. By then, all certificates of that day are valid.
pub(super) fn end_of_day(text: &str) -> Option<Duration> {
    let numbers = text.split('-').map(|part| part.parse().ok()).collect::<Option<Vec<u64>>>()?;
    let [year, month, day] = numbers[..] else { return None };
    if !YEARS.contains(&year) || !(1..=12).contains(&month) || !(1..=days_of(month, year)).contains(&day) {
        return None;
    }
    let months = (1970..=year).flat_map(|year| (1..=12).map(move |month| (year, month)));
    let earlier = months.take_while(|it| *it < (year, month)).map(|(year, month)| days_of(month, year));
    Some(Duration::from_hours(24 * (earlier.sum::<u64>() + day)))
}

#[cfg(test)]
mod tests {
    use super::end_of_day;

    #[test]
    fn a_day_ends_where_the_next_begins() {
        // From `date -u -d NEXT_DAY +%s`.
        for (day, end) in [("2029-12-31", 1_893_456_000), ("2000-02-29", 951_868_800)] {
            assert_eq!(end_of_day(day).map(|it| it.as_secs()), Some(end));
        }
        for wrong in ["", "2027-02-29", "2027-13-01", "27-01-01", "2027-01-01-01", "today"] {
            assert_eq!(end_of_day(wrong), None, "{wrong}");
        }
    }
}
