//! Checks that every key of job files has a case in `key_walk/cases.txt`, and that each case holds.
//!
//! A case compares a job file that sets the key with one that does not. Its proof is one of these, the strongest first:
//!
//! | proof | what it shows |
//! |---|---|
//! | `differs FACET` | The scheduler or the node's code makes something else of the job. It does not show that this is right, or that a driver or a probe acts on it. |
//! | `refused`, `warned` | An error, a job's warning or a task event names the key. With `BLOCK.*` it names the block, and that counts for all keys in it. A refusal is shown only for the value that is tried. |
//! | `tested FILE WORD [TEST]` | The key reaches the stored job, and a file of tests has the word and the test. Nothing checks what that test asserts. |
//! | `read FILE WORD` | The key reaches the stored job, and the code that should act on it has the word. No test shows the effect. |
//! | `passed` | A key of `sidecar_task`, or with `BLOCK.*` a block, changes a stored task. The same key of `task` has its own case. |
//! | `idle REASON` | The key is accepted in silence and changes no facet. |
//!
//! The walk does not enter maps, `config`, `constraint` or `affinity`, and does not try combinations of keys.

mod cases;
mod cluster;
mod job_file;
mod outcome;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use cases::Case;
use outcome::Outcome;

#[test]
fn every_key_of_job_files_has_a_case() {
    let (keys, cases) = (jobspec::keys(), cases::read());
    // A task outside of a group is decoded by the same table as one inside.
    let own = keys.iter().filter(|key| !key.starts_with("task."));
    let missing: Vec<_> = own.filter(|key| !cases.iter().any(|case| case.covers(key))).collect();
    assert!(missing.is_empty(), "keys without a case: {missing:#?}");
    let unknown = cases.iter().filter(|case| !keys.iter().any(|key| case.covers(key)));
    assert_eq!(unknown.map(|case| &case.path).collect::<Vec<_>>(), Vec::<&String>::new());
}

#[test]
fn every_case_holds() {
    let scratch = tempfile::tempdir().unwrap();
    let nodes = cluster::with_nodes();
    let cases = cases::read();
    let files: BTreeSet<String> = cases.iter().flat_map(Case::files).collect();
    let outcomes: BTreeMap<_, _> =
        files.iter().map(|file| (file, Outcome::of(file, &nodes, scratch.path()))).collect();
    let fault = |case: &Case| {
        let [without, with] = case.files().map(|file| &outcomes[&file]);
        check(case, without, with).err().map(|why| format!("{}: {why}", case.path))
    };
    let faults: Vec<String> = cases.iter().filter_map(fault).collect();
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

fn check(case: &Case, without: &Outcome, with: &Outcome) -> Result<(), String> {
    let require = |holds: bool, why: String| if holds { Ok(()) } else { Err(why) };
    require(without.refusal.is_empty(), format!("refused without the key: {}", without.refusal))?;
    let proof: Vec<&str> = case.proof.iter().map(String::as_str).collect();
    if proof[0] == "refused" {
        return require(names(&with.refusal, case.name()), format!("the refusal is {:?}", with.refusal));
    }
    require(with.refusal.is_empty(), format!("refused: {}", with.refusal))?;
    let changed =
        with.facets.iter().filter(|(name, text)| without.facets.get(*name).is_some_and(|old| old != *text));
    let changed: BTreeSet<&str> = changed.map(|(name, _)| *name).collect();
    let [warned_before, warned] = [without, with].map(|outcome| names(&outcome.warnings, case.name()));
    match proof[..] {
        ["differs", facet] => require(changed.contains(facet), format!("only {changed:?} differ")),
        ["warned", ..] => require(warned && !warned_before, format!("the warnings are {:?}", with.warnings)),
        ["tested" | "read", file, word, ref test @ ..] => {
            require(with.job != without.job, "it does not reach the stored job".to_owned())?;
            let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file);
            let text = std::fs::read_to_string(path).map_err(|error| format!("{file}: {error}"))?;
            let has_test = test.iter().all(|test| text.contains(&format!("fn {test}(")));
            require(has_test && text.contains(word), format!("{file} lacks {word} or {test:?}"))
        }
        ["passed", ..] => {
            let tasks = |outcome: &Outcome| outcome.job.as_ref().map(|job| job.task_groups[0].tasks.clone());
            require(tasks(with) != tasks(without), "it changes no task".to_owned())
        }
        ["idle", _, ..] => {
            require(changed.is_empty() && !warned, format!("it is warned about, or {changed:?} differ"))
        }
        _ => Err(format!("{proof:?} is no proof")),
    }
}

/// Nomad's messages write `vault_grace` also as `VaultGrace` or in words.
fn names(message: &str, key: &str) -> bool {
    let plain = |text: &str| text.to_lowercase().replace(['_', ' '], "");
    plain(message).contains(&plain(key))
}
