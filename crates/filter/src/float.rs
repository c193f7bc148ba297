//! Parses Go floats: decimal or hexadecimal, `_` between digits, and `inf` and `nan` in any case.

/// Parses an `f64`. Overflow yields infinity.
pub(crate) fn read(text: &str) -> Option<f64> {
    let text = without_underscores(text)?;
    match magnitude(&text) {
        // "nan" cannot have a sign.
        magnitude if magnitude.eq_ignore_ascii_case("nan") && magnitude != text => None,
        magnitude if magnitude.starts_with("0x") || magnitude.starts_with("0X") => {
            hexadecimal(&magnitude[2..]).map(|value| if text.starts_with('-') { -value } else { value })
        }
        _ => text.parse().ok(),
    }
}

/// Parses an `f32`. Converting a decimal through `f64` would round it twice.
pub(crate) fn read_short(text: &str) -> Option<f32> {
    let value = read(text)?;
    let short = without_underscores(text).and_then(|text| text.parse().ok());
    #[expect(clippy::cast_possible_truncation, reason = "the target type is float32")]
    Some(short.unwrap_or(value as f32))
}

/// Distinguishes a literal infinity from an overflow.
pub(crate) fn is_infinity(text: &str) -> bool {
    magnitude(text).starts_with(['i', 'I'])
}

fn magnitude(text: &str) -> &str {
    text.strip_prefix(['+', '-']).unwrap_or(text)
}

/// Drops every `_`, each of which must stand between digits or after `0x`.
fn without_underscores(text: &str) -> Option<String> {
    let bytes = magnitude(text).as_bytes();
    let hexadecimal = matches!(bytes, [b'0', b'x' | b'X', ..]);
    let digit = |at: usize| {
        bytes.get(at).is_some_and(|c| if hexadecimal { c.is_ascii_hexdigit() } else { c.is_ascii_digit() })
    };
    let fine = |at: usize| at > 0 && (digit(at - 1) || hexadecimal && at == 2) && digit(at + 1);
    let all = bytes.iter().enumerate().all(|(at, c)| *c != b'_' || fine(at));
    all.then(|| text.replace('_', ""))
}

/// Parses a hexadecimal float such as `1.8p-3`. The binary exponent is required.
fn hexadecimal(text: &str) -> Option<f64> {
    let (digits, exponent) = text.split_once(['p', 'P'])?;
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    if whole.len() + fraction.len() == 0 {
        return None;
    }
    let mut value = 0f64;
    for digit in whole.chars().chain(fraction.chars()) {
        value = value * 16.0 + f64::from(digit.to_digit(16)?);
    }
    let power = magnitude(exponent);
    if power.is_empty() || !power.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    // Beyond this exponent, every number is zero or infinite.
    let power = power.parse().unwrap_or(100_000).min(100_000);
    let power = if exponent.starts_with('-') { -power } else { power };
    let power = power - 4 * i32::try_from(fraction.len()).ok()?;
    // In two steps, because the power alone may be out of range where the product is not.
    Some(if value == 0.0 { 0.0 } else { value * 2f64.powi(power / 2) * 2f64.powi(power - power / 2) })
}
