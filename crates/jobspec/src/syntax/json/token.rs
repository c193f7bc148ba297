//! The JSON scanner. It stops after an invalid character.

use crate::position::{Position, Range};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    OpenBrace,
    CloseBrace,
    OpenBracket,
    CloseBracket,
    Comma,
    Colon,
    Equals,
    Text,
    Number,
    Keyword,
    Invalid,
    End,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Token {
    pub(super) kind: Kind,
    pub(super) range: Range,
}

pub(super) struct Scanner<'a> {
    source: &'a str,
    text: usize,
    place: Position,
}

impl<'a> Scanner<'a> {
    pub(super) fn new(source: &'a str, text: usize) -> Self {
        Self { source, text, place: Position::START }
    }

    pub(super) fn next(&mut self) -> Token {
        self.blanks();
        let rest = self.source.get(self.place.byte..).unwrap_or_default();
        let (kind, length) = match rest.chars().next() {
            None => (Kind::End, 0),
            Some('{') => (Kind::OpenBrace, 1),
            Some('}') => (Kind::CloseBrace, 1),
            Some('[') => (Kind::OpenBracket, 1),
            Some(']') => (Kind::CloseBracket, 1),
            Some(',') => (Kind::Comma, 1),
            Some(':') => (Kind::Colon, 1),
            Some('=') => (Kind::Equals, 1),
            Some('"') => (Kind::Text, text_length(rest)),
            Some('a'..='z' | 'A'..='Z') => (Kind::Keyword, length_of(rest, in_keyword)),
            Some(first) if in_number(first) => (Kind::Number, length_of(rest, in_number)),
            Some(first) => (Kind::Invalid, first.len_utf8()),
        };
        let start = self.place;
        let end = start.after(rest.get(..length).unwrap_or_default());
        self.place = end;
        if kind == Kind::Invalid {
            self.stop();
        }
        Token { kind, range: Range { text: self.text, start, end } }
    }

    /// Ends the text here.
    pub(super) fn stop(&mut self) {
        self.source = self.source.get(..self.place.byte).unwrap_or_default();
    }

    fn blanks(&mut self) {
        let rest = self.source.get(self.place.byte..).unwrap_or_default();
        for blank in rest.bytes().take_while(|next| matches!(next, b' ' | b'\t' | b'\r' | b'\n')) {
            self.place.byte += 1;
            match blank {
                b'\n' => {
                    self.place.line += 1;
                    self.place.column = 1;
                }
                // Nomad counts these columns differently in JSON than in native syntax.
                b'\t' => self.place.column += 2,
                b'\r' => {}
                _ => self.place.column += 1,
            }
        }
    }
}

fn in_number(next: char) -> bool {
    matches!(next, '0'..='9' | '-' | '+' | '.' | 'e' | 'E')
}

fn in_keyword(next: char) -> bool {
    next.is_ascii_alphabetic() || next == '_'
}

fn length_of(text: &str, inside: impl Fn(char) -> bool) -> usize {
    text.find(|next| !inside(next)).unwrap_or(text.len())
}

/// The length of a string up to its closing quote or an illegal control character.
fn text_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let mut at = 1;
    while let Some(byte) = bytes.get(at) {
        match byte {
            b'"' => return at + 1,
            b'\0'..=b'\x1f' => return at,
            b'\\' if bytes.get(at + 1).is_some_and(|next| *next >= b' ') => at += 2,
            _ => at += 1,
        }
    }
    at
}
