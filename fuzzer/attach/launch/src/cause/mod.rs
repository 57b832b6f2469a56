//! Finds in a log why a program or one of its threads has failed.

/// So many words of a line tell failures apart. Later ones are mostly values.
const WORDS_MAX: usize = 14;
/// How much of a line of source code names a place.
const SOURCE_CHARS: usize = 80;
const TRACEBACK: &str = "Traceback (most recent call last)";
/// Words of a date, which differ between two logs of one failure.
const DATES: &str = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun UTC AM PM";

/// The line of a log that says why something has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// Its position among the lines.
    pub(crate) at: usize,
    /// The line, and the next one if it only introduces that. An uncertain cause may have further lines.
    pub text: String,
    /// What stays the same each time the failure happens: no time, number or value.
    pub signature: String,
    /// Whether it is an exception, a panic or an assertion. Otherwise it only mentions an error, or is the
    /// last line.
    pub is_certain: bool,
}

impl Cause {
    /// The cause in the lines that a program has logged last. `None` if there are none.
    pub fn of(lines: &[&str]) -> Option<Self> {
        Self::exception(lines, true).or_else(|| {
            let find = |words: &[&str]| (0..lines.len()).find(|at| says(lines, *at, words));
            let fatal = [&["assert", "fail"][..], &["check failed"], &["fatal"]].into_iter().find_map(find);
            fatal.map(|at| Self::at(lines, at)).or_else(|| Self::uncertain(lines))
        })
    }

    /// The first and the last line that mention an error, and the last line of all. Any one of them may be
    /// the same for each exit, as `0 errors`, `ERROR: aborting` and `bye` are.
    fn uncertain(lines: &[&str]) -> Option<Self> {
        let is_mention =
            |at: &usize| ["exception", "error", "assert"].iter().any(|it| says(lines, *at, &[it]));
        let last = lines.len().checked_sub(1)?;
        let places = [(0..last).find(is_mention), (0..last).rfind(is_mention), Some(last)];
        let mut causes: Vec<Self> = places.into_iter().flatten().map(|at| Self::at(lines, at)).collect();
        causes.dedup_by(|next, earlier| earlier.text.ends_with(&next.text));
        // Many programs log each request, which says nothing about an exit that follows.
        let words =
            |it: &Self| it.text.split_once(" {").map_or(it.signature.clone(), |it| stable_words(it.0));
        let mut signatures: Vec<String> = causes.iter().map(words).filter(|it| !it.is_empty()).collect();
        signatures.dedup();
        let text = causes.iter().map(|it| &*it.text).collect::<Vec<_>>().join(" ... ");
        Some(Self { at: causes[0].at, text, signature: signatures.join("; "), is_certain: false })
    }

    /// An exception or a panic that the lines show with its stack or its place. Of several, this is the last
    /// if it `has_ended` the program, and else the first.
    pub fn exception(lines: &[&str], has_ended: bool) -> Option<Self> {
        let pick = |is_it: &dyn Fn(usize) -> bool| {
            let mut all = (0..lines.len()).filter(|at| is_it(*at));
            if has_ended { all.next_back() } else { all.next() }
        };
        // Python prints the exceptions of a group behind a margin.
        let bare: Vec<_> = lines.iter().map(|it| it.trim_start().strip_prefix("| ").unwrap_or(it)).collect();
        if let Some(start) = pick(&|at| bare[at].starts_with(TRACEBACK)) {
            return Self::of_python(&bare, if has_ended { start } else { end_of_chain(&bare, start) });
        }
        // One panic may cause others, as through a poisoned lock.
        let is_panic = |at: &usize| {
            if has_ended { says(lines, *at, &["panic"]) } else { lines[*at].contains(" panicked at ") }
        };
        let has_frames = |at: usize| {
            !is_indented(lines[at])
                && !lines[at].starts_with("Caused by")
                && lines.get(at + 1).is_some_and(|next| frame(next).is_some())
        };
        (0..lines.len()).find(is_panic).or_else(|| pick(&has_frames)).map(|at| Self::at(lines, at))
    }

    fn at(lines: &[&str], at: usize) -> Self {
        let line = lines[at].trim();
        let text = match lines.get(at + 1) {
            // Rust gives the message on the next line, and Redis gives the assertion below a banner.
            Some(next) if line.ends_with([':', '=']) => format!("{line} {}", next.trim()),
            _ => line.to_owned(),
        };
        let place = own_function(&lines[at + 1..]).map_or_default(|function| format!(" in {function}"));
        Self { at, signature: stable_words(&text) + &place, text, is_certain: true }
    }

    /// Python prints the exception below its stack, and each frame with its line of code. That line names the
    /// place better than a message does.
    fn of_python(lines: &[&str], start: usize) -> Option<Self> {
        let at = (start + 1..lines.len()).find(|at| !is_indented(lines[*at]))?;
        let mut frames = (start + 1..at).filter(|at| lines[*at].trim_start().starts_with("File \""));
        let is_own =
            |at: &usize| !["/lib/python", "-packages/", "\"<"].iter().any(|it| lines[*at].contains(it));
        let place = frames.clone().rfind(is_own).or_else(|| frames.next_back()).map_or_default(|frame| {
            let function = lines[frame].rsplit_once(", in ").map_or("", |(_, name)| name);
            let source =
                Some(lines[frame + 1].trim()).filter(|it| frame + 1 < at && !it.starts_with("File \""));
            format!(
                " in {function}{}",
                source.map_or_default(|source| format!(" at {source:.SOURCE_CHARS$}"))
            )
        });
        let class = lines[at].split([':', ' ']).next().unwrap_or_default();
        let signature = format!("{class:.SOURCE_CHARS$}{place}");
        Some(Self { at, text: lines[at].to_owned(), signature, is_certain: true })
    }
}

/// The last traceback of those that Python has printed together with this one. Its exception is the one that
/// was not caught.
fn end_of_chain(lines: &[&str], start: usize) -> usize {
    let is_link =
        |line: &str| line.starts_with("During handling of") || line.starts_with("The above exception");
    let later = (start + 1..lines.len()).filter(|at| lines[*at].starts_with(TRACEBACK));
    later.take_while(|at| is_link(lines[at - 1])).last().unwrap_or(start)
}

pub(crate) fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

/// Whether Go's stack has a function in this line. It indents only the file, below the function.
fn is_function_of_go(lines: &[&str], at: usize) -> bool {
    lines.get(at + 1).is_some_and(|next| next.starts_with('\t') && next.contains(".go:"))
}

/// Whether a line is a message with all these words. A line of a stack is none, and neither is a counter
/// such as `errors:0`. A logged request may have any word in its JSON.
fn says(lines: &[&str], at: usize, words: &[&str]) -> bool {
    let message = lines[at].split('{').next().unwrap_or_default().to_lowercase();
    words.iter().all(|word| message.contains(word))
        && !is_indented(&message)
        && message.contains(' ')
        && !is_function_of_go(lines, at)
}

/// What follows `at` in a frame of Java, .NET or Node.js.
fn frame(line: &str) -> Option<&str> {
    line.trim_start().strip_prefix("at ").filter(|_| is_indented(line))
}

/// The innermost function that is not the runtime's, in the stack with which these lines begin.
fn own_function(lines: &[&str]) -> Option<String> {
    const OF_RUNTIMES: [&str; 7] = ["java.", "jdk.", "sun.", "System.", "runtime.", "panic(", "log."];
    let is_own = |it: &&str| !OF_RUNTIMES.iter().any(|name| it.starts_with(name)) && !it.contains("node:");
    let of_go = (0..lines.len()).filter(|at| is_function_of_go(lines, *at)).map(|at| lines[at]);
    let function = lines.iter().map_while(|line| frame(line)).chain(of_go).find(is_own)?;
    // A function without a name has only its file and its line.
    Some(function.rsplit_once('(').map_or_else(|| stable_words(function), |(name, _)| name.trim().to_owned()))
}

/// The line without the text between quotes. An apostrophe inside a word opens none.
fn unquoted(line: &str) -> String {
    let mut kept = String::new();
    let mut rest = line;
    while let Some(at) = rest.find(['\'', '"']) {
        let (before, (quote, after)) = (&rest[..at], rest[at..].split_at(1));
        kept.push_str(before);
        let is_in_word = before.ends_with(char::is_alphabetic) && !before.ends_with(" b");
        rest = after.split_once(quote).filter(|_| !is_in_word).map_or(after, |(_, rest)| rest);
    }
    kept + rest
}

/// The first words of a line that are neither values nor directories.
fn stable_words(line: &str) -> String {
    // In these, quotes enclose the condition or the message.
    let quotes_message =
        line.starts_with('{') || line.contains("=\"") || line.to_lowercase().contains("assert");
    let line = if quotes_message { line.to_owned() } else { unquoted(line) };
    let is_class = |word: &str| word.ends_with("Error") || word.ends_with("Exception");
    let is_value = |word: &str| {
        word.len() < 2
            || word.contains(|letter: char| letter.is_ascii_digit()) && !is_class(word)
            || word.len() > 3 && word.bytes().all(|byte| byte.is_ascii_hexdigit())
            || DATES.split(' ').any(|it| it == word)
    };
    let words = line.split(|letter: char| !letter.is_alphanumeric() && !"_./".contains(letter));
    let words = words.map(|word| word.rsplit('/').next().unwrap_or_default().trim_matches('.'));
    words.filter(|word| !is_value(word)).take(WORDS_MAX).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests;
