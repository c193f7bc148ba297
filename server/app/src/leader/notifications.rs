//! Posts the beginnings and ends of conditions to the operator's webhooks, and pings a dead man's switch.

mod endpoint;
mod message;

use std::sync::Arc;
use std::time::Duration;

use controllers::attention::notifications::{Listed, Notice, Notifications};
use model::condition::ConditionKind;
use sorting::Inserted;

use self::endpoint::Endpoint;
use crate::App;
use crate::attention::{Item, Listing};

/// All that happens within this time goes into one message.
const ROUND: Duration = Duration::from_secs(10);

pub(super) async fn run(app: Arc<App>) {
    let Some(settings) = &app.options.notifications else { return };
    let cluster =
        if settings.cluster_name.is_empty() { &app.options.raft.region } else { &settings.cluster_name };
    let delay_ns = i64::try_from(settings.delay.as_nanos()).unwrap_or(i64::MAX);
    let mut slack = Endpoint::new("slack_url", &settings.slack_url);
    let mut alertmanager = Endpoint::new("alertmanager_url", &settings.alertmanager_url);
    let mut heartbeat = Endpoint::new("heartbeat_url", &settings.heartbeat_url);
    let mut for_slack = Notifications::default();
    let mut for_alertmanager = Notifications::default();
    loop {
        tokio::time::sleep(ROUND).await;
        // This reads every job, and a dead man's switch does not need that.
        let reader = (slack.is_some() || alertmanager.is_some()).then(|| Arc::clone(&app));
        let read = move || reader.as_deref().map(list).unwrap_or_default();
        let Ok(listed) = runtime::task::spawn_blocking(read).await else { continue };
        let now = app.now();
        if let Some(slack) = &mut slack {
            for_slack.note(&listed, delay_ns, now);
            for_slack.note_acknowledgments(&app.state());
            let news = for_slack.news();
            if news.has_changes() && slack.send(Some(message::for_slack(cluster, &news))).await {
                for_slack.delivered();
            }
        }
        if let Some(alertmanager) = &mut alertmanager {
            for_alertmanager.note(&listed, delay_ns, now);
            let news = for_alertmanager.news();
            let is_due = news.has_changes() || alertmanager.is_repeat_due();
            if is_due && alertmanager.send(Some(message::for_alertmanager(cluster, &news, now.wall_ns))).await
            {
                for_alertmanager.delivered();
            }
        }
        let can_notify = slack.iter().chain(&alertmanager).all(|receiver| receiver.failure().is_none());
        if let Some(heartbeat) =
            heartbeat.as_mut().filter(|heartbeat| can_notify && heartbeat.is_repeat_due())
        {
            heartbeat.send(None).await;
        }
        let failures = slack.iter().chain(&alertmanager).chain(&heartbeat).filter_map(Endpoint::failure);
        let text = Vec::from_iter(failures).join(". ");
        app.attention().note_own_warning(ConditionKind::WebhookFails, (!text.is_empty()).then_some(&text));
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
