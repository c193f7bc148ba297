//! Parses ids and id prefixes in requests, with Nomad's error messages.

use uuid::Uuid;

use app::requests::error::ApiError;

/// Parses an id. `table` names the table in errors: `alloc lookup failed: index error: …`. A hexadecimal string of the
/// right length that is not a UUID yields the nil id, which matches nothing.
pub fn id(text: &str, table: &str) -> Result<Uuid, ApiError> {
    if text.len() != 36 {
        return Err(failed(table, "UUID must be 36 characters"));
    }
    digits(text).map_err(|fault| failed(table, &fault))?;
    let plain: String = text.chars().filter(|c| *c != '-').collect();
    Ok(Uuid::parse_str(&plain).unwrap_or_default())
}

/// Like [`id`], for routes where Nomad's error names no table.
pub(super) fn bare_id(text: &str) -> Result<Uuid, ApiError> {
    id(text, "").map_err(bare)
}

/// Like [`prefix`], for routes where Nomad's error names no table.
pub(super) fn bare_prefix(text: &str) -> Result<(), ApiError> {
    prefix(text, "").map_err(bare)
}

fn bare(error: ApiError) -> ApiError {
    match error {
        ApiError::Refused(text) => ApiError::Refused(text.trim_start_matches(" lookup failed: ").to_owned()),
        other => other,
    }
}

/// True if the id starts with the prefix, ignoring case and hyphens.
pub fn begins(id: &Uuid, prefix: &str) -> bool {
    if prefix.is_empty() {
        return true;
    }
    let digits: String = prefix.chars().filter(|c| *c != '-').map(|c| c.to_ascii_lowercase()).collect();
    let mut buffer = Uuid::encode_buffer();
    id.as_simple().encode_lower(&mut buffer).starts_with(&digits)
}

/// The range of ids with this prefix. An invalid prefix yields only the nil id, which matches nothing.
pub(super) fn ids_with(prefix: &str) -> std::ops::RangeInclusive<Uuid> {
    let digits = prefix.replace('-', "");
    let id = |text: String| Uuid::parse_str(&text).unwrap_or_default();
    id(format!("{digits:0<32}"))..=id(format!("{digits:f<32}"))
}

/// Validates an id prefix: an even number of hexadecimal digits, not counting hyphens.
pub fn prefix(text: &str, table: &str) -> Result<(), ApiError> {
    if text.len() > 36 {
        let fault = format!("Invalid UUID length. UUID have 36 characters; got {}", text.len());
        return Err(failed(table, &fault));
    }
    digits(text).map_err(|fault| failed(table, &fault))
}

fn digits(text: &str) -> Result<(), String> {
    let hyphens = text.matches('-').count();
    if hyphens > 4 {
        return Err(format!("UUID should have maximum of 4 \"-\"; got {hyphens}"));
    }
    let mut digits = text.bytes().filter(|byte| *byte != b'-');
    if digits.clone().count() % 2 == 1 {
        return Err("Input (without hyphens) must be even length".to_owned());
    }
    match digits.find(|digit| !digit.is_ascii_hexdigit()) {
        None => Ok(()),
        // Nomad decodes bytes and prints the first invalid one as a character.
        Some(digit) => {
            Err(format!("Invalid UUID: encoding/hex: invalid byte: U+{digit:04X} '{}'", char::from(digit)))
        }
    }
}

fn failed(table: &str, fault: &str) -> ApiError {
    ApiError::Refused(format!("{table} lookup failed: index error: {fault}"))
}
