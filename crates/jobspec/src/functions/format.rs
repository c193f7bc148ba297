//! `format` and `formatlist`.

use unicode_segmentation::UnicodeSegmentation;

use super::format_number::{fixed, general, scientific};
use super::{CallResult, Failure, json, text};
use crate::number::Number;
use crate::options::Options;
use crate::value::Value;
use crate::value::convert::convert;
use crate::value::types::Type;
use gotext::budget::{self, Amount};
use gotext::quote_letter;

const WIDTH_MAX: usize = 10_000;

/// One verb of a format.
#[derive(Clone)]
struct Verb {
    /// The verb's source text and offset.
    raw: String,
    offset: usize,
    letter: char,
    /// The zero-based index of its argument.
    argument: usize,
    plus: bool,
    space: bool,
    minus: bool,
    zero: bool,
    sharp: bool,
    width: usize,
    precision: Option<usize>,
}

enum Part {
    Text(String),
    Verb(Verb),
    /// A syntax error. Errors of earlier verbs are reported first.
    Mistake(String),
}

fn fail(why: String) -> Failure {
    Failure::Call(why)
}

/// Splits a format up to its first error. Verbs take arguments in order unless they give an index.
fn parse(format: &str) -> Vec<Part> {
    let mut parts = Vec::new();
    let mut next_argument = 0;
    let mut rest = format;
    while !rest.is_empty() {
        let plain = rest.find('%').unwrap_or(rest.len());
        if plain > 0 {
            parts.push(Part::Text(rest.get(..plain).unwrap_or_default().to_owned()));
            rest = rest.get(plain..).unwrap_or_default();
            continue;
        }
        if let Some(behind) = rest.strip_prefix("%%") {
            parts.push(Part::Text("%".to_owned()));
            rest = behind;
            continue;
        }
        let offset = format.len() - rest.len();
        match parse_verb(rest, offset, &mut next_argument) {
            Ok(verb) => {
                rest = rest.get(verb.raw.len()..).unwrap_or_default();
                parts.push(Part::Verb(verb));
            }
            Err(at) => {
                let at = at.min(rest.len());
                let found = rest.get(at..).and_then(|rest| rest.chars().next());
                let at = offset + at;
                parts.push(Part::Mistake(match found {
                    Some(letter) => {
                        format!("unrecognized format character {} at offset {at}", quote_letter(letter))
                    }
                    None => format!("invalid format string starting at offset {at}"),
                }));
                break;
            }
        }
    }
    parts
}

fn digits(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}

fn count_of(text: &str) -> usize {
    text.parse().unwrap_or(usize::MAX)
}

/// Parses `%`, flags, width, precision, argument index and letter. Returns the offset on error.
fn parse_verb(source: &str, offset: usize, next_argument: &mut usize) -> Result<Verb, usize> {
    let mut verb = Verb {
        raw: String::new(),
        offset,
        letter: ' ',
        argument: *next_argument,
        plus: false,
        space: false,
        minus: false,
        zero: false,
        sharp: false,
        width: 0,
        precision: None,
    };
    let mut at = 1;
    let rest = |at: usize| source.get(at..).unwrap_or_default();
    while let Some(flag) = rest(at).chars().next().filter(|flag| "+ -0#".contains(*flag)) {
        match flag {
            '+' => verb.plus = true,
            ' ' => verb.space = true,
            '-' => verb.minus = true,
            '0' => verb.zero = true,
            _ => verb.sharp = true,
        }
        at += 1;
    }
    let count = digits(rest(at));
    verb.width = if count > 0 { count_of(rest(at).get(..count).unwrap_or_default()) } else { 0 };
    at += count;
    if rest(at).starts_with('.') {
        let count = digits(rest(at + 1));
        verb.precision = Some(rest(at + 1).get(..count).filter(|text| !text.is_empty()).map_or(0, count_of));
        at += 1 + count;
    }
    if let Some(inner) = rest(at).strip_prefix('[') {
        let count = if inner.starts_with('0') { 0 } else { digits(inner) };
        if count == 0 || !inner.get(count..).unwrap_or_default().starts_with(']') {
            return Err(at + 1 + count);
        }
        let index = inner.get(..count).and_then(|digits| digits.parse::<usize>().ok()).unwrap_or(usize::MAX);
        verb.argument = index.min(WIDTH_MAX) - 1;
        at += count + 2;
    }
    let letter = rest(at).chars().next().filter(char::is_ascii_alphabetic).ok_or(at)?;
    verb.letter = letter;
    verb.raw = source.get(..=at).unwrap_or_default().to_owned();
    *next_argument = verb.argument + 1;
    Ok(verb)
}

fn run(parts: &[Part], values: &[Value]) -> Result<String, Failure> {
    let mut shown = String::new();
    let mut used = 0;
    budget::steps(parts.len() * 4 + values.len())?;
    for part in parts {
        match part {
            Part::Text(text) => push(&mut shown, text)?,
            Part::Mistake(why) => return Err(fail(why.clone())),
            Part::Verb(verb) => {
                let Some(value) = values.get(verb.argument) else {
                    let (raw, at) = (&verb.raw, verb.offset);
                    let (need, have) = (verb.argument + 1, values.len());
                    return Err(fail(format!(
                        "not enough arguments for {raw:?} at {at}: need index {need} but have {have} total"
                    )));
                };
                used = used.max(verb.argument + 1);
                push(&mut shown, &one(verb, value)?)?;
            }
        }
    }
    if used < values.len() {
        let why = match used {
            0 => "too many arguments; no verbs in format string".to_owned(),
            used => format!("too many arguments; only {used} used by format string"),
        };
        return Err(Failure::Argument(used + 1, why));
    }
    Ok(shown)
}

/// A format can use one argument many times, and widths add to it.
fn push(shown: &mut String, piece: &str) -> Result<(), Failure> {
    budget::spend(Amount { bytes: piece.len(), steps: piece.len() / 2 })?;
    shown.push_str(piece);
    Ok(())
}

fn one(verb: &Verb, value: &Value) -> Result<String, Failure> {
    let unsupported = |why: String| {
        let (raw, at) = (&verb.raw, verb.offset);
        fail(format!("unsupported value for {raw:?} at {at}: {why}"))
    };
    let digits = verb.precision.filter(|_| !matches!(verb.letter, 's' | 'q')).unwrap_or(0);
    if verb.width.max(digits) > WIDTH_MAX {
        return Err(fail(format!(
            "the width or precision of {:?} is past the limit of {WIDTH_MAX}",
            verb.raw
        )));
    }
    if value.is_null() && verb.letter != 'v' {
        return Err(unsupported("null value cannot be formatted".to_owned()));
    }
    let wanted = match verb.letter {
        'v' => return Ok(pad(verb, &plain(verb, value))),
        't' => Type::Bool,
        'b' | 'd' | 'o' | 'x' | 'X' | 'e' | 'E' | 'f' | 'g' | 'G' => Type::Number,
        's' | 'q' => Type::String,
        letter => {
            let (raw, at) = (&verb.raw, verb.offset);
            return Err(fail(format!("unsupported format verb '{letter}' in {raw:?} at offset {at}")));
        }
    };
    match convert(value, &wanted).map_err(unsupported)? {
        // The width is ignored here.
        Value::Bool(flag) => Ok(flag.to_string()),
        Value::Number(number) => {
            let digits = number_digits(verb, &number)
                .ok_or_else(|| unsupported("an integer is required".to_owned()))?;
            Ok(signed(verb, &number, &digits))
        }
        Value::String(text) => {
            let text = match verb.precision.filter(|length| *length > 0) {
                Some(length) => text.graphemes(true).take(length).collect(),
                None => text.to_string(),
            };
            Ok(pad(verb, &if verb.letter == 'q' { quote(&text) } else { text }))
        }
        _ => Err(unsupported("a known value is required".to_owned())),
    }
}

/// `%v`: text as it is, everything else as JSON.
fn plain(verb: &Verb, value: &Value) -> String {
    match value {
        Value::String(text) if !verb.sharp => text.to_string(),
        Value::Number(number) if !verb.sharp => {
            let sign = match (number.is_negative(), number.is_infinite()) {
                (true, _) => "-",
                (false, true) => "+",
                (false, false) => "",
            };
            format!("{sign}{}", general(number, None))
        }
        other => {
            let mut shown = String::new();
            json::write(other, &mut shown);
            shown
        }
    }
}

fn quote(text: &str) -> String {
    let mut shown = String::new();
    json::write(&Value::text(text), &mut shown);
    shown
}

/// The digits without the sign. `None` if the verb needs an integer and the number is not one.
fn number_digits(verb: &Verb, number: &Number) -> Option<String> {
    let whole = |radix| number.magnitude().map(|size| size.to_str_radix(radix));
    match verb.letter {
        'd' => whole(10),
        'b' => whole(2),
        'o' => whole(8),
        'x' => whole(16),
        'X' => whole(16).map(|digits| digits.to_uppercase()),
        'f' => Some(fixed(number, verb.precision.unwrap_or(6))),
        'e' => Some(scientific(number, verb.precision.unwrap_or(6))),
        'E' => Some(scientific(number, verb.precision.unwrap_or(6)).to_uppercase()),
        'g' => Some(general(number, verb.precision)),
        _ => Some(general(number, verb.precision).to_uppercase()),
    }
}

fn signed(verb: &Verb, number: &Number, digits: &str) -> String {
    let whole = "bdoxX".contains(verb.letter);
    let negative = number.is_negative() && !(whole && number.is_zero());
    let sign = match (negative, verb.plus || number.is_infinite(), verb.space) {
        (true, _, _) => "-",
        (_, true, _) => "+",
        (_, _, true) => " ",
        _ => "",
    };
    if number.is_infinite() {
        return pad(&Verb { zero: false, ..verb.clone() }, &format!("{sign}{digits}"));
    }
    let base = match verb.letter {
        'b' if verb.sharp => "0b",
        'o' if verb.sharp => "0",
        'x' if verb.sharp => "0x",
        'X' if verb.sharp => "0X",
        _ => "",
    };
    let least = match verb.precision.filter(|_| whole) {
        // Zero with precision 0 prints as an empty string.
        Some(0) if number.is_zero() => return String::new(),
        Some(least) => least,
        None if verb.zero && !verb.minus => verb.width.saturating_sub(sign.len() + base.len()),
        None => 0,
    };
    pad(&Verb { zero: false, ..verb.clone() }, &format!("{sign}{base}{digits:0>least$}"))
}

/// Pads to the width, on the right with the `-` flag. Zero padding applies on either side.
fn pad(verb: &Verb, text: &str) -> String {
    let missing = verb.width.saturating_sub(text.graphemes(true).count());
    let fill = if verb.zero { "0" } else { " " }.repeat(missing);
    if verb.minus { format!("{text}{fill}") } else { format!("{fill}{text}") }
}

pub(super) fn format(values: &[Value], _: &Options<'_>) -> CallResult {
    let parts = parse(text(values, 0));
    Ok(Value::text(&run(&parts, values.get(1..).unwrap_or_default())?))
}

pub(super) fn formatlist(values: &[Value], _: &Options<'_>) -> CallResult {
    let parts = parse(text(values, 0));
    let arguments = values.get(1..).unwrap_or_default();
    let mut rows: Option<(usize, usize)> = None;
    for (index, value) in arguments.iter().enumerate() {
        let Some(items) = value.elements() else { continue };
        match rows {
            None => rows = Some((index + 1, items.len())),
            Some((first, count)) if count != items.len() => {
                let (this, length) = (index + 1, items.len());
                let why = format!(
                    "argument {this} has length {length}, which is inconsistent with argument {first} of length {count}"
                );
                return Err(Failure::Argument(this, why));
            }
            Some(_) => {}
        }
    }
    if arguments.is_empty() {
        return Ok(super::text::texts([run(&parts, arguments)?].into_iter()));
    }
    let count = rows.map_or(1, |(_, count)| count);
    let mut shown = Vec::new();
    for row in 0..count {
        let pick = |value: &Value| match value.elements() {
            Some(items) => items.get(row).cloned().unwrap_or(Value::Unknown),
            None => value.clone(),
        };
        let picked: Vec<Value> = arguments.iter().map(pick).collect();
        shown.push(run(&parts, &picked).map_err(|failure| match failure {
            Failure::Call(why) | Failure::Argument(_, why) => {
                fail(format!("error on format iteration {row}: {why}"))
            }
        })?);
    }
    Ok(super::text::texts(shown.into_iter()))
}
