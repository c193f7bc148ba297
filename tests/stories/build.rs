//! Writes one test for each story of `tests/mended.txt`, so that a story can run alone.

use std::fmt::Write;
use std::path::Path;
use std::{env, fs, io};

const STORIES: &str = "tests/mended.txt";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={STORIES}");
    let mut tests = String::new();
    for story in fs::read_to_string(STORIES)?.split("\n## ").skip(1) {
        let (title, steps) = story.split_once('\n').unwrap_or((story, ""));
        let name = test_name(title);
        writeln!(tests, "#[test] fn {name}() {{ super::keeps_every_promise({steps:?}); }}")
            .map_err(io::Error::other)?;
    }
    let out = env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?;
    fs::write(Path::new(&out).join("mended.rs"), tests)
}

/// The title's words in lower case, joined by underscores.
fn test_name(title: &str) -> String {
    let title = title.to_lowercase().replace('\'', "");
    let words = title.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("_")
}
