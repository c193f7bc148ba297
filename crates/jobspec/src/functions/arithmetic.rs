//! Numeric functions.

use num_bigint::BigUint;

use super::{CallResult, Failure, number, text, whole};
use crate::number::Number;
use crate::options::Options;
use crate::value::Value;
use gotext::{budget, quote};

const RANGE_MAX: usize = 1024;

pub(super) fn abs(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::Number(number(values, 0).abs()))
}

pub(super) fn ceil(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::Number(number(values, 0).ceil()))
}

pub(super) fn floor(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::Number(number(values, 0).floor()))
}

fn from_float(value: f64) -> CallResult {
    let number = Number::from_f64(value);
    number.map(Value::Number).ok_or_else(|| Failure::Call("the result is not a number".to_owned()))
}

pub(super) fn log(values: &[Value], _: &Options<'_>) -> CallResult {
    // The platform's logarithm may differ in the last digit.
    from_float(libm::log(number(values, 0).to_f64()) / libm::log(number(values, 1).to_f64()))
}

pub(super) fn pow(values: &[Value], _: &Options<'_>) -> CallResult {
    from_float(power(number(values, 0).to_f64(), number(values, 1).to_f64()))
}

/// Computes a power as Nomad does: by multiplication for the exponent's integer part and by logarithm for the rest. The
/// method affects the last printed digits.
fn power(base: f64, exponent: f64) -> f64 {
    const EXACT: f64 = 9_007_199_254_740_992.0;
    let size = exponent.abs();
    if !base.is_finite() || base == 0.0 || size.is_nan() || size >= EXACT {
        return base.powf(exponent);
    }
    if size == 0.5 {
        return if exponent < 0.0 { 1.0 / base.sqrt() } else { base.sqrt() };
    }
    let nearest = if size.fract() > 0.5 { size.ceil() } else { size.floor() };
    let rest = size - nearest;
    let mut result = if rest == 0.0 { 1.0 } else { libm::exp(rest * libm::log(base)) };
    let mut left = nearest as u64;
    let mut square = base;
    while left > 0 {
        if left % 2 == 1 {
            result *= square;
        }
        square *= square;
        left /= 2;
    }
    if exponent < 0.0 { 1.0 / result } else { result }
}

fn best(values: &[Value], better: fn(&Number, &Number) -> bool) -> CallResult {
    let mut found: Option<Number> = None;
    for index in 0..values.len() {
        let next = number(values, index);
        if found.as_ref().is_none_or(|best| better(&next, best)) {
            found = Some(next);
        }
    }
    found.map(Value::Number).ok_or_else(|| Failure::Call("must pass at least one number".to_owned()))
}

pub(super) fn max(values: &[Value], _: &Options<'_>) -> CallResult {
    best(values, |next, best| next > best)
}

pub(super) fn min(values: &[Value], _: &Options<'_>) -> CallResult {
    best(values, |next, best| next < best)
}

pub(super) fn signum(values: &[Value], _: &Options<'_>) -> CallResult {
    let number = number(values, 0);
    let Some(whole) = number.to_i64() else {
        let (low, high) = (i64::MIN, i64::MAX);
        return Err(Failure::Call(format!("value must be a whole number, between {low} and {high}")));
    };
    Ok(Value::Number(Number::from_i64(whole.signum())))
}

/// A digit's value. Above base 36, letters are case-sensitive.
fn digit(letter: char, base: u32) -> Option<u32> {
    let worth = match letter {
        '0'..='9' | 'a'..='z' => letter.to_digit(36)?,
        'A'..='Z' if base <= 36 => letter.to_digit(36)?,
        'A'..='Z' => letter.to_digit(36)? + 26,
        _ => return None,
    };
    (worth < base).then_some(worth)
}

pub(super) fn parseint(values: &[Value], _: &Options<'_>) -> CallResult {
    let Some(Value::String(_)) = values.first() else {
        let kind = values.first().map(|value| value.type_of().name()).unwrap_or_default();
        return Err(Failure::Argument(0, format!("first argument must be a string, not {kind}")));
    };
    whole(values, 1).map_err(|failure| match failure {
        Failure::Call(why) => Failure::Argument(1, why),
        other => other,
    })?;
    let base = number(values, 1).to_u64().and_then(|base| u32::try_from(base).ok());
    let Some(base) = base.filter(|base| (2..=62).contains(base)) else {
        return Err(Failure::Argument(
            1,
            "base must be a whole number between 2 and 62 inclusive".to_owned(),
        ));
    };
    let given = text(values, 0);
    let (negative, digits) = match given.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, given.strip_prefix('+').unwrap_or(given)),
    };
    let bad = || Failure::Argument(0, format!("cannot parse {} as a base {base} integer", quote(given)));
    if digits.is_empty() || digits.len() > 4096 {
        return Err(bad());
    }
    budget::steps(digits.len() * digits.len() / 1024)?;
    let mut whole = BigUint::ZERO;
    for letter in digits.chars() {
        whole = whole * base + digit(letter, base).ok_or_else(bad)?;
    }
    Ok(Value::Number(Number::from_big(negative, whole)))
}

pub(super) fn range(values: &[Value], _: &Options<'_>) -> CallResult {
    let zero = Number::zero();
    let (start, end, step) = match values.len() {
        1 => (zero.clone(), number(values, 0), None),
        2 => (number(values, 0), number(values, 1), None),
        3 => (number(values, 0), number(values, 1), Some(number(values, 2))),
        _ => return Err(Failure::Call("must have one, two, or three arguments".to_owned())),
    };
    let step = step.unwrap_or_else(|| Number::from_i64(if end < start { -1 } else { 1 }));
    let down = step < zero;
    if down && end > start {
        return Err(Failure::Argument(1, "end must be less than start when step is negative".to_owned()));
    }
    if !down && end < start {
        return Err(Failure::Argument(1, "end must be greater than start when step is positive".to_owned()));
    }
    let mut items = Vec::new();
    let mut next = start;
    while if down { next > end } else { next < end } {
        if items.len() >= RANGE_MAX {
            let why = format!(
                "more than {RANGE_MAX} values were generated; either decrease the difference between start and end or use a smaller step"
            );
            return Err(Failure::Call(why));
        }
        items.push(Value::Number(next.clone()));
        next = next.add(&step).unwrap_or_else(|| end.clone());
    }
    Ok(Value::list(crate::value::types::Type::Number, items))
}
