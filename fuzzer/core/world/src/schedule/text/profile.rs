//! Reads fault profiles: a word of a schedule's tail, or a file of them (`docs/reference/formats.md`).

use super::TEXT_BYTES_MAX;
use super::error::ParseError;
use super::scan::{Content, Line, Lines, Word, is_digits};
use crate::schedule::choice::server_fault::ServerFault;
use crate::schedule::profile::{FaultKind, FaultProfile, FaultWeights};

/// How many profiles a file may hold.
const PROFILES_MAX: usize = 1_000;

/// Reads a profile as one word: a name, or what differs from the default: `drop=0,crash=80`.
///
/// # Errors
/// A name or a fault that is not known, a weight out of range, or a fault that is named twice.
pub fn parse_faults(text: &str) -> Result<FaultProfile, ParseError> {
    let mut lines = Lines::new(text);
    let line = lines.next().ok_or_else(|| lines.ends_before("a fault profile"))?;
    faults(line.whole())
}

pub(super) fn faults(word: Word<'_>) -> Result<FaultProfile, ParseError> {
    if let Some(profile) = FaultProfile::named(word.text) {
        return Ok(profile);
    }
    if !word.text.contains('=') {
        let known = FaultProfile::ALL.iter().map(|(_, name)| *name);
        return Err(word.error("a fault profile").near(word.text, known));
    }
    weights(word, FaultWeights::default(), &mut Vec::new()).map(FaultProfile::of)
}

/// Applies a list like `drop=40,crash=0`.
fn weights(
    list: Word<'_>,
    base: FaultWeights,
    seen: &mut Vec<&'static str>,
) -> Result<FaultWeights, ParseError> {
    // Digits after a comma are not a second fault. Somebody wrote `1,000` or `0,5`.
    if let Some(part) = list.parts().skip(1).find(|part| is_digits(part.text)) {
        return Err(part.error("a fault like `drop=40` (a weight is a whole number without commas)"));
    }
    list.parts().try_fold(base, |weights, part| weight(part, weights, seen))
}

/// Applies one weight like `drop=40`.
fn weight(
    part: Word<'_>,
    weights: FaultWeights,
    seen: &mut Vec<&'static str>,
) -> Result<FaultWeights, ParseError> {
    let (name, number) = part.split_once("=").ok_or_else(|| part.error("a fault like `drop=40`"))?;
    let names = || FaultKind::all().map(FaultKind::name).chain(ServerFault::faults().map(ServerFault::word));
    let known = names().find(|known| name.is(known));
    let known = known.ok_or_else(|| name.error("a fault").near(name.text, names()))?;
    if seen.contains(&known) {
        return Err(name.error("each fault once"));
    }
    seen.push(known);
    let weight = number.number(0, u64::from(FaultWeights::MAX), "a weight")? as u16;
    Ok(match ServerFault::faults().find(|kind| kind.word() == known) {
        Some(kind) => weights.with_server_fault(kind, weight),
        None => weights
            .with(FaultKind::all().find(|kind| kind.name() == known).expect("the name is known"), weight),
    })
}

/// Reads a file of profiles. Each has a line `[name]`, then lines like `drop = 40`. A fault without a line
/// keeps its default weight. A file of one profile needs no name. Returns names and profiles in the order of
/// the file.
///
/// # Errors
/// A line is malformed, a name or a fault appears twice, or the file has no profile.
pub fn parse_profiles(text: &str) -> Result<Vec<(String, FaultProfile)>, ParseError> {
    let mut lines = Lines::new(text);
    let mut profiles: Vec<(String, FaultWeights)> = Vec::new();
    let mut seen = Vec::new();
    for line in lines.by_ref() {
        if text.len() > TEXT_BYTES_MAX || profiles.len() > PROFILES_MAX {
            return Err(line.too_many(format!("at most {PROFILES_MAX} profiles")));
        }
        if matches!(line.content(), Content::Comment(_)) {
            continue;
        }
        if let Some(name) = section(line)? {
            if profiles.iter().any(|(known, _)| known == name.text) {
                return Err(name.error("each profile once"));
            }
            profiles.push((name.text.to_owned(), FaultWeights::default()));
            seen.clear();
            continue;
        }
        if profiles.is_empty() {
            profiles.push((String::new(), FaultWeights::default()));
        }
        if let Some((_, profile)) = profiles.last_mut() {
            let whole = line.whole();
            *profile = weights(whole.split_once("#").map_or(whole, |(list, _)| list), *profile, &mut seen)?;
        }
    }
    if profiles.is_empty() {
        return Err(lines.ends_before("a fault like `drop = 40`"));
    }
    Ok(profiles.into_iter().map(|(name, weights)| (name, FaultProfile::of(weights))).collect())
}

/// The name in a line `[name]`.
fn section(line: Line<'_>) -> Result<Option<Word<'_>>, ParseError> {
    let whole = line.whole();
    let Some(rest) = whole.strip_prefix("[") else { return Ok(None) };
    match rest.split_once("]") {
        Some((name, after))
            if (after.text.is_empty() || after.text.starts_with('#')) && is_name(name.text) =>
        {
            Ok(Some(name))
        }
        _ => Err(whole.error("a name like `[calm]`, without white space")),
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && !text.contains(|c: char| c.is_whitespace() || c == ':')
}

#[cfg(test)]
mod tests {
    use super::{parse_faults, parse_profiles};
    use crate::schedule::choice::ChoiceKind;
    use crate::schedule::profile::{FaultKind, FaultProfile, FaultWeights};

    #[test]
    fn a_file_holds_one_profile_or_some_with_names() {
        let drops = FaultWeights::default().with(FaultKind::One(ChoiceKind::Drop), 40);
        let calm = FaultProfile::Custom(drops.with(FaultKind::One(ChoiceKind::Crash), 0));
        let one = parse_profiles("# why\n\ndrop = 40\r\n crash=0\n").unwrap();
        assert_eq!(one, [(String::new(), calm)]);
        let two = parse_profiles("[calm]\ndrop=40\ncrash =0\n[drops]\ndrop = 40\n[same]").unwrap();
        let named = |name: &str, profile| (name.to_owned(), profile);
        let drops = FaultProfile::Custom(drops);
        let same = FaultProfile::Default;
        assert_eq!(two, [named("calm", calm), named("drops", drops), named("same", same)]);
    }

    #[test]
    fn typed_profiles_equal_the_clean_one() {
        let clean = parse_profiles("[links]\ncrash=0\ndrop=1000\n").unwrap();
        for text in [
            "[links] # only\ncrash = 0 # none\ndrop = 1000#all\n",
            "[ links ]\r\n  CRASH\u{a0}=\u{a0}0\r\n\tDrop = 1000\r\n",
            "# first\n[links]\n\ncrash=0, drop=1000\n",
        ] {
            assert_eq!(parse_profiles(text), Ok(clean.clone()), "{text}");
        }
        assert_eq!(parse_faults(" Crash = 0, DROP=1000 "), Ok(clean[0].1));
        assert_eq!(parse_faults(" Heavy "), Ok(FaultProfile::Heavy));
        assert!(parse_profiles("drop = 1,000\n").unwrap_err().to_string().contains("without commas"));
    }

    #[test]
    fn words_read_back() {
        for word in ["none", "light", "default", "heavy", "swarm", "drop=0", "drop=1,swizzle=40,slow=10000"] {
            assert_eq!(parse_faults(word).unwrap().to_string(), word);
        }
        assert_eq!(parse_faults("drop=200").unwrap(), FaultProfile::Default, "the default's own weight");
    }

    #[test]
    fn errors_say_where_and_what() {
        for (text, message) in [
            ("", "line 1, column 1: expected a fault like `drop = 40`, found the end of the file"),
            ("# only\n", "line 2, column 1: expected a fault like `drop = 40`, found the end of the file"),
            (
                "drop = 40\ndorp = 3\n",
                "line 2, column 1: expected a fault, found `dorp` (did you mean `drop`?)",
            ),
            ("drop = 40\n  drop = 3\n", "line 2, column 3: expected each fault once, found `drop`"),
            ("drop = 10001\n", "line 1, column 8: expected a weight from 0 to 10000, found `10001`"),
            ("drop\n", "line 1, column 1: expected a fault like `drop=40`, found `drop`"),
            ("[a]\n[a]\n", "line 2, column 2: expected each profile once, found `a`"),
            (
                "[a b]\n",
                "line 1, column 1: expected a name like `[calm]`, without white space, found `[a b]`",
            ),
        ] {
            assert_eq!(parse_profiles(text).unwrap_err().to_string(), message);
        }
        for (word, message) in [
            ("hevy\n", "line 1, column 1: expected a fault profile, found `hevy` (did you mean `heavy`?)"),
            ("drop=1,crsh=2\n", "line 1, column 8: expected a fault, found `crsh` (did you mean `crash`?)"),
            ("drop=1,drop=2\n", "line 1, column 8: expected each fault once, found `drop`"),
        ] {
            assert_eq!(parse_faults(word).unwrap_err().to_string(), message);
        }
    }
}
