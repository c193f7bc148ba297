//! String functions.

use gotext::budget;
use gotext::regexp::Pattern;
use unicode_segmentation::UnicodeSegmentation;

use super::{CallResult, Failure, text, whole};
use crate::options::Options;
use crate::value::Value;
use crate::value::size::ELEMENT_BYTES;
use crate::value::types::Type;

pub(super) fn texts(items: impl Iterator<Item = String>) -> Value {
    let items = items.take_while(|_| budget::bytes(ELEMENT_BYTES).is_ok());
    Value::list(Type::String, items.map(|item| Value::text(&item)).collect())
}

pub(super) fn chomp(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::text(text(values, 0).trim_end_matches(['\r', '\n'])))
}

pub(super) fn indent(values: &[Value], _: &Options<'_>) -> CallResult {
    let spaces = whole(values, 0)?;
    if spaces < 0 {
        let why = "panic in function implementation: strings: negative Repeat count";
        return Err(Failure::Call(why.to_owned()));
    }
    let (spaces, lines) =
        (usize::try_from(spaces).unwrap_or(usize::MAX), text(values, 1).matches('\n').count());
    super::admit_pieces(lines + 1, spaces.saturating_add(1))?;
    let pad = format!("\n{}", " ".repeat(spaces));
    Ok(Value::text(&text(values, 1).replace('\n', &pad)))
}

pub(super) fn join(values: &[Value], _: &Options<'_>) -> CallResult {
    if values.len() < 2 {
        return Err(Failure::Call("at least one list is required".to_owned()));
    }
    let mut parts: Vec<&str> = Vec::new();
    for (index, list) in values.iter().enumerate().skip(1) {
        for (at, item) in list.elements().unwrap_or_default().iter().enumerate() {
            let Value::String(part) = item else {
                let which = if values.len() > 2 { format!(" of list {index}") } else { String::new() };
                let why = format!("element {at}{which} is null; cannot concatenate null values");
                return Err(Failure::Argument(index, why));
            };
            parts.push(part);
        }
    }
    super::admit_pieces(parts.len(), text(values, 0).len())?;
    Ok(Value::text(&parts.join(text(values, 0))))
}

/// Maps characters one to one. A character that would expand to several is kept.
fn map_letters(given: &str, map: fn(char) -> String) -> String {
    let mut mapped = String::with_capacity(given.len());
    for letter in given.chars() {
        let other = map(letter);
        match other.chars().count() {
            1 => mapped.push_str(&other),
            _ => mapped.push(letter),
        }
    }
    mapped
}

pub(super) fn lower(values: &[Value], _: &Options<'_>) -> CallResult {
    // The only character that lowercases to two loses the second, a combining dot.
    Ok(Value::text(&map_letters(text(values, 0), |letter| letter.to_lowercase().take(1).collect())))
}

pub(super) fn upper(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::text(&map_letters(text(values, 0), |letter| letter.to_uppercase().collect())))
}

/// A character's title case, which is not always its upper case.
fn title_letter(letter: char) -> String {
    match letter {
        'Ǆ' | 'ǆ' => "ǅ".to_owned(),
        'Ǉ' | 'ǉ' => "ǈ".to_owned(),
        'Ǌ' | 'ǌ' => "ǋ".to_owned(),
        'Ǳ' | 'ǳ' => "ǲ".to_owned(),
        // Title-case digraphs stay, and so does Georgian, which has capitals only for whole words.
        'ǅ' | 'ǈ' | 'ǋ' | 'ǲ' | 'ა'..='ჿ' => letter.to_string(),
        other => other.to_uppercase().collect(),
    }
}

pub(super) fn title(values: &[Value], _: &Options<'_>) -> CallResult {
    let separates = |letter: char| match letter.is_ascii() {
        true => !letter.is_ascii_alphanumeric() && letter != '_',
        false => letter.is_whitespace(),
    };
    let mut titled = String::new();
    let mut at_start = true;
    for letter in text(values, 0).chars() {
        titled
            .push_str(&map_letters(&letter.to_string(), if at_start { title_letter } else { String::from }));
        at_start = separates(letter);
    }
    Ok(Value::text(&titled))
}

pub(super) fn replace(values: &[Value], _: &Options<'_>) -> CallResult {
    let (given, old, new) = (text(values, 0), text(values, 1), text(values, 2));
    super::admit_pieces(given.matches(old).count(), new.len())?;
    Ok(Value::text(&given.replace(old, new)))
}

pub(super) fn regex_replace(values: &[Value], _: &Options<'_>) -> CallResult {
    let (given, pattern, new) = (text(values, 0), text(values, 1), text(values, 2));
    let regex = Pattern::new(pattern).map_err(|why| Failure::Call(format!("error parsing regexp: {why}")))?;
    Ok(Value::text(&regex.replace_all(given, new)?))
}

pub(super) fn split(values: &[Value], _: &Options<'_>) -> CallResult {
    let (separator, given) = (text(values, 0), text(values, 1));
    if separator.is_empty() {
        return Ok(texts(given.chars().map(String::from)));
    }
    Ok(texts(given.split(separator).map(str::to_owned)))
}

pub(super) fn strlen(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::integer(text(values, 0).graphemes(true).count()))
}

pub(super) fn strrev(values: &[Value], _: &Options<'_>) -> CallResult {
    let reversed: String = text(values, 0).graphemes(true).rev().collect();
    Ok(Value::text(&reversed))
}

pub(super) fn substr(values: &[Value], _: &Options<'_>) -> CallResult {
    let letters: Vec<&str> = text(values, 0).graphemes(true).collect();
    let (offset, length) = (whole(values, 1)?, whole(values, 2)?);
    let count = i64::try_from(letters.len()).unwrap_or(i64::MAX);
    let start = if offset < 0 { offset.saturating_add(count).max(0) } else { offset };
    // As in Nomad, length 0 with a negative offset means the rest of the string.
    let rest = length < 0 || length == 0 && offset < 0;
    let end = if rest { count } else { start.saturating_add(length).min(count) };
    let bounds = (usize::try_from(start).unwrap_or_default(), usize::try_from(end).unwrap_or_default());
    let part = letters.get(bounds.0..bounds.1).unwrap_or_default();
    Ok(Value::text(&part.concat()))
}

pub(super) fn trim(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::text(gotext::trim(text(values, 0), text(values, 1))))
}

pub(super) fn trimprefix(values: &[Value], _: &Options<'_>) -> CallResult {
    let given = text(values, 0);
    Ok(Value::text(given.strip_prefix(text(values, 1)).unwrap_or(given)))
}

pub(super) fn trimsuffix(values: &[Value], _: &Options<'_>) -> CallResult {
    let given = text(values, 0);
    Ok(Value::text(given.strip_suffix(text(values, 1)).unwrap_or(given)))
}

pub(super) fn trimspace(values: &[Value], _: &Options<'_>) -> CallResult {
    Ok(Value::text(text(values, 0).trim()))
}
