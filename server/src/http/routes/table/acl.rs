//! Routes for access control.

use api::acl::*;
use api::openapi::Content::Json;
use api::openapi::{no_query, query};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::acl::{auth_methods, policies, roles, tokens};
use crate::http::handlers::{keyring, unsupported};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    Put "/v1/acl/bootstrap" Write [Public] => tokens::bootstrap(),
        no_query().may_take(BootstrapRequest::schema).answers(&[Json(Token::schema)]);
    Get "/v1/acl/policies" Read [InHandler] => policies::list(),
        query("@read prefix").answers(&[Json(Vec::<PolicyStub>::schema)]);
    Other "/v1/acl/policy" Local [Public] => policies::add_slash();
    Get "/v1/acl/policy/self" Read [InHandler] => policies::own(),
        query("@read prefix").answers(&[Json(Option::<Vec<PolicyStub>>::schema)]);
    Get "/v1/acl/policy/:policy" Read [InHandler] => policies::read(policy),
        query("@read").answers(&[Json(Policy::schema)]);
    Put "/v1/acl/policy/:policy" Write [Management] => policies::put(policy),
        no_query().takes(Policy::schema);
    Delete "/v1/acl/policy/:policy" Write [Management] => policies::delete(policy),
        no_query();
    Get "/v1/acl/tokens" Read [Management] => tokens::list(),
        query("@read @page global").answers(&[Json(Vec::<TokenStub>::schema)]);
    Put "/v1/acl/token" Write [Management] => tokens::put(token),
        no_query().takes(Token::schema).answers(&[Json(Token::schema)]);
    Get "/v1/acl/token/self" Local [InHandler] => tokens::own(),
        no_query().answers(&[Json(Token::schema)]);
    Put "/v1/acl/token/onetime" Write [InHandler] => tokens::create_one_time(),
        no_query().answers(&[Json(OneTimeTokenCreated::schema)]);
    Put "/v1/acl/token/onetime/exchange" Write [Public] => tokens::exchange(),
        no_query().takes(ExchangeRequest::schema).answers(&[Json(Exchanged::schema)]);
    Get "/v1/acl/token/:token" Read [InHandler] => tokens::read(token),
        query("@read").answers(&[Json(Token::schema)]);
    Put "/v1/acl/token/:token" Write [Management] => tokens::put(token),
        no_query().takes(Token::schema).answers(&[Json(Token::schema)]);
    Delete "/v1/acl/token/:token" Write [Management] => tokens::delete(token),
        no_query();
    Get "/v1/acl/roles" Read [InHandler] => roles::list(),
        query("@read prefix").answers(&[Json(Vec::<Role>::schema)]);
    Put "/v1/acl/role" Write [Management] => roles::put(role),
        no_query().takes(Role::schema).answers(&[Json(Role::schema)]);
    Get "/v1/acl/role/name/:role" Read [InHandler] => roles::read_by_name(role),
        query("@read").answers(&[Json(Role::schema)]);
    Get "/v1/acl/role/:role" Read [InHandler] => roles::read(role),
        query("@read").answers(&[Json(Role::schema)]);
    Put "/v1/acl/role/:role" Write [Management] => roles::put(role),
        no_query().takes(Role::schema).answers(&[Json(Role::schema)]);
    Delete "/v1/acl/role/:role" Write [Management] => roles::delete(role),
        no_query();
    Get "/v1/acl/auth-methods" Read [Public] => auth_methods::list(),
        query("@read prefix").answers(&[Json(Vec::<AuthMethodStub>::schema)]);
    Put "/v1/acl/auth-method" Write [Management] => auth_methods::put(method),
        no_query().takes(AuthMethod::schema).answers(&[Json(AuthMethod::schema)]);
    Get "/v1/acl/auth-method/:method" Read [Management] => auth_methods::read(method),
        query("@read").answers(&[Json(AuthMethod::schema)]);
    Put "/v1/acl/auth-method/:method" Write [Management] => auth_methods::put(method),
        no_query().takes(AuthMethod::schema).answers(&[Json(AuthMethod::schema)]);
    Delete "/v1/acl/auth-method/:method" Write [Management] => auth_methods::delete(method),
        no_query();
    Get "/v1/acl/binding-rules" Read [Management] => auth_methods::list_rules(),
        query("@read prefix").answers(&[Json(Vec::<BindingRuleStub>::schema)]);
    Put "/v1/acl/binding-rule" Write [Management] => auth_methods::put_rule(rule),
        no_query().takes(BindingRule::schema).answers(&[Json(BindingRule::schema)]);
    Get "/v1/acl/binding-rule/:rule" Read [Management] => auth_methods::read_rule(rule),
        query("@read").answers(&[Json(BindingRule::schema)]);
    Put "/v1/acl/binding-rule/:rule" Write [Management] => auth_methods::put_rule(rule),
        no_query().takes(BindingRule::schema).answers(&[Json(BindingRule::schema)]);
    Delete "/v1/acl/binding-rule/:rule" Write [Management] => auth_methods::delete_rule(rule),
        no_query();
    Put "/v1/acl/login" Write [Public] => auth_methods::login(),
        no_query().takes(LoginRequest::schema).answers(&[Json(Token::schema)]).may_fail_with(&[401]);
    Put "/v1/acl/oidc/auth-url" Write [Public] => auth_methods::auth_url(),
        no_query().takes(AuthUrlRequest::schema).answers(&[Json(AuthUrl::schema)]);
    Put "/v1/acl/oidc/complete-auth" Write [Public] => auth_methods::complete_auth(),
        no_query().takes(CompleteAuthRequest::schema).answers(&[Json(Token::schema)]).may_fail_with(&[401]);
    Put "/v1/acl/identity/client-introduction-token" Local [NODE_WRITE] => keyring::introduction(),
        no_query().takes(IntroductionRequest::schema).answers(&[Json(Introduction::schema)]);
    Other "/v1/acl/*rest" Local [Public] => unsupported::acl();
};
