//! The binary says which release and which commit it is.

use std::process::Command;

#[test]
fn the_program_names_its_version_and_its_commit() {
    let output = Command::new(env!("CARGO_BIN_EXE_drover")).arg("version").output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with(concat!("Drover v", env!("CARGO_PKG_VERSION"), "\n")), "{text}");
    assert!(text.ends_with(concat!("Revision ", env!("DROVER_REVISION"), "\n")), "{text}");
}
