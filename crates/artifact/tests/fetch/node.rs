//! A machine in a temporary directory: an agent's closed directory with one allocation, and a public directory.

use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use artifact::{Isolation, Limits, Mode, Order, Request};
use tempfile::TempDir;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_fetch-artifact");
pub(crate) const PATH: &str = "/usr/local/bin:/usr/bin:/bin";

pub(crate) struct Node {
    dir: TempDir,
    /// The allocation's directory.
    pub(crate) root: PathBuf,
}

impl Node {
    pub(crate) fn new() -> Self {
        // Every user must be able to reach it, which `TMPDIR` does not promise.
        let dir = tempfile::tempdir_in("/tmp").unwrap();
        let node = Node { root: dir.path().join("data/alloc/1"), dir };
        for name in ["alloc/logs", "alloc/data", "t/local", "t/secrets", ".drover/t"] {
            fs::create_dir_all(node.root.join(name)).unwrap();
        }
        for (name, mode) in [("", 0o755), ("public", 0o755), ("outside", 0o777), ("data", 0o700)] {
            fs::create_dir_all(node.path(name)).unwrap();
            chmod(&node.path(name), mode);
        }
        node
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Writes a file of the machine. New directories get mode 0755.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>, mode: u32) -> PathBuf {
        let path = self.path(name);
        let missing: Vec<&Path> = path.ancestors().skip(1).take_while(|dir| !dir.exists()).collect();
        for dir in missing.into_iter().rev() {
            fs::create_dir(dir).unwrap();
            chmod(dir, 0o755);
        }
        fs::write(&path, content).unwrap();
        chmod(&path, mode);
        path
    }

    /// Writes a script. Another process writes it, because a file that this one holds open while it forks cannot be run.
    pub(crate) fn script(&self, name: &str, body: &str) -> PathBuf {
        let text = self.write(&format!("{name}.text"), format!("#!/bin/sh\n{body}\n"), 0o755);
        run(Command::new("cp").arg("-p").arg(text).arg(self.path(name)));
        self.path(name)
    }

    /// The content of a file of the allocation.
    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.root.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    /// The mode and the user of a file of the allocation.
    pub(crate) fn stat(&self, name: &str) -> (u32, u32) {
        let found = fs::symlink_metadata(self.root.join(name)).unwrap();
        (found.mode() & 0o7777, found.uid())
    }

    pub(crate) fn order(&self, source: impl AsRef<Path>, destination: &str) -> Order {
        let request = Request {
            source: source.as_ref().display().to_string(),
            options: Default::default(),
            headers: Default::default(),
            mode: Mode::Any,
            insecure: false,
            root: self.root.clone(),
            destination: self.root.join(destination),
            scratch: self.root.join(".drover/t/artifact.0"),
            owner: None,
            limits: Limits::default(),
        };
        Order {
            request,
            isolation: Isolation {
                ssh_dir: Some(self.path("data/ssh")),
                file_source_dirs: vec![self.dir.path().to_owned()],
                ..Isolation::default()
            },
        }
    }
}

pub(crate) fn fetch(order: &Order) -> Result<(), String> {
    fetch_with(&mut command(PROGRAM), order)
}

pub(crate) fn fetch_with(command: &mut Command, order: &Order) -> Result<(), String> {
    finish(start(command, order))
}

pub(crate) fn command(program: impl AsRef<Path>) -> Command {
    let mut command = Command::new(program.as_ref());
    command.env_clear().env("PATH", PATH).current_dir("/");
    command
}

pub(crate) fn start(command: &mut Command, order: &impl serde::Serialize) -> Child {
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(&serde_json::to_vec(order).unwrap()).unwrap();
    child
}

pub(crate) fn finish(child: Child) -> Result<(), String> {
    let output = child.wait_with_output().unwrap();
    if output.status.success() { Ok(()) } else { Err(String::from_utf8(output.stdout).unwrap()) }
}

#[track_caller]
pub(crate) fn assert_fails(outcome: Result<(), String>, words: &str) {
    assert!(outcome.as_ref().is_err_and(|why| why.contains(words)), "expected {words:?}, got {outcome:?}");
}

pub(crate) fn names(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).unwrap();
    let mut names: Vec<String> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

pub(crate) fn chmod(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

pub(crate) fn run(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

pub(crate) fn agent() -> u32 {
    nix::unistd::geteuid().as_raw()
}

#[track_caller]
pub(crate) fn require_root() -> bool {
    require::require("root", agent() == 0)
}

#[track_caller]
pub(crate) fn require_program(name: &str) -> bool {
    require::require(name, std::env::split_paths(PATH).any(|dir| dir.join(name).exists()))
}
