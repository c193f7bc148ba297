//! What earlier releases have stored, and clusters of two releases.

mod check;
mod feature_level;
pub(crate) mod fixture;
pub(crate) mod mixed;
mod upgrade;
