//! One function on a stack.

/// A function that was running.
#[derive(Debug)]
pub(super) struct Frame {
    pub(super) name: String,
    /// Its file and line, where the program has them.
    pub(super) place: Option<String>,
}

impl Frame {
    /// The function's crate, guessed from its file or its name.
    pub(super) fn package(&self) -> &str {
        match &self.place {
            Some(place) => place.split('/').next().unwrap_or_default(),
            None => self.name.trim_start_matches(['<', '&']).split("::").next().unwrap_or_default(),
        }
    }

    pub(super) fn is_at(&self, file: &str) -> bool {
        self.place.as_ref().is_some_and(|place| place.starts_with(file))
    }

    /// The last segment of its path, without type parameters. Inlined functions have only this segment.
    pub(super) fn function(&self) -> &str {
        let mut depth = 0;
        let parts = self.name.split(|c| {
            depth += i32::from(c == '<') - i32::from(c == '>');
            depth == 0 && c == ':'
        });
        let last = parts.filter(|part| !part.is_empty() && !part.starts_with(['<', '{'])).last();
        last.and_then(|part| part.split('<').next()).unwrap_or(&self.name)
    }

    pub(super) fn describe(&self) -> String {
        self.place.clone().unwrap_or_else(|| self.name.clone())
    }
}
