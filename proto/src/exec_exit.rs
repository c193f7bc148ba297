//! The last message of an exec stream. Servers relay the stream's JSON without decoding it, and only look for this one.

const START: &str = r#"{"exited":true"#;

/// The message that the client agent sends when the command has ended.
pub fn message(exit_code: i64) -> String {
    format!(r#"{START},"result":{{"exit_code":{exit_code}}}}}"#)
}

/// True for a [`message`], and false for a command's output.
pub fn is_message(bytes: &[u8]) -> bool {
    bytes.starts_with(START.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_message_is_recognized() {
        assert_eq!(message(-1), r#"{"exited":true,"result":{"exit_code":-1}}"#);
        assert!(is_message(message(0).as_bytes()));
        assert!(!is_message(br#"{"stdout":{"close":true}}"#));
    }
}
