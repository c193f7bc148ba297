//! Where the leader posts what needs attention, a Drover extension. A URL is a secret, so no answer has one.

use crate::shape::shape;
use crate::time::GoDuration;

shape! {
    /// A change of the cluster's settings for notifications. A field that is left out stays as it is.
    NotificationsRequest {
        /// The URL at which an Alertmanager takes alerts. The empty text removes it.
        "AlertmanagerURL" alertmanager_url: Option<String>,
        /// The name of this cluster in the messages. The default is its region.
        "ClusterName" cluster_name: Option<String>,
        /// How long a condition must last before it is posted. The default is a minute.
        "Delay" delay: Option<GoDuration>,
        /// The URL of a dead man's switch. The empty text removes it.
        "HeartbeatURL" heartbeat_url: Option<String>,
        /// The URL of an incoming webhook in Slack's format. The empty text removes it.
        "SlackURL" slack_url: Option<String>,
    }
    /// The settings for notifications that the leader uses.
    Notifications {
        /// The name of this cluster in the messages.
        "ClusterName" cluster_name: String,
        /// How long a condition must last before it is posted.
        "Delay" delay: GoDuration,
        /// Those of `slack`, `alertmanager` and `heartbeat` that have a URL.
        "Receivers" receivers: Vec<String>,
        /// The servers whose configuration has the block `notifications`. The cluster's settings replace it.
        "ServersWithBlock" servers_with_block: Vec<String>,
        /// `cluster`, `block` for the leader's own block, or `none`.
        "Source" source: String,
    }
    /// How a test has gone for one receiver.
    NotificationTest {
        /// Why the request has failed. It is empty if the receiver has accepted it.
        "Error" error: String,
        /// `slack`, `alertmanager` or `heartbeat`.
        "Receiver" receiver: String,
    }
}
