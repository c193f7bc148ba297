//! Routes for access control.

use api::acl::{Introduction, IntroductionRequest, Token};
use api::openapi::Content::Json;
use api::openapi::no_query;
use model::openapi_schema::Described;

use super::rows;
use crate::http::routes::{Access, Row, Verb};
use crate::http::{keyring, unsupported};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/acl/token/self" Local "" => unsupported::acl_token_self(),
        no_query().answers(&[Json(Token::schema)]);
    Other "/v1/acl/token/self" Local "" => unsupported::acl();
    Get "/v1/acl/policy/self" Local "" => unsupported::acl_policy_self(),
        no_query().always_fails().may_fail_with(&[403]);
    Other "/v1/acl/policy/self" Local "" => unsupported::acl();
    Put "/v1/acl/identity/client-introduction-token" Local "node:write" => keyring::introduction(),
        no_query().takes(IntroductionRequest::schema).answers(&[Json(Introduction::schema)]);
    Other "/v1/acl/*rest" Local "" => unsupported::acl();
};
