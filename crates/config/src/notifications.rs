//! The `server.notifications` block.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{ValidateError, duration};

/// `notifications { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Notifications {
    /// The URL of an incoming webhook of Slack, or of a compatible one such as Mattermost's.
    #[serde(skip_serializing)]
    pub slack_url: String,
    /// The URL at which an Alertmanager takes alerts, such as `http://10.0.0.9:9093/api/v2/alerts`.
    #[serde(skip_serializing)]
    pub alertmanager_url: String,
    /// A dead man's switch. The leader requests this URL each minute, unless a notification is failing.
    #[serde(skip_serializing)]
    pub heartbeat_url: String,
    /// The name of this cluster in the messages. Default: its region.
    pub cluster_name: String,
    /// How long a condition must last before it is posted. Default: `"1m"`.
    #[serde(with = "duration")]
    pub delay: Duration,
}

impl Default for Notifications {
    fn default() -> Self {
        Notifications {
            slack_url: String::new(),
            alertmanager_url: String::new(),
            heartbeat_url: String::new(),
            cluster_name: String::new(),
            delay: Duration::from_mins(1),
        }
    }
}

impl Notifications {
    /// No error repeats a URL, which is a secret.
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        let urls = [
            ("server.notifications.slack_url", &self.slack_url),
            ("server.notifications.alertmanager_url", &self.alertmanager_url),
            ("server.notifications.heartbeat_url", &self.heartbeat_url),
        ];
        if urls.iter().all(|(_, url)| url.is_empty()) {
            let problem = "needs slack_url, alertmanager_url or heartbeat_url".to_owned();
            faults.push(ValidateError::Range { key: "server.notifications", problem });
        }
        for (key, url) in urls.into_iter().filter(|(_, url)| !url.is_empty()) {
            if !url::Url::parse(url).is_ok_and(|url| matches!(url.scheme(), "http" | "https")) {
                faults.push(ValidateError::Range { key, problem: "must be an http or https URL".to_owned() });
            }
        }
    }
}
