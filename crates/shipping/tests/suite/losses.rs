//! Each loss is counted once, has a line in its stream, and needs attention.

use std::fs::File;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use crate::mocks::otlp::Loki;
use crate::node::{FILE_BYTES, Node, alloc, numbered};

/// The sink has taken a line and an event, and is away now.
async fn outage() -> (Arc<Mutex<Loki>>, Node) {
    let loki = Loki::start().await;
    let mut node = Node::start(Loki::sink(&loki)).await;
    node.print(0, "first\n");
    node.add_event("first", 10);
    node.end().await;
    node.restart().await;
    loki.lock().is_away = true;
    loki.lock().texts.clear();
    (loki, node)
}

/// Ends the outage, and returns the lines after the one about the loss.
async fn after_loss(loki: &Mutex<Loki>, node: &mut Node, why: &str) -> Vec<String> {
    node.until_trouble(why).await;
    loki.lock().is_away = false;
    node.end().await;
    let mut texts = loki.lock().texts.clone();
    let notice = texts.remove(0);
    assert!(
        notice.contains(why) && notice.contains(&format!(" {} bytes", node.counted("lost_bytes"))),
        "{notice}"
    );
    assert!(node.trouble().contains(why));
    texts
}

#[tokio::test(flavor = "multi_thread")]
async fn unsent_lines_of_an_emptied_file_are_a_loss() {
    let (loki, mut node) = outage().await;
    node.print(0, "unsent\n");
    node.until_trouble("503").await;
    std::fs::write(node.logs(0).join("task.stdout.0"), "a line that is longer than both\n").unwrap();
    assert_eq!(after_loss(&loki, &mut node, "emptied").await, ["a line that is longer than both"]);
    assert_eq!(node.counted("lost_bytes"), 7);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_zeros_of_a_power_cut_are_no_loss_when_the_engine_has_their_lines() {
    let text = "one\ntwo\nthree\n";
    for synced in ["", "one\n", "one\ntw"] {
        let loki = Loki::start().await;
        let mut node = Node::stopped(Loki::sink(&loki));
        let zeros = "\0".repeat(text.len() - synced.len());
        node.write_old_file(0, "task.stdout.0", &format!("{synced}{zeros}"), 1);
        node.restart().await;
        // The copy of the container's output cuts the zeros off, and writes what the engine has.
        let file = File::options().append(true).open(node.logs(0).join("task.stdout.0")).unwrap();
        file.set_len(synced.len() as u64).unwrap();
        node.print(0, &text[synced.len()..]);
        node.end().await;
        assert_eq!(loki.lock().texts, ["one", "two", "three"], "{synced:?}");
        assert_eq!((node.counted("lost_bytes"), node.trouble().as_str()), (0, ""), "{synced:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_events_are_a_loss_also_across_a_restart() {
    for (events, restarts, kept) in [(250, false, 200), (15, true, 10)] {
        let (loki, mut node) = outage().await;
        (0..events).for_each(|number| node.add_event(&number.to_string(), 0));
        if restarts {
            node.restart().await;
        }
        assert_eq!(after_loss(&loki, &mut node, "more events").await.len(), kept);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn what_a_removed_allocation_leaves_is_a_loss() {
    let (loki, mut node) = outage().await;
    node.print(0, "unsent\n");
    node.shipper.remove(alloc(0));
    assert!(after_loss(&loki, &mut node, "allocation was removed").await.is_empty());
    assert_eq!(node.counted("lost_bytes"), 7);
}

#[tokio::test(flavor = "multi_thread")]
async fn files_that_rotate_away_in_an_outage_are_a_loss() {
    let (loki, mut node) = outage().await;
    node.files(2, FILE_BYTES).write(numbered(0..1_000).as_bytes());
    assert_eq!(after_loss(&loki, &mut node, "files were removed").await.last().unwrap(), "line 999");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_that_ends_in_an_outage_leaves_the_lines_for_the_next() {
    let (loki, mut node) = outage().await;
    node.print(0, "unsent\n");
    node.shipper.finish(Duration::from_millis(100)).await;
    node.restart().await;
    loki.lock().is_away = false;
    node.end().await;
    assert_eq!(loki.lock().texts, ["unsent"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rotation_of_a_single_file_loses_nothing() {
    let loki = Loki::start().await;
    let mut node = Node::stopped(Loki::sink(&loki));
    node.keeps_one_file = true;
    node.restart().await;
    let mut files = node.files(1, FILE_BYTES);
    for hundred in 0..10 {
        files.write(numbered(hundred * 100..hundred * 100 + 100).as_bytes());
        node.until_shipped(0).await;
    }
    assert_eq!(loki.lock().texts, Vec::from_iter(numbered(0..1_000).lines()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_sink_has_not_lost_what_was_gone_before_it() {
    let loki = Loki::start().await;
    let mut node = Node::stopped(Loki::sink(&loki));
    node.write_old_file(0, "task.stdout.7", "kept\n", 0);
    (0..15).for_each(|number| node.add_event(&number.to_string(), 0));
    node.restart().await;
    node.end().await;
    assert_eq!(loki.lock().texts.len(), 11);
    assert_eq!(node.trouble(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_after_the_clock_was_set_back_is_sent() {
    let (loki, mut node) = outage().await;
    loki.lock().is_away = false;
    node.add_event("earlier", 30);
    node.end().await;
    assert_eq!(loki.lock().texts, ["Terminated: earlier"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sink_is_new_only_once_although_it_has_never_taken_a_line() {
    let loki = Loki::start().await;
    loki.lock().is_away = true;
    let mut node = Node::start(Loki::sink(&loki)).await;
    node.write_old_file(0, "task.stdout.7", "kept\n", 0);
    node.restart().await;
    assert_eq!(after_loss(&loki, &mut node, "files were removed").await, ["kept"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn deleting_the_newest_file_loses_nothing_whether_it_is_idle_or_busy() {
    // In the last case the task has restarted, and found no file.
    for (minutes_ago, unnoticed, next) in [(60, "", 4), (0, "unnoticed\n", 4), (60, "", 0)] {
        let loki = Loki::start().await;
        let mut node = Node::stopped(Loki::sink(&loki));
        node.write_old_file(0, "task.stdout.3", "first\n", minutes_ago);
        node.restart().await;
        node.until_shipped(0).await;
        let path = node.logs(0).join("task.stdout.3");
        let mut deleted = std::fs::File::options().append(true).open(&path).unwrap();
        std::fs::remove_file(path).unwrap();
        std::io::Write::write_all(&mut deleted, unnoticed.as_bytes()).unwrap();
        node.write_old_file(0, &format!("task.stdout.{next}"), "last\n", 0);
        node.end().await;
        assert_eq!(loki.lock().texts.join("\n"), format!("first\n{unnoticed}last"));
        assert_eq!(node.trouble(), "");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_that_began_again_at_zero_can_be_deleted_too() {
    let loki = Loki::start().await;
    let mut node = Node::stopped(Loki::sink(&loki));
    node.write_old_file(0, "task.stdout.3", "first\n", 60);
    node.restart().await;
    node.until_shipped(0).await;
    std::fs::remove_file(node.logs(0).join("task.stdout.3")).unwrap();
    node.write_old_file(0, "task.stdout.0", "second\n", 0);
    eventually::eventually("the second line", async || loki.lock().texts.len() == 2).await;

    let path = node.logs(0).join("task.stdout.0");
    let mut deleted = std::fs::File::options().append(true).open(&path).unwrap();
    std::fs::remove_file(path).unwrap();
    std::io::Write::write_all(&mut deleted, b"unnoticed\n").unwrap();
    node.end().await;
    assert_eq!(loki.lock().texts, ["first", "second", "unnoticed"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_with_a_higher_number_is_not_the_newest_file() {
    let loki = Loki::start().await;
    let mut node = Node::stopped(Loki::sink(&loki));
    node.write_old_file(0, "task.stdout.0", "first\n", 0);
    std::fs::create_dir(node.logs(0).join("task.stdout.9")).unwrap();
    node.restart().await;
    eventually::eventually("the first line", async || loki.lock().texts.len() == 1).await;

    let path = node.logs(0).join("task.stdout.0");
    let mut deleted = std::fs::File::options().append(true).open(&path).unwrap();
    std::fs::remove_file(path).unwrap();
    std::io::Write::write_all(&mut deleted, b"unnoticed\n").unwrap();
    node.end().await;
    assert_eq!(loki.lock().texts, ["first", "unnoticed"]);
}
