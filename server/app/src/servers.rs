//! The servers of this region: their health, their feature level and their scheduler workers.

pub(crate) mod feature_level;
pub(crate) mod health;
pub mod workers;
