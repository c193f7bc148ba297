//! One task of an allocation: its pure lifecycle, and the runner that carries it out.

mod api;
pub(crate) mod config;
pub(crate) mod context;
pub(crate) mod env;
pub(crate) mod event;
pub(crate) mod hook;
pub(crate) mod identities;
pub(crate) mod interpolate;
pub(crate) mod lifecycle;
pub(crate) mod ports;
pub(crate) mod resolv_conf;
pub(crate) mod restart;
pub(crate) mod runner;
pub(crate) mod template_changes;
pub(crate) mod unsupported_blocks;
pub(crate) mod volumes;
