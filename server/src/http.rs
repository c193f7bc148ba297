//! The HTTP API. Only this module uses axum: handlers see [`app::requests::message::Request`] and [`app::requests::message::Response`],
//! so a forwarded request goes through the same router as a direct one.
//!
//! A request enters by `serve`, `proxy` or `forwarded`, passes the `pipeline`, and reaches one of the `handlers` by its
//! row in `routes`. The other modules hold what the handlers share.

pub(crate) mod forwarded;
pub mod handlers;
pub mod pipeline;
pub(crate) mod proxy;
pub mod serve;

pub mod blocking;
pub mod filter_types;
mod http_app;
pub mod lookup;
pub mod page;
mod pieces;
pub mod routes;

pub use http_app::HttpApp;
pub(crate) use routes::path_parameter;
