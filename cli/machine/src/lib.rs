//! The commands that work on an agent's own files: its keys, its configuration and its backups.

pub mod cluster;
pub mod config;
pub mod snapshot;
