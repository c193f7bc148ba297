//! Reads Go's string and character literals, for filters and templates.

use std::str::Chars;

/// The bytes of a literal with its `"` or backticks. `None` if it is invalid. Escapes may give bytes that are no UTF-8.
pub fn unquote(written: &str) -> Option<Vec<u8>> {
    if let Some(raw) = written.strip_prefix('`') {
        return Some(raw.strip_suffix('`')?.replace('\r', "").into_bytes());
    }
    let mut rest = written.strip_prefix('"')?.strip_suffix('"')?.chars();
    let mut bytes = Vec::with_capacity(written.len());
    while !rest.as_str().is_empty() {
        match letter(&mut rest, '"')? {
            Letter::Byte(byte) => bytes.push(byte),
            Letter::Character(letter) => bytes.extend_from_slice(letter.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
    Some(bytes)
}

/// The number of a character constant such as `'a'`. `None` if it is invalid.
pub fn unquote_letter(written: &str) -> Option<u32> {
    let mut rest = written.strip_prefix('\'')?.chars();
    let number = match letter(&mut rest, '\'')? {
        Letter::Byte(byte) => u32::from(byte),
        Letter::Character(letter) => u32::from(letter),
    };
    (rest.as_str() == "'").then_some(number)
}

enum Letter {
    Byte(u8),
    Character(char),
}

/// Takes one character or escape.
fn letter(rest: &mut Chars<'_>, quote: char) -> Option<Letter> {
    let plain = match rest.next()? {
        '\n' => return None,
        '\\' => match rest.next()? {
            'a' => '\u{7}',
            'b' => '\u{8}',
            'f' => '\u{c}',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\u{b}',
            'u' => char::from_u32(digits(rest, 0, 4, 16)?)?,
            'U' => char::from_u32(digits(rest, 0, 8, 16)?)?,
            'x' => return u8::try_from(digits(rest, 0, 2, 16)?).ok().map(Letter::Byte),
            mark if mark == '\\' || mark == quote => mark,
            mark => return u8::try_from(digits(rest, mark.to_digit(8)?, 2, 8)?).ok().map(Letter::Byte),
        },
        letter => letter,
    };
    Some(Letter::Character(plain))
}

/// Appends `count` digits to the number `start`.
fn digits(rest: &mut Chars<'_>, start: u32, count: usize, radix: u32) -> Option<u32> {
    (0..count)
        .try_fold(start, |number, _| number.checked_mul(radix)?.checked_add(rest.next()?.to_digit(radix)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_are_read_as_in_go() {
        assert_eq!(unquote(r#""a\x62\103\u017e\n\\\"""#).unwrap(), "abCž\n\\\"".as_bytes());
        assert_eq!(unquote("`a\r\\b`").unwrap(), b"a\\b");
        assert_eq!(unquote(r#""\xff""#).unwrap(), [0xff]);
        for invalid in [r#""a\""#, r#""\'""#, r#""\x+1""#, r#""\400""#, r#""\ud800""#, "\"a\nb\""] {
            assert_eq!(unquote(invalid), None, "{invalid}");
        }
        assert_eq!([r"'\''", "'é'", "'ab'"].map(unquote_letter), [Some(39), Some(0xe9), None]);
    }
}
