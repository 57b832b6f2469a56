//! `generate`: completions and man pages name commands and options.

use super::Sandbox;
use std::fs;

#[test]
fn completions_and_man_pages_know_the_commands() {
    let sandbox = Sandbox::new();
    for what in ["bash", "elvish", "fish", "powershell", "zsh"] {
        sandbox.run(&format!("generate {what} made/{what}")).expect(0);
        let file = fs::read_dir(sandbox.0.join("made").join(what)).unwrap().next().unwrap().unwrap();
        let text = fs::read_to_string(file.path()).unwrap();
        assert!(text.contains("crash-states") && text.contains("strategy"), "{what}: {text}");
    }
    assert_eq!(sandbox.run("generate man made/man").code, 0);
    let pages: Vec<_> =
        fs::read_dir(sandbox.0.join("made/man")).unwrap().map(|page| page.unwrap().path()).collect();
    let page = pages.iter().find(|page| page.to_string_lossy().contains("fuzz")).expect("a page for fuzz");
    assert!(fs::read_to_string(page).unwrap().contains("strategy"));
    sandbox.write("file", "");
    sandbox.run("generate man file/man1").expect_err(74, "cannot write to file/man1: ");
}
