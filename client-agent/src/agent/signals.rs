//! Keeps the signals that the agent was told to ignore from being ignored by its tasks.

#![expect(clippy::disallowed_methods, reason = "the path is in /proc")]

use nix::sys::signal::Signal;
use tokio::signal::unix::{SignalKind, signal};

/// Gives each ignored signal a handler that does nothing. A new program inherits an ignored signal, but no handler.
pub(super) fn handle_ignored() {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask =
        status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    let is_ignored = |number: &i32| mask.unwrap_or(0) >> (number - 1) & 1 == 1;
    // Rust ignores SIGPIPE itself, and undoes that for every child.
    for number in (1..=64).filter(is_ignored).filter(|number| *number != Signal::SIGPIPE as i32) {
        // The handler outlasts its stream. A few signals take none, and ignoring those has no effect either.
        let _ = signal(SignalKind::from_raw(number));
    }
}
