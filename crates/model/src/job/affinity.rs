//! Placement preferences: affinities and spreads.

use crate::wire::{List, wire};

wire! {
    /// A preference for the nodes that meet a condition, or against them if the weight is negative.
    Affinity like super::Constraint {
        "LTarget" l_target: String,
        /// The comparison: `=`, `!=`, `<`, `<=`, `>`, `>=`, `regexp`, `version`, `semver`, `set_contains_all` or
        /// `set_contains_any`.
        "Operand" operand: String,
        /// The value to compare with.
        "RTarget" r_target: String,
        /// How much the preference counts, from -100 to 100 and not 0.
        "Weight" weight: Option<i64>,
    }
    /// A preference for distributing allocations over the values of a node attribute.
    Spread {
        /// The attribute, such as `${node.datacenter}`.
        "Attribute" attribute: String,
        /// The shares of single values. Without any, all values get equal shares.
        "SpreadTarget" spread_target: List<SpreadTarget>,
        /// How much this counts beside other spreads, from 1 to 100.
        "Weight" weight: Option<i64>,
    }
    /// The share of the allocations that one value of the attribute should get.
    SpreadTarget {
        /// The share, in percent. All shares together may not exceed 100.
        "Percent" percent: i64,
        /// The value of the attribute.
        "Value" value: String,
    }
}
