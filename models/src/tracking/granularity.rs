//! Which predicates count and how many combine into a coverage point, as `--lens` spells it.

use super::{PredicateName, bit_set};

/// The most predicates in a coverage point. Full conjunctions would spread the budget over too many points.
pub(super) const COMBINED_MAX: u8 = 3;
/// The predicates of a node are the bits of a `u64`.
const PREDICATES_MAX: usize = 64;

/// A lens of predicates: `predicates[:PICKS][:N]`.
///
/// `PICKS` are predicates or classes, joined by `+`; `not-NAME` leaves one out. `N`, from 1 to 3, is the most
/// predicates in a coverage point. The defaults are all predicates and 3: `predicates:election+restarted:2`,
/// `predicates:not-guard`, `predicates:1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Granularity {
    /// Bit set of the predicates that count.
    pub(super) counted: u64,
    pub(super) combined: u8,
}

impl Granularity {
    /// The name of the lens.
    pub const LENS: &'static str = "predicates";

    /// Whether a lens name, without its `@` suffix, refers to this lens. Parameters are allowed but not
    /// validated.
    pub fn is_named(name: &str) -> bool {
        name.split(':').next() == Some(Self::LENS)
    }

    /// Parses a lens name without its `@` suffix. `known` lists the target's predicates.
    ///
    /// # Errors
    /// Returns a message if the name is malformed, picks an unknown predicate or leaves none, or if `known`
    /// has more than 64 predicates.
    pub fn parse(name: &str, known: &[PredicateName]) -> Result<Self, String> {
        if known.len() > PREDICATES_MAX {
            return Err(format!("there are {} predicates, and room for {PREDICATES_MAX}", known.len()));
        }
        let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
        let (picks, number) = match name.split(':').collect::<Vec<_>>()[..] {
            [Self::LENS] => (None, None),
            [Self::LENS, number] if is_number(number) => (None, Some(number)),
            [Self::LENS, picks] => (Some(picks), None),
            [Self::LENS, picks, number] => (Some(picks), Some(number)),
            _ => return Err("expected predicates[:NAME+NAME][:NUMBER]".to_owned()),
        };
        let combined = number.map_or(Ok(COMBINED_MAX), |text| {
            let number = text.parse().ok().filter(|it| is_number(text) && (1..=COMBINED_MAX).contains(it));
            number.ok_or_else(|| {
                format!("a coverage point combines 1 to {COMBINED_MAX} predicates, not `{text}`")
            })
        })?;
        let matching = |is: &dyn Fn(&PredicateName) -> bool| bit_set(known.iter().map(is));
        let named = |pick: &str| matching(&|it| it.name == pick || it.class == pick);
        let mut picked = 0;
        let mut left_out = 0;
        for pick in picks.into_iter().flat_map(|picks| picks.split('+')) {
            // A predicate's own name may begin with `not-`, so the plain name is tried first.
            match (named(pick), pick.strip_prefix("not-").map_or(0, named)) {
                (0, 0) => return Err(unknown(pick, known)),
                (0, set) => left_out |= set,
                (set, _) => picked |= set,
            }
        }
        // A list with only exclusions starts from all predicates.
        if picked == 0 {
            picked = matching(&|_| true);
        }
        let counted = picked & !left_out;
        if counted == 0 {
            return Err("no predicate is left".to_owned());
        }
        Ok(Self { counted, combined })
    }
}

fn unknown(pick: &str, known: &[PredicateName]) -> String {
    let mut classes: Vec<_> = known.iter().map(|predicate| predicate.class).collect();
    classes.sort_unstable();
    classes.dedup();
    format!(
        "no predicate or class is called `{pick}`; the classes are {}, \
         and `list TARGET` shows their predicates",
        classes.join(", ")
    )
}
