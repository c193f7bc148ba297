//! The commands that work on an agent's own files: its keys and its configuration.

pub mod cluster;
pub mod config_validate;
