//! Keeps the last lines of a stream, for `-tail`.

use std::collections::VecDeque;

use futures::StreamExt;
use futures::stream::{self, BoxStream};

use crate::frames::Frame;
use crate::http::HttpError;

/// An agent fills its frames to this many bytes until it has reached the end of the file.
const FULL_FRAME: usize = 64 << 10;

/// Lines of `-tail` without `-n`.
pub(crate) const TAIL_LINES: i64 = 10;

/// Bytes read from the end for each line of `-tail`; a line is rarely longer.
pub(crate) const BYTES_PER_LINE: i64 = 120;

/// Cuts what a file had when it was opened to its last `lines` lines, and passes the rest on.
pub(crate) async fn last_lines(
    mut frames: BoxStream<'static, Result<Frame, HttpError>>,
    lines: i64,
    follows: bool,
) -> BoxStream<'static, Result<Frame, HttpError>> {
    let (mut tail, mut rest) = (Tail::of(lines), None);
    loop {
        match frames.next().await {
            Some(Ok(frame)) if frame.event.is_empty() => {
                tail.push(&frame.data);
                if follows && frame.data.len() < FULL_FRAME {
                    break;
                }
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
        let full = "a\n".repeat(FULL_FRAME / 2);
        let frames = stream::iter([full.as_str(), "c\nd\n", "e\nf\ng\n"].map(frame)).boxed();
        let cut = last_lines(frames, 2, true).await;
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
