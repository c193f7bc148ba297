//! The settings for notifications: the cluster's, or else those in this server's configuration.
//!
//! The cluster's are a variable that no token can reach. So they are encrypted, follow a new root key and come back with
//! a backup as every variable does.

use acl::NOTIFICATIONS_VARIABLE;
use api::notifications::{Notifications, NotificationsRequest};
use api::time::GoDuration;
use model::Variable;
use model::id::DEFAULT_NAMESPACE;
use state::{Answer, Operation};

use super::endpoint::Receiver;
use crate::Notifier;
use crate::keys::variables::{Items, decrypt_any};
use crate::requests::error::ApiError;

const URL_BYTES_MAX: usize = 4_096;
const NAME_BYTES_MAX: usize = 100;
const CLUSTER_NAME: &str = "cluster_name";
const DELAY_NS: &str = "delay_ns";

/// No text repeats a URL.
#[derive(Debug, thiserror::Error)]
pub(super) enum SettingsError {
    #[error("the leader has no settings for notifications; give `drover setup notifications` a URL")]
    Missing,
    #[error("the settings need a URL for Slack, Alertmanager or a heartbeat; to remove all, use -destroy")]
    NoReceiver,
    #[error("the URL for {0} must be an http or https URL of at most {URL_BYTES_MAX} bytes")]
    InvalidUrl(&'static str),
    #[error("the cluster's name may have {NAME_BYTES_MAX} bytes at most, and no control character")]
    InvalidName,
    #[error("the delay must not be negative")]
    NegativeDelay,
    #[error("the settings for notifications were changed in the meantime; try again")]
    Changed,
    #[error(
        "the root key of the settings for notifications is missing; set them again with `drover setup notifications`"
    )]
    Unreadable,
}

impl From<SettingsError> for ApiError {
    fn from(error: SettingsError) -> ApiError {
        use SettingsError::{
            Changed, InvalidName, InvalidUrl, Missing, NegativeDelay, NoReceiver, Unreadable,
        };
        match error {
            Missing | NoReceiver | InvalidUrl(_) | InvalidName | NegativeDelay | Changed => {
                ApiError::BadRequest(error.to_string())
            }
            Unreadable => ApiError::Internal(error.to_string()),
        }
    }
}

/// It is not `Debug`, because the URLs are secrets.
#[derive(PartialEq, Eq)]
pub(super) struct Settings {
    /// In the order of [`Receiver::ALL`]. An empty one is not set.
    urls: [String; 3],
    pub(super) cluster_name: String,
    pub(super) delay_ns: i64,
    /// False for those of a server's block.
    pub(super) is_of_cluster: bool,
}

impl Settings {
    pub(super) fn url(&self, receiver: Receiver) -> &str {
        &self.urls[receiver as usize]
    }
}

impl Notifier<'_> {
    /// The settings that this server uses while it leads, without their URLs.
    ///
    /// # Errors
    /// Fails if their root key is missing.
    pub async fn describe(self) -> Result<Notifications, ApiError> {
        let (servers_with_block, _) = self.app.attention().servers_by_notifications_block();
        let none =
            Notifications { servers_with_block, source: "none".to_owned(), ..Notifications::default() };
        let Some(settings) = self.settings().await? else { return Ok(none) };
        let receivers = Receiver::ALL.into_iter().filter(|receiver| !settings.url(*receiver).is_empty());
        Ok(Notifications {
            receivers: receivers.map(|receiver| receiver.name().to_owned()).collect(),
            source: if settings.is_of_cluster { "cluster" } else { "block" }.to_owned(),
            delay: GoDuration(settings.delay_ns),
            cluster_name: settings.cluster_name,
            ..none
        })
    }

    /// Changes the cluster's settings, and returns the index. What the request leaves out stays, because no caller can
    /// read a URL in order to send it again.
    ///
    /// # Errors
    /// Fails for invalid settings.
    pub async fn change(self, asked: NotificationsRequest) -> Result<u64, ApiError> {
        let stored = self.stored();
        let mut items = Items::new();
        if let Some(stored) = &stored {
            // Settings without their key are lost, and new ones replace them.
            items = self.open(stored).await.unwrap_or_default();
        }
        merge(&mut items, asked)?;
        let (namespace, path) = (DEFAULT_NAMESPACE.to_owned(), NOTIFICATIONS_VARIABLE.to_owned());
        let mut variable = Box::new(Variable { namespace, path, ..Variable::default() });
        self.app.variables().seal(&mut variable, &items).await?;
        let cas = Some(stored.map_or(0, |stored| stored.modify_index));
        let done = self.app.operate(Operation::PutVariable { variable, cas, acquire: false }).await?;
        match done.answer {
            Answer::Conflict(_) => Err(SettingsError::Changed.into()),
            _ => Ok(done.index),
        }
    }

    /// Removes the cluster's settings, so that a server's block counts again. Returns the index.
    ///
    /// # Errors
    /// Fails if the write does.
    pub async fn remove(self) -> Result<u64, ApiError> {
        let (namespace, path) = (DEFAULT_NAMESPACE.to_owned(), NOTIFICATIONS_VARIABLE.to_owned());
        Ok(self.app.operate(Operation::DeleteVariable { namespace, path, cas: None }).await?.index)
    }

    pub(super) async fn settings(self) -> Result<Option<Settings>, SettingsError> {
        let Some(stored) = self.stored() else { return Ok(self.own_block()) };
        let mut items = self.open(&stored).await?;
        let mut take = |key: &str| items.remove(key).unwrap_or_default();
        Ok(Some(Settings {
            urls: Receiver::ALL.map(|receiver| take(receiver.name())),
            cluster_name: self.name_or_region(&take(CLUSTER_NAME)),
            delay_ns: take(DELAY_NS).parse().unwrap_or_else(|_| delay_ns(&config::Notifications::default())),
            is_of_cluster: true,
        }))
    }

    pub(super) fn own_block(self) -> Option<Settings> {
        let block = self.app.options.notifications.as_ref()?;
        Some(Settings {
            urls: [block.slack_url.clone(), block.alertmanager_url.clone(), block.heartbeat_url.clone()],
            cluster_name: self.name_or_region(&block.cluster_name),
            delay_ns: delay_ns(block),
            is_of_cluster: false,
        })
    }

    fn stored(self) -> Option<std::sync::Arc<Variable>> {
        self.app.state().variable(DEFAULT_NAMESPACE, NOTIFICATIONS_VARIABLE).cloned()
    }

    async fn open(self, stored: &Variable) -> Result<Items, SettingsError> {
        self.app.keys().key(&stored.key_id).await.ok_or(SettingsError::Unreadable)?;
        decrypt_any(&self.app.keystore, stored).map_err(|_| SettingsError::Unreadable)
    }

    fn name_or_region(self, name: &str) -> String {
        if name.is_empty() { &self.app.options.raft.region } else { name }.to_owned()
    }
}

fn delay_ns(block: &config::Notifications) -> i64 {
    i64::try_from(block.delay.as_nanos()).unwrap_or(i64::MAX)
}

fn merge(items: &mut Items, asked: NotificationsRequest) -> Result<(), SettingsError> {
    let urls = [asked.slack_url, asked.alertmanager_url, asked.heartbeat_url];
    for (receiver, url) in Receiver::ALL.into_iter().zip(urls) {
        let Some(url) = url else { continue };
        let is_http = url::Url::parse(&url).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
        if url.len() > URL_BYTES_MAX || !(is_http || url.is_empty()) {
            return Err(SettingsError::InvalidUrl(receiver.name()));
        }
        items.insert(receiver.name().to_owned(), url);
    }
    if let Some(name) = asked.cluster_name {
        if name.len() > NAME_BYTES_MAX || name.contains(char::is_control) {
            return Err(SettingsError::InvalidName);
        }
        items.insert(CLUSTER_NAME.to_owned(), name);
    }
    if let Some(GoDuration(ns)) = asked.delay {
        if ns < 0 {
            return Err(SettingsError::NegativeDelay);
        }
        items.insert(DELAY_NS.to_owned(), ns.to_string());
    }
    items.retain(|_, value| !value.is_empty());
    let has_receiver = Receiver::ALL.iter().any(|receiver| items.contains_key(receiver.name()));
    if has_receiver { Ok(()) } else { Err(SettingsError::NoReceiver) }
}
