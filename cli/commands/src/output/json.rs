//! `-json` output, indented by four spaces as in Nomad.

use api::json::Numbers;
use serde::Serialize;
use serde_json::ser::{PrettyFormatter, Serializer};

/// A value as indented JSON without a line feed at the end.
pub fn pretty<T: Serialize>(value: &T) -> Result<String, serde_json::Error> {
    let mut out = Vec::new();
    let indent = PrettyFormatter::with_indent(b"    ");
    value.serialize(&mut Serializer::with_formatter(&mut out, Numbers::printed(indent)))?;
    // The serializer writes UTF-8 only.
    Ok(escape_controls(&String::from_utf8_lossy(&out)))
}

/// Escapes the control characters that JSON allows as they are, because a terminal takes U+009B for the start of a
/// command. They can only be within a string, whose value stays the same.
pub fn escape_controls(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for letter in json.chars() {
        match letter {
            '\u{7f}'..='\u{9f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
                escaped.push_str(&format!("\\u{:04x}", u32::from(letter)))
            }
            _ => escaped.push(letter),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    #[test]
    fn json_is_indented_by_four_spaces() {
        let value = serde_json::json!([{"a": []}]);
        assert_eq!(super::pretty(&value).unwrap(), "[\n    {\n        \"a\": []\n    }\n]");
    }

    #[test]
    fn characters_that_reverse_a_line_are_escaped() {
        assert_eq!(super::pretty(&"a\u{202e}").unwrap(), r#""a\u202e""#);
    }
}
