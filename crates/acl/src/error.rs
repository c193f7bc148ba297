//! Why a policy is refused: in Nomad's words, which clients match, and in words that name the place and the choices.

use gotext::quote;
use hcl1::Position;

use crate::{Block, Scope};

/// The first mistake in a policy. It displays as Nomad's message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{nomad_text}")]
pub struct PolicyError {
    nomad_text: String,
    /// Line, column and what would be valid there.
    pub detail: String,
}

/// A block as it was written, for messages.
pub(crate) struct Written<'a> {
    pub(crate) block: &'a Block,
    pub(crate) capabilities: &'a [(Position, String)],
    /// The namespace around a variable's path.
    pub(crate) namespace: &'a str,
}

impl PolicyError {
    pub(crate) fn new(nomad_text: String, at: Position, advice: &str) -> Self {
        PolicyError { nomad_text, detail: format!("line {}, column {}: {advice}", at.line, at.column) }
    }

    pub(crate) fn syntax(at: Position, nomad_text: &str, advice: &str) -> Self {
        Self::new(
            format!("Failed to parse ACL Policy: At {}:{}: {nomad_text}", at.line, at.column),
            at,
            advice,
        )
    }
}

impl From<hcl1::SyntaxError> for PolicyError {
    fn from(error: hcl1::SyntaxError) -> Self {
        match error.go_text {
            Some(text) => Self::new(format!("Failed to parse ACL Policy: {text}"), error.at, &error.message),
            None => Self::syntax(error.at, &error.message, &error.message),
        }
    }
}

impl Written<'_> {
    pub(crate) fn bad_name(&self, at: Position) -> PolicyError {
        let (Block { scope, name, .. }, namespace) = (self.block, self.namespace);
        let text = match scope {
            Scope::NodePool => format!("Invalid node pool name '{name}'"),
            Scope::Variable if name.is_empty() => {
                format!("Invalid missing variable path in namespace {namespace}")
            }
            Scope::Variable => format!(
                "Invalid variable path {} in namespace {namespace}: cannot start with a leading '/'",
                quote(name)
            ),
            _ => format!("Invalid {} name: {}", self.noun(), self.as_go_value()),
        };
        let advice = match scope {
            Scope::Variable => "a path needs a label that does not start with `/`",
            _ => "the label must have 1 to 128 letters, digits, `-` or `*`",
        };
        PolicyError::new(text, at, advice)
    }

    pub(crate) fn bad_level(&self, at: Position) -> PolicyError {
        let Block { scope, name, level, .. } = self.block;
        let text = match scope {
            Scope::NodePool => format!("Invalid node pool policy '{level}' for '{name}'"),
            _ => format!("Invalid {} policy: {}", self.noun(), self.as_go_value()),
        };
        let mut levels = vec!["deny", "list", "read", "write", "scale"];
        levels.retain(|level| scope.level(level).is_some_and(|granted| !granted.is_empty()));
        PolicyError::new(text, at, &format!("policy must be one of: {}", levels.join(", ")))
    }

    pub(crate) fn bad_capability(&self, at: Position, word: &str) -> PolicyError {
        let Block { scope, name, .. } = self.block;
        let text = match scope {
            Scope::NodePool => format!("Invalid node pool capability '{word}' for '{name}'"),
            Scope::Operator | Scope::Sentinel => format!("Invalid {} capability '{word}'", scope.key()),
            Scope::Variable => {
                format!("Invalid variable capability '{word}' in namespace {}", self.namespace)
            }
            _ => format!("Invalid {} capability '{word}': {}", self.noun(), self.as_go_value()),
        };
        let known: Vec<_> = scope.capabilities().iter().map(|capability| capability.name()).collect();
        PolicyError::new(
            text,
            at,
            &format!("unknown capability; {} takes: {}", scope.key(), known.join(", ")),
        )
    }

    fn noun(&self) -> String {
        self.block.scope.key().replace('_', " ")
    }

    /// Nomad prints the block with Go's `%#v`.
    fn as_go_value(&self) -> String {
        let Block { scope, name, level, .. } = self.block;
        let words: Vec<_> = self.capabilities.iter().map(|(_, word)| quote(word)).collect();
        let list = if words.is_empty() { "(nil)".to_owned() } else { format!("{{{}}}", words.join(", ")) };
        let fields = [
            scope.is_labelled().then(|| format!("Name:{}", quote(name))),
            Some(format!("Policy:{}", quote(level))),
            (!scope.capabilities().is_empty()).then(|| format!("Capabilities:[]string{list}")),
            (*scope == Scope::Namespace).then(|| "Variables:(*acl.VariablesPolicy)(nil)".to_owned()),
        ];
        format!("&acl.{scope:?}Policy{{{}}}", fields.into_iter().flatten().collect::<Vec<_>>().join(", "))
    }
}
