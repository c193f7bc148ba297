//! An agent that is given Nomad's directories changes nothing in them.

use std::fs;
use std::path::{Path, PathBuf};

use crate::setups::agent::{Agent, Done, FREE_PORTS, drover};

const ALLOC: &str = "7e2807bf-adfc-08eb-550e-9d1673637412";

fn touch(file: &Path) {
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, "").unwrap();
}

fn tree(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).into_iter().flatten().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| [tree(&path), vec![path]].concat()).collect()
}

#[test]
fn nomads_state_is_refused_and_left_as_it_is() {
    for (file, setting, key) in [
        ("data/client/state.db".to_owned(), "", "data_dir"),
        ("data/server/raft/raft.db".to_owned(), "", "data_dir"),
        (format!("data/alloc/{ALLOC}/t/secrets/.nomad-mount"), "", "data_dir"),
        ("other/state.db".to_owned(), "state_dir", "client.state_dir"),
        (format!("other/{ALLOC}/alloc/logs/.t.stdout.fifo"), "alloc_dir", "client.alloc_dir"),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let (root, config) = (dir.path().display(), dir.path().join("agent.hcl"));
        let setting =
            if setting.is_empty() { String::new() } else { format!("{setting} = \"{root}/other\"") };
        let text =
            format!("data_dir = \"{root}/data\"\nlog_file = \"{root}/data/log\"\nclient {{\n{setting}\n}}\n");
        fs::write(&config, FREE_PORTS.to_owned() + &text).unwrap();
        touch(&dir.path().join(&file));
        let before = tree(dir.path());
        let output = drover(dir.path()).args(["agent", "-dev", "-config"]).arg(&config).output().unwrap();
        let error = Done(output).failed(1);
        assert!(error.contains("holds Nomad's state") && error.contains(&format!("Set {key} to")), "{error}");
        assert_eq!(tree(dir.path()), before, "{file}");
    }
}

#[test]
fn files_like_nomads_do_not_stop_an_agent_that_has_run_before() {
    let dir = tempfile::tempdir().unwrap();
    let config = format!("data_dir = \"{}\"\n", dir.path().display());
    assert_eq!(Agent::with_node(&["-dev"], &config).end(), Some(0));
    touch(&dir.path().join(format!("alloc/{ALLOC}/t/secrets/.nomad-mount")));
    assert_eq!(Agent::start(&["-dev"], &config).end(), Some(0));
}
