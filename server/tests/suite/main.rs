//! Tests of the parts of the entry points. The suites of the package `tests` send them whole requests.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod admit;
mod blocking;
mod body_names;
mod catch_panic;
mod contract;
mod cors;
mod cross_site;
mod encoded_jobs;
mod error_codes;
mod event_payloads;
mod filter_types;
mod filter_view;
mod gzip;
mod json_cache;
mod last_known;
mod lookup;
mod new_nodes;
mod open_pages;
mod openapi;
mod page_token;
mod refusals;
mod routes;
mod scrapes;
mod slow_bodies;
mod throttle;
mod topics;
