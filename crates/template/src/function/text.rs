//! String functions: case, splitting and replacement.

use gotext::regexp::Regex;

use super::Kind::{Int, Text, Texts};
use super::{Function, Outcome, RenderContext, function, items, string, text, whole};
use crate::limits::{Buffer, PATTERN_STEPS, PATTERNS_MAX};
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[
    function("toLower", &[Text], |given, _| Ok(Value::text(string(given, 0).to_lowercase()))),
    function("toUpper", &[Text], |given, _| Ok(Value::text(string(given, 0).to_uppercase()))),
    function("toTitle", &[Text], |given, _| {
        Ok(Value::text(title(&string(given, 0), &['\'', '’', '.', ':'])))
    }),
    function("trim", &[Text, Text], |given, _| {
        let set = string(given, 0);
        Ok(Value::text(string(given, 1).trim_matches(|letter| set.contains(letter))))
    }),
    function("trimPrefix", &[Text, Text], |given, _| {
        let (mark, whole) = (text(given, 0), text(given, 1));
        Ok(Value::text(whole.bytes().strip_prefix(mark.bytes()).unwrap_or(whole.bytes())))
    }),
    function("trimSuffix", &[Text, Text], |given, _| {
        let (mark, whole) = (text(given, 0), text(given, 1));
        Ok(Value::text(whole.bytes().strip_suffix(mark.bytes()).unwrap_or(whole.bytes())))
    }),
    function("trimSpace", &[Text], |given, _| Ok(Value::text(string(given, 0).trim()))),
    function("replaceAll", &[Text, Text, Text], |given, _| {
        replace(&string(given, 2), &string(given, 0), &string(given, 1))
    }),
    function("regexReplaceAll", &[Text, Text, Text], |given, context| {
        regex_replace(&regex(&string(given, 0), context)?, &string(given, 2), &string(given, 1))
    }),
    function("regexMatch", &[Text, Text], |given, context| {
        Ok(Value::Bool(regex(&string(given, 0), context)?.is_match(&string(given, 1))))
    }),
    function("split", &[Text, Text], |given, _| {
        Ok(Value::texts(split(&string(given, 0), &string(given, 1))))
    }),
    function("join", &[Text, Texts], join),
    function("indent", &[Int, Text], indent),
];

/// Capitalizes each word. The characters in `within` do not split a word.
pub(super) fn title(text: &str, within: &[char]) -> String {
    let mut titled = String::with_capacity(text.len());
    let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let (mut before, mut earlier) = (' ', ' ');
    for letter in text.chars() {
        if is_word(before) || (within.contains(&before) && is_word(earlier)) {
            titled.push(letter);
        } else {
            titled.extend(letter.to_uppercase());
        }
        (earlier, before) = (before, letter);
    }
    titled
}

/// Replaces all occurrences. An empty `old` matches between all characters.
pub(super) fn replace(whole: &str, old: &str, new: &str) -> Outcome {
    let mut out = Buffer::default();
    for (at, part) in whole.split(old).enumerate() {
        if at > 0 {
            out.push(new)?;
        }
        out.push(part)?;
    }
    Ok(Value::text(out.take()))
}

/// Compiles a pattern, with Go's error messages.
pub(super) fn regex(pattern: &str, context: &mut RenderContext<'_>) -> Result<Regex, String> {
    if let Some(known) = context.patterns.get(pattern) {
        return Ok(known.clone());
    }
    context.steps = context.steps.saturating_add(PATTERN_STEPS);
    let compiled =
        gotext::regexp::compile(pattern).map_err(|problem| format!("error parsing regexp: {problem}"))?;
    if context.patterns.len() < PATTERNS_MAX {
        context.patterns.insert(pattern.to_owned(), compiled.clone());
    }
    Ok(compiled)
}

/// Replaces what a pattern matches; `$1` and `${name}` stand for its groups.
pub(super) fn regex_replace(pattern: &Regex, whole: &str, new: &str) -> Outcome {
    let mut out = Buffer::default();
    let mut end = 0;
    for found in pattern.captures_iter(whole) {
        let Some(all) = found.get(0) else { continue };
        out.push(&whole[end..all.start()])?;
        let mut expanded = String::new();
        found.expand(new, &mut expanded);
        out.push(expanded)?;
        end = all.end();
    }
    out.push(&whole[end..])?;
    Ok(Value::text(out.take()))
}

/// Splits at a separator. A blank string gives no parts.
pub(super) fn split(mark: &str, whole: &str) -> Vec<String> {
    let whole = whole.trim();
    if whole.is_empty() {
        return Vec::new();
    }
    if mark.is_empty() {
        return whole.chars().map(String::from).collect();
    }
    whole.split(mark).map(str::to_owned).collect()
}

fn join(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let mut out = Buffer::default();
    for (at, item) in items(&given[1]).iter().enumerate() {
        if at > 0 {
            out.push(text(given, 0).bytes())?;
        }
        out.push(item.as_text().map(|text| text.bytes().to_vec()).unwrap_or_default())?;
    }
    Ok(Value::text(out.take()))
}

fn indent(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let Ok(spaces) = usize::try_from(whole(given, 0)) else {
        return Err("indent value must be a positive integer".to_owned());
    };
    let mut out = Buffer::default();
    for line in string(given, 1).split_inclusive('\n') {
        if line != "\n" {
            out.repeat(b" ", spaces)?;
        }
        out.push(line)?;
    }
    Ok(Value::text(out.take()))
}
