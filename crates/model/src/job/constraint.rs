//! Constraints: which nodes a job, group or task may run on.

use crate::wire::wire;

wire! {
    /// A condition that a node must meet.
    Constraint {
        /// What to compare, usually a property of the node such as `${attr.kernel.name}` or `${meta.rack}`.
        "LTarget" l_target: String,
        /// The comparison: `=`, `!=`, `<`, `<=`, `>`, `>=`, `regexp`, `version`, `semver`, `set_contains`,
        /// `set_contains_any`, `is_set`, `is_not_set`, `distinct_hosts` or `distinct_property`.
        "Operand" operand: String,
        /// The value to compare with. For `distinct_property`, the number of allocations that may share a value.
        "RTarget" r_target: String,
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operand {
    /// `=`, `==`, `is` or nothing.
    Equal,
    /// `!=`, `not`.
    NotEqual,
    /// `<`.
    Less,
    /// `<=`.
    LessOrEqual,
    /// `>`.
    Greater,
    /// `>=`.
    GreaterOrEqual,
    /// `regexp`.
    Regexp,
    /// `version`.
    Version,
    /// `semver`.
    Semver,
    /// `set_contains`, `set_contains_all`.
    SetContainsAll,
    /// `set_contains_any`.
    SetContainsAny,
    /// `is_set`.
    IsSet,
    /// `is_not_set`.
    IsNotSet,
    /// `distinct_hosts`.
    DistinctHosts,
    /// `distinct_property`.
    DistinctProperty,
}

impl Operand {
    /// `None` for an unknown operand.
    pub fn parse(text: &str) -> Option<Self> {
        Some(match text {
            "" | "=" | "==" | "is" => Operand::Equal,
            "!=" | "not" => Operand::NotEqual,
            "<" => Operand::Less,
            "<=" => Operand::LessOrEqual,
            ">" => Operand::Greater,
            ">=" => Operand::GreaterOrEqual,
            "regexp" => Operand::Regexp,
            "version" => Operand::Version,
            "semver" => Operand::Semver,
            "set_contains" | "set_contains_all" => Operand::SetContainsAll,
            "set_contains_any" => Operand::SetContainsAny,
            "is_set" => Operand::IsSet,
            "is_not_set" => Operand::IsNotSet,
            "distinct_hosts" => Operand::DistinctHosts,
            "distinct_property" => Operand::DistinctProperty,
            _ => return None,
        })
    }
}

impl std::fmt::Display for Constraint {
    /// The key in `ConstraintFiltered`. As in Nomad, a unary constraint ends with a space.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {} {}", self.l_target, self.operand, self.r_target)
    }
}
