//! What editors do to a file: other encodings, and other line ends.

use gotext::text_file::{EncodingError, TextFile};

use crate::position::Position;
use crate::syntax::{Kind, scan};

/// The text of a file, whose comments may have bytes of another encoding.
///
/// # Errors
/// Such a byte is outside of a comment.
pub fn text_of_file(file: TextFile) -> Result<String, EncodingError> {
    file.into_text_unless(|text, strays| {
        let tokens = scan(text, 0, Position::START);
        tokens.iter().filter(|token| token.kind != Kind::Newline).find_map(|token| {
            let next = strays.get(strays.partition_point(|at| *at < token.range.start.byte))?;
            (*next < token.range.end.byte).then_some(*next)
        })
    })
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
        let text = |bytes: &[u8]| text_of_file(TextFile::decode(bytes)).map_err(|error| error.line);
        assert_eq!(text(b"# caf\xe9\na = 1 /* \xe9 */\n").unwrap(), "# caf\u{fffd}\na = 1 /* \u{fffd} */\n");
        assert_eq!(text(b"# \xe9\na = \"# \xe9\"\n"), Err(2));
        assert_eq!(text(b"caf\xe9 = 1\n"), Err(1));
    }

    #[test]
    fn carriage_returns_matter_only_in_heredocs() {
        assert_eq!(heredoc_line_with_return("a = \"<<\"\r\n"), None);
        assert_eq!(heredoc_line_with_return("a = <<E \r\ntext\r\nE\r\n"), Some(2));
    }
}
