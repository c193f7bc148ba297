//! Passes the commit of the sources to the compiler as `DROVER_REVISION`, for `drover version`.
//!
//! The commit comes from the variable `DROVER_COMMIT`, from git, or from the file that `git archive` fills in. Without
//! any of them the revision is `unknown`. The script runs again only when one of these changes.

use std::path::{Path, PathBuf};
use std::process::Command;

const ARCHIVED: &str = "cli/commit.txt";

pub(crate) fn pass() {
    println!("cargo::rerun-if-env-changed=DROVER_COMMIT");
    // Both binaries have this script, and their packages lie at different depths.
    let package = std::env::current_dir().unwrap_or_default();
    let root = package.ancestors().find(|dir| dir.join(ARCHIVED).exists());
    let given = std::env::var("DROVER_COMMIT").ok().filter(|commit| !commit.is_empty());
    let commit = given.or_else(|| of_checkout(root?)).or_else(|| of_archive(root?));
    println!("cargo::rustc-env=DROVER_REVISION={}", commit.as_deref().unwrap_or("unknown"));
}

fn of_checkout(root: &Path) -> Option<String> {
    // Sources that were unpacked inside another repository must not get that repository's commit.
    if !root.join(".git").exists() {
        return None;
    }
    let commit = git(&["rev-parse", "HEAD"])?;
    let branch = git(&["symbolic-ref", "--quiet", "HEAD"]);
    for name in ["HEAD"].into_iter().chain(branch.as_deref()) {
        let path = PathBuf::from(git(&["rev-parse", "--git-path", name])?);
        // Cargo runs the script at every build if a watched path is missing. A packed branch has no file until its next
        // commit, and that file then appears in the directory.
        let existing = path.ancestors().find(|path| path.exists())?;
        println!("cargo::rerun-if-changed={}", existing.display());
    }
    Some(commit)
}

fn of_archive(root: &Path) -> Option<String> {
    let text = std::fs::read_to_string(root.join(ARCHIVED)).ok()?;
    println!("cargo::rerun-if-changed={}", root.join(ARCHIVED).display());
    let commit = text.trim();
    commit.bytes().all(|byte| byte.is_ascii_hexdigit()).then(|| commit.to_owned())
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
