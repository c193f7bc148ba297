//! The binary for workstations says which commands need Linux. The soak runs the suite of command lines with it.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

use std::process::Command;

/// The exit status, and all that the command has printed.
fn run(line: &str) -> (i32, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_drover-workstation"));
    let output = command.args(line.split(' ')).env("DROVER_CONTEXT", "none").output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_command_that_runs_or_sets_up_an_agent_says_that_it_needs_linux() {
    for command in
        ["agent", "demo", "cluster init", "cluster join", "cluster reset", "config validate", "import -check"]
    {
        let (status, text) = run(command);
        assert!(
            status == 1 && text.contains(&format!("\"drover {command}\" needs Linux")),
            "{command}: {text}"
        );
    }
}

#[test]
fn it_reads_backups_and_names_its_commit() {
    let (status, text) = run("operator snapshot inspect Cargo.toml");
    assert!(status == 1 && text.contains("not a snapshot"), "{text}");
    assert!(run("version").1.ends_with(concat!("Revision ", env!("DROVER_REVISION"), "\n")));
}
