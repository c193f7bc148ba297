//! The leader posts conditions to a webhook, and pings a dead man's switch.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};

use serde_json::Value;
use tests::eventually::eventually;

use crate::setups::job_file::{NEVER, NO_RESTART, service, update};
use crate::setups::site::Site;

/// Returns its URL, and the body of each request that it has accepted.
fn receiver(is_up: Arc<AtomicBool>) -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/hooks/HIDDEN", listener.local_addr().unwrap());
    let (bodies, received) = channel();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut request = BufReader::new(&stream);
            let head = request.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
            let length =
                head.filter_map(|line| line.strip_prefix("content-length: ")?.parse::<u64>().ok()).sum();
            let body = std::io::read_to_string(request.take(length)).unwrap_or_default();
            let status = if is_up.load(Ordering::SeqCst) && bodies.send(body).is_ok() { 200 } else { 503 };
            // The server may have ended.
            let _ = write!(stream, "HTTP/1.1 {status} X\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
        }
    });
    (url, received)
}

async fn message_with(received: &Receiver<String>, part: &str) -> String {
    let body = eventually(part, async || received.try_iter().find(|body| body.contains(part))).await;
    serde_json::from_str::<Value>(&body).unwrap()["text"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_storm_is_one_inert_message_that_waits_for_its_receiver() {
    const HOSTILE: &str = "```<!channel>";
    let is_up = Arc::new(AtomicBool::new(false));
    let (slack, messages) = receiver(Arc::clone(&is_up));
    let (heartbeat, pings) = receiver(Arc::new(AtomicBool::new(true)));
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

    is_up.store(true, Ordering::SeqCst);
    let text = message_with(&messages, "not placed").await;
    assert!(text.contains("'''‹!channel›") && text.matches("```").count() == 2, "{text}");
    assert!(text.contains(" more. ") && text.lines().count() < 25, "{text}");
    site.stop("job7").await;
    message_with(&messages, "RESOLVED job default/job7, not placed").await;
    eventually("a ping", async || pings.try_recv().is_ok()).await;
}

#[tokio::test]
async fn an_acknowledgment_is_no_recovery_and_leaves_the_other_conditions_alone() {
    let (slack, messages) = receiver(Arc::new(AtomicBool::new(true)));
    let site =
        Site::start_with(1, &format!("notifications {{\nslack_url = {slack:?}\ndelay = \"0s\"\n}}")).await;
    let hasty = update(r#"healthy_deadline = "2s", progress_deadline = "6s""#);
    site.run(&service("web").with(NO_RESTART).with(NEVER).with(hasty).runs("exit 1")).await;
    message_with(&messages, "job default/web, deployment failed").await;
    let is_stored =
        |list: &Value| list["Items"][0]["Kind"] == "failed" && list["Items"][0]["Since"].is_string();
    let before = site.cluster.until(0, "/v1/operator/attention", is_stored).await;
    site.prints("job acknowledge web", 0, "deployment failed").await;
    assert_eq!(site.get("/v1/operator/attention").await["Items"][0]["Since"], before["Items"][0]["Since"]);
    let text = message_with(&messages, "deployment failed. It was").await;
    assert!(
        text.contains("ACKNOWLEDGED job default/web") && text.contains("0 resolved, 1 acknowledged"),
        "{text}"
    );
}
