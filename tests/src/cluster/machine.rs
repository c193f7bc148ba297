//! Ends the processes that outlive their agent.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::STOP_TIMEOUT;

/// Kills every process that works below a directory: supervisors and tasks that outlive their agent.
pub(super) fn kill_below(dir: &Path) {
    let Ok(dir) = dir.canonicalize() else { return };
    let deadline = Instant::now() + STOP_TIMEOUT;
    loop {
        let mut found = false;
        for process in fs::read_dir("/proc").into_iter().flatten().flatten() {
            let below = |link: &str| {
                fs::read_link(process.path().join(link)).is_ok_and(|path| path.starts_with(&dir))
            };
            let named = fs::read(process.path().join("cmdline"))
                .is_ok_and(|line| String::from_utf8_lossy(&line).contains(&*dir.to_string_lossy()));
            if below("cwd") || named {
                found = true;
                // The process may have exited since it was listed.
                let _ =
                    Command::new("kill").arg("-9").arg(process.file_name()).stderr(Stdio::null()).status();
            }
        }
        if !found || Instant::now() >= deadline {
            return;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}
