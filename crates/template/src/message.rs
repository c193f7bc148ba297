//! The text of an error: short, and without the secrets that the template has read.

use std::collections::BTreeSet;

use crate::limits::MESSAGE_MAX;

/// The start of a text, with `[redacted]` for each stretch of secrets.
pub fn shown(text: &str, secrets: &BTreeSet<String>) -> String {
    let mut redaction = gotext::Redaction::default();
    secrets.iter().for_each(|secret| redaction.add(secret));
    redaction.shown(text, "[redacted]", MESSAGE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_hidden_once_and_also_where_the_text_is_cut() {
        let secrets = ["e", "d", "pass", "password"].map(str::to_owned).into();
        assert_eq!(shown("a password, an e", &secrets), "a [redacted], an [redacted]");
        let start = "x".repeat(MESSAGE_MAX - 3);
        assert_eq!(shown(&format!("{start}password"), &secrets), format!("{start}[redacted]…"));
    }
}
