//! How far a rotating log has been printed. Pure.

use crate::frames::Frame;

/// The number of a log file, and an offset in it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    file: u64,
    offset: u64,
}

impl Position {
    pub(super) fn after(frame: &Frame) -> Position {
        let number = frame.file.rsplit('.').next().and_then(|number| number.parse().ok());
        Position { file: number.unwrap_or(0), offset: frame.offset }
    }

    /// True if output between this position and the frame may be gone. Within one answer the agent reads each file to
    /// its end, but the `first` frame of an answer comes from the oldest file that is left.
    pub(super) fn lacks_before(self, frame: &Frame, first: bool) -> bool {
        Position::after(frame).file > self.file.saturating_add(u64::from(!first))
    }

    /// Moves past the frame, and returns those of its bytes that were not printed yet.
    pub(super) fn advance<'a>(&mut self, frame: &'a Frame) -> &'a [u8] {
        let end = Position::after(frame);
        if end <= *self {
            return &[];
        }
        let new = if end.file == self.file { end.offset - self.offset } else { u64::MAX };
        *self = end;
        &frame.data[frame.data.len().saturating_sub(usize::try_from(new).unwrap_or(usize::MAX))..]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(file: u64, offset: u64, data: &str) -> Frame {
        Frame { data: data.into(), file: format!("alloc/logs/a.b.stdout.{file}"), offset, ..Frame::default() }
    }

    #[test]
    fn a_log_that_is_read_again_gives_only_what_is_new() {
        let mut printed = Position::default();
        let frames = [(0, 2, "ab"), (1, 1, "c"), (0, 2, "ab"), (1, 3, "cde"), (1, 3, "cde"), (2, 1, "f")];
        let new = frames.map(|(file, offset, data)| printed.advance(&frame(file, offset, data)).to_vec());
        assert_eq!(new.concat(), b"abcdef");
        let lacks = |file, first| printed.lacks_before(&frame(file, 1, "x"), first);
        assert_eq!(
            [lacks(2, true), lacks(3, true), lacks(3, false), lacks(4, false)],
            [false, true, false, true]
        );
    }
}
