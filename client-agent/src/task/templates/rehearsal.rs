//! Finds the data that templates would lack if their task started now.
//!
//! It writes no file and asks neither Consul nor Vault: a task that does not run has no token, and a read may make a lease.

use std::collections::BTreeSet;

use tokio::time::{Instant, sleep_until};

use super::Templates;
use super::follow::TELL_MISSING;
use super::render::Stage;

impl Templates {
    /// Tells the names of the missing data whenever they have changed and then stayed the same. Never returns.
    pub(crate) async fn rehearse(mut self, tell: impl Fn(&BTreeSet<String>)) {
        self.stage = Stage::Rehearsal;
        let (mut missing, mut tell_at) = (None, None);
        loop {
            let lacking = self.lacking().await;
            if lacking != missing {
                (missing, tell_at) = (lacking, Some(Instant::now() + TELL_MISSING));
            }
            tokio::select! {
                () = self.subscription.changed() => {}
                () = self.remotes.changed() => {}
                () = sleep_until(tell_at.unwrap_or_else(Instant::now)), if tell_at.is_some() => {
                    tell_at = None;
                    missing.iter().for_each(&tell);
                }
            }
        }
    }

    /// `None` until the servers have answered.
    async fn lacking(&mut self) -> Option<BTreeSet<String>> {
        let mut names = BTreeSet::new();
        for at in 0..self.templates.len() {
            // A template's file, and the secrets that a path refers to, may exist only once the task starts.
            if let Ok(outcome) = self.render(at, false).await
                && outcome.remotes.is_empty()
            {
                names.extend(outcome.missing.into_iter().filter(|name| !name.contains("${")));
            }
        }
        (!self.awaits_servers()).then_some(names)
    }
}
