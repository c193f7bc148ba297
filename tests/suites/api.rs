//! The HTTP API apart from its recordings: responses, limits, pages and blocking queries.

mod agent_routes;
pub(crate) mod answers;
mod as_nomad;
mod bad_input;
mod connections;
mod equal_queries;
mod generated;
mod indexes;
mod limits;
mod namespaces;
mod pages;
mod same_responses;
