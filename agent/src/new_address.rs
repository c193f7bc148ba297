//! Starts the agent again when one of its followed addresses is replaced. Its sockets are bound to the former one.

use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::time::Duration;

use config::FollowedAddress;
use runtime::network::device_addresses;

const CHECK_EVERY: Duration = Duration::from_secs(3);

/// Returns when two looks in a row have found a replacement. One is not enough while a device is being configured.
pub(super) async fn arrives(in_use: &[FollowedAddress]) {
    if in_use.is_empty() {
        return std::future::pending().await;
    }
    let mut before = None;
    loop {
        tokio::time::sleep(CHECK_EVERY).await;
        let devices = device_addresses();
        let found = in_use.iter().find_map(|one| one.replacement(&devices));
        if let Some(address) = std::mem::replace(&mut before, found).filter(|earlier| Some(*earlier) == found)
        {
            return tracing::warn!(%address, "the machine has a new address, so the agent starts again; its tasks run on");
        }
    }
}

/// Replaces this process with a new agent, so that it works with and without systemd. It returns only an error.
pub(super) fn start_again() -> std::io::Error {
    // A file that an upgrade has replaced is no longer at its path.
    let binary = std::env::current_exe().ok().filter(|path| path.exists());
    let mut arguments = std::env::args_os();
    let mut agent = std::process::Command::new(binary.unwrap_or_else(|| PathBuf::from("/proc/self/exe")));
    agent.arg0(arguments.next().unwrap_or_default()).args(arguments).exec()
}
