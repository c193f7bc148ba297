//! Generated stories of writes, outages and crashes of the agent. `DROVER_FUZZ_SEED` chooses other ones.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use crate::mocks::otlp::Loki;
use crate::mocks::syslog::{Mode, Syslog};
use crate::node::{FILE_BYTES, Node, numbered, sink};
use crate::rsyslog::{self, Rsyslog};

#[tokio::test(flavor = "multi_thread")]
async fn each_line_arrives_at_syslog_in_order_or_is_said_to_be_lost() {
    stories(async || Receiver::Syslog(Syslog::start(Mode::Receives).await)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_line_arrives_at_loki_in_order_or_is_said_to_be_lost() {
    stories(async || Receiver::Loki(Loki::start().await)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_line_arrives_through_haproxy_at_rsyslog_in_order_or_is_said_to_be_lost() {
    if rsyslog::is_installed() {
        stories(async || Receiver::Rsyslog(Box::new(Rsyslog::start().await))).await;
    }
}

enum Receiver {
    Syslog(Arc<Syslog>),
    Loki(Arc<Mutex<Loki>>),
    Rsyslog(Box<Rsyslog>),
}

impl Receiver {
    fn sink(&self) -> config::LogSink {
        match self {
            Receiver::Syslog(syslog) => sink("syslog", &syslog.address),
            Receiver::Loki(loki) => Loki::sink(loki),
            Receiver::Rsyslog(rsyslog) => sink("syslog", &rsyslog.address),
        }
    }

    fn set_away(&self, is_away: bool) {
        match self {
            Receiver::Syslog(syslog) => {
                *syslog.mode.lock() = if is_away { Mode::GivesUpAfter(0) } else { Mode::Receives }
            }
            Receiver::Loki(loki) => loki.lock().is_away = is_away,
            Receiver::Rsyslog(rsyslog) => rsyslog.set_away(is_away),
        }
    }

    fn texts(&self) -> Vec<String> {
        match self {
            Receiver::Syslog(syslog) => syslog.messages().into_iter().map(|(_, text)| text).collect(),
            Receiver::Loki(loki) => loki.lock().texts.clone(),
            Receiver::Rsyslog(rsyslog) => rsyslog.texts(),
        }
    }
}

async fn stories(receiver: impl AsyncFn() -> Receiver) {
    let first: u64 = std::env::var("DROVER_FUZZ_SEED").map_or(1, |seed| seed.parse().unwrap());
    let mut stories = tokio::task::JoinSet::new();
    for seed in first..first + 12 {
        stories.spawn(story(seed, receiver().await));
    }
    assert!(stories.join_all().await.contains(&true), "no story has lost a line");
}

/// Even seeds keep all files, and so may lose nothing. Returns whether lines were lost.
async fn story(seed: u64, receiver: Receiver) -> bool {
    let chance = runtime::Mint::seeded(seed);
    let keeps_all = seed.is_multiple_of(2);
    let mut node = Node::stopped(receiver.sink());
    // A backlog of some hours, beside a fresh line in another stream.
    let old_files = chance.below(5);
    for file in 0..old_files {
        let text = numbered(file * 100..file * 100 + 100);
        node.write_old_file(0, &format!("task.stdout.{file}"), &text, (old_files - file) * 70);
    }
    node.write_old_file(0, "task.stderr.0", "fresh\n", 0);
    node.restart().await;
    let mut written = old_files * 100;
    let mut files = node.files(if keeps_all { 1_000 } else { 3 }, FILE_BYTES);
    for _ in 0..40 {
        match chance.below(16) {
            0 => node.restart().await,
            // Longer than HAProxy tries, and than the agent keeps a connection.
            1 => tokio::time::sleep(Duration::from_secs(5)).await,
            2..5 => receiver.set_away(chance.below(2) == 0),
            _ => {
                let most = if chance.below(2) == 0 { 300 } else { 5 };
                let count = 1 + chance.below(most);
                let text = numbered(written..written + count);
                let (start, end) = text.split_at(chance.below(text.len() as u64) as usize);
                files.write(start.as_bytes());
                tokio::time::sleep(Duration::from_millis(chance.below(240))).await;
                files.write(end.as_bytes());
                written += count;
            }
        }
    }
    receiver.set_away(false);
    node.end().await;
    let has_lost = check(seed, &receiver.texts(), written);
    assert!(!has_lost || !keeps_all, "seed {seed} has lost lines");
    assert!(!has_lost || node.counted("lost_bytes") > 0, "seed {seed} has not counted its loss");
    assert_eq!(node.counted("rejected_lines"), 0, "seed {seed}");
    has_lost
}

/// Lines may come again, but each gap follows a line about a loss. Returns whether there is such a line.
fn check(seed: u64, texts: &[String], written: u64) -> bool {
    let is_loss = |text: &String| text.contains("are lost");
    let mut next = 0;
    let mut is_excused = false;
    for text in texts {
        is_excused |= is_loss(text);
        let Some(Ok(number)) = text.strip_prefix("line ").map(str::parse::<u64>) else { continue };
        assert!(number <= next || is_excused, "seed {seed}: line {next} is missing before {number}");
        if number >= next {
            next = number + 1;
            is_excused = false;
        }
    }
    assert_eq!(next, written, "seed {seed}");
    assert!(texts.iter().any(|text| text == "fresh"), "seed {seed} lacks the standard error");
    texts.iter().any(is_loss)
}
