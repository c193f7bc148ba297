//! Validates version constraints, with the messages of the Go libraries that Nomad uses.

/// Validates the value of a `version` constraint.
pub(super) fn version_fault(text: &str) -> Option<String> {
    text.split(',').find_map(|one| {
        let malformed = || Some(format!("malformed constraint: {one}"));
        let trimmed = one.trim();
        let version = OPERATORS.iter().find_map(|sign| trimmed.strip_prefix(sign)).unwrap_or(trimmed).trim();
        let Some(numbers) = numbers_of(version, true) else { return malformed() };
        numbers.split('.').find(|number| number.parse::<i64>().is_err()).map(|number| {
            format!("error parsing version: strconv.ParseInt: parsing \"{number}\": value out of range")
        })
    })
}

/// Validates the value of a `semver` constraint, which is stricter and has no `~>`.
pub(super) fn semver_fault(text: &str) -> Option<String> {
    text.split(',').find_map(|one| {
        let trimmed = one.trim();
        let version = OPERATORS.iter().find_map(|sign| trimmed.strip_prefix(sign)).unwrap_or(trimmed).trim();
        let sound = !trimmed.starts_with("~>") && numbers_of(version, false).is_some();
        (!sound).then(|| format!("Malformed constraint: {one}"))
    })
}

/// Operators of versions, longer ones first.
const OPERATORS: [&str; 7] = ["~>", ">=", "<=", "!=", ">", "<", "="];

/// The numeric part of a well-formed version such as `v1.2.3-beta+meta`. With `loose`, the hyphen is optional.
fn numbers_of(version: &str, loose: bool) -> Option<&str> {
    let version = version.strip_prefix('v').unwrap_or(version);
    let end = version.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(version.len());
    let (numbers, rest) = version.split_at(end);
    let (rest, meta) = rest.split_once('+').map_or((rest, None), |(rest, meta)| (rest, Some(meta)));
    let identifier = |part: &str| {
        !part.is_empty() && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '~')
    };
    let dotted = |text: &str| text.split('.').all(identifier);
    let released = rest.is_empty() || rest.strip_prefix('-').is_some_and(dotted) || loose && dotted(rest);
    let sound = released && meta.is_none_or(dotted) && numbers.split('.').all(|number| !number.is_empty());
    sound.then_some(numbers)
}
