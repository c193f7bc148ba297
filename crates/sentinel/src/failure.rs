//! Why a subject did not pass a policy, and the text that tells its submitter.

use crate::error::Position;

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
        matches!(self.cause, Cause::Error(..))
    }

    /// The text that Nomad gives for the policy `name`, without a newline at its end. With `reasons`, each rule also
    /// has the conditions and values that decided it.
    pub fn report(&self, name: &str, reasons: bool) -> String {
        let mut parts = vec![format!("{name} : Result: false")];
        if let Cause::Error(at, message) = &self.cause {
            parts.push(format!("Error message: {name}:{at}: {message}"));
        }
        if !self.printed.is_empty() {
            parts.push(format!("Print messages:\n\n{}", self.printed.trim_end_matches('\n')));
        }
        if let Cause::Rules(rules) = &self.cause {
            parts.extend(rules.iter().map(|rule| rule.report(name, reasons)));
        }
        parts.join("\n\n")
    }
}

impl DecidingRule {
    fn report(&self, policy: &str, reasons: bool) -> String {
        let DecidingRule { name, at, value, .. } = self;
        let mut lines = vec![format!("{policy}:{at} - Rule \"{name}\"\n  Value:\n    {value}")];
        if reasons && !self.reasons.is_empty() {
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
