//! Decodes JSON strings and validates numbers.

use crate::number::Number;

/// Decodes a quoted string. The error is a one-based byte offset.
pub(super) fn decode(source: &str) -> Result<String, usize> {
    let inner = source.get(1..).unwrap_or_default();
    let mut meaning = String::with_capacity(source.len());
    let mut next = inner.char_indices();
    while let Some((at, symbol)) = next.next() {
        match symbol {
            '"' => return Ok(meaning),
            '\\' => {}
            _ => {
                meaning.push(symbol);
                continue;
            }
        }
        let Some((selector_at, selector)) = next.next() else { break };
        match selector {
            'n' => meaning.push('\n'),
            't' => meaning.push('\t'),
            'r' => meaning.push('\r'),
            'b' => meaning.push('\u{8}'),
            'f' => meaning.push('\u{c}'),
            '"' | '\\' | '/' => meaning.push(selector),
            'u' => {
                let escape = unicode_escape(inner.get(at..).unwrap_or_default());
                let (letter, length) = escape.map_err(|digits| selector_at + 3 + digits)?;
                meaning.push(letter);
                // The backslash and its letter have been read.
                next.by_ref().take(length - 2).for_each(drop);
            }
            _ => return Err(selector_at + 2),
        }
    }
    Err(source.len())
}

/// Decodes a leading `\u1234` or surrogate pair, and returns the character and its source length. A lone surrogate
/// becomes U+FFFD. The error is the number of valid digits.
pub(crate) fn unicode_escape(text: &str) -> Result<(char, usize), usize> {
    let first = unit(text)?;
    let second = text.get(6..).filter(|rest| rest.starts_with("\\u")).and_then(|rest| unit(rest).ok());
    let pair = second.and_then(|second| char::decode_utf16([first, second]).next()?.ok());
    Ok(match (char::from_u32(u32::from(first)), pair) {
        (Some(letter), _) => (letter, 6),
        (None, Some(letter)) => (letter, 12),
        (None, None) => (char::REPLACEMENT_CHARACTER, 6),
    })
}

/// The code unit of `\u1234`. The error is the number of valid digits.
fn unit(text: &str) -> Result<u16, usize> {
    let digits = text.bytes().skip(2).take(4).take_while(u8::is_ascii_hexdigit).count();
    let hex = text.get(2..6).filter(|_| digits == 4);
    hex.and_then(|hex| u16::from_str_radix(hex, 16).ok()).ok_or(digits)
}

/// Whether the text is a valid JSON number.
pub(super) fn is_number(text: &str) -> bool {
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    let leading_zero = whole.len() > 1 && whole.starts_with('0');
    let exponent = exponent.strip_prefix(['+', '-']).unwrap_or(exponent);
    digits(whole) && !leading_zero && digits(fraction) && digits(exponent) && Number::parse(text).is_some()
}
