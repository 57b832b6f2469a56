//! Splits CSV text (RFC 4180) into records.

/// The number of a line, and what is wrong there.
pub(super) type Problem = (usize, String);

/// The fields of a line, or of several if a quoted field spans them.
pub(super) struct Record {
    /// The line on which it begins.
    pub(super) line: usize,
    pub(super) fields: Vec<String>,
}

/// The records that are not blank, with their fields trimmed.
pub(super) fn records(text: &str) -> Result<Vec<Record>, Problem> {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n") + "\n";
    // Spreadsheets also save with semicolons or tabs. No name of a column has any of the three.
    let separator = text.chars().find(|c| [',', ';', '\t'].contains(c)).unwrap_or(',');
    let mut records = Vec::new();
    let mut line = 1;
    let mut record = Record { line, fields: Vec::new() };
    let mut field = String::new();
    let mut is_quoted = false;
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        line += usize::from(character == '\n');
        match character {
            '"' if is_quoted && characters.next_if_eq(&'"').is_some() => field.push('"'),
            '"' if is_quoted || field.trim().is_empty() => is_quoted = !is_quoted,
            _ if is_quoted || (character != separator && character != '\n') => field.push(character),
            _ => {
                record.fields.push(field.trim().to_owned());
                field.clear();
                if character == '\n' {
                    records.push(std::mem::replace(&mut record, Record { line, fields: Vec::new() }));
                }
            }
        }
    }
    if is_quoted {
        return Err((record.line, "a quote is never closed".to_owned()));
    }
    records.retain(|record| record.fields.iter().any(|field| !field.is_empty()));
    Ok(records)
}
