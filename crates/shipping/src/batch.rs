//! The lines of one request.

use std::sync::Arc;

use crate::position::Position;
use crate::stream::Stream;

/// What a line takes on the wire beside its text, roughly.
pub(crate) const LINE_BYTES: usize = 64;
/// Between the times of two lines of a stream. Syslog has no smaller unit.
pub(crate) const TIME_STEP_NS: i64 = 1_000;
/// Syslog cuts a long line into pieces of at least this size.
pub(crate) const PIECE_BYTES_MIN: usize = 256;
/// A sink that rejects everything is not asked about each line.
const UNDIVIDED_BYTES: usize = 8 << 10;

/// Lines of one stream, in their order.
pub(crate) struct Part {
    pub(crate) stream: Arc<Stream>,
    pub(crate) lines: Vec<Line>,
    /// Where the stream goes on once the sink has them.
    pub(crate) next: Position,
}

pub(crate) struct Line {
    pub(crate) text: String,
    pub(crate) mark: Option<Mark>,
    /// The position after the line, which has its time.
    pub(crate) end: Position,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Mark {
    /// The next record has more of the same line.
    Partial,
    /// The node has written this line, about a loss of output.
    Lost { bytes: u64, why: String },
}

impl Mark {
    pub(crate) fn cause_of_loss(&self) -> Option<&str> {
        match self {
            Mark::Partial => None,
            Mark::Lost { why, .. } => Some(why),
        }
    }

    pub(crate) fn label(&self) -> (&'static str, String) {
        match self {
            Mark::Partial => ("drover.partial", "true".to_owned()),
            Mark::Lost { bytes, .. } => ("drover.lost_bytes", bytes.to_string()),
        }
    }
}

pub(crate) fn loss_in_words(bytes: u64, why: &str) -> String {
    format!("drover: up to about {bytes} bytes of output are lost: {why}")
}

pub(crate) fn size_of_lines(lines: &[Line]) -> usize {
    lines.iter().map(|line| line.text.len() + LINE_BYTES).sum()
}

/// Returns the later half, or `None` for a request that has only a few lines of one stream.
pub(crate) fn split_off_half(request: &mut Vec<Part>) -> Option<Vec<Part>> {
    let [only] = &mut request[..] else { return Some(request.split_off(request.len() / 2)) };
    if only.lines.len() < 2 || size_of_lines(&only.lines) <= UNDIVIDED_BYTES {
        return None;
    }
    let lines = only.lines.split_off(only.lines.len() / 2);
    let next = std::mem::replace(&mut only.next, only.lines.last()?.end);
    Some(vec![Part { stream: only.stream.clone(), lines, next }])
}
