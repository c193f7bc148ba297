//! Syslog's messages, and what counts as its receipt.

use std::collections::BTreeSet;

use config::LogSink;
use eventually::eventually;

use crate::mocks::syslog::{Mode, Syslog};
use crate::node::{Node, numbered, sink};

#[tokio::test(flavor = "multi_thread")]
async fn output_stays_text_and_each_message_has_a_later_time() {
    let syslog = Syslog::start(Mode::Receives).await;
    let mut node = Node::start(sink("syslog", &syslog.address)).await;
    let long = "€".repeat(3_400_000);
    let forged = "30 <8>1 - evil evil - - [a b=\"c\"] x";
    node.files(2, 20 << 20)
        .write(&[b"\xff\0\n", forged.as_bytes(), b"\r\n", long.as_bytes(), b"\nlast"].concat());
    node.end().await;
    // A store that sorts by time, and keeps one of two equal messages.
    let messages = BTreeSet::from_iter(syslog.messages());
    let times = BTreeSet::from_iter(messages.iter().map(|(head, _)| head.split(' ').nth(1)));
    assert_eq!(times.len(), messages.len());
    let mut whole = String::new();
    for (head, text) in &messages {
        assert!(head.contains(r#"meta.team="a\"\]b""#) && head.len() + text.len() < 8_096, "{head}");
        whole.extend([text.as_str(), if head.contains("drover.partial") { "" } else { "\n" }]);
    }
    assert!(whole == format!("\u{fffd}\0\n{forged}\n{long}\nlast\n"));

    syslog.connections.lock().iter_mut().for_each(Vec::clear);
    node.restart().await;
    node.add_event("OOM Killed", 0);
    node.end().await;
    let after_restart = BTreeSet::from_iter(syslog.messages().into_iter().map(|(_, text)| text));
    assert_eq!(after_restart, ["Terminated: OOM Killed".to_owned()].into());
}

#[tokio::test(flavor = "multi_thread")]
async fn with_newline_framing_each_message_is_one_line() {
    let syslog = Syslog::start(Mode::Receives).await;
    let mut node = Node::stopped(LogSink { framing: "newline".into(), ..sink("syslog", &syslog.address) });
    node.print(0, "one\r<8>1 forged\0x\n");
    node.add_event("two\n<8>1 forged", 0);
    node.restart().await;
    node.end().await;
    let text = String::from_utf8(syslog.connections.lock().concat()).unwrap();
    let lines = BTreeSet::from_iter(text.split_terminator(['\n', '\r', '\0']));
    assert!(
        text.ends_with('\n') && lines.len() == 2 && lines.iter().all(|line| line.starts_with("<14>1 ")),
        "{text}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_close_of_a_load_balancer_without_a_receiver_is_no_receipt() {
    let case = async |seconds| {
        let syslog = Syslog::start(Mode::GivesUpAfter(seconds)).await;
        let mut node = Node::start(sink("syslog", &syslog.address)).await;
        node.print(0, &numbered(0..100));
        eventually("the third attempt", async || syslog.connections.lock().len() >= 3).await;
        assert_eq!(node.counted("shipped_lines"), 0, "after {seconds} s");
        assert_ne!(node.trouble(), "", "after {seconds} s");
        *syslog.mode.lock() = Mode::Receives;
        node.end().await;
        assert_eq!(BTreeSet::from_iter(syslog.messages()).len(), 100, "after {seconds} s");
        assert_eq!(node.counted("shipped_lines"), 100, "after {seconds} s");
    };
    tokio::join!(case(0), case(2), case(8));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_that_always_closes_slowly_still_gives_a_receipt() {
    let syslog = Syslog::start(Mode::ClosesSlowly).await;
    let mut node = Node::start(sink("syslog", &syslog.address)).await;
    node.print(0, "one\n");
    node.end().await;
    assert_eq!(["shipped_lines", "confirmed_lines"].map(|name| node.counted(name)), [1, 0]);
    assert_ne!(node.counted("sent_lines"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn batches_share_a_connection() {
    let syslog = Syslog::start(Mode::Receives).await;
    let node = Node::start(sink("syslog", &syslog.address)).await;
    for line in ["a", "b", "c", "d", "e", "f"] {
        node.print(0, &format!("{line}\n"));
        eventually("the line", async || syslog.messages().iter().any(|(_, text)| text == line)).await;
    }
    assert!(syslog.connections.lock().len() < 6);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_receiver_gets_a_backlog_once() {
    let case = async |lines, rate| {
        let syslog = Syslog::start(Mode::ReadsBytesPerSecond(rate)).await;
        let mut node = Node::stopped(sink("syslog", &syslog.address));
        node.print(0, &numbered(0..lines));
        node.restart().await;
        node.end().await;
        assert_eq!(syslog.messages().len() as u64, lines);
    };
    // The second takes longer for its one batch than an attempt may take without progress.
    tokio::join!(case(4_000, 150_000), case(7_000, 50_000));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_that_hangs_needs_attention_while_the_agent_waits_for_it() {
    let frozen = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let node = Node::start(sink("syslog", &format!("tcp://{}", frozen.local_addr().unwrap()))).await;
    node.print(0, "one\n");
    node.until_trouble("it hangs").await;
}
