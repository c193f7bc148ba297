//! Each file that an agent has written is truncated, garbled and removed in turn. No guard opens, and the agent either
//! works or names the file. The files are found by listing the data directory, so a new one is tried too.

mod node;
mod server;

use std::fs;
use std::path::{Path, PathBuf};

use super::fleet::Fleet;
use super::machine::Machine;

#[derive(Debug, Clone, Copy)]
enum Harm {
    Truncate,
    Garble,
    Remove,
}

impl Harm {
    fn apply(self, file: &Path) {
        let bytes = fs::read(file).unwrap();
        let garbled = bytes.iter().map(|byte| byte ^ 0x5a).chain([0xff]);
        match self {
            Harm::Truncate => fs::write(file, &bytes[..bytes.len() / 2]),
            Harm::Garble => fs::write(file, Vec::from_iter(garbled)),
            Harm::Remove => fs::remove_file(file),
        }
        .unwrap();
    }
}

/// The regular files below `dir`, in a fixed order.
fn files_below(dir: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
        match entry.file_type().unwrap() {
            kind if kind.is_dir() => files.extend(files_below(&entry.path())),
            kind if kind.is_file() => files.push(entry.path()),
            _ => {}
        }
    }
    files.sort();
    files
}

/// Starts the agent with an empty log, so that the log shows only this trial.
fn restart(machine: &mut Machine, env: &[(&str, String)]) {
    machine.kill();
    fs::write(machine.path("log"), "").unwrap();
    machine.start_with(env);
}

fn has_ended(machine: &mut Machine) -> bool {
    machine.agent.as_mut().unwrap().ended().is_some()
}

/// The text may name the directory of a database, whose files mean nothing to an operator.
#[track_caller]
fn assert_names(text: &str, file: &Path) {
    let dir = file.parent().unwrap();
    let is_of_database = ["state", "wal", "tables"].iter().any(|name| dir.ends_with(name));
    let name = if is_of_database { dir } else { file };
    assert!(text.contains(name.to_str().unwrap()), "{} is not named:\n{text}", file.display());
}

fn attention(fleet: &Fleet) -> Result<String, String> {
    fleet.attempt("operator api -X GET /v1/operator/attention?namespace=*")
}

#[track_caller]
fn assert_needs_token(fleet: &Fleet, machine: &Machine, path: &str) {
    let mut command = fleet.command(&format!("operator api -X GET {path}"));
    let output =
        command.env("NOMAD_ADDR", format!("https://{}", machine.http())).env_remove("NOMAD_TOKEN").output();
    let output = output.unwrap();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(text.contains("Permission denied"), "{path} needs no token: {text}");
}
