//! Replays a terminal session against `drover demo` and compares it with `session.txt`.
//!
//! That file is both script and expected output. Lines starting with `$ ` are commands, followed by their output, and
//! lines starting with `# ` are comments. Placeholders replace IDs, ports, times and machine figures, also in commands
//! (see `mask.rs`). A trailing comment says how to run a command (see `script.rs`).
//!
//! `DROVER_GOLDEN=write` keeps the commands and regenerates their output.

mod demo;
mod difference;
mod mask;
mod script;
mod terminal;

use std::path::{Path, PathBuf};

const REWRITE: &str = "DROVER_GOLDEN=write tests/run suites session::";

/// The directory of the session and its job files.
pub(crate) fn place() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("suites/session")
}

#[tokio::test]
async fn a_session_prints_what_was_recorded() {
    let file = place().join("session.txt");
    let recorded = std::fs::read_to_string(&file).unwrap();
    let printed = script::replay(&recorded).await;
    if std::env::var("DROVER_GOLDEN").is_ok_and(|what| what == "write") {
        std::fs::write(&file, printed).unwrap();
        return;
    }
    assert!(
        printed == recorded,
        "the session is not the recorded one (- recorded, + printed):\n{}\nIf it is meant to be: {REWRITE}",
        difference::of(&recorded, &printed)
    );
}
