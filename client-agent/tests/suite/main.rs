//! The client agent against a server in this process that speaks the real protocol.

#![expect(clippy::disallowed_methods, reason = "tests set up and inspect files by their paths")]
#![expect(clippy::unwrap_used, reason = "a test that cannot go on says so by panicking")]

mod agent;
mod checks;
mod client_api;
mod delays;
mod drivers;
mod fake_server;
mod images;
mod interpolation;
mod jobs;
mod links;
mod logs;
mod reattach;
mod restarts;
mod rules;
mod schedules;
mod secret_blocks;
mod services;
mod session;
mod silent_servers;
mod tasks;
mod template_files;
mod templates;
mod unused_keys;
mod users;
mod vault;

use ::eventually::TIMEOUT;
use ::eventually::in_memory::eventually;

/// Waits until `list` is empty. On timeout, the panic shows what remains.
async fn until_none(what: &str, mut list: impl FnMut() -> Vec<String>) {
    eventually(&format!("an empty list ({what})"), || {
        Some(list()).filter(|left| !left.is_empty()).map_or(Ok(()), Err)
    })
    .await;
}
