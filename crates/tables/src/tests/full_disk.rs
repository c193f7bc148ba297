//! Tables on a disk that was full for a while.

use std::env;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use state::State;

use super::fixture::{Applied, open, register_large};
use crate::{Tables, Waiting};

/// Tells the test that it is the process whose files may not grow.
const INSIDE: &str = "DROVER_TEST_FULL_DISK";
const NAME: &str = "tests::full_disk::tables_are_written_once_there_is_room_again";
const LIMIT: Duration = eventually::TIMEOUT;

/// How large a file may become: beyond it, a write fails as it does on a full disk.
fn allow(bytes: u64) {
    let (_, most) = getrlimit(Resource::RLIMIT_FSIZE).unwrap();
    setrlimit(Resource::RLIMIT_FSIZE, bytes.min(most), most).unwrap();
}

#[test]
fn tables_are_written_once_there_is_room_again() {
    if env::var_os(INSIDE).is_none() {
        // The limit applies to the whole process, which must ignore SIGXFSZ.
        let ignoring = "trap '' XFSZ; exec \"$0\" --exact \"$1\"";
        let mut inside = Command::new("sh");
        inside.args(["-c", ignoring]).arg(env::current_exe().unwrap()).arg(NAME).env(INSIDE, "1");
        assert!(inside.status().unwrap().success());
        return;
    }
    let root = tempfile::tempdir().unwrap();
    let (loaded, dir) = open(root.path(), LIMIT).unwrap();
    let tables = Tables::start(loaded, dir).unwrap();
    let mut state = State::new();
    for number in 0..100 {
        state.apply(register_large(number));
    }
    allow(1 << 20);
    tables.replace(&Arc::new(state.clone()), Applied { index: state.index() });
    let until = |is: fn(&Waiting<Applied>) -> bool| {
        let since = Instant::now();
        while !is(&tables.shared.waiting.lock()) {
            assert!(since.elapsed() < LIMIT, "the writer has come no further");
            std::thread::sleep(Duration::from_millis(1));
        }
    };
    until(|waiting| waiting.rebuilding);
    until(|waiting| waiting.stale);
    allow(u64::MAX);
    until(|waiting| !waiting.stale && !waiting.rebuilding);
    drop(tables);
    let (loaded, _) = open(root.path(), LIMIT).unwrap();
    assert!(loaded.found.unwrap().1.rows().eq(state.rows()));
}
