//! The attributes from the cloud that `client.cloud` names. While that is away, the node keeps the last ones.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use cloud::Provider;
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};
use workdir::{Dir, Owner};

use super::Attributes;
use crate::node::live::LiveNode;
use crate::options::Options;

/// The last answer, in the state directory.
const FILE: &str = "cloud-attributes.json";
/// How long a cloud may hold up the agent's start.
const FIRST_WAIT: Duration = Duration::from_secs(5);
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// A cloud to ask, and the node that gets its answer.
#[derive(Clone)]
pub(crate) struct Platform {
    provider: Provider,
    endpoint: Option<String>,
    state_dir: PathBuf,
    node: Arc<LiveNode>,
}

#[derive(Default, Serialize, Deserialize)]
struct Saved {
    boot_id: String,
    attributes: Attributes,
}

impl Platform {
    /// Gives the node its attributes. Returns the cloud if it has to be asked again.
    pub(crate) async fn ask_first(options: &Options, node: &Arc<LiveNode>) -> Option<Platform> {
        let block = options.cloud.as_ref()?;
        let platform = Platform {
            provider: Provider::named(&block.provider)?,
            endpoint: Some(block.endpoint.clone()).filter(|endpoint| !endpoint.is_empty()),
            state_dir: options.state_dir.clone(),
            node: Arc::clone(node),
        };
        if let Ok(Ok(())) = timeout(FIRST_WAIT, platform.ask()).await {
            return None;
        }
        // If the node registered without its attributes, the servers would stop the system jobs that ask for one.
        let bytes = fs::read(platform.state_dir.join(FILE)).unwrap_or_default();
        platform.put(serde_json::from_slice::<Saved>(&bytes).unwrap_or_default().valid_in(&boot_id()));
        Some(platform)
    }

    /// Asks until the cloud answers, and logs each new reason why it does not.
    pub(crate) async fn keep_asking(self) {
        let (mut backoff, mut last_error) = (runtime::Backoff::new(PAUSE_MIN, PAUSE_MAX), String::new());
        while let Err(error) = self.ask().await {
            if error.to_string() != last_error {
                tracing::warn!(%error, "cannot read the node's attributes from its cloud; the agent keeps trying");
                last_error = error.to_string();
            }
            sleep(backoff.next_ceiling()).await;
        }
        tracing::info!("the node has the attributes of its cloud");
    }

    async fn ask(&self) -> io::Result<()> {
        let platform = self.clone();
        let asking = runtime::task::spawn_blocking(move || {
            platform.provider.attributes(platform.endpoint.as_deref()).inspect(|found| platform.save(found))
        });
        self.put(asking.await?.map_err(io::Error::other)?);
        Ok(())
    }

    fn save(&self, attributes: &Attributes) {
        let saved = Saved { boot_id: boot_id(), attributes: attributes.clone() };
        let written = Dir::open_trusted(&self.state_dir)
            .and_then(|dir| dir.write(FILE, &serde_json::to_vec(&saved)?, Owner::agent(0o644)));
        if let Err(error) = written {
            tracing::warn!(%error, "cannot save the cloud's attributes for the agent's next start");
        }
    }

    fn put(&self, found: Attributes) {
        self.node.change(|node| {
            node.attributes.retain(|key, _| !key.trim_start_matches("unique.").starts_with("platform."));
            node.attributes.extend(found);
        });
    }
}

impl Saved {
    /// After a boot the disk may be in another machine, and with the old id an autoscaler would end the wrong one.
    fn valid_in(mut self, boot_id: &str) -> Attributes {
        if boot_id.is_empty() || boot_id != self.boot_id {
            self.attributes.retain(|key, _| !key.starts_with("unique."));
        }
        self.attributes
    }
}

fn boot_id() -> String {
    supervisor::process::boot_id().unwrap_or_default()
}
