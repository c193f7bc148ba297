//! Cuts a policy's text into tokens, and ends statements at the ends of lines as Go does.

use crate::error::{Result, fail};
use crate::number;

const WORDS: [&str; 31] = [
    "all",
    "and",
    "any",
    "as",
    "break",
    "case",
    "contains",
    "continue",
    "default",
    "else",
    "empty",
    "false",
    "filter",
    "for",
    "func",
    "if",
    "import",
    "in",
    "is",
    "map",
    "matches",
    "not",
    "null",
    "or",
    "param",
    "return",
    "rule",
    "true",
    "undefined",
    "when",
    "xor",
];
/// The longer marks come first.
const MARKS: [&str; 28] = [
    "+=", "-=", "*=", "/=", "%=", "==", "!=", "<=", ">=", "+", "-", "*", "/", "%", "<", ">", "=", "!", "(",
    ")", "[", "]", "{", "}", ",", ".", ":", ";",
];
/// A line that ends with one of these, a name or a literal ends its statement.
const LAST_IN_STATEMENT: [&str; 11] =
    ["break", "continue", "return", "empty", "true", "false", "null", "undefined", ")", "]", "}"];

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Kind {
    Name,
    /// Without a sign, because the smallest integer has no positive counterpart.
    Int(u64),
    Float(f64),
    Text(Vec<u8>),
    /// A reserved word, an operator or a delimiter.
    Mark(&'static str),
    /// The end of a line that ends a statement.
    Newline,
    End,
}

/// A token with its byte offsets.
#[derive(Debug, Clone)]
pub(crate) struct Token {
    pub(crate) kind: Kind,
    pub(crate) start: u32,
    pub(crate) end: u32,
}

/// The tokens of a text. The last is [`Kind::End`].
pub(crate) fn tokens(source: &str) -> Result<Vec<Token>> {
    let mut tokens: Vec<Token> = Vec::new();
    let mut at = 0;
    while at < source.len() {
        let previous = tokens.last().map(|token| &token.kind);
        let (kind, length) = next(&source[at..], previous).map_err(|fault| fault.at(at as u32))?;
        tokens.extend(kind.map(|kind| Token { kind, start: at as u32, end: (at + length) as u32 }));
        at += length;
    }
    tokens.push(Token { kind: Kind::End, start: at as u32, end: at as u32 });
    Ok(tokens)
}

/// The token at the start of `rest`, unless that is space or a comment, and the bytes that it takes.
fn next(rest: &str, previous: Option<&Kind>) -> Result<(Option<Kind>, usize)> {
    let newline = || previous.is_some_and(ends_statement).then_some(Kind::Newline);
    Ok(match rest.as_bytes() {
        [b'\n', ..] => (newline(), 1),
        [b'\r', b'\n', ..] => (newline(), 2),
        [b' ' | b'\t' | b'\r', ..] => (None, 1),
        [b'#', ..] | [b'/', b'/', ..] => (None, rest.lines().next().map_or(rest.len(), str::len)),
        [b'/', b'*', ..] => {
            let Some(length) = rest[2..].find("*/") else { fail!("the comment is not closed") };
            (newline().filter(|_| rest[..length + 2].contains('\n')), length + 4)
        }
        [b'"' | b'`', ..] => text(rest)?,
        [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => {
            let length = number::extent(rest);
            (Some(literal_number(&rest[..length])?), length)
        }
        _ => word_or_mark(rest, previous == Some(&Kind::Mark(".")))?,
    })
}

fn ends_statement(kind: &Kind) -> bool {
    match kind {
        Kind::Mark(mark) => LAST_IN_STATEMENT.contains(mark),
        Kind::Newline => false,
        _ => true,
    }
}

fn text(rest: &str) -> Result<(Option<Kind>, usize)> {
    let bytes = rest.as_bytes();
    let is_raw = bytes[0] == b'`';
    let mut at = 1;
    loop {
        match bytes.get(at) {
            Some(byte) if *byte == bytes[0] => break,
            Some(b'\\') if !is_raw => at += 2,
            Some(byte) if is_raw || *byte != b'\n' => at += 1,
            _ => fail!("the string is not closed"),
        }
    }
    let Some(text) = gotext::unquote(&rest[..=at]) else {
        fail!("the string has an unknown escape; a backslash is written as \\\\")
    };
    Ok((Some(Kind::Text(text)), at + 1))
}

fn literal_number(written: &str) -> Result<Kind> {
    let is_float = written.contains(['.', 'e', 'E']) && !written.contains(['x', 'X']);
    let kind = match is_float {
        true => number::float(written).map(Kind::Float),
        false => number::magnitude(written).map(Kind::Int),
    };
    let Some(kind) = kind else { fail!("{written:.40} is not a valid number") };
    Ok(kind)
}

/// After a dot a reserved word is the name of a field.
fn word_or_mark(rest: &str, after_dot: bool) -> Result<(Option<Kind>, usize)> {
    let length = rest.find(|letter: char| !letter.is_alphanumeric() && letter != '_').unwrap_or(rest.len());
    if length > 0 {
        let reserved = WORDS.iter().find(|word| **word == &rest[..length] && !after_dot);
        return Ok((Some(reserved.map_or(Kind::Name, |word| Kind::Mark(word))), length));
    }
    match MARKS.iter().find(|mark| rest.starts_with(**mark)) {
        Some(mark) => Ok((Some(Kind::Mark(mark)), mark.len())),
        None => fail!("unexpected character {}", gotext::quote_letter(rest.chars().next().unwrap_or(' '))),
    }
}
