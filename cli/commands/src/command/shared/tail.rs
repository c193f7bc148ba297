//! Keeps the last lines of a stream, for `-tail`.

use std::collections::VecDeque;

/// Lines of `-tail` without `-n`.
pub(crate) const TAIL_LINES: i64 = 10;

/// Bytes read from the end for each line of `-tail`; a line is rarely longer.
pub(crate) const BYTES_PER_LINE: i64 = 120;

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
