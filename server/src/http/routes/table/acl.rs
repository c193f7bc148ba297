//! Routes for access control.

use api::acl::*;
use api::openapi::Content::Json;
use api::openapi::{no_query, query};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::acl::{self, auth_methods, policies, roles, tokens};
use crate::http::handlers::{keyring, unsupported};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// Create the first management token
    ///
    /// Works once in a cluster's life, unless an operator resets it.
    ///
    /// - 400: The cluster has been bootstrapped.
    Put "/v1/acl/bootstrap" Write [Public] => tokens::bootstrap(),
        no_query().may_take(BootstrapRequest::schema).answers(&[Json(Token::schema)]);
    /// List policies
    ///
    /// Rights: A management token sees all policies, and another token its own.
    Get "/v1/acl/policies" Read [InHandler] => policies::list(),
        query("@read prefix").answers(&[Json(Vec::<PolicyStub>::schema)]);
    Other "/v1/acl/policy" Any [Public] => policies::add_slash();
    /// List the caller's policies
    ///
    /// A management token gets all policies.
    ///
    /// Rights: Needs any token or workload identity.
    Get "/v1/acl/policy/self" Read [InHandler] => policies::own(),
        query("@read prefix").answers(&[Json(Option::<Vec<PolicyStub>>::schema)]);
    /// Read a policy
    ///
    /// Rights: Needs a management token, or a token that has this policy.
    ///
    /// - 404: The policy is unknown.
    Get "/v1/acl/policy/:policy" Read [InHandler] => policies::read(policy),
        query("@read").answers(&[Json(Policy::schema)]);
    /// Create or replace a policy
    ///
    /// - 400: The rules are invalid, or the name differs from the path.
    Put "/v1/acl/policy/:policy" Write [Management] => policies::put(policy),
        no_query().takes(Policy::schema);
    /// Delete a policy
    ///
    /// Tokens that name it lose its permissions.
    Delete "/v1/acl/policy/:policy" Write [Management] => policies::delete(policy),
        no_query();
    /// List tokens
    ///
    /// The list has no secrets.
    Get "/v1/acl/tokens" Read [Management] => tokens::list(),
        query("@read @page global").answers(&[Json(Vec::<TokenStub>::schema)]);
    /// Create a token
    ///
    /// The response has the secret.
    ///
    /// - 400: The token is invalid.
    Put "/v1/acl/token" Write [Management] => tokens::put(token),
        no_query().takes(Token::schema).answers(&[Json(Token::schema)]);
    /// Read the caller's token
    ///
    /// Rights: Needs any token or workload identity.
    Get "/v1/acl/token/self" Any [InHandler] => tokens::own(),
        no_query().answers(&[Json(Token::schema)]);
    /// Create a one-time token
    ///
    /// Its secret can be exchanged for the caller's token once. `drover ui` signs a browser in with it.
    ///
    /// Rights: Needs any token.
    Put "/v1/acl/token/onetime" Write [InHandler] => tokens::create_one_time(),
        no_query().answers(&[Json(OneTimeTokenCreated::schema)]);
    /// Exchange a one-time token
    Put "/v1/acl/token/onetime/exchange" Write [Public] => tokens::exchange(),
        no_query().takes(ExchangeRequest::schema).answers(&[Json(Exchanged::schema)]);
    /// Read a token
    ///
    /// Rights: Needs a management token, or this token itself.
    ///
    /// - 404: The token is unknown.
    Get "/v1/acl/token/:token" Read [InHandler] => tokens::read(token),
        query("@read").answers(&[Json(Token::schema)]);
    /// Change a token
    ///
    /// With an unknown accessor id and a `SecretID`, it creates a client token that has both.
    ///
    /// - 400: The token is invalid, or its accessor id differs from the path.
    Put "/v1/acl/token/:token" Write [Management] => tokens::put(token),
        no_query().takes(Token::schema).answers(&[Json(Token::schema)]);
    /// Delete a token
    ///
    /// - 400: The token is unknown.
    Delete "/v1/acl/token/:token" Write [Management] => tokens::delete(token),
        no_query();
    /// Import a token, a role or a binding rule
    ///
    /// Creates the object under the ids that another cluster gave it, which the other routes do not allow. `drover
    /// import` uses this. The response is the object.
    ///
    /// - 400: The object is invalid, or its id or its secret is taken.
    Put "/v1/acl/import" Write [Management] => acl::import(),
        no_query().takes(ImportRequest::schema).answers(&[Json(serde_json::Value::schema)]);
    /// List roles
    ///
    /// Rights: A management token sees all roles, and another token its own.
    Get "/v1/acl/roles" Read [InHandler] => roles::list(),
        query("@read prefix").answers(&[Json(Vec::<Role>::schema)]);
    /// Create a role
    ///
    /// - 400: The role is invalid.
    Put "/v1/acl/role" Write [Management] => roles::put(role),
        no_query().takes(Role::schema).answers(&[Json(Role::schema)]);
    /// Read a role by its name
    ///
    /// Rights: Needs a management token, or a token that has this role.
    ///
    /// - 404: The role is unknown.
    Get "/v1/acl/role/name/:role" Read [InHandler] => roles::read_by_name(role),
        query("@read").answers(&[Json(Role::schema)]);
    /// Read a role
    ///
    /// Rights: Needs a management token, or a token that has this role.
    ///
    /// - 404: The role is unknown.
    Get "/v1/acl/role/:role" Read [InHandler] => roles::read(role),
        query("@read").answers(&[Json(Role::schema)]);
    /// Change a role
    ///
    /// - 400: The role is invalid, or its id differs from the path.
    Put "/v1/acl/role/:role" Write [Management] => roles::put(role),
        no_query().takes(Role::schema).answers(&[Json(Role::schema)]);
    /// Delete a role
    ///
    /// - 500: The role is unknown.
    Delete "/v1/acl/role/:role" Write [Management] => roles::delete(role),
        no_query();
    /// List auth methods
    Get "/v1/acl/auth-methods" Read [Public] => auth_methods::list(),
        query("@read prefix").answers(&[Json(Vec::<AuthMethodStub>::schema)]);
    /// Create an auth method
    ///
    /// - 400: The method is invalid.
    Put "/v1/acl/auth-method" Write [Management] => auth_methods::put(method),
        no_query().takes(AuthMethod::schema).answers(&[Json(AuthMethod::schema)]);
    /// Read an auth method
    ///
    /// - 404: The method is unknown.
    Get "/v1/acl/auth-method/:method" Read [Management] => auth_methods::read(method),
        query("@read").answers(&[Json(AuthMethod::schema)]);
    /// Change an auth method
    ///
    /// Texts that the body leaves out keep their values.
    ///
    /// - 400: The method is invalid, or its name differs from the path.
    Put "/v1/acl/auth-method/:method" Write [Management] => auth_methods::put(method),
        no_query().takes(AuthMethod::schema).answers(&[Json(AuthMethod::schema)]);
    /// Delete an auth method
    ///
    /// - 500: The method is unknown.
    Delete "/v1/acl/auth-method/:method" Write [Management] => auth_methods::delete(method),
        no_query();
    /// List binding rules
    Get "/v1/acl/binding-rules" Read [Management] => auth_methods::list_rules(),
        query("@read prefix").answers(&[Json(Vec::<BindingRuleStub>::schema)]);
    /// Create a binding rule
    ///
    /// - 400: The rule is invalid.
    Put "/v1/acl/binding-rule" Write [Management] => auth_methods::put_rule(rule),
        no_query().takes(BindingRule::schema).answers(&[Json(BindingRule::schema)]);
    /// Read a binding rule
    ///
    /// - 404: The rule is unknown.
    Get "/v1/acl/binding-rule/:rule" Read [Management] => auth_methods::read_rule(rule),
        query("@read").answers(&[Json(BindingRule::schema)]);
    /// Change a binding rule
    ///
    /// - 400: The rule is invalid, or its id differs from the path.
    Put "/v1/acl/binding-rule/:rule" Write [Management] => auth_methods::put_rule(rule),
        no_query().takes(BindingRule::schema).answers(&[Json(BindingRule::schema)]);
    /// Delete a binding rule
    ///
    /// - 500: The rule is unknown.
    Delete "/v1/acl/binding-rule/:rule" Write [Management] => auth_methods::delete_rule(rule),
        no_query();
    /// Log in with a JWT
    ///
    /// The response is a new token with the permissions that the method's binding rules give.
    ///
    /// - 401: The JWT is not valid for this method.
    /// - 500: The method's provider or its keys cannot be used.
    Put "/v1/acl/login" Write [Public] => auth_methods::login(),
        no_query().takes(LoginRequest::schema).answers(&[Json(Token::schema)]);
    /// Begin an OIDC login
    ///
    /// The response is the provider's page, on which the user signs in.
    ///
    /// - 500: The method's provider or its keys cannot be used.
    Put "/v1/acl/oidc/auth-url" Write [Public] => auth_methods::auth_url(),
        no_query().takes(AuthUrlRequest::schema).answers(&[Json(AuthUrl::schema)]);
    /// Complete an OIDC login
    ///
    /// The response is a new token with the permissions that the method's binding rules give.
    ///
    /// - 401: The provider's token is not valid for this method.
    /// - 500: The method's provider or its keys cannot be used.
    Put "/v1/acl/oidc/complete-auth" Write [Public] => auth_methods::complete_auth(),
        no_query().takes(CompleteAuthRequest::schema).answers(&[Json(Token::schema)]);
    /// Create a token that introduces a new node
    ///
    /// This also works while access control is off.
    ///
    /// - 400: `TTL` is negative.
    Put "/v1/acl/identity/client-introduction-token" Any [NODE_WRITE] => keyring::introduction(),
        no_query().takes(IntroductionRequest::schema).answers(&[Json(Introduction::schema)]);
    Other "/v1/acl/*rest" Any [Public] => unsupported::acl();
};
