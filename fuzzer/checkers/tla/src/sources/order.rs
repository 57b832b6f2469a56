//! The order of strings. TLC sorts them by when it first saw their text.

use super::Sources;
use crate::library;
use crate::syntax::{Parsed, distinct};

impl Sources {
    /// The words of the `trees` from [`Self::parse`], in TLC's order. The configuration's values come before
    /// all of them.
    ///
    /// SANY sees the identifiers of all modules while it parses them. It sees the strings later, during name
    /// resolution, which processes each module after its dependencies.
    pub fn words(&self, trees: &[Parsed]) -> Vec<String> {
        let mut words = Vec::new();
        for (file, tree) in self.files.iter().zip(trees) {
            let original = tree.modules.first().and_then(|module| library::identifiers(&module.name.text));
            match original.filter(|_| file.built_in) {
                Some(identifiers) => identifiers.for_each(|word| words.push(word)),
                None => words.extend(tree.identifiers.iter().map(String::as_str)),
            }
        }
        let mut order = Vec::new();
        needed_first(trees, 0, &mut vec![false; trees.len()], &mut order);
        // The words of our own modules are not TLC's, so they come last.
        let (ours, others): (Vec<_>, Vec<_>) = order.into_iter().partition(|&file| self.files[file].built_in);
        words.extend(others.into_iter().chain(ours).flat_map(|file| &trees[file].words).map(String::as_str));
        distinct(words.into_iter())
    }
}

fn needed_first(trees: &[Parsed], file: usize, seen: &mut [bool], order: &mut Vec<usize>) {
    if std::mem::replace(&mut seen[file], true) {
        return;
    }
    let (extended, instantiated): (Vec<_>, Vec<_>) = trees[file].needs.iter().partition(|need| need.extends);
    for need in extended.into_iter().chain(instantiated) {
        let holds = |tree: &Parsed| tree.modules.iter().any(|module| module.name.text == need.module.text);
        if let Some(needed) = trees.iter().position(holds) {
            needed_first(trees, needed, seen, order);
        }
    }
    order.push(file);
}
