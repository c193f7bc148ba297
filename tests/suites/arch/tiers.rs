//! Checks that every test is in a tier, and that `tests/README.md` names every folder of the tests.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use regex::Regex;

use super::dependencies::metadata;
use super::files::{root, sources};

/// The scripts that begin the tiers. The tests in Rust call further scripts.
const RUNNERS: [&str; 3] = ["tests/run", ".ci/run", ".ci/soak-stages"];
/// Scripts that another one loads without naming them.
const LOADED_BY_PATTERN: [&str; 7] = [
    "/mesh/cases_",
    "/contract/scenarios/",
    "/mocks/",
    "/game-day/steps/",
    "/stand-ins/",
    ".bash",
    "/__init__.py",
];

/// The lines of `tests/tiers.txt`, as their words.
fn tiers() -> Vec<Vec<String>> {
    let text = fs::read_to_string(root().join("tests/tiers.txt")).unwrap();
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.map(|line| line.split_whitespace().map(str::to_owned).collect()).collect()
}

#[test]
fn every_crate_with_tests_is_in_one_tier() {
    let metadata = metadata();
    let mut tested = metadata.workspace_packages();
    tested.retain(|package| package.targets.iter().any(|target| target.test));
    let mut tested: Vec<String> = tested.iter().map(|package| package.name.to_string()).collect();
    let is_of_a_crate = |words: &Vec<String>| words.len() == 2 && ["quick", "all"].contains(&&*words[0]);
    let mut listed: Vec<String> =
        tiers().into_iter().filter(is_of_a_crate).map(|words| words[1].clone()).collect();
    tested.sort();
    listed.sort();
    assert_eq!(listed, tested, "tests/tiers.txt needs one line for each crate with tests");
}

#[test]
fn each_slow_test_is_a_test_of_a_quick_crate() {
    let (metadata, tiers, sources) = (metadata(), tiers(), sources());
    for words in tiers.iter().filter(|words| words.len() != 2) {
        let [tier, name, test] = &words[..] else { panic!("not `TIER CRATE [TEST]`: {words:?}") };
        assert!(tier == "all" && tiers.contains(&vec!["quick".to_owned(), name.clone()]), "{words:?}");
        let package = metadata.workspace_packages().into_iter().find(|package| package.name.as_str() == name);
        let folder = package.unwrap().manifest_path.parent().unwrap();
        let function = format!("fn {}(", test.rsplit("::").next().unwrap());
        let mut files = sources.iter().filter(|path| path.starts_with(folder));
        let exists = files.any(|path| fs::read_to_string(path).unwrap().contains(&function));
        assert!(exists, "{name} has no test {test}");
    }
}

#[test]
fn no_test_is_ignored() {
    let ignores = Regex::new(r"(?m)^\s*#\[(cfg_attr\(.*)?\bignore\b").unwrap();
    let mut ignoring = sources();
    ignoring.retain(|path| ignores.is_match(&fs::read_to_string(path).unwrap()));
    assert!(ignoring.is_empty(), "no tier runs an ignored test: {ignoring:#?}");
}

#[test]
fn a_tier_reaches_every_script_of_the_tests() {
    let mut unreached = scripts_below(&root().join("tests"));
    assert!(unreached.len() > 100, "{unreached:#?}");
    let mut callers: Vec<PathBuf> = RUNNERS.iter().map(|runner| root().join(runner)).collect();
    callers.extend(sources().into_iter().filter(|path| path.starts_with(root().join("tests"))));
    callers.extend(unreached.iter().filter(|script| is_loaded_by_pattern(script)).cloned());
    unreached.retain(|script| !callers.contains(script));
    while let Some(caller) = callers.pop() {
        let code = code_of(&caller);
        callers.extend(unreached.extract_if(.., |script| names(&code, &caller, script)));
    }
    assert!(unreached.is_empty(), "call these from a suite, .ci/run or .ci/soak-stages: {unreached:#?}");
}

#[test]
fn the_readme_of_the_tests_has_a_row_for_each_folder() {
    let page = fs::read_to_string(root().join("tests/README.md")).unwrap();
    let row = Regex::new(r"(?m)^\| `([\w-]+)/` \|.*\| (quick|all|`\.ci/run`|soak)[^|]*\|$").unwrap();
    let listed: BTreeSet<String> = row.captures_iter(&page).map(|found| found[1].to_owned()).collect();
    let entries = fs::read_dir(root().join("tests")).unwrap().map(|entry| entry.unwrap());
    let folders = entries.filter(|entry| entry.path().is_dir());
    let folders: BTreeSet<String> = folders.map(|entry| entry.file_name().into_string().unwrap()).collect();
    assert_eq!(listed, folders);
}

/// The files in Python or Bash and those that can be executed, without links.
fn scripts_below(folder: &Path) -> Vec<PathBuf> {
    let mut scripts = Vec::new();
    for entry in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap()) {
        let (path, facts) = (entry.path(), entry.metadata().unwrap());
        let has_ending = path.extension().is_some_and(|ending| ending == "py" || ending == "bash");
        if facts.is_dir() {
            scripts.extend(scripts_below(&path));
        } else if facts.is_file() && (has_ending || facts.permissions().mode() & 0o100 != 0) {
            scripts.push(path);
        }
    }
    scripts
}

fn is_loaded_by_pattern(script: &Path) -> bool {
    let path = script.strip_prefix(root()).unwrap().to_string_lossy();
    LOADED_BY_PATTERN.iter().any(|pattern| path.contains(pattern))
}

/// A file's text without the lines of comments, and with a shell's `a/{b,c}.py` written out.
fn code_of(path: &Path) -> String {
    let text = fs::read_to_string(path).unwrap();
    let is_comment = |line: &&str| ["#", "//"].iter().any(|mark| line.trim_start().starts_with(mark));
    let mut code = text.lines().filter(|line| !is_comment(line)).collect::<Vec<_>>().join("\n");
    if path.ends_with("soak-stages") {
        for found in Regex::new(r"(\S*)\{([\w,]+)\}(\S*)").unwrap().captures_iter(&code.clone()) {
            code.extend(found[2].split(',').map(|choice| format!(" {}{choice}{}", &found[1], &found[3])));
        }
    }
    code
}

/// Whether the caller's code runs or imports the script.
fn names(code: &str, caller: &Path, script: &Path) -> bool {
    let folder = script.parent().unwrap();
    let folder_name = folder.file_name().unwrap().display();
    let name = script.file_name().unwrap().display();
    let module = script.file_stem().unwrap().display();
    let mut mentions = vec![format!("{folder_name}/{name}"), format!("from {folder_name}.{module} import")];
    // Code in the same folder needs no path, and neither does code that has the folder's name by itself.
    if caller.starts_with(folder) || code.contains(&format!("\"{folder_name}\"")) {
        mentions.extend([
            format!("/{name}"),
            format!("\"{name}\""),
            format!("import {module}\n"),
            format!("from {module} import"),
            format!("from .{module} import"),
        ]);
    }
    let imports = code.lines().filter_map(|line| line.strip_prefix(&format!("from {folder_name} import ")));
    imports.flat_map(|modules| modules.split(", ")).any(|imported| imported == module.to_string())
        || mentions.iter().any(|mention| code.contains(mention))
}
