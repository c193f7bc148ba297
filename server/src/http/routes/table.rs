//! The route table: one row per method and path. Both the router and the OpenAPI document are built from it.
//!
//! To add a route, add a row to the file for its path prefix, and an example to
//! `tests/suites/contract/reference/examples.txt`.

mod acl;
mod agent;
mod client;
mod cluster;
mod csi;
mod enterprise;
mod jobs;
mod machines;
mod operator;
mod quotas;
mod rules;
mod scheduling;
mod sentinel;
pub mod status_500;
mod volumes;
pub mod with_acls;

use super::Row;

/// The parts of the table, each with its title in the reference.
pub(super) const SECTIONS: &[(&str, &[Row])] = &[
    ("Jobs", jobs::ROWS),
    ("Scheduling", scheduling::ROWS),
    ("Cluster", cluster::ROWS),
    ("Machines", machines::ROWS),
    ("Client", client::ROWS),
    ("Agent", agent::ROWS),
    ("Operator", operator::ROWS),
    ("Volumes", volumes::ROWS),
    ("CSI", csi::ROWS),
    ("Access control", acl::ROWS),
    ("Quotas", quotas::ROWS),
    ("Sentinel policies", sentinel::ROWS),
    ("Enterprise", enterprise::ROWS),
];

/// Paths of Nomad's that answer 501, unless a row has them, with what the reference says about them.
pub(super) const NOT_IMPLEMENTED: &[(&str, &str)] =
    &[("/v1/operator/upgrade-check/*rest", "Answers 501, because it is not built.")];

/// Every row, in the order in which paths are matched.
pub fn all() -> impl Iterator<Item = &'static Row> {
    SECTIONS.iter().flat_map(|(_, rows)| *rows)
}

/// Defines rows of the form `Verb "path" Access [rule] => module::handler(path, parameters), operation;`.
///
/// `rule` is a [`app::access::Rule`], written with the names in `rules.rs`.
///
/// The handler is called with the app, the request and the named path parameters. `operation` is an
/// [`api::openapi::Operation`]: the query parameters, request body and responses. `Other` rows only reject requests
/// and have none; any other row fails to compile without one.
///
/// The comment above a row is its text in the OpenAPI document and in `docs/reference`. Its first paragraph is the
/// summary. A paragraph that begins with `Rights:` names the rights that the handler checks beyond `rule`, and items
/// such as `- 404: The job is unknown.` name the errors. The comment of an `Other` row lists its path as refused.
macro_rules! rows {
    ($(
        $(#[doc = $comment:literal])*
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
            comment: concat!($($comment, "\n"),*),
            operation: rows!(@operation $verb $(, $operation)?),
        }),+]
    };
    (@operation Other) => { None };
    (@operation $verb:ident, $operation:expr) => { Some($operation) };
}
use rows;
