//! The HTTP API. Only this module uses axum: handlers see [`crate::message::Request`] and [`crate::message::Response`],
//! so a forwarded request goes through the same router as a direct one.
//!
//! The rest of the crate uses only `serve` and `proxy`, to start listening, and `forwarded`.

pub(crate) mod forwarded;
pub(crate) mod proxy;
pub(crate) mod serve;

mod acl;
mod agent;
mod agent_actions;
mod agent_debug;
mod allocations;
mod blocking;
mod catch_panic;
mod client;
pub(crate) mod consul;
mod cors;
mod cross_site;
mod deployment_actions;
mod deployments;
mod entry;
mod eval_actions;
mod evaluations;
mod events;
mod explain;
mod filter_types;
mod fuzzy;
mod guard;
mod gzip;
mod job_actions;
mod jobs;
mod keyring;
mod listener;
mod lookup;
mod monitor;
mod namespaces;
mod node_actions;
mod node_pools;
mod nodes;
mod numbers;
mod openapi;
mod operator;
mod operator_config;
mod page;
mod parse;
mod quotas;
mod read;
mod router;
mod routes;
mod scaling;
mod search;
mod services;
mod snapshot;
mod socket;
mod statuses;
mod system;
pub(crate) mod throttle;
mod ui;
mod unsupported;
mod validate;
mod variables;
mod volumes;
mod workers;

pub(crate) use routes::path_parameter;
