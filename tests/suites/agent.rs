//! The daemon: its start, its configuration and reload, and its calls to clouds and other peers.

mod boot;
pub(crate) mod clouds;
mod configuration;
pub(crate) mod outbound;
mod reload;
mod settings;
