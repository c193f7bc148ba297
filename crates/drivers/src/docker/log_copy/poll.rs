//! Reads a running container's log at intervals. Podman's followed stream drops lines when the container ends, and a
//! checkpoint behind such a gap would hide it from every later read.

use std::time::Duration;

use jiff::Timestamp;
use tokio::task::JoinError;
use tokio::time::timeout;

use super::Output;
use super::files::Files;
use super::read::{Reach, Read, WHOLE};
use crate::clock::now_ns;

/// Pause after a read that found new output, and after one that found none.
const BUSY_PAUSE: Duration = Duration::from_millis(250);
const IDLE_PAUSE: Duration = Duration::from_secs(1);
/// Younger messages are left for the next read: of what is written during a read, Podman may send only a part.
const SETTLED_NS: i128 = 250_000_000;
/// How far back each attempt reads. The steps are small, because a talkative task needs them at every read.
const TAILS: [&str; 5] = ["64", "512", "4096", "65536", WHOLE];

impl Output {
    /// Copies output until the container has ended. The caller reads the rest, and reports a failure that lasts.
    pub(super) async fn poll(&self, mut files: Files) -> Result<Files, JoinError> {
        let mut attempt = 0;
        while !*self.ended.borrow() {
            let before = files.newest();
            let tail = if before.is_some() { TAILS[attempt] } else { WHOLE };
            let settled = Timestamp::from_nanosecond(i128::from(now_ns()) - SETTLED_NS).unwrap_or_default();
            let read;
            (files, read) = self.read(files, tail, Reach::Until(settled)).await?;
            if matches!(read, Read::TooShort) {
                attempt += 1;
                continue;
            }
            attempt = 0;
            if matches!(read, Read::Skipped) {
                continue;
            }
            let pause = if files.newest() == before { IDLE_PAUSE } else { BUSY_PAUSE };
            let _ = timeout(pause, self.until_ended()).await;
        }
        Ok(files)
    }
}

#[cfg(test)]
mod tests {
    use super::super::message::Message;
    use super::*;

    #[test]
    fn only_a_poll_leaves_young_messages_for_later() {
        let stamps = ["", "2026-12-24T15:00:01Z", "2026-12-24T15:00:02Z"];
        let messages =
            stamps.map(|stamp| Message { is_stderr: false, stamp: stamp.into(), text: "a".into() });
        let until = |index: usize| Reach::Until(stamps[index].parse().unwrap());
        let cuts = [until(1), until(2), Reach::End, Reach::Follow].map(|reach| reach.cut(&messages));
        assert_eq!(cuts, [Some(2), None, None, None]);
    }
}
