//! Counts, seeds, durations and sizes in flags and files. Errors are messages for users.

use misrule_report::terminal::grouped;
use misrule_world::STEPS_MAX;
use std::time::Duration;

/// `humantime` and `parse-size` can panic on values near `u64::MAX`. No duration or size needs more digits
/// than this.
const DIGITS_MAX: usize = 18;

/// The digits of `1,500,000`. `None` if a comma stands elsewhere: `1,5` is not 15.
fn ungrouped(text: &str) -> Option<u64> {
    text.replace(',', "").parse().ok().filter(|number| grouped(*number) == text)
}

fn digits(text: &str) -> usize {
    text.bytes().filter(u8::is_ascii_digit).count()
}

/// A count: `1500000`, `1,500,000`, `1.5e6`, `1.5M`, `2k`.
///
/// # Errors
/// The text is not a whole number from 0.
pub fn count(text: &str) -> Result<u64, String> {
    let error = || format!("`{text}` is not a count; write a whole number such as 1500000, 1.5e6 or 1.5M");
    let too_large = || format!("`{text}` is too large");
    if text.contains(',') {
        return ungrouped(text).ok_or_else(error);
    }
    let plain = text.to_ascii_lowercase();
    let (number, suffix) =
        plain.split_at(plain.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(plain.len()));
    let zeros = match suffix.trim_start() {
        "" => 0,
        "k" => 3,
        "m" => 6,
        "g" => 9,
        "t" => 12,
        _ => suffix.strip_prefix('e').and_then(|power| power.parse::<u32>().ok()).ok_or_else(error)?,
    };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    // `1.000` is a thousand in much of the world, so a fraction needs a suffix.
    if whole.is_empty() || fraction.contains('.') || suffix.is_empty() && number.contains('.') {
        return Err(error());
    }
    let fraction = fraction.trim_end_matches('0');
    let zeros = zeros.checked_sub(fraction.len() as u32).ok_or_else(error)?;
    let number: u64 = format!("{whole}{fraction}").parse().map_err(|_| too_large())?;
    10_u64.checked_pow(zeros).and_then(|factor| number.checked_mul(factor)).ok_or_else(too_large)
}

/// A count that fits into `T`, for flags such as `--workers`.
///
/// # Errors
/// The text is not a count, or is out of range.
pub fn amount<T: TryFrom<u64>>(text: &str) -> Result<T, String> {
    T::try_from(count(text)?).map_err(|_| format!("`{text}` is out of range"))
}

/// A count that is not 0: an empty budget would end without a result.
///
/// # Errors
/// The text is not a count, or is 0.
pub fn some_count(text: &str) -> Result<u64, String> {
    count(text).and_then(|number| if number == 0 { Err("must be at least 1".to_owned()) } else { Ok(number) })
}

/// A count that fits into 32 bits and is not 0.
///
/// # Errors
/// The text is not a count, or is out of range.
pub fn steps(text: &str) -> Result<u32, String> {
    some_count(text).and_then(|_| amount(text))
}

/// The length of an execution.
///
/// # Errors
/// The text is not a count, or is out of range.
pub fn length(text: &str) -> Result<u32, String> {
    let number = some_count(text)?;
    let fits = u32::try_from(number).ok().filter(|number| *number <= STEPS_MAX);
    fits.ok_or_else(|| format!("an execution has at most {STEPS_MAX} steps"))
}

/// A seed: a number, decimal or `0x` hex, or a full commit hash, so that each commit tests another seed.
///
/// # Errors
/// The text is neither.
pub fn seed(text: &str) -> Result<u64, String> {
    let plain = text.to_ascii_lowercase();
    let is_commit = [40, 64].contains(&plain.len()) && plain.bytes().all(|byte| byte.is_ascii_hexdigit());
    let hex = if is_commit { Some(&plain[..16]) } else { plain.strip_prefix("0x") };
    hex.map_or_else(|| plain.parse(), |hex| u64::from_str_radix(hex, 16))
        .map_err(|_| format!("`{text}` is not a seed; write a number or the 40 hex digits of a commit"))
}

/// A duration in whole milliseconds: `500ms`, `30 s`, `1.5h`, `1h30m`, `4 min 5 s`, `7d`. A bare number is
/// seconds.
///
/// # Errors
/// The text is not a duration, or is ambiguous.
pub fn time(text: &str) -> Result<Duration, String> {
    let error = || format!("`{text}` is not a time; write 500ms, 30s, 5m, 1h30m or 7d");
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.' || c == ' ');
    if unit == "M" && digits(text) > 0 {
        return Err(format!("`{text}` could be minutes or months; write m or min for minutes"));
    }
    // `campaign.toml` has this form. `humantime` counts it in nanoseconds, which overflow much sooner.
    if let Some(Ok(milliseconds)) = text.strip_suffix("ms").map(str::parse) {
        return Ok(Duration::from_millis(milliseconds));
    }
    if digits(text) > DIGITS_MAX {
        return Err(format!("`{text}` has too many digits"));
    }
    let plain = if unit.is_empty() { format!("{text}s") } else { text.to_ascii_lowercase() };
    let time = humantime::parse_duration(&plain).map_err(|_| error())?;
    if !time.subsec_nanos().is_multiple_of(1_000_000) {
        return Err(format!("`{text}` is not a whole number of milliseconds"));
    }
    u64::try_from(time.as_millis()).map(|_| time).map_err(|_| format!("`{text}` is too long"))
}

/// A duration that is not 0.
///
/// # Errors
/// The text is not a duration, or is 0.
pub fn some_time(text: &str) -> Result<Duration, String> {
    time(text).and_then(|time| if time.is_zero() { Err("must be more than 0".to_owned()) } else { Ok(time) })
}

/// How long a worker may stay silent before it counts as hung. Workers report five times a second.
///
/// # Errors
/// The text is not a duration, or is too short.
pub fn patience(text: &str) -> Result<Duration, String> {
    time(text).and_then(|time| {
        if time < Duration::from_millis(500) { Err("must be at least 500ms".to_owned()) } else { Ok(time) }
    })
}

/// A memory limit in MiB, rounded down: `4G`, `1.5GB`, `512MiB`. A bare number is MiB. All units are powers
/// of 1024.
///
/// # Errors
/// The text is not a size, or is not between 64 MiB and 16 TiB.
pub fn memory(text: &str) -> Result<u64, String> {
    /// The memory limits that a worker can have, in MiB.
    const MEMORY_MIB: std::ops::RangeInclusive<u64> = 64..=1 << 24;
    let error = || format!("`{text}` is not a size; write 512M, 4G or a number of MiB");
    // `parse-size` skips spaces between digits, and would read `4 0G` as 40G.
    if digits(text) > DIGITS_MAX || text.split_once(' ').is_some_and(|(_, unit)| digits(unit) > 0) {
        return Err(error());
    }
    let config = parse_size::Config::new().with_binary().with_default_factor(1 << 20);
    let mib = config.parse_size(text).map_err(|_| error())? >> 20;
    if MEMORY_MIB.contains(&mib) {
        Ok(mib)
    } else {
        Err(format!("`{text}` is not between 64 MiB and 16 TiB; a number without a unit is MiB"))
    }
}

/// `KEY=VALUE`, with or without spaces on both sides of the `=`.
///
/// # Errors
/// The `=` or the key is missing.
pub fn setting(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((name, value)) if !name.trim().is_empty() => {
            let value = if name.ends_with(' ') { value.trim_start() } else { value };
            Ok((name.trim().to_owned(), value.to_owned()))
        }
        _ => Err(format!("`{text}` is not KEY=VALUE")),
    }
}

#[cfg(test)]
mod tests;
