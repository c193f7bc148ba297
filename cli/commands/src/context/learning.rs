//! Keeps a context's servers current while commands use it, so that it outlives the server with which it began.
//!
//! This is a favour beside the user's command. It prints nothing, fails in silence, and leaves the CA to `context refresh`.

use std::time::{Duration, SystemTime};

use tokio::task::JoinHandle;

use super::Store;
use super::discovery::named_servers;
use crate::args::General;
use crate::console::environment;

/// A script that runs many commands asks no more often than this.
const PAUSE: Duration = Duration::from_secs(10);
/// How long a command that has finished waits for the response.
const PATIENCE: Duration = Duration::from_millis(500);

pub(crate) struct Learning(JoinHandle<Option<()>>);

impl Learning {
    /// `None` unless the command uses a context whose cluster names its servers, and it is time to ask again.
    pub(crate) fn begin(general: &General) -> Option<Learning> {
        let name =
            Some(super::connection(general, &environment).ok()?.context).filter(|name| !name.is_empty())?;
        let store = Store::of(environment).ok()?;
        let before = store.read(&name).ok().filter(|context| !context.servers.is_empty())?;
        // The time of the last change stands for that of the last question.
        let file = std::fs::File::open(store.file(&name, "json").ok()?).ok()?;
        if file.metadata().ok()?.modified().ok()?.elapsed().is_ok_and(|age| age < PAUSE) {
            return None;
        }
        file.set_modified(SystemTime::now()).ok()?;
        Some(Learning(runtime::task::spawn(async move {
            let mut context = before.clone();
            context.add_servers(named_servers(store.connection(&name).ok()?).await?);
            // Another command may have replaced or removed the context meanwhile.
            (context != before && store.read(&name).ok()? == before)
                .then(|| store.update(&name, &context).ok())?
        })))
    }

    pub(crate) async fn finish(self) {
        let _ = tokio::time::timeout(PATIENCE, self.0).await;
    }
}
