//! Why a subject did not pass a policy, and the text that tells its submitter.

use crate::error::Position;

/// Stands for a text that may have values of the subject.
const WITHHELD: &str = "(shown only to a token that may read all that the policy reads)";

/// The result of a policy that did not pass.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The lines of `print`.
    pub(crate) printed: String,
    pub(crate) cause: Cause,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Cause {
    Error(Position, String),
    /// An error whose message names a limit, and has no value.
    Limit(Position, String),
    /// `main`, and the rules that decided its value.
    Rules(Vec<DecidingRule>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DecidingRule {
    pub(crate) name: String,
    pub(crate) at: Position,
    pub(crate) value: String,
    pub(crate) reasons: Vec<Reason>,
}

/// A condition that decided a rule, and the values that it read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Reason {
    /// The condition with its result. There is none if the rule took the values as they are.
    pub(crate) condition: Option<(Position, String)>,
    /// Lines of the form `expression = value`.
    pub(crate) values: Vec<String>,
}

impl Failure {
    /// Whether the policy ended with an error or at a limit, instead of with a value of `main`.
    pub fn is_error(&self) -> bool {
        matches!(self.cause, Cause::Error(..) | Cause::Limit(..))
    }

    /// The text that Nomad gives for the policy `name`, without a newline at its end. With `with_values`, each rule
    /// also has the conditions and values that decided it. Without, it has only what the policy's text says and which
    /// rules hold, because errors, printed lines and the values of rules can all repeat the subject.
    pub fn report(&self, name: &str, with_values: bool) -> String {
        let mut parts = vec![format!("{name} : Result: false")];
        if let Cause::Error(at, message) | Cause::Limit(at, message) = &self.cause {
            let message =
                if with_values || matches!(self.cause, Cause::Limit(..)) { message } else { WITHHELD };
            parts.push(format!("Error message: {name}:{at}: {message}"));
        }
        if !self.printed.is_empty() {
            let printed = if with_values { self.printed.trim_end_matches('\n') } else { WITHHELD };
            parts.push(format!("Print messages:\n\n{printed}"));
        }
        if let Cause::Rules(rules) = &self.cause {
            parts.extend(rules.iter().map(|rule| rule.report(name, with_values)));
        }
        parts.join("\n\n")
    }
}

impl DecidingRule {
    fn report(&self, policy: &str, with_values: bool) -> String {
        let DecidingRule { name, at, value, .. } = self;
        let is_truth = ["true", "false", "undefined"].contains(&value.as_str());
        let value = if with_values || is_truth { value } else { WITHHELD };
        let mut lines = vec![format!("{policy}:{at} - Rule \"{name}\"\n  Value:\n    {value}")];
        if with_values && !self.reasons.is_empty() {
            lines.push("  Because:".to_owned());
            for Reason { condition, values } in &self.reasons {
                lines.extend(condition.iter().map(|(at, text)| format!("    {policy}:{at}: {text}")));
                let indent = if condition.is_some() { "      " } else { "    " };
                lines.extend(values.iter().map(|value| format!("{indent}{value}")));
            }
        }
        lines.join("\n")
    }
}
