//! Decides whether a space separates two tokens.

use crate::syntax::Kind;

use super::lines::{Line, Piece, PieceKind};

/// Keywords that precede an expression and must not be treated as function or list names.
const KEYWORDS: [&str; 3] = ["in", "if", "for"];

pub(super) fn set(lines: &mut [Line<'_>]) {
    // The open braces, which may span lines: true for `${` and `%{`.
    let mut open: Vec<bool> = Vec::new();
    for line in lines {
        for at in 0..line.pieces.len() {
            let blanks = match at {
                0 => 0,
                _ => usize::from(apart(&line.pieces, at, open.last() == Some(&true))),
            };
            let blanks = kept(&line.pieces, at).unwrap_or(blanks);
            line.pieces[at].blanks = blanks;
            match line.pieces[at].brackets() {
                1.. => open.push(line.pieces[at].is(Kind::Directive { trim: false })),
                ..0 => drop(open.pop()),
                0 => {}
            }
        }
    }
}

/// Directives keep their inner spaces: `%{ if x ~}`.
fn kept(pieces: &[Piece<'_>], at: usize) -> Option<usize> {
    let before = pieces.get(at.checked_sub(1)?)?;
    before.is(Kind::Directive { trim: false }).then(|| pieces[at].source_blanks.min(1))
}

/// Whether a space precedes the piece. `directive` means that it is inside `%{`.
fn apart(pieces: &[Piece<'_>], at: usize, directive: bool) -> bool {
    let (before, piece) = (&pieces[at - 1], &pieces[at]);
    let (PieceKind::Token(left), PieceKind::Token(right)) = (before.what, piece.what) else { return true };
    match (left, right) {
        (_, Kind::SequenceEnd { .. }) if directive => piece.source_blanks > 0,
        // The parts of string literals.
        (Kind::OpenQuote | Kind::QuotedText | Kind::OpenHeredoc { .. } | Kind::HeredocText, _)
        | (_, Kind::CloseQuote | Kind::QuotedText | Kind::HeredocText | Kind::CloseHeredoc)
        | (Kind::Interpolation { .. } | Kind::SequenceEnd { .. }, _)
        | (_, Kind::SequenceEnd { .. } | Kind::Interpolation { .. } | Kind::Directive { .. }) => false,
        // Traversals and calls.
        (_, Kind::Comma | Kind::Dot | Kind::Ellipsis | Kind::DoubleColon)
        | (Kind::Dot | Kind::DoubleColon | Kind::Bang, _) => false,
        (Kind::Minus, _) => !unary(pieces, at - 1),
        (Kind::Ident, Kind::OpenParen | Kind::OpenBracket) => keyword(pieces, at - 1),
        (Kind::CloseBracket | Kind::CloseParen | Kind::CloseQuote | Kind::Number, Kind::OpenBracket) => false,
        (Kind::OpenBracket | Kind::OpenParen, _)
        | (_, Kind::CloseBracket | Kind::CloseParen)
        | (Kind::OpenBrace, Kind::CloseBrace) => false,
        _ => true,
    }
}

/// Whether a minus is a negation, not a subtraction.
fn unary(pieces: &[Piece<'_>], minus: usize) -> bool {
    let Some(at) = minus.checked_sub(1) else { return true };
    let splat = at.checked_sub(1).is_some_and(|dot| pieces[dot].is(Kind::Dot));
    let ends_a_value = match pieces[at].what {
        PieceKind::Token(Kind::Ident) => !keyword(pieces, at),
        PieceKind::Token(Kind::Star) => splat,
        PieceKind::Token(
            Kind::Number | Kind::CloseBrace | Kind::CloseBracket | Kind::CloseParen | Kind::CloseQuote,
        ) => true,
        _ => false,
    };
    !ends_a_value
}

/// Whether a word is a keyword. After a dot it is a name.
fn keyword(pieces: &[Piece<'_>], at: usize) -> bool {
    let behind_dot = at.checked_sub(1).is_some_and(|before| pieces[before].is(Kind::Dot));
    KEYWORDS.contains(&pieces[at].text) && !behind_dot
}
