//! Finds the parts of a policy that Nomad accepts and that have no effect.

use hcl1::Position;

use super::Block;
use super::syntax::Body;
use crate::{Capability, Scope};

/// No request needs one of these.
const NEEDLESS: [Capability; 3] =
    [Capability::SubmitRecommendation, Capability::CancelDeployment, Capability::LicenseRead];
const WARNINGS_MAX: usize = 10;

/// What the author of a policy is told, each with its line and column.
#[derive(Default)]
pub(super) struct Review {
    /// False for a stored policy, which no newer check may refuse.
    pub(super) is_submitted: bool,
    pub(super) warnings: Vec<String>,
}

impl Review {
    pub(super) fn block(&mut self, block: &Block, body: &Body<'_>, words: &[(Position, String)]) {
        let (key, level) = (block.scope.key(), &block.level);
        let known: &[&str] = match block.scope {
            Scope::Namespace => &["policy", "capabilities", "variables"],
            Scope::Variable => &["capabilities"],
            scope if scope.capabilities().is_empty() => &["policy"],
            _ => &["policy", "capabilities"],
        };
        self.keys(key, body, known);
        if !level.is_empty() && block.scope.level(level).is_some_and(|granted| granted.is_empty()) {
            self.warn(body.at, format_args!("policy = {level:?} grants nothing in {key}"));
        }
        for (at, word) in
            words.iter().filter(|(_, word)| NEEDLESS.iter().any(|needless| needless.name() == word))
        {
            self.warn(*at, format_args!("{word} has no effect, because no request needs it"));
        }
    }

    pub(super) fn keys(&mut self, block: &str, body: &Body<'_>, known: &[&str]) {
        for item in body.others(known) {
            self.warn(
                item.at,
                format_args!("\"{:.40}\" has no effect; {block} takes: {}", item.key, known.join(", ")),
            );
        }
    }

    fn warn(&mut self, at: Position, text: std::fmt::Arguments<'_>) {
        if self.is_submitted && self.warnings.len() < WARNINGS_MAX {
            self.warnings.push(format!("line {}, column {}: {text}", at.line, at.column));
        }
    }
}
