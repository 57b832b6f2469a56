//! Turns the bytes of a file into text, and finds positions in it.

use encoding_rs::{DecoderResult, Encoding, UTF_8};
use std::fmt;

/// Why bytes are not text. Displays as `LINE:COLUMN: CAUSE`.
#[derive(Debug, PartialEq, Eq)]
pub struct NotText {
    place: (usize, usize),
    encoding: &'static Encoding,
}

impl fmt::Display for NotText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (line, column) = self.place;
        write!(f, "{line}:{column}: expected {} text; save the file as UTF-8", self.encoding.name())
    }
}

/// Line and column of a byte of a text, both counted from 1, columns in characters.
pub fn place(text: &str, byte: usize) -> (usize, usize) {
    let before = &text[..text.floor_char_boundary(byte)];
    let line_start = before.rfind('\n').map_or(0, |at| at + 1);
    (1 + before.matches('\n').count(), 1 + before[line_start..].chars().count())
}

/// Decodes UTF-8, or the encoding that a byte order mark names. The result has no such mark. If all lines end
/// in CR alone, those become LF.
///
/// # Errors
/// The position of the first invalid byte.
pub fn decode(bytes: &[u8]) -> Result<String, NotText> {
    let (encoding, mark) = Encoding::for_bom(bytes).unwrap_or((UTF_8, 0));
    let mut decoder = encoding.new_decoder_without_bom_handling();
    let room = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
    let mut text = String::with_capacity(room.unwrap_or(usize::MAX));
    match decoder.decode_to_string_without_replacement(&bytes[mark..], &mut text, true).0 {
        DecoderResult::InputEmpty => Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") }),
        DecoderResult::Malformed(..) => Err(NotText { place: place(&text, text.len()), encoding }),
        DecoderResult::OutputFull => unreachable!("the text has room for the longest result"),
    }
}

/// A hint for a line that does not parse because a word processor, chat program or web page has altered it.
pub fn pasted(line: &str) -> Option<String> {
    if line.starts_with("```") {
        return Some("delete this Markdown fence".to_owned());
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
    use super::{decode, pasted};
    use misrule_world::Rng;

    const TEXT: &str = "a = \"café “€”\"\r\nb\n";

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn every_encoding_gives_the_same_text() {
        let marked = format!("\u{feff}{TEXT}");
        let files =
            [TEXT.into(), utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes), marked.into()];
        for file in files {
            assert_eq!(decode(&file).as_deref(), Ok(TEXT), "{file:?}");
        }
        assert_eq!(decode(b"a\rb\r").as_deref(), Ok("a\nb\n"));
    }

    #[test]
    fn other_bytes_are_refused_with_position_and_cause() {
        for (bytes, says) in [
            (&b"\xc3\xa9\nab\xe9"[..], "2:3: expected UTF-8 text; save the file as UTF-8"),
            (b"\xef\xbb\xbfa\x81", "1:2: expected UTF-8 text"),
            (b"\xff\xfea\0\n\0b", "2:1: expected UTF-16LE text"),
            (b"\xfe\xff\0a\0\n\xd8\0\0b", "2:1: expected UTF-16BE text"),
        ] {
            let error = decode(bytes).unwrap_err().to_string();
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
                assert_eq!(decode(&file).as_ref(), Ok(&text));
            }
        }
    }

    #[test]
    fn a_hint_names_the_altered_character() {
        assert!(pasted("a = “b”").is_some_and(|hint| hint.contains("typographic quote “")));
        assert!(pasted("a\u{a0}= 1").is_some_and(|hint| hint.contains("U+00A0")));
        assert_eq!(pasted("a = \"é\""), None);
    }
}
