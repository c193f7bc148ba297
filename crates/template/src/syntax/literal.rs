//! Parses number literals.

use crate::value::Value;

/// Parses a number, with Go's error messages.
pub(super) fn number(written: &str) -> Result<Value, String> {
    if written.starts_with('\'') {
        let code = gotext::unquote_letter(written)
            .ok_or_else(|| format!("malformed character constant: {written}"))?;
        return Ok(Value::Int(code.into()));
    }
    if written.ends_with('i') {
        return Err(format!("complex numbers such as {written} are not supported"));
    }
    let plain = written.replace('_', "");
    let (negative, digits) = match plain.strip_prefix('-') {
        Some(digits) => (true, digits),
        None => (false, plain.strip_prefix('+').unwrap_or(&plain)),
    };
    if let Some(whole) = whole(digits) {
        let signed = if negative { -whole } else { whole };
        return Ok(i64::try_from(signed).map_or_else(|_| Value::TooLarge(written.into()), Value::Int));
    }
    if !digits.contains(['.', 'e', 'E', 'p', 'P']) {
        return Err(format!("integer overflow: {}", gotext::quote(written)));
    }
    let size = match digits.strip_prefix("0x").or_else(|| digits.strip_prefix("0X")) {
        Some(hex) => hexadecimal(hex),
        None => digits.parse().ok(),
    };
    match size.filter(|size: &f64| size.is_finite()) {
        Some(size) => Ok(Value::Float(if negative { -size } else { size })),
        None => Err(format!("illegal number syntax: {}", gotext::quote(written))),
    }
}

fn whole(digits: &str) -> Option<i128> {
    let lower = digits.to_ascii_lowercase();
    let (base, digits) = match lower.get(..2) {
        Some("0x") => (16, &lower[2..]),
        Some("0o") => (8, &lower[2..]),
        Some("0b") => (2, &lower[2..]),
        Some(_) if lower.starts_with('0') => (8, &lower[1..]),
        _ => (10, lower.as_str()),
    };
    // More would not fit into any of Go's integers.
    u64::from_str_radix(digits, base).ok().map(i128::from)
}

/// A floating point number in hexadecimal, such as `1.8p3`.
fn hexadecimal(text: &str) -> Option<f64> {
    let (digits, power) = text.split_once(['p', 'P'])?;
    let (before, behind) = digits.split_once('.').unwrap_or((digits, ""));
    let mantissa = u64::from_str_radix(&format!("{before}{behind}"), 16).ok()?;
    let places = i32::try_from(behind.len()).ok()?;
    #[expect(clippy::cast_precision_loss, reason = "people write a few digits")]
    Some(mantissa as f64 * 2_f64.powi(power.parse::<i32>().ok()?.checked_sub(4 * places)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_parse_as_in_go() {
        for (written, shown) in [
            ("0x1.8p3", "Float(12.0)"),
            ("-0b11", "Int(-3)"),
            ("017", "Int(15)"),
            ("0", "Int(0)"),
            ("'\\n'", "Int(10)"),
            ("'\\''", "Int(39)"),
            ("08.5", "Float(8.5)"),
        ] {
            assert_eq!(format!("{:?}", number(written).unwrap()), shown, "{written}");
        }
        for (written, problem) in [
            ("99999999999999999999", "integer overflow: \"99999999999999999999\""),
            ("1i", "complex numbers such as 1i are not supported"),
        ] {
            assert_eq!(number(written).unwrap_err(), problem);
        }
    }
}
