//! Text files as editors and shells save them, and as people paste them.

use std::fmt;

/// What Windows-1252 has at 0x80 to 0x9F. NUL marks the five unassigned bytes.
const WINDOWS_1252: [char; 32] = [
    '€', '\0', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\0', 'Ž', '\0', '\0', '‘', '’', '“',
    '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\0', 'ž', 'Ÿ',
];

/// The magic bytes of formats that users pass by mistake, each with its error message.
const NOT_TEXT: [(&[u8], &str); 6] = [
    (b"\xff\xfe\0\0", "the file is UTF-32; save it as UTF-8"),
    (b"\0\0\xfe\xff", "the file is UTF-32; save it as UTF-8"),
    (b"\x1f\x8b", "the file is compressed with gzip; unpack it"),
    (b"\x28\xb5\x2f\xfd", "the file is compressed with zstd; unpack it"),
    (b"PK\x03\x04", "the file is a ZIP archive or an office document, not plain text"),
    (b"{\\rtf", "the file is rich text (RTF); save it as plain text"),
];

/// Why bytes are not text. Displays as `LINE:COLUMN: CAUSE`.
#[derive(Debug, PartialEq, Eq)]
pub struct NotText {
    place: (usize, usize),
    cause: String,
}

impl NotText {
    fn after(good: &str, cause: impl Into<String>) -> Self {
        Self { place: place(good, good.len()), cause: cause.into() }
    }
}

impl fmt::Display for NotText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}", self.place.0, self.place.1, self.cause)
    }
}

/// Line and column of a byte of a text, both counted from 1, columns in characters.
pub fn place(text: &str, byte: usize) -> (usize, usize) {
    let before = &text[..text.floor_char_boundary(byte)];
    let line_start = before.rfind('\n').map_or(0, |at| at + 1);
    (1 + before.matches('\n').count(), 1 + before[line_start..].chars().count())
}

/// Decodes UTF-8 or UTF-16, with or without a byte order mark, or Windows-1252. The result has no byte order
/// mark. If all lines end in CR alone, those become LF.
///
/// # Errors
/// The bytes are in none of these encodings, or in a mix of them.
pub fn decode(bytes: Vec<u8>) -> Result<String, NotText> {
    if let Some((_, cause)) = NOT_TEXT.iter().find(|(start, _)| bytes.starts_with(start)) {
        return Err(NotText::after("", *cause));
    }
    let mut text = match bytes[..] {
        // Without a byte order mark, the first two characters reveal UTF-16: all our formats begin with
        // ASCII.
        [0xff, 0xfe, ..] | [1..0x80, 0, 1..0x80, 0, ..] => utf16(&bytes, u16::from_le_bytes)?,
        [0xfe, 0xff, ..] | [0, 1..0x80, 0, 1..0x80, ..] => utf16(&bytes, u16::from_be_bytes)?,
        _ => String::from_utf8(bytes).or_else(|error| windows_1252(error.as_bytes()))?,
    };
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, NotText> {
    let (pairs, rest) = bytes.as_chunks();
    let mut text = String::with_capacity(pairs.len());
    for c in char::decode_utf16(pairs.iter().copied().map(unit)) {
        text.push(c.map_err(|_| NotText::after(&text, "invalid UTF-16: half of a surrogate pair"))?);
    }
    if rest.is_empty() {
        Ok(text)
    } else {
        Err(NotText::after(&text, "the UTF-16 text ends inside a character"))
    }
}

/// Decodes bytes that are not valid UTF-8. Fails if they also contain valid non-ASCII UTF-8, which this
/// decoding would garble.
fn windows_1252(bytes: &[u8]) -> Result<String, NotText> {
    let is_mixed = bytes.utf8_chunks().any(|chunk| !chunk.valid().is_ascii());
    let letter = |byte: u8| match byte {
        0x80..0xa0 => WINDOWS_1252[usize::from(byte - 0x80)],
        _ => char::from(byte),
    };
    let is_binary = bytes.iter().any(|byte| letter(*byte) == '\0');
    match bytes.utf8_chunks().next() {
        Some(first) if is_mixed || is_binary => {
            let byte = first.invalid().first().copied().unwrap_or_default();
            let why =
                if is_mixed { "is damaged or mixes encodings" } else { "is binary or in another encoding" };
            Err(NotText::after(
                first.valid(),
                format!("expected UTF-8 text, found byte {byte:#04x}: the file {why}"),
            ))
        }
        _ => Ok(bytes.iter().copied().map(letter).collect()),
    }
}

/// Whether the line opens or closes a Markdown code block.
pub fn is_fence(line: &str) -> bool {
    let line = line.trim();
    ["```", "~~~"].iter().any(|fence| line.starts_with(fence))
}

/// Removes a Markdown code fence around the whole text. Its lines stay, empty, so that positions stay the
/// same.
pub fn unfenced(text: String) -> String {
    let inside = text.trim();
    if !is_fence(inside) {
        return text;
    }
    let before = &text[..text.len() - text.trim_start().len()];
    let inside = inside.find('\n').map_or("", |end| &inside[end..]);
    let last = inside.rfind('\n').map_or(0, |end| end + 1);
    let inside = if is_fence(&inside[last..]) { &inside[..last] } else { inside };
    format!("{before}{inside}")
}

/// A hint for a line that does not parse because a word processor, chat program or web page has altered it.
pub fn pasted(line: &str) -> Option<String> {
    if is_fence(line) {
        return Some("this is a Markdown fence; keep only the text inside it".to_owned());
    }
    line.chars().find_map(|c| match c {
        '“' | '”' | '„' | '‘' | '’' | '«' | '»' => {
            Some(format!("replace the typographic quote {c} with \""))
        }
        '–' | '—' | '‑' | '−' => Some(format!("replace the typographic dash {c} with -")),
        '\u{a0}' | '\u{2000}'..='\u{200d}' | '\u{202f}' | '\u{2060}' | '\u{3000}' | '\u{feff}' => {
            Some(format!("the line has the invisible character U+{:04X}; retype it", u32::from(c)))
        }
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::{decode, pasted, unfenced};
    use misrule_world::Rng;

    const TEXT: &str = "a = \"café “€”\"\r\nb\n";

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn every_encoding_gives_the_same_text() {
        let marked = format!("\u{feff}{TEXT}");
        let mut files = vec![b"a = \"caf\xe9 \x93\x80\x94\"\r\nb\n".to_vec()];
        for text in [TEXT, &marked] {
            files.extend([text.into(), utf16(text, u16::to_le_bytes), utf16(text, u16::to_be_bytes)]);
        }
        for file in files {
            assert_eq!(decode(file.clone()).as_deref(), Ok(TEXT), "{file:?}");
        }
        assert_eq!(decode(b"a\rb\r".to_vec()).as_deref(), Ok("a\nb\n"));
    }

    #[test]
    fn other_bytes_are_refused_with_position_and_cause() {
        for (bytes, says) in [
            (
                &b"\xc3\xa9\nab\xe9"[..],
                "2:3: expected UTF-8 text, found byte 0xe9: the file is damaged or mixes",
            ),
            (b"a\x81", "1:2: expected UTF-8 text, found byte 0x81: the file is binary"),
            (b"\xff\0", "1:1: expected UTF-8 text, found byte 0xff: the file is binary"),
            (b"\xff\xfea\0\n\0b", "2:1: the UTF-16 text ends inside a character"),
            (b"\xff\xfea\0\n\0\0\xd8b\0", "2:1: invalid UTF-16"),
            (b"\xff\xfe\0\0a\0\0\0", "1:1: the file is UTF-32"),
            (b"\x1f\x8b\x08", "1:1: the file is compressed with gzip"),
        ] {
            let error = decode(bytes.to_vec()).unwrap_err().to_string();
            assert!(error.starts_with(says), "{error}");
        }
    }

    #[test]
    fn random_text_survives_each_unicode_encoding() {
        let letters = ['a', '\n', ' ', 'é', 'ÿ', '€', '漢', '🦀', '\u{fffd}'];
        let mut rng = Rng::new(1);
        for _ in 0..2_000 {
            let text: String = (0..=rng.below(9)).map(|_| letters[rng.below(9) as usize]).collect();
            let marked = format!("\u{feff}{text}");
            for file in
                [text.clone().into(), utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes)]
            {
                assert_eq!(decode(file).as_ref(), Ok(&text));
            }
        }
    }

    #[test]
    fn only_a_fence_around_everything_is_removed() {
        for (text, inside) in [
            ("\n```toml\r\na\r\n```\r\n\n", "\n\na\r\n"),
            ("~~~\na", "\na"),
            ("```", ""),
            ("```\n```", "\n"),
            ("a = '''\n```\nb\n```\n'''", "a = '''\n```\nb\n```\n'''"),
        ] {
            assert_eq!(unfenced(text.to_owned()), inside);
        }
        assert!(pasted("a = “b”").is_some_and(|hint| hint.contains("typographic quote “")));
        assert!(pasted("a\u{a0}= 1").is_some_and(|hint| hint.contains("U+00A0")));
        assert_eq!(pasted("a = \"é\""), None);
    }
}
