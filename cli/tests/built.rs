//! Cargo builds a package's program for tests only if the package has a test like this one. The target has the name of
//! the suites, so that `cargo test --workspace --test suites` builds the program that they run.

use std::process::Command;

#[test]
fn the_program_names_its_version_and_its_commit() {
    let output = Command::new(env!("CARGO_BIN_EXE_drover")).arg("version").output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with(concat!("Drover v", env!("CARGO_PKG_VERSION"), "\n")), "{text}");
    assert!(text.ends_with(concat!("Revision ", env!("DROVER_REVISION"), "\n")), "{text}");
}
