//! Writes the reference of the conditions, and the kinds in the alert rules, from the table of kinds.

use std::fs;

use model::condition::{Clears, ConditionKind, Delay, SubjectType, Urgency};
use regex::{NoExpand, Regex};

use super::files::root;

fn keep_current(file: &str, pattern: &str, replacement: &str) {
    let path = root().join(file);
    let stored = fs::read_to_string(&path).unwrap();
    let pattern = Regex::new(pattern).unwrap();
    assert!(pattern.is_match(&stored), "{file} has no {pattern}");
    let current = pattern.replace_all(&stored, NoExpand(replacement));
    if std::env::var("DROVER_GOLDEN").is_ok_and(|mode| mode == "write") {
        return fs::write(path, &*current).unwrap();
    }
    assert!(stored == current, "{file} is out of date; run this test with DROVER_GOLDEN=write");
}

#[test]
fn the_reference_has_every_kind() {
    const MARK: &str =
        "<!-- The rest is written from crates/model/src/condition/kind.rs by the arch suite. -->";
    let mut text = format!(
        "{MARK}\n\n| kind | subject | urgency | meaning | what to do | shown | clears |\n|---|---|---|---|---|---|---|\n"
    );
    for policy in ConditionKind::ALL.iter().map(|kind| kind.policy()) {
        let subjects = Vec::from_iter(policy.subjects.iter().map(|subject| subject.as_str())).join(", ");
        let shown = match policy.delay {
            Delay::Evident => "at once",
            Delay::Lasting => "after 30 s",
            Delay::Certain => "within seconds",
        };
        let clears = match policy.clears {
            Clears::AfterGoodMinute => "after a good minute",
            Clears::AtOnce => "at once",
            Clears::OrAcknowledged => "at once, or when acknowledged",
        };
        let cells = [&subjects, policy.urgency.as_str(), policy.meaning, policy.advice, shown, clears];
        text += &format!("| `{}` | {} |\n", policy.name, cells.join(" | "));
    }
    keep_current("docs/reference/attention.md", &format!("(?s){MARK}.*"), &text);
}

/// Only this rule lists kinds. The others cover a whole type of subject, all warnings, or a node's state.
#[test]
fn the_alert_for_impaired_nodes_has_every_kind() {
    let impairments = ConditionKind::of_subject(SubjectType::Node)
        .filter(|kind| kind.policy().urgency == Urgency::Critical)
        .filter(|kind| !matches!(kind, ConditionKind::Down | ConditionKind::Disconnected));
    let names = Vec::from_iter(impairments.map(ConditionKind::as_str)).join("|");
    keep_current("deploy/prometheus/alerts.yml", r#"kind=~"[^"]*""#, &format!("kind=~\"{names}\""));
}
