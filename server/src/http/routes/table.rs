//! The route table: one row per method and path. Both the router and the OpenAPI document are built from it.
//!
//! To add a route, add a row to the file for its path prefix.

mod acl;
mod agent;
mod client;
mod cluster;
mod enterprise;
mod jobs;
mod operator;
mod quotas;
mod rules;
mod scheduling;
mod volumes;
pub(super) mod with_acls;

use super::Row;

const SECTIONS: &[&[Row]] = &[
    jobs::ROWS,
    scheduling::ROWS,
    cluster::ROWS,
    client::ROWS,
    agent::ROWS,
    operator::ROWS,
    volumes::ROWS,
    acl::ROWS,
    quotas::ROWS,
    enterprise::ROWS,
];

/// Documented paths that are not implemented yet. They answer 501.
pub(super) const NOT_IMPLEMENTED: &[&str] =
    &["/v1/agent/reload", "/v1/operator/upgrade-check/*rest", "/v1/client/*rest", "/v1/volume/*rest"];

/// Every row, in the order in which paths are matched.
pub(super) fn all() -> impl Iterator<Item = &'static Row> {
    SECTIONS.iter().copied().flatten()
}

/// Defines rows of the form `Verb "path" Access [rule] => module::handler(path, parameters), operation;`.
///
/// `rule` is a [`crate::app::access::Rule`], written with the names in `rules.rs`.
///
/// The handler is called with the app, the request and the named path parameters. `operation` is an
/// [`api::openapi::Operation`]: the query parameters, request body and responses. `Other` rows only reject requests
/// and have none; any other row fails to compile without one.
macro_rules! rows {
    ($(
        $verb:ident $path:literal $access:ident [$rule:expr]
            => $module:ident :: $handler:ident ($($arg:ident),*) $(, $operation:expr)?;
    )+) => {
        &[$(Row {
            verb: Verb::$verb,
            path: $path,
            access: Access::$access,
            rule: {
                use $crate::http::routes::table::rules::*;
                $rule
            },
            handler: |app, request, _args| {
                Box::pin($module::$handler(app, request $(, _args.get(stringify!($arg)))*))
            },
            operation: rows!(@operation $verb $(, $operation)?),
        }),+]
    };
    (@operation Other) => { None };
    (@operation $verb:ident, $operation:expr) => { Some($operation) };
}
use rows;
