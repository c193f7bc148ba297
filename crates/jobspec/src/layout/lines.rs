//! Splits a source text into lines of tokens and comments.
//!
//! Only a newline token ends a line. A heredoc or multi-line comment is a single piece.

use crate::syntax::{Kind, Token};

/// The kind of a piece.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PieceKind {
    Token(Kind),
    Comment,
}

#[derive(Debug)]
pub(super) struct Piece<'a> {
    pub(super) what: PieceKind,
    pub(super) text: &'a str,
    /// Spaces before the piece in the output.
    pub(super) blanks: usize,
    /// Spaces before the piece in the source.
    pub(super) source_blanks: usize,
}

impl Piece<'_> {
    pub(super) fn is(&self, kind: Kind) -> bool {
        matches!(self.what, PieceKind::Token(own) if own.same(kind))
    }

    /// The change in bracket depth.
    pub(super) fn brackets(&self) -> isize {
        match self.what {
            PieceKind::Token(
                Kind::OpenBrace
                | Kind::OpenBracket
                | Kind::OpenParen
                | Kind::OpenQuote
                | Kind::OpenHeredoc { .. }
                | Kind::Interpolation { .. }
                | Kind::Directive { .. },
            ) => 1,
            PieceKind::Token(
                Kind::CloseBrace
                | Kind::CloseBracket
                | Kind::CloseParen
                | Kind::CloseQuote
                | Kind::CloseHeredoc
                | Kind::SequenceEnd { .. },
            ) => -1,
            _ => 0,
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Line<'a> {
    pub(super) pieces: Vec<Piece<'a>>,
    /// The line ending; empty at the end of the text.
    pub(super) end: &'a str,
}

impl Line<'_> {
    /// The index of the equals sign, if the brackets after it are balanced.
    pub(super) fn assignment(&self) -> Option<usize> {
        let at = self.pieces.iter().skip(1).position(|piece| piece.is(Kind::Assign))? + 1;
        let open: isize = self.pieces[at..].iter().map(Piece::brackets).sum();
        (open == 0).then_some(at)
    }

    /// The index of the trailing comment.
    pub(super) fn comment(&self) -> Option<usize> {
        let last = self.pieces.len().checked_sub(1).filter(|last| *last > 0)?;
        (self.pieces[last].what == PieceKind::Comment).then_some(last)
    }
}

/// Splits a text into lines at its newline tokens.
pub(super) fn split<'a>(text: &'a str, tokens: &[Token]) -> Vec<Line<'a>> {
    let mut lines = Vec::new();
    let mut line = Line::default();
    let mut at = 0;
    for token in tokens {
        let (start, end) = (token.range.start.byte, token.range.end.byte);
        let gap = text.get(at..start).unwrap_or_default();
        let words = text.get(start..end).unwrap_or_default();
        at = end;
        let after = between(&mut line, gap);
        let mut push = |what, text| line.pieces.push(Piece { what, text, blanks: 0, source_blanks: after });
        match token.kind {
            Kind::Newline => {
                let bare = words.trim_end_matches(['\n', '\r']);
                if !bare.is_empty() {
                    push(PieceKind::Comment, bare);
                }
                line.end = &words[bare.len()..];
                lines.push(std::mem::take(&mut line));
            }
            Kind::End => {}
            kind => push(PieceKind::Token(kind), words),
        }
    }
    if !line.pieces.is_empty() {
        lines.push(line);
    }
    lines
}

/// Adds the comments in a gap between tokens. Returns the number of spaces after the last one.
fn between<'a>(line: &mut Line<'a>, gap: &'a str) -> usize {
    let mut rest = gap;
    loop {
        let comment = rest.trim_start_matches([' ', '\t']);
        let source_blanks = rest.len() - comment.len();
        if comment.is_empty() {
            return source_blanks;
        }
        let length = match comment.strip_prefix("/*").and_then(|inner| inner.find("*/")) {
            Some(inner) => inner + 4,
            // The last line of the text may be a comment without a line feed.
            None => comment.len(),
        };
        line.pieces.push(Piece {
            what: PieceKind::Comment,
            text: &comment[..length],
            blanks: 0,
            source_blanks,
        });
        rest = &comment[length..];
    }
}
