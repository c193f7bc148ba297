//! The JSON types of the HTTP API, one file per area, and their conversions to and from the model.
//!
//! This crate defines only the format: field names, response shapes and optional fields. Defaults come from
//! `model::job::defaults`.

pub mod acl;
pub mod actions;
pub mod agent;
pub mod allocations;
pub mod attention;
pub mod client;
pub mod csi;
pub mod default_images;
pub mod deployments;
pub mod diff;
pub mod evaluations;
pub mod events;
pub mod explain;
pub mod footprint;
pub mod ingress;
pub mod job;
pub mod job_actions;
pub mod jobs;
pub mod json;
pub mod keyring;
pub mod machines;
pub mod metrics;
pub mod namespaces;
pub mod node_pools;
pub mod nodes;
pub mod notifications;
pub mod openapi;
pub mod operator;
pub mod parse;
pub mod plan;
pub mod query;
pub mod quotas;
pub mod rebalance;
pub mod replication;
pub mod search;
pub mod sentinel;
pub mod services;
mod shape;
pub mod snapshot;
pub mod statuses;
pub mod time;
pub mod validate;
pub mod variables;
pub mod volumes;
pub mod whatif;
