//! What editors do to a file: other encodings, and other line ends.

use crate::position::Position;
use crate::syntax::{Kind, scan};

#[derive(Debug, PartialEq, Eq)]
pub struct NotUtf8 {
    pub line: usize,
}

/// The text of a file, with `?` for each byte of a comment that is no UTF-8.
///
/// # Errors
/// Such a byte is outside of a comment.
pub fn text_of_file(bytes: &[u8]) -> Result<String, NotUtf8> {
    let (mut text, mut strays) = (String::with_capacity(bytes.len()), Vec::new());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        if !chunk.invalid().is_empty() {
            strays.push(text.len());
            text.push('?');
        }
    }
    let tokens = if strays.is_empty() { Vec::new() } else { scan(&text, 0, Position::START) };
    let meant = tokens.iter().filter(|token| token.kind != Kind::Newline).find_map(|token| {
        let next = strays.get(strays.partition_point(|at| *at < token.range.start.byte))?;
        (*next < token.range.end.byte).then_some(*next)
    });
    match meant {
        Some(at) => Err(NotUtf8 { line: line_at(&text, at) }),
        None => Ok(text),
    }
}

/// The first line of a heredoc that ends with a carriage return. As in Nomad, that becomes part of the value.
pub fn heredoc_line_with_return(text: &str) -> Option<usize> {
    let tokens = (text.contains('\r') && text.contains("<<")).then(|| scan(text, 0, Position::START))?;
    let mut ranges = tokens.iter().filter(|token| token.kind == Kind::HeredocText).map(|token| token.range);
    let range = ranges
        .find(|range| text.get(range.start.byte..range.end.byte).is_some_and(|own| own.contains('\r')))?;
    Some(line_at(text, range.start.byte))
}

fn line_at(text: &str, byte: usize) -> usize {
    1 + text.bytes().take(byte).filter(|byte| *byte == b'\n').count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latin_1_passes_only_in_comments() {
        assert_eq!(text_of_file(b"# caf\xe9\na = 1 /* \xe9 */\n").unwrap(), "# caf?\na = 1 /* ? */\n");
        assert_eq!(text_of_file(b"# \xe9\na = \"# \xe9\"\n"), Err(NotUtf8 { line: 2 }));
    }

    #[test]
    fn carriage_returns_matter_only_in_heredocs() {
        assert_eq!(heredoc_line_with_return("a = \"<<\"\r\n"), None);
        assert_eq!(heredoc_line_with_return("a = <<E \r\ntext\r\nE\r\n"), Some(2));
    }
}
