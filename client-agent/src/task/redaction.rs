//! Takes a task's secrets and tokens out of messages, into which interpolation may have carried them.

use std::collections::BTreeSet;

use model::TaskEvent;
use sorting::Inserted;

use super::config::{ConfigInputs, TaskSite};
use super::{scope, secret_blocks};

/// The texts that no message about a task may show.
pub(super) struct Redaction(BTreeSet<String>);

impl Redaction {
    pub(super) fn of(inputs: &ConfigInputs, site: &TaskSite) -> Self {
        let tokens = scope::tokens(inputs, site).into_iter().filter(|(name, _)| name.contains("TOKEN"));
        Redaction::new(secret_blocks::values(site).into_values().chain(tokens.map(|(_, token)| token)))
    }

    pub(super) fn new(values: impl Iterator<Item = String>) -> Self {
        Redaction(values.inserted())
    }

    pub(super) fn text(&self, text: &str) -> String {
        if self.0.is_empty() || text.is_empty() { text.to_owned() } else { template::redacted(text, &self.0) }
    }

    pub(super) fn event(&self, mut event: TaskEvent) -> TaskEvent {
        let facts = &mut *event;
        let details = facts.details.iter_mut().filter(|(key, _)| *key != "fails_task").map(|(_, text)| text);
        for text in details.chain([&mut facts.display_message, &mut facts.message]) {
            *text = self.text(text);
        }
        event
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_hidden_in_each_spelling() {
        let value = "pa\"ss word";
        let redaction = Redaction::new([value.to_owned(), String::new()].into_iter());
        assert_eq!(redaction.text(&format!("{value} {value:?}")), "[redacted] \"[redacted]\"");
        assert_eq!(redaction.text("/?key=pa%22ss%20word"), "/?key=[redacted]");
        assert_eq!(redaction.text("100%25 plain"), "100%25 plain");
    }
}
