//! Flips bits in long-used tables. They must load a state that once existed, or none.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use state::{Envelope, State};

use super::fixture::{Applied, open, register};
use crate::{Rows, Target, fuzz_database, writer};

const LIMIT: Duration = eventually::TIMEOUT;
/// So few jobs are registered over and over that sled fills most of its file a second time.
const JOBS: u64 = 300;
const BATCHES: u64 = 400;
const IN_BATCH: u64 = 12;
/// The number of offsets to damage; the second applies with `DROVER_FUZZ_SECONDS`.
const PLACES: [usize; 2] = [6, 200];

fn digest(state: &State) -> u32 {
    state.rows().fold(0, |sum, (key, value)| {
        crc32c::crc32c_append(crc32c::crc32c_append(sum, key.as_bytes()), &value)
    })
}

/// A changed registration of one of the jobs.
fn change(number: u64) -> Envelope {
    register(&format!("job-{}", number * 7 % JOBS), &format!("change {number}"), number)
}

/// Writes many batches below `root`. Returns the state after each, by index.
fn used(root: &Path) -> BTreeMap<u64, State> {
    let (mut loaded, _) = open(root, LIMIT).unwrap();
    let (mut state, mut known) = (State::new(), BTreeMap::new());
    for batch in 0..BATCHES {
        let numbers = batch * IN_BATCH..(batch + 1) * IN_BATCH;
        let dirty: Rows = numbers.flat_map(|number| state.apply(change(number)).dirty).collect();
        known.insert(state.index(), state.clone());
        let applied = Applied { index: state.index() };
        let target = Target { state: Arc::new(state.clone()), applied };
        let memory = if batch % 10 == 9 { 0 } else { usize::MAX };
        writer::write_rows(&loaded.database, &mut loaded.known, &dirty, &target, memory).unwrap();
        writer::compact_if_due(&loaded.database, &mut loaded.known, &state, || false).unwrap();
    }
    known
}

/// Opens a copy of the tables with `damage` applied. Returns the index and digest of its state.
fn found(tables: &Path, damage: Option<(usize, u8)>) -> Option<(u64, u32)> {
    let copy = tempfile::tempdir().unwrap();
    let dir = copy.path().join("0");
    fs::create_dir(&dir).unwrap();
    for name in ["conf", "db"] {
        fs::copy(tables.join(name), dir.join(name)).unwrap();
    }
    if let Some((at, byte)) = damage {
        let file = fs::File::options().write(true).open(dir.join("db")).unwrap();
        file.write_all_at(&[byte], at as u64).unwrap();
    }
    let (loaded, _) = open(copy.path(), LIMIT).unwrap();
    loaded.found.map(|(applied, state)| (applied.index, digest(&state)))
}

#[test]
fn damaged_tables_load_a_past_state_or_none() {
    fuzz_database::quietly();
    let root = tempfile::tempdir().unwrap();
    let states = used(root.path());
    let tables = root.path().join("0");
    let last = states.last_key_value().map(|(index, state)| (*index, digest(state)));
    assert_eq!(found(&tables, None), last, "whole tables are of the last state");
    let whole = fs::read(tables.join("db")).unwrap();
    let places = PLACES[usize::from(std::env::var_os("DROVER_FUZZ_SECONDS").is_some())];
    for place in 0..places {
        let at = whole.len() * place / places + place;
        if let Some((index, loaded)) = found(&tables, Some((at, whole[at] ^ 4))) {
            let past = states.get(&index).map(digest);
            assert_eq!(past, Some(loaded), "a bit at {at} makes another state at {index}");
        }
    }
}

#[test]
fn a_write_that_ends_between_its_batches_leaves_no_state_to_load() {
    let root = tempfile::tempdir().unwrap();
    let (mut loaded, tables) = open(root.path(), LIMIT).unwrap();
    let mut state = State::new();
    let dirty: Rows = state.apply(change(0)).dirty.into_iter().collect();
    let target = Target { state: Arc::new(state.clone()), applied: Applied { index: state.index() } };
    writer::write_rows(&loaded.database, &mut loaded.known, &dirty, &target, 0).unwrap();
    assert_eq!(found(&tables, None), Some((state.index(), digest(&state))));

    let dirty: Rows = (1..400).flat_map(|number| state.apply(change(number)).dirty).collect();
    writer::put_rows(&loaded.database, &mut loaded.known, dirty.iter(), &state, 0, || {}).unwrap();
    loaded.database.flush().unwrap();
    assert!(!loaded.database.contains_key(crate::codec::APPLIED).unwrap());
    assert_eq!(found(&tables, None), None);
}
