//! The bounds on a policy and on one evaluation of it. `docs/reference/limits.md` lists them for users.

use gotext::budget::Amount;

/// The longest text of a policy, in bytes.
pub const SOURCE_BYTES: usize = 256 << 10;
/// How deep brackets, blocks and unary operators may nest in the text.
pub const NESTING: usize = 100;
/// The memory and the steps of one evaluation. An expression or a statement is one step, and work on long strings and
/// collections is more.
pub const BUDGET: Amount = Amount { bytes: 64 << 20, steps: 5_000_000 };
/// The steps of all evaluations that share one [`Budget`](crate::Budget).
pub const SHARED_STEPS: usize = 20_000_000;
/// The memory and the steps of a [`precheck`](crate::precheck()), with its conversion. That is about a millisecond.
pub const PRECHECK_BUDGET: Amount = Amount { bytes: 1 << 20, steps: 10_000 };
/// How many expressions and statements may be under evaluation at once, through all calls and rules.
pub const DEPTH: usize = 640;
/// How deep a value that is compared, joined or encoded may nest. It is above what JSON requests can hold.
pub const VALUE_DEPTH: usize = 150;
/// How deep the groups of a regular expression may nest.
pub const PATTERN_NESTING: usize = 12;
/// What one evaluation may print, in bytes.
pub const PRINTED_BYTES: usize = 64 << 10;
