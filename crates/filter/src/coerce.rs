//! Converts a literal to the type that it is compared with, by Go's rules for numbers and booleans.

pub use gotext::strconv::Error as CoerceError;
pub(crate) use gotext::strconv::parse_bool as boolean;

use crate::float;

pub(crate) fn signed(text: &str) -> Result<i64, CoerceError> {
    let (negative, digits) = match text.as_bytes().first() {
        Some(b'-') => (true, &text[1..]),
        Some(b'+') => (false, &text[1..]),
        _ => (false, text),
    };
    let refuse = |out_of_range| CoerceError::new("ParseInt", text, out_of_range);
    let magnitude = i128::from(magnitude(digits).map_err(refuse)?);
    i64::try_from(if negative { -magnitude } else { magnitude }).map_err(|_| refuse(true))
}

pub(crate) fn unsigned(text: &str) -> Result<u64, CoerceError> {
    magnitude(text).map_err(|out_of_range| CoerceError::new("ParseUint", text, out_of_range))
}

/// Parses an integer in any Go base, with `_` between digits. `Err(true)` means overflow; the rest of the input is then
/// not checked.
fn magnitude(text: &str) -> Result<u64, bool> {
    let mut lead = text.chars();
    let (radix, digits, prefixed) = match (lead.next(), lead.next().map(|c| c.to_ascii_lowercase())) {
        (Some('0'), Some('x')) => (16, &text[2..], true),
        (Some('0'), Some('o')) => (8, &text[2..], true),
        (Some('0'), Some('b')) => (2, &text[2..], true),
        (Some('0'), Some(_)) => (8, &text[1..], true),
        _ => (10, text, false),
    };
    let mut number = 0u64;
    for c in digits.chars().filter(|c| *c != '_') {
        let digit = c.to_digit(radix).ok_or(false)?;
        let next = number.checked_mul(u64::from(radix)).and_then(|n| n.checked_add(u64::from(digit)));
        number = next.ok_or(true)?;
    }
    let bare = if prefixed { digits.strip_prefix('_').unwrap_or(digits) } else { digits };
    let misplaced = bare.is_empty() || bare.starts_with('_') || bare.ends_with('_') || bare.contains("__");
    if misplaced { Err(false) } else { Ok(number) }
}

pub(crate) fn float64(text: &str) -> Result<f64, CoerceError> {
    finite(text, float::read(text), f64::is_infinite)
}

pub(crate) fn float32(text: &str) -> Result<f32, CoerceError> {
    finite(text, float::read_short(text), f32::is_infinite)
}

fn finite<F: Copy>(text: &str, number: Option<F>, infinite: fn(F) -> bool) -> Result<F, CoerceError> {
    let number = number.ok_or_else(|| CoerceError::new("ParseFloat", text, false))?;
    let overflow = infinite(number) && !float::is_infinity(text);
    if overflow { Err(CoerceError::new("ParseFloat", text, true)) } else { Ok(number) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_as_go_reads_them() {
        assert_eq!(signed("-9223372036854775808"), Ok(i64::MIN));
        assert_eq!(signed("0x_1F"), Ok(31));
        assert_eq!(signed("0_7"), Ok(7));
        assert!(!signed("1__0").unwrap_err().out_of_range);
        assert!(signed("9223372036854775808").unwrap_err().out_of_range);
        assert!(!unsigned("08").unwrap_err().out_of_range);
        assert_eq!(float64("Infinity"), Ok(f64::INFINITY));
        assert!(float32("1e60").unwrap_err().out_of_range);
        assert!(float64("-nan").is_err());
        assert!(signed("99999999999999999999x").unwrap_err().out_of_range);
    }

    #[test]
    fn floats_are_read_as_go_reads_them() {
        for (text, value) in
            [("1_0.5e1_0", 10.5e10), ("0x1.8p-1", 0.75), ("-0x_FFp0", -255.0), ("0X.8P+1", 1.0)]
        {
            assert_eq!(float64(text), Ok(value));
        }
        for text in ["1_.5", "_1", "1e_1", "0x1.8", "0x.p1", "0x1p", "inf_"] {
            assert!(!float64(text).unwrap_err().out_of_range, "{text}");
        }
        assert!(float64("0x1p9999").unwrap_err().out_of_range);
    }
}
