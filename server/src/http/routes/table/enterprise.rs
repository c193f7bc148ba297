//! Routes for features of Nomad Enterprise, which answer 501.

use super::rows;
use crate::http::routes::{Access, Row, Verb};
use crate::http::unsupported;

pub(super) const ROWS: &[Row] = rows! {
    Other "/v1/quotas" Local "" => unsupported::enterprise();
    Other "/v1/quota-usages" Local "" => unsupported::enterprise();
    Other "/v1/quota" Local "" => unsupported::enterprise();
    Other "/v1/quota/*rest" Local "" => unsupported::enterprise();
    Other "/v1/sentinel/*rest" Local "" => unsupported::enterprise();
    Other "/v1/recommendations" Local "" => unsupported::enterprise();
    Other "/v1/recommendations/*rest" Local "" => unsupported::enterprise();
    Other "/v1/recommendation" Local "" => unsupported::enterprise();
    Other "/v1/recommendation/*rest" Local "" => unsupported::enterprise();
};
