//! The form of the names that users give.

/// Schedules, flags and file names carry the names of targets and properties.
///
/// # Panics
/// If the name is not one word.
#[track_caller]
pub fn assert_word(name: &str) {
    let is_plain = |sign: char| sign.is_ascii_alphanumeric() || sign == '-' || sign == '_';
    let is_word = name.starts_with(|sign: char| sign.is_ascii_alphanumeric()) && name.chars().all(is_plain);
    assert!(is_word, "`{name}` is not one word of letters, digits, `-` and `_`, such as `one-leader`");
}
