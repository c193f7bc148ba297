//! Finds the lengths of names, numbers and literal text.

use hcl_primitives::ident::{is_id_continue, is_id_start};

/// The length of the name that the text begins with; zero when there is none.
pub(crate) fn name_length(text: &str) -> usize {
    if !text.starts_with(|first| first == '_' || is_id_start(first)) {
        return 0;
    }
    text.find(|next| !continues_name(next)).unwrap_or(text.len())
}

fn continues_name(next: char) -> bool {
    // The joiners are part of names in Unicode, but not in job files.
    let joiner = matches!(next, '\u{200c}' | '\u{200d}');
    next == '-' || next == '_' || (is_id_continue(next) && !joiner)
}

/// Takes digits, dots and exponents in any order, up to the last digit. `1.2.3` is one token, so the error is about the
/// number and not about a stray dot.
pub(crate) fn number_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
    let mut length = 0;
    let mut at = 0;
    loop {
        match bytes.get(at) {
            Some(b'0'..=b'9') => {
                at += 1;
                length = at;
            }
            Some(b'.') => at += 1,
            Some(b'e' | b'E') => {
                let sign = usize::from(matches!(bytes.get(at + 1), Some(b'+' | b'-')));
                if !digit(at + 1 + sign) {
                    return length;
                }
                at += 1 + sign;
            }
            _ => return length,
        }
    }
}

/// The length of a quoted literal: up to `$` or `%`, the end of the line, the closing quote, or a character that
/// [`is_stray`]. A literal `$` or `%` is its own piece, which affects the ranges of diagnostics.
pub(crate) fn quoted_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    if is_sign(bytes.first()) {
        return sign_length(bytes);
    }
    let mut at = 0;
    while let Some(byte) = bytes.get(at) {
        match byte {
            b'"' | b'\n' | b'\r' | b'$' | b'%' => break,
            b'\\' => match text.get(at + 1..).and_then(|rest| rest.chars().next()) {
                Some('\n' | '\r') | None => break,
                Some(next) => at += 1 + next.len_utf8(),
            },
            _ => at += 1,
        }
    }
    at
}

/// The length of a heredoc literal: up to `$` or `%`, past the end of the line, or up to a lone carriage return.
pub(crate) fn heredoc_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    if is_sign(bytes.first()) {
        // A single character between `$` or `%` and the end of the line joins that piece.
        let short = bytes.get(1) != Some(&b'\n') && matches!(bytes.get(2), Some(b'\n' | b'\r'));
        return if short { 2 } else { sign_length(bytes) };
    }
    let mut at = 0;
    while let Some(byte) = bytes.get(at) {
        match byte {
            b'\n' => return at + 1,
            b'\r' if bytes.get(at + 1) != Some(&b'\n') => break,
            b'$' | b'%' => break,
            _ => at += 1,
        }
    }
    at
}

fn is_sign(byte: Option<&u8>) -> bool {
    matches!(byte, Some(b'$' | b'%'))
}

/// The length of a literal `$` or `%`, including the brace if it is doubled.
fn sign_length(bytes: &[u8]) -> usize {
    match bytes {
        [b'$', b'$', b'{', rest @ ..] | [b'%', b'%', b'{', rest @ ..] => {
            3 + usize::from(rest.starts_with(b"~"))
        }
        _ => 1,
    }
}

/// Whether the text starts with a character that needs a continuation but has none.
pub(crate) fn is_stray(text: &str, quoted: bool) -> bool {
    match text.as_bytes() {
        [b'$' | b'%'] => true,
        [b'\\', rest @ ..] if quoted => matches!(rest, [] | [b'\n' | b'\r', ..]),
        _ => false,
    }
}
