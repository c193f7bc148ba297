//! Order and retries within Loki's default limits.

use crate::mocks::otlp::Loki;
use crate::node::{Node, numbered};

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_of_hours_goes_oldest_first_whether_a_stream_is_an_allocation_or_a_job() {
    for indexed in ["service.instance.id", "host.name"] {
        let loki = Loki::start().await;
        loki.lock().indexed = indexed;
        let mut node = Node::stopped(Loki::sink(&loki));
        for file in 0..5 {
            let text = numbered(file * 2_000..file * 2_000 + 2_000);
            node.write_old_file(0, &format!("task.stdout.{file}"), &text, (5 - file) * 45);
        }
        node.write_old_file(0, "task.stderr.0", "old\nunfinished", 200);
        node.add_event("long ago", 300);
        node.add_event("just now", 0);
        let sibling = node.add_alloc();
        node.print(sibling, "fresh\n");
        node.restart().await;
        node.until_shipped(sibling).await;
        node.end().await;
        assert_eq!(node.counted("rejected_lines"), 0, "{indexed}");
        assert_eq!(loki.lock().texts.len(), 10_005, "{indexed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_line_doubles_no_other_and_needs_attention() {
    const WEEK: u64 = 7 * 24 * 60;
    let loki = Loki::start().await;
    let mut node = Node::stopped(Loki::sink(&loki));
    node.write_old_file(0, "task.stderr.0", "too old\n", WEEK + 5);
    node.write_old_file(0, "task.stdout.0", &numbered(0..500), WEEK - 10);
    // The notice of the loss is fresh, so it must wait for these.
    node.write_old_file(0, "task.stdout.1", &numbered(500..600), 120);
    node.restart().await;
    node.end().await;
    let texts = loki.lock().texts.clone();
    assert_eq!(texts[..600], Vec::from_iter(numbered(0..600).lines()));
    assert!(texts.len() == 601 && texts[600].contains("has rejected 1 of 1 lines"), "{:?}", &texts[600..]);
    assert_eq!(node.counted("rejected_lines"), 1);
    node.until_trouble("because the sink has rejected them: 400").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_beyond_the_limit_holds_up_no_other() {
    let loki = Loki::start().await;
    loki.lock().streams_max = 1;
    let mut node = Node::start(Loki::sink(&loki)).await;
    node.print(0, "first\n");
    node.until_shipped(0).await;
    for _ in 0..3 {
        let refused = node.add_alloc();
        node.print(refused, "refused\n");
        node.until_trouble("429").await;
        node.print(0, "known\n");
        node.until_shipped(0).await;
    }
    assert_eq!(loki.lock().texts, ["first", "known", "known", "known"]);
    loki.lock().streams_max = 4;
    node.end().await;
    assert_eq!(loki.lock().texts[4..], ["refused"; 3]);
    eventually::eventually("the end of the trouble", async || node.trouble().is_empty()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_keeps_its_turn_when_its_oldest_file_vanishes_between_two_looks() {
    let loki = Loki::start().await;
    loki.lock().is_away = true;
    let mut node = Node::stopped(Loki::sink(&loki));
    node.write_old_file(0, "task.stdout.0", "oldest\n", 300);
    node.write_old_file(0, "task.stdout.1", "old\n", 200);
    node.write_old_file(0, "task.stderr.0", "fresh\n", 0);
    node.restart().await;
    // A removal alone causes no look.
    std::fs::remove_file(node.logs(0).join("task.stdout.0")).unwrap();
    loki.lock().is_away = false;
    eventually::eventually("the fresh line", async || loki.lock().texts.contains(&"fresh".to_owned())).await;
    assert_eq!(loki.lock().texts[1..], ["old", "fresh"]);
}
