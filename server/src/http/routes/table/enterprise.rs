//! Routes for features of Nomad Enterprise, which answer 501.

use super::rows;
use crate::http::handlers::unsupported;
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// Returns 501, as Nomad's free edition does.
    Other "/v1/recommendations" Any [Public] => unsupported::enterprise();
    /// Returns 501, as Nomad's free edition does.
    Other "/v1/recommendations/*rest" Any [Public] => unsupported::enterprise();
    /// Returns 501, as Nomad's free edition does.
    Other "/v1/recommendation" Any [Public] => unsupported::enterprise();
    /// Returns 501, as Nomad's free edition does.
    Other "/v1/recommendation/*rest" Any [Public] => unsupported::enterprise();
};
