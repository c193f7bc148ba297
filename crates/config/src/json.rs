//! Reads a configuration in JSON as leniently as Nomad does, because templates write such files.

use serde_json::Value;

/// Parses a text, in which a comma may follow the last element of a list or an object.
pub(crate) fn parse(text: &str) -> serde_json::Result<Value> {
    let mut bytes = text.as_bytes().to_vec();
    let (mut in_text, mut is_escaped, mut open_comma) = (false, false, None);
    for at in 0..bytes.len() {
        match bytes[at] {
            _ if is_escaped => is_escaped = false,
            b'\\' if in_text => is_escaped = true,
            byte if in_text => in_text = byte != b'"',
            b',' => open_comma = Some(at),
            byte if byte.is_ascii_whitespace() => {}
            byte => {
                // A space keeps the positions that an error names.
                if let (Some(comma), b'}' | b']') = (open_comma.take(), byte) {
                    bytes[comma] = b' ';
                }
                in_text = byte == b'"';
            }
        }
    }
    serde_json::from_slice(&bytes)
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_comma_at_the_end_is_passed_over() {
        let read = super::parse(r#"{"a": ["\",]", 1, ], "b": ",}",}"#).unwrap();
        assert_eq!(read, serde_json::json!({"a": ["\",]", 1], "b": ",}"}));
        assert!(super::parse(r#"{"a": 1,,}"#).is_err());
    }
}
