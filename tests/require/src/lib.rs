//! Records what a test skips, so that a green run says what ran. `.ci/require` does the same for scripts.
//!
//! Each note goes to the standard error stream. If `DROVER_NOTES` names a file, the note is also appended there as one
//! line of three fields between tabs: `skipped`, the need, and the place.

use std::fs::File;
use std::io::Write;
use std::panic::Location;

/// Returns `met`, and records a skip if it is false. The caller then leaves out what depends on `need`.
///
/// Name a program as it is called on the `PATH`, because `.ci/run` fails on a skip of a program that it installs.
#[track_caller]
#[must_use = "the caller has to skip"]
pub fn require(need: &str, met: bool) -> bool {
    if !met {
        note(need, &place());
    }
    met
}

/// Like [`require`], for a need that is met if `found` has a value.
#[track_caller]
pub fn require_some<T>(need: &str, found: Option<T>) -> Option<T> {
    if require(need, found.is_some()) { found } else { None }
}

/// The test's name, which is that of its thread, and the caller's line.
#[track_caller]
fn place() -> String {
    let (thread, caller) = (std::thread::current(), Location::caller());
    format!("{} ({}:{})", thread.name().unwrap_or("a test"), caller.file(), caller.line())
}

fn note(need: &str, place: &str) {
    let [need, place] = [need, place].map(|text| text.replace(['\t', '\n'], " "));
    // The test harness would hide `eprintln!` in a test that passes. A closed stream is no reason to fail.
    let _ = std::io::stderr().write_all(format!("skipped ({need}): {place}\n").as_bytes());
    let Some(path) = std::env::var_os("DROVER_NOTES") else { return };
    // One write to a file in append mode, so that the lines of parallel tests do not mix.
    let line = format!("skipped\t{need}\t{place}\n");
    let written = File::options()
        .create(true)
        .append(true)
        .open(&path)
        .and_then(|mut file| file.write_all(line.as_bytes()));
    if let Err(error) = written {
        panic!("DROVER_NOTES: cannot append to {}: {error}", path.display());
    }
}
