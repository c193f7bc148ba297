//! The demo, from startup to cleanup.

use crate::agent::{Done, drover};

#[test]
fn the_demo_exits_and_cleans_up() {
    let dir = tempfile::tempdir().unwrap();
    let output = drover(dir.path()).args(["demo", "-exit"]).output().unwrap();
    let text = Done(output).ok();
    for part in [
        "==> Starting 3 servers and 2 client agents in ",
        "state=leader",
        "==> Registered job demo-service through server-",
        "job id=demo-batch type=batch status=dead running=0 complete=1 failed=0",
        "==> All jobs have started, after ",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    let left: Vec<_> = std::fs::read_dir(dir.path()).unwrap().collect();
    assert!(left.is_empty(), "{left:?}");
}
