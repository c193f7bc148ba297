//! The syntax of numbers, which the lexer shares with the functions `int` and `float`.

/// The value of a decimal, octal or hexadecimal literal without a sign.
pub(crate) fn magnitude(text: &str) -> Option<u64> {
    let (digits, radix) = match text.as_bytes() {
        [b'0', b'x' | b'X', ..] => (&text[2..], 16),
        [b'0', _, ..] => (&text[1..], 8),
        _ => (text, 10),
    };
    u64::from_str_radix(digits, radix).ok().filter(|_| !digits.starts_with('+'))
}

/// The value of an integer literal that may have a sign.
pub(crate) fn integer(text: &str) -> Option<i64> {
    match text.strip_prefix('-') {
        Some(digits) => 0_i64.checked_sub_unsigned(magnitude(digits)?),
        None => magnitude(text.strip_prefix('+').unwrap_or(text))?.try_into().ok(),
    }
}

/// The value of a decimal literal that may have a sign. Words such as `inf` are no numbers.
pub(crate) fn float(text: &str) -> Option<f64> {
    text.parse().ok().filter(|number: &f64| number.is_finite())
}

/// The length of the number at the start of `text`, with any letters that follow it by mistake.
pub(crate) fn extent(text: &str) -> usize {
    let is_hexadecimal = text.starts_with("0x") || text.starts_with("0X");
    let mut previous = b' ';
    let belongs = |byte: &u8| {
        let signs_exponent = b"+-".contains(byte) && b"eE".contains(&previous) && !is_hexadecimal;
        previous = *byte;
        byte.is_ascii_alphanumeric() || b"._".contains(byte) || signs_exponent
    };
    text.bytes().take_while(belongs).count()
}
