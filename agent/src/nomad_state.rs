//! Finds Nomad's state in an agent's directories. An agent that is started with Nomad's configuration would otherwise
//! take Nomad's node id, and write between its files.

use std::path::{Path, PathBuf};

use config::Config;

use super::error::AgentError;

/// Fails if one of the directories is Nomad's. It only reads.
///
/// An agent that has state of its own passes. Earlier releases did start in Nomad's directories and must be able to
/// upgrade, and a task must not stop its agent's next start by making files that look like Nomad's.
pub(super) fn refuse(config: &Config) -> Result<(), AgentError> {
    if super::origin::has_state(config) {
        return Ok(());
    }
    let (server, client, allocs) = (config.server_dir(), config.client_state_dir(), config.alloc_dir());
    let existing = |dir: &Path, file: &str| Some(dir.join(file)).filter(|file| file.exists());
    let places = [
        (
            "server.data_dir",
            &config.server.data_dir,
            existing(&server, "raft/raft.db").or(existing(&server, "serf")),
        ),
        ("client.state_dir", &config.client.state_dir, existing(&client, "state.db")),
        ("client.alloc_dir", &config.client.alloc_dir, of_a_task(&allocs)),
    ];
    for (key, set, file) in places {
        let (key, dir) = if set.is_empty() { ("data_dir", &config.data_dir) } else { (key, set) };
        if let Some(file) = file.filter(|_| !dir.is_empty()) {
            return Err(AgentError::NomadsState { key, dir: dir.clone(), file });
        }
    }
    Ok(())
}

/// One of the files that Nomad leaves in an allocation's directory: a pipe for a task's output, or a mark on its secrets.
fn of_a_task(alloc_dir: &Path) -> Option<PathBuf> {
    let entries =
        |dir: &Path| std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    // Drover makes such pipes too, but only it makes this directory.
    entries(alloc_dir).filter(|alloc| !alloc.join(".drover").is_dir()).find_map(|alloc| {
        let mark = entries(&alloc).map(|task| task.join("secrets/.nomad-mount")).find(|mark| mark.exists());
        mark.or_else(|| {
            entries(&alloc.join("alloc/logs")).find(|file| file.to_string_lossy().ends_with(".stdout.fifo"))
        })
    })
}
