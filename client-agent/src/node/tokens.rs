//! The tokens that let the node register: its introduction token, and the identity that the servers sign for it.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use model::Node;
use runtime::Backoff;
use serde_json::Value;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};
use workdir::{Loaded, StateFile};

use crate::node::signing::Signing;

const INTRODUCTION_FILE: &str = "intro_token.jwt";
const IDENTITY_FILE: &str = "node_identity.jwt";
const FILE_BYTES_MAX: usize = 64 << 10;
/// How long a reader waits for the first identity of a new node.
const FIRST_IDENTITY_TIMEOUT: Duration = Duration::from_secs(30);
const RENEWAL_INTERVAL_MIN: Duration = Duration::from_secs(1);

pub(crate) struct NodeTokens {
    state_dir: PathBuf,
    /// From the configuration; empty to use the file.
    introduction: String,
    /// Empty until the servers have signed one.
    identity: watch::Sender<String>,
    renewal_asked: Notify,
}

impl NodeTokens {
    pub(crate) fn load(state_dir: &Path, introduction: &str) -> NodeTokens {
        NodeTokens {
            state_dir: state_dir.to_owned(),
            introduction: introduction.trim().to_owned(),
            identity: watch::Sender::new(read(state_dir, IDENTITY_FILE)),
            renewal_asked: Notify::new(),
        }
    }

    /// The tokens for a hello. The file is read each time, so that an operator can add it while the agent waits.
    pub(crate) fn for_hello(&self) -> Vec<String> {
        let introduction = match self.introduction.as_str() {
            "" => read(&self.state_dir, INTRODUCTION_FILE),
            configured => configured.to_owned(),
        };
        [self.identity.borrow().clone(), introduction].into_iter().filter(|token| !token.is_empty()).collect()
    }

    /// The identity's claims; `None` if the node gets none in time.
    pub(crate) async fn claims(&self) -> Option<Value> {
        let mut identity = self.identity.subscribe();
        claims_of(
            &timeout(FIRST_IDENTITY_TIMEOUT, identity.wait_for(|token| !token.is_empty()))
                .await
                .ok()?
                .ok()?,
        )
    }

    pub(crate) fn ask_for_renewal(&self) {
        self.renewal_asked.notify_one();
    }

    pub(crate) fn renew_if_key_is_lost(&self, signing: &Signing) {
        if signing.has_lost_key_of(&self.identity.borrow()) {
            self.ask_for_renewal();
        }
    }

    /// Renews the identity after half of its lifetime and on request. Never returns.
    pub(crate) async fn keep_renewed(&self, signing: &Arc<Signing>, node: &Node) {
        let stored = claims_of(&self.identity.borrow()).filter(|claims| describes(claims, node));
        let mut pause = stored.map_or(Duration::ZERO, |claims| {
            half_of_rest(&claims, Some(crate::clock::now_ns() / 1_000_000_000))
        });
        let mut backoff = Backoff::new(RENEWAL_INTERVAL_MIN, Duration::from_mins(10));
        loop {
            tokio::select! {
                () = sleep(pause) => {}
                () = self.renewal_asked.notified() => {}
            }
            pause = match self.renew(signing).await {
                Ok(claims) => {
                    backoff.reset();
                    half_of_rest(&claims, claims["iat"].as_i64())
                }
                Err(error) => {
                    tracing::warn!(error, "cannot renew the node's identity");
                    backoff.next_delay()
                }
            };
        }
    }

    async fn renew(&self, signing: &Arc<Signing>) -> Result<Value, String> {
        let token = signing.sign_node().await?.pop().unwrap_or_default().token;
        let claims = claims_of(&token).ok_or("the server sent no identity")?;
        let (file, text) = (StateFile::new(&self.state_dir, IDENTITY_FILE), token.clone());
        let written = runtime::task::spawn_blocking(move || file.store_bytes(text.as_bytes())).await;
        self.identity.send_replace(token);
        written
            .unwrap_or_else(|error| Err(error.into()))
            .map_err(|error| format!("{IDENTITY_FILE}: {error}"))?;
        Ok(claims)
    }
}

/// The token in a file; empty if there is none. It is the last word, so the output of `node intro create` will do.
fn read(state_dir: &Path, name: &str) -> String {
    let last_word = |bytes: &[u8]| {
        let text = gotext::text_file::TextFile::decode(bytes.get(..FILE_BYTES_MAX).unwrap_or(bytes));
        text.into_ascii_format().split_whitespace().last().map(str::to_owned)
    };
    match StateFile::new(state_dir, name).load_with(last_word) {
        Loaded::Found(token) => token,
        Loaded::Missing => String::new(),
        // The servers ask for a token only if they do not know the node, and then sign a new identity.
        Loaded::Unreadable(damage) => {
            tracing::warn!(%damage, "the node goes on without this token");
            String::new()
        }
    }
}

fn claims_of(token: &str) -> Option<Value> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?).ok()
}

/// False if the configuration has changed since the identity was signed.
fn describes(claims: &Value, node: &Node) -> bool {
    let id = node.id.text();
    [
        ("id", &id),
        ("name", &node.name),
        ("pool", &node.node_pool),
        ("class", &node.node_class),
        ("datacenter", &node.datacenter),
    ]
    .iter()
    .all(|(name, value)| claims[format!("nomad_node_{name}")].as_str().unwrap_or_default() == *value)
}

/// Half of the time from `since` (seconds since 1970) to the expiry.
fn half_of_rest(claims: &Value, since: Option<i64>) -> Duration {
    let rest = claims["exp"].as_i64().zip(since).map_or(0, |(expiry, since)| expiry.saturating_sub(since));
    Duration::from_secs(u64::try_from(rest / 2).unwrap_or(0)).max(RENEWAL_INTERVAL_MIN)
}
