//! Cuts a task's output into whole lines, so that those of several tasks do not mix.

/// Lines longer than this many bytes are split.
const LINE_MAX: usize = 64 << 10;

/// Buffers output into complete lines and prefixes each.
pub struct Prefixed<'a> {
    prefix: &'a str,
    open: Vec<u8>,
}

impl<'a> Prefixed<'a> {
    pub fn new(prefix: &'a str) -> Self {
        Prefixed { prefix, open: Vec::new() }
    }

    /// Appends bytes and returns the completed lines.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        for byte in bytes {
            self.open.push(*byte);
            if *byte == b'\n' {
                self.flush(&mut out);
            } else if self.open.len() >= LINE_MAX {
                self.open.push(b'\n');
                self.flush(&mut out);
            }
        }
        out
    }

    /// The last line, if it has no line feed.
    pub fn end(mut self) -> Vec<u8> {
        let mut out = Vec::new();
        if !self.open.is_empty() {
            self.open.push(b'\n');
            self.flush(&mut out);
        }
        out
    }

    fn flush(&mut self, out: &mut Vec<u8>) {
        out.extend_from_slice(self.prefix.as_bytes());
        out.append(&mut self.open);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_gets_the_prefix() {
        let mut text = Prefixed { prefix: "[5760a811 t] ", open: Vec::new() };
        assert_eq!(text.push(b"one\ntw"), b"[5760a811 t] one\n");
        assert_eq!(text.push(b"o\nthree"), b"[5760a811 t] two\n");
        assert_eq!(text.end(), b"[5760a811 t] three\n");
    }

    #[test]
    fn an_overlong_line_is_split() {
        let mut text = Prefixed { prefix: "", open: Vec::new() };
        let out = text.push(&vec![b'x'; LINE_MAX + 1]);
        assert_eq!((out.len(), out.last()), (LINE_MAX + 1, Some(&b'\n')));
        assert_eq!(text.end(), b"x\n");
    }
}
