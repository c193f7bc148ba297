//! The shipper with real files and sockets.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod node;

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use eventually::eventually;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use node::{Node, Syslog};

/// `DROVER_FUZZ_SEED` chooses other stories.
#[tokio::test(flavor = "multi_thread")]
async fn each_line_arrives_in_order_or_is_said_to_be_lost() {
    let first: u64 = std::env::var("DROVER_FUZZ_SEED").map_or(1, |seed| seed.parse().unwrap());
    let stories = tokio::task::JoinSet::from_iter((first..first + 12).map(story));
    assert!(stories.join_all().await.contains(&true), "no story has lost a line");
}

/// Even seeds keep all files, and so may lose nothing. Returns whether lines were lost.
async fn story(seed: u64) -> bool {
    let (sink, chance, keeps_all) = (Syslog::start().await, runtime::Mint::seeded(seed), seed & 1 == 0);
    let (mut node, mut written) = (Node::start("syslog", &sink.address), 0);
    let mut files = node.files(if keeps_all { 1_000 } else { 3 }, 2_000);
    for _ in 0..40 {
        match chance.below(8) {
            0 => node.restart().await,
            1 => sink.is_away.store(chance.below(3) == 0, Relaxed),
            _ => {
                let count = 1 + chance.below(300);
                let text: String =
                    (written..written + count).map(|number| format!("line {number}\n")).collect();
                let (start, end) = text.split_at(chance.below(text.len() as u64) as usize);
                files.write(start.as_bytes());
                tokio::time::sleep(Duration::from_millis(chance.below(120))).await;
                files.write(end.as_bytes());
                written += count;
            }
        }
    }
    sink.is_away.store(false, Relaxed);
    node.end().await;
    let (mut next, mut is_excused, mut has_lost) = (0, false, false);
    for (head, text) in sink.messages.lock().iter() {
        if head.contains("drover.lost_bytes") {
            (is_excused, has_lost) = (true, true);
            continue;
        }
        let number: u64 = text.strip_prefix("line ").unwrap().parse().unwrap();
        assert!(number <= next || is_excused, "seed {seed}: line {next} is missing");
        (next, is_excused) = (number + 1, false);
    }
    assert!(next == written && !(has_lost && keeps_all), "seed {seed}: {next} of {written}");
    has_lost
}

#[tokio::test(flavor = "multi_thread")]
async fn output_stays_text_and_a_restart_repeats_nothing() {
    let sink = Syslog::start().await;
    let (mut node, long) = (Node::start("syslog", &sink.address), "€".repeat(3_400_000));
    let (mut files, forged) = (node.files(2, 20 << 20), "30 <8>1 - evil evil - - [a b=\"c\"] x");
    files.write(&[b"\xff\0\n", forged.as_bytes(), b"\r\n", long.as_bytes(), b"\nlast"].concat());
    node.end().await;
    node.restart().await;
    node.shipper.note(node.alloc, "task", false, &[(5, "Terminated", "OOM Killed")]);
    node.end().await;
    let mut whole = String::new();
    for (head, text) in sink.messages.lock().iter() {
        assert!(head.contains(r#"meta.team="a\"\]b""#) && head.len() + text.len() < 8_096, "{head}");
        whole.extend([text.as_str(), if head.contains("drover.partial") { "" } else { "\n" }]);
    }
    assert!(whole == format!("\u{fffd}\0\n{forged}\n{long}\nlast\nTerminated: OOM Killed\n"));
}

#[tokio::test(flavor = "multi_thread")]
async fn otlp_repeats_after_429_and_503_but_not_after_a_partial_success() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let node = Node::start("otlp-http", &format!("http://{}", listener.local_addr().unwrap()));
    let mut files = node.files(2, 200_000);
    files.write(b"hello\n");
    let answer = async |wanted: &str, head: &str, body: &str| {
        let (mut stream, mut request) = (listener.accept().await.unwrap().0, Vec::new());
        while !String::from_utf8_lossy(&request).contains("log.iostream") {
            assert!(stream.read_buf(&mut request).await.unwrap() > 0);
        }
        assert!(String::from_utf8_lossy(&request).contains(wanted), "no {wanted:?} before {head}");
        let (text, at) =
            (format!("HTTP/1.1 {head}\r\nconnection: close\r\n\r\n{body}"), std::time::Instant::now());
        stream.write_all(text.as_bytes()).await.unwrap();
        at
    };
    let first = answer("hello", "429 Slow\r\nretry-after: 2", "").await;
    assert!(answer("hello", "503 Away", "").await - first >= Duration::from_secs(2));
    eventually("the failure", async || {
        node.shipper.failing_sink(Duration::ZERO).is_some_and(|why| why.contains("503"))
    })
    .await;
    answer("hello", "200 OK", "\x0a\x02\x08\x01").await;
    answer("has rejected 1 of 1 lines", "200 OK", "").await;
    files.write(format!("{:9000}\nsecond\n", "first").as_bytes());
    for (line, status) in
        [("first", "413 Large"), ("first", "400 Bad"), ("second", "200 OK"), ("1 of 1 lines", "200 OK")]
    {
        answer(line, status, "").await;
    }
    node.end().await;
}
