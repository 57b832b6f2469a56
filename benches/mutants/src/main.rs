//! `mutate CRATE FILE...` rewrites these files of a crate's copy, so that one build holds all their mutants.
//!
//! It prints a line for each mutant: its number, file, line, function, change and the code that it changes,
//! separated by tabs. Lines keep their numbers. `runtime.rs` says how to pick a mutant.

#[cfg(test)]
mod runtime;
mod sites;

use std::error::Error;
use std::fs;
use std::path::Path;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (root, files) = arguments.split_first().ok_or("usage: mutate CRATE FILE...")?;
    let root = Path::new(root);
    let mut count = 0;
    for file in files {
        let path = root.join(file);
        let source = fs::read_to_string(&path).map_err(|error| format!("{file}: {error}"))?;
        let (text, mutants) = sites::mutate(&source, count).map_err(|error| format!("{file}: {error}"))?;
        for sites::Mutant { line, function, change, code } in mutants {
            println!("{count}\t{file}\t{line}\t{function}\t{change}\t{code}");
            count += 1;
        }
        fs::write(path, text)?;
    }
    let runtime = include_str!("runtime.rs").replace("COUNT: usize = 8", &format!("COUNT: usize = {count}"));
    fs::write(root.join("src/mutant.rs"), runtime)?;
    let library = root.join("src/lib.rs");
    let text = fs::read_to_string(&library)?;
    Ok(fs::write(library, format!("#![allow(warnings)]{text}\nmod mutant;\n"))?)
}
