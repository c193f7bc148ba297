//! Keeps the last lines of a stream, for `-tail`.

use std::collections::VecDeque;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::{self, BoxStream};

use crate::frames::Frame;
use crate::http::HttpError;

/// A followed file has sent all that it had once no frame has come for this long.
const PAUSE: Duration = Duration::from_millis(300);

/// Lines of `-tail` without `-n`.
pub(crate) const TAIL_LINES: i64 = 10;

/// Bytes read from the end for each line of `-tail`; a line is rarely longer.
pub(crate) const BYTES_PER_LINE: i64 = 120;

/// Cuts what a file had when it was opened to its last `lines` lines, and passes the rest on. The `frames` begin
/// [`BYTES_PER_LINE`] for each line before the end.
pub(crate) async fn last_lines(
    mut frames: BoxStream<'static, Result<Frame, HttpError>>,
    lines: i64,
    follows: bool,
) -> BoxStream<'static, Result<Frame, HttpError>> {
    let (mut tail, mut left, mut rest) = (Tail::of(lines), lines.saturating_mul(BYTES_PER_LINE), None);
    let mut limit = Duration::MAX;
    while (left > 0 || !follows)
        && let Ok(next) = tokio::time::timeout(limit, frames.next()).await
    {
        match next {
            Some(Ok(frame)) if frame.event.is_empty() => {
                tail.push(&frame.data);
                left -= frame.data.len() as i64;
                limit = if follows { PAUSE } else { Duration::MAX };
            }
            None => return stream::iter([Ok(tail.into_frame())]).boxed(),
            other => {
                rest = other;
                break;
            }
        }
    }
    stream::iter([Ok(tail.into_frame())].into_iter().chain(rest)).chain(frames).boxed()
}

/// A buffer of the most recent lines.
pub(crate) struct Tail {
    lines: VecDeque<Vec<u8>>,
    open: Vec<u8>,
    most: usize,
}

impl Tail {
    pub(crate) fn new(most: usize) -> Tail {
        Tail { lines: VecDeque::new(), open: Vec::new(), most }
    }

    /// Keeps `lines` lines. A negative number counts as zero.
    pub(crate) fn of(lines: i64) -> Tail {
        Tail::new(usize::try_from(lines).unwrap_or(0))
    }

    pub(crate) fn push(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.open.push(*byte);
            if *byte == b'\n' {
                self.lines.push_back(std::mem::take(&mut self.open));
                if self.lines.len() > self.most {
                    self.lines.pop_front();
                }
            }
        }
    }

    fn into_frame(self) -> Frame {
        Frame { data: self.into_bytes(), ..Frame::default() }
    }

    pub(crate) fn into_bytes(mut self) -> Vec<u8> {
        if !self.open.is_empty() {
            self.lines.push_back(self.open);
            if self.lines.len() > self.most {
                self.lines.pop_front();
            }
        }
        self.lines.into_iter().flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn all_frames_of_what_a_followed_file_had_are_cut() {
        let frame = |text: &str| Ok(Frame { data: text.into(), ..Frame::default() });
        let (sender, later) = futures::channel::mpsc::unbounded();
        let frames = stream::iter(["a\nb\n", "c\n", "d\n"].map(frame)).chain(later).boxed();
        let cut = last_lines(frames, 2, true).await;
        sender.unbounded_send(frame("e\nf\ng\n")).unwrap();
        drop(sender);
        assert_eq!(cut.map(|frame| frame.unwrap().data).concat().await, b"c\nd\ne\nf\ng\n");
    }

    #[test]
    fn the_last_lines_are_kept_across_chunks() {
        let mut tail = Tail::new(2);
        for piece in ["one\ntw", "o\nth", "ree\nfo"] {
            tail.push(piece.as_bytes());
        }
        assert_eq!(tail.into_bytes(), b"three\nfo");
        let mut none = Tail::new(0);
        none.push(b"x\ny");
        assert_eq!(none.into_bytes(), b"");
    }
}
