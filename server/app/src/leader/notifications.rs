//! Posts the beginnings and ends of conditions to the operator's webhooks, and pings a dead man's switch.

mod alerts;
mod chat;
mod endpoint;
mod settings;

use std::sync::Arc;
use std::time::Duration;

use api::notifications::NotificationTest;
use controllers::attention::notifications::{Listed, Notice, Notifications};
use model::condition::{ConditionKind, Urgency};
use sorting::Inserted;

use self::endpoint::{Endpoint, Receiver};
use self::settings::Settings;
use crate::attention::{Item, Listing};
use crate::requests::error::ApiError;
use crate::{App, Notifier};

/// All that happens within this time goes into one message.
const ROUND: Duration = Duration::from_secs(10);

/// The receivers of one set of settings, and what each has heard.
struct Channels {
    settings: Settings,
    slack: Option<Endpoint>,
    alertmanager: Option<Endpoint>,
    heartbeat: Option<Endpoint>,
    for_slack: Notifications,
    for_alertmanager: Notifications,
}

pub(super) async fn run(app: Arc<App>) {
    let mut channels: Option<Channels> = None;
    loop {
        tokio::time::sleep(ROUND).await;
        let mut failures = Vec::new();
        let settings = app.notifier().settings().await.unwrap_or_else(|error| {
            failures.push(error.to_string());
            app.notifier().own_block()
        });
        if channels.as_ref().map(|channels| &channels.settings) != settings.as_ref() {
            channels = settings.map(Channels::new);
        }
        if let Some(channels) = &mut channels {
            channels.post(&app).await;
            failures.extend(channels.failures().map(str::to_owned));
        }
        let text = failures.join(". ");
        app.attention().note_own_warning(ConditionKind::WebhookFails, (!text.is_empty()).then_some(&text));
    }
}

impl Notifier<'_> {
    /// Sends a test to each receiver from this server, which should be the leader.
    ///
    /// # Errors
    /// Fails if there are no settings, or they cannot be read.
    pub async fn test(self) -> Result<Vec<NotificationTest>, ApiError> {
        let settings = self.settings().await?.ok_or(settings::SettingsError::Missing)?;
        let (cluster, server) = (&settings.cluster_name, &self.app.options.raft.name);
        let tests = Receiver::ALL.into_iter().filter_map(|receiver| {
            let endpoint = Endpoint::new(receiver, &settings)?;
            let body = match receiver {
                Receiver::Slack => Some(chat::test(cluster, server)),
                Receiver::Alertmanager => Some(alerts::test(cluster, server, self.app.clock.now_ns())),
                Receiver::Heartbeat => None,
            };
            Some(async move {
                let error = endpoint.request(body).await.err().map(|error| error.to_string());
                NotificationTest { error: error.unwrap_or_default(), receiver: receiver.name().to_owned() }
            })
        });
        Ok(futures::future::join_all(tests).await)
    }
}

impl Channels {
    fn new(settings: Settings) -> Channels {
        Channels {
            slack: Endpoint::new(Receiver::Slack, &settings),
            alertmanager: Endpoint::new(Receiver::Alertmanager, &settings),
            heartbeat: Endpoint::new(Receiver::Heartbeat, &settings),
            for_slack: Notifications::for_chat(),
            for_alertmanager: Notifications::default(),
            settings,
        }
    }

    async fn post(&mut self, app: &Arc<App>) {
        // This reads every job, and a dead man's switch does not need that.
        let reader = (self.slack.is_some() || self.alertmanager.is_some()).then(|| Arc::clone(app));
        let read = move || reader.as_deref().map(list).unwrap_or_default();
        let Ok(listed) = runtime::task::spawn_blocking(read).await else { return };
        let (cluster, delay_ns, now) = (&self.settings.cluster_name, self.settings.delay_ns, app.now());
        if let Some(slack) = &mut self.slack {
            self.for_slack.note(&listed, delay_ns, now);
            self.for_slack.note_acknowledgments(&app.state());
            let news = self.for_slack.news();
            if news.has_changes()
                && slack.post(chat::FORMS, |form| vec![chat::message(cluster, &news, form)]).await
            {
                self.for_slack.delivered();
            }
        }
        if let Some(alertmanager) = &mut self.alertmanager {
            self.for_alertmanager.note(&listed, delay_ns, now);
            let news = self.for_alertmanager.news();
            let is_due = news.has_changes() || alertmanager.is_repeat_due();
            let bodies = |form| alerts::bodies(cluster, &news, form, now.wall_ns);
            if is_due && alertmanager.post(alerts::FORMS, bodies).await {
                self.for_alertmanager.delivered();
            }
        }
        let can_notify =
            self.slack.iter().chain(&self.alertmanager).all(|receiver| receiver.failure().is_none());
        if let Some(heartbeat) =
            self.heartbeat.as_mut().filter(|heartbeat| can_notify && heartbeat.is_repeat_due())
        {
            heartbeat.ping().await;
        }
    }

    fn failures(&self) -> impl Iterator<Item = &str> {
        self.slack.iter().chain(&self.alertmanager).chain(&self.heartbeat).filter_map(Endpoint::failure)
    }
}

fn list(app: &App) -> Listed {
    let mut notices = Vec::new();
    let Listing { items, omitted } = app.attention().list_attention(&app.state(), &|_, _| true);
    for Item { subject, namespace, id, conditions } in items {
        for condition in conditions.each() {
            notices.push(Notice {
                subject,
                namespace: namespace.clone(),
                id: id.clone(),
                is_shown: condition.well_since_ns == 0
                    && (condition.kind == conditions.kind
                        || conditions.others().any(|other| *other == condition)),
                condition,
            });
        }
    }
    Listed { notices, omitted: omitted.into_iter().inserted() }
}

fn severity(notice: &Notice) -> &'static str {
    if notice.condition.kind.policy().urgency == Urgency::Critical { "critical" } else { "warning" }
}

/// Such as `job default/web, unhealthy`.
fn title(Notice { subject, namespace, id, condition, .. }: &Notice) -> String {
    let separator = if namespace.is_empty() { "" } else { "/" };
    let who = format!("{} {namespace}{separator}{id}", subject.as_str());
    format!("{}, {}", who.trim_end(), condition.kind.as_str())
}
