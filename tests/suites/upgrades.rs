//! What earlier releases have stored, and clusters of two releases.

mod check;
pub(crate) mod feature_level;
pub(crate) mod fixture;
pub(crate) mod mixed;
mod upgrade;
