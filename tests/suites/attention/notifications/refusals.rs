//! A receiver's limits and refusals hold back no later news.

use tests::eventually::eventually;
use tests::job::unplaceable;

use super::receiver::{RETRY_AFTER, Receiver, Service};
use super::site;
use crate::setups::site::Site;

/// Lets many jobs fail while the receiver is away, so that they share one message.
async fn storm(site: &Site, receiver: &Receiver, name: &str) {
    receiver.refuse(|_| Some(503));
    for number in 0..20 {
        site.put("/v1/jobs", unplaceable(&format!("{name}-{number}"))).await;
    }
    site.await_evaluations().await;
}

#[tokio::test]
async fn a_storm_fits_into_a_message_for_discord() {
    let chat = Receiver::of(Service::Discord);
    let site = site(0, &chat).await;
    storm(&site, &chat, "checkout-worker-of-the-european-shop-🛒🛒🛒").await;
    chat.refuse(|_| None);
    let text = chat.message_with("20 new").await;
    assert!(text.matches("CRITICAL job").count() == 15 && text.contains("5 more"), "{text}");
    assert!(chat.requests().iter().all(|request| request.status != 400), "{:#?}", chat.requests());
}

#[tokio::test]
async fn a_refused_message_shrinks_to_its_counts_and_the_next_is_whole() {
    let chat = Receiver::of(Service::Slack);
    let site = site(0, &chat).await;
    storm(&site, &chat, "forbidden").await;
    chat.refuse(|text| text.contains("forbidden").then_some(400));
    assert_eq!(chat.message_with("20 new").await, "Drover global: 20 new, 0 resolved, 20 open");
    let tried = chat.requests().into_iter().filter(|request| request.status != 503);
    let sizes: Vec<_> = tried.map(|request| request.text.len()).collect();
    assert!(sizes.len() > 2 && sizes.is_sorted_by(|before, after| before > after), "{sizes:?}");
    site.put("/v1/jobs", unplaceable("database")).await;
    chat.message_with("job default/database, not placed: ").await;
}

#[tokio::test]
async fn alerts_that_a_proxy_refuses_go_without_their_reasons() {
    let alertmanager = Receiver::of(Service::Alertmanager);
    alertmanager
        .refuse(|body| (body.contains("\"web\"") && !body.contains(r#""description":"""#)).then_some(413));
    let site = Site::start_with(0, &alertmanager.block("alertmanager_url")).await;
    site.put("/v1/jobs", unplaceable("web")).await;
    alertmanager.message_with("job default/web, not placed").await;
    alertmanager.refuse(|body| body.contains("\"web\"").then_some(400));
    site.put("/v1/jobs", unplaceable("database")).await;
    alertmanager.message_with("refuses the alerts, of which 2 are open").await;
}

#[tokio::test]
async fn the_leader_waits_as_long_as_it_is_told() {
    let chat = Receiver::of(Service::Discord);
    chat.refuse(|_| Some(429));
    let site = site(0, &chat).await;
    site.put("/v1/jobs", unplaceable("web")).await;
    eventually("a request", async || !chat.requests().is_empty()).await;
    chat.refuse(|_| None);
    chat.message_with("job default/web").await;
    let requests = chat.requests();
    assert!((requests[1].at - requests[0].at).as_secs() >= RETRY_AFTER, "{requests:#?}");
}
