//! The leader posts conditions to a webhook, and pings a dead man's switch.

mod receiver;
mod refusals;
mod settings;

use serde_json::Value;
use tests::eventually::eventually;

use self::receiver::{Receiver, Service};
use crate::setups::job_file::{NEVER, NO_RESTART, service, update};
use crate::setups::site::Site;

/// A cluster that posts to this chat at once.
async fn site(nodes: usize, chat: &Receiver) -> Site {
    Site::start_with(nodes, &chat.block("slack_url")).await
}

#[tokio::test]
async fn a_storm_is_one_inert_message_that_waits_for_its_receiver() {
    const HOSTILE: &str = "```<!channel>";
    let (chat, switch) = (Receiver::of(Service::Slack), Receiver::of(Service::Heartbeat));
    chat.refuse(|_| Some(503));
    let (slack, heartbeat) = (&chat.url, &switch.url);
    let settings =
        format!("notifications {{\nslack_url = {slack:?}\nheartbeat_url = {heartbeat:?}\ndelay = \"0s\"\n}}");
    let site = Site::start_with(0, &settings).await;
    for job in (0..40).map(|number| format!("job{number}")).chain([HOSTILE.to_owned()]) {
        site.put("/v1/jobs", tests::job::unplaceable(&job)).await;
    }
    site.await_evaluations().await;
    let list =
        site.cluster.until(0, "/v1/operator/attention", |list| list.to_string().contains("status 503")).await;
    let configuration = site.get("/v1/agent/self").await;
    assert!(!format!("{list}{configuration}").contains("HIDDEN"));

    chat.refuse(|_| None);
    let text = chat.message_with("not placed").await;
    assert!(text.contains("’’‹!channel›") && text.matches("```").count() == 2, "{text}");
    assert!(text.contains(" more. ") && text.lines().count() < 25, "{text}");
    site.stop("job7").await;
    chat.message_with("RESOLVED job default/job7, not placed").await;
    eventually("a ping", async || !switch.taken().is_empty()).await;
}

#[tokio::test]
async fn a_failure_is_posted_once_and_its_acknowledgment_is_no_recovery() {
    let chat = Receiver::of(Service::Slack);
    let site = site(1, &chat).await;
    let hasty = update(r#"healthy_deadline = "2s", progress_deadline = "6s""#);
    site.run(&service("web").with(NO_RESTART).with(NEVER).with(hasty).runs("exit 1")).await;
    chat.message_with("CRITICAL job default/web").await;
    let is_stored = |list: &Value| {
        let item = &list["Items"][0];
        item["Kind"] == "failed"
            && item["Since"].is_string()
            && item["Others"][0]["Kind"] == "deployment failed"
    };
    let before = site.cluster.until(0, "/v1/operator/attention", is_stored).await;
    // A message about another job shows that the leader has looked at both names.
    site.put("/v1/jobs", tests::job::unplaceable("other")).await;
    chat.message_with("job default/other").await;
    site.prints("job acknowledge web", 0, "deployment failed").await;
    assert_eq!(site.get("/v1/operator/attention").await["Items"][1]["Since"], before["Items"][0]["Since"]);
    let text = chat.message_with("deployment failed. It was").await;
    assert!(
        text.contains("ACKNOWLEDGED job default/web") && text.contains("0 resolved, 1 acknowledged"),
        "{text}"
    );
    let all = chat.taken().join("\n");
    assert_eq!(all.matches("CRITICAL job default/web").count(), 1, "{all}");
}
