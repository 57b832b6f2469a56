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
        if let Some(place) = &self.place {
            return place.split('/').next().unwrap_or_default();
        }
        // The first path may follow other words, as in `<&mut T as core::fmt::Debug>::fmt`.
        let start = self.name.split("::").next().unwrap_or_default();
        start.rsplit(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or(start)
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
