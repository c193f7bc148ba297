//! The Landlock rules of the downloader. The library leaves out whatever the kernel does not have.

use std::fs;
use std::path::{Path, PathBuf};

use landlock::{
    ABI, Access, AccessFs, BitFlags, Ruleset, RulesetAttr, RulesetCreated, RulesetCreatedAttr, RulesetError,
    Scope, path_beneath_rules,
};

use super::Assignment;
use crate::hidden::Hidden;
use crate::source::Kind;
use crate::staging::search_path;

const VERSION: ABI = ABI::V6;
/// Programs and libraries.
const PROGRAMS: [&str; 9] =
    ["/bin", "/sbin", "/lib", "/lib32", "/lib64", "/usr", "/opt", "/nix/store", "/gnu/store"];
/// What name resolution, TLS and ssh read. Those in `/etc` are often links that lead out of it.
const SETTINGS: [&str; 10] = [
    "/etc",
    "/etc/hosts",
    "/etc/resolv.conf",
    "/etc/nsswitch.conf",
    "/etc/ssl/certs",
    "/run/systemd/resolve",
    "/run/resolvconf",
    "/run/NetworkManager",
    "/var/lib/ca-certificates",
    "/var/lib/sss",
];
const DEVICES: [&str; 4] = ["/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"];

type Rule = (PathBuf, BitFlags<AccessFs>);

/// Builds the rules. The workspace must be the current directory.
pub(super) fn of(assignment: &Assignment, hidden: &Hidden) -> Result<RulesetCreated, RulesetError> {
    let mut rules: Vec<Rule> = vec![(".".into(), rights("rwc"))];
    rules.extend(DEVICES.map(|device| (device.into(), rights("rw"))));
    let extra = &assignment.order.isolation.extra_paths;
    rules.extend(extra.iter().map(|extra| (extra.path.clone(), rights(&extra.rights))));
    let mut allow = |path: &Path, letters: &str| {
        if let Ok(path) = path.canonicalize() {
            around_hidden(path, rights(letters), hidden, &mut rules);
        }
    };
    SETTINGS.iter().chain(&PROGRAMS).for_each(|path| allow(Path::new(path), "r"));
    match assignment.kind {
        Kind::Git => {
            PROGRAMS.map(PathBuf::from).into_iter().chain(search_path()).for_each(|dir| allow(&dir, "rx"))
        }
        // A download's list of checksums may be a file.
        Kind::File | Kind::Http | Kind::S3 | Kind::Gcs => {
            assignment.order.isolation.file_source_dirs.iter().for_each(|dir| allow(dir, "r"))
        }
    }
    let ruleset =
        Ruleset::default().handle_access(AccessFs::from_all(VERSION))?.scope(Scope::from_all(VERSION))?;
    let rules =
        rules.into_iter().flat_map(|(path, rights)| path_beneath_rules([path], rights).collect::<Vec<_>>());
    ruleset.create()?.add_rules(rules)
}

/// Landlock can only allow. So a directory with something hidden in it is allowed entry by entry.
fn around_hidden(path: PathBuf, rights: BitFlags<AccessFs>, hidden: &Hidden, rules: &mut Vec<Rule>) {
    if hidden.covers(&path) {
        return;
    }
    if !hidden.lies_beneath(&path) {
        return rules.push((path, rights));
    }
    for entry in fs::read_dir(&path).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir() || kind.is_file()) {
            around_hidden(entry.path(), rights, hidden, rules);
        }
    }
    rules.push((path, AccessFs::ReadDir.into()));
}

/// Translates Nomad's letters: read, write, create and execute.
fn rights(letters: &str) -> BitFlags<AccessFs> {
    use AccessFs::{
        Execute, MakeDir, MakeReg, MakeSym, ReadDir, ReadFile, Refer, RemoveDir, RemoveFile, Truncate,
        WriteFile,
    };
    let of = |letter| match letter {
        'r' => ReadFile | ReadDir,
        'w' => WriteFile | Truncate,
        'c' => MakeReg | MakeDir | MakeSym | RemoveFile | RemoveDir | Refer,
        'x' => Execute | ReadFile,
        _ => BitFlags::empty(),
    };
    letters.chars().map(of).collect()
}
