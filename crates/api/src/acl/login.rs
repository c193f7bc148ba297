//! Auth methods, binding rules and the requests of a login.

use model::wire::{Dict, List};

use crate::shape::shape;
use crate::time::{GoDuration, OptionalDuration, rfc3339};

shape! {
    AuthMethod {
        "Config" config: Option<AuthMethodConfig>,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: String,
        "Default" default: bool,
        "Hash" hash: String,
        "MaxTokenTTL" max_token_ttl: OptionalDuration as GoDuration,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: String,
        "Name" name: String,
        "TokenLocality" token_locality: String,
        "TokenNameFormat" token_name_format: String,
        "Type" kind: String,
    }
    AuthMethodStub {
        "CreateIndex" create_index: u64,
        "Default" default: bool,
        "Hash" hash: String,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Type" kind: String,
    }
    AuthMethodConfig {
        "AllowedRedirectURIs" allowed_redirect_uris: List<String>,
        "BoundAudiences" bound_audiences: List<String>,
        "BoundIssuer" bound_issuer: List<String>,
        "ClaimMappings" claim_mappings: Dict,
        "ClockSkewLeeway" clock_skew_leeway: OptionalDuration as GoDuration,
        "DiscoveryCaPem" discovery_ca_pem: List<String>,
        "ExpirationLeeway" expiration_leeway: OptionalDuration as GoDuration,
        "JWKSCACert" jwks_ca_cert: String,
        "JWKSURL" jwks_url: String,
        "JWTValidationPubKeys" jwt_validation_pub_keys: List<String>,
        "ListClaimMappings" list_claim_mappings: Dict,
        "NotBeforeLeeway" not_before_leeway: OptionalDuration as GoDuration,
        "OIDCClientAssertion" oidc_client_assertion: Option<ClientAssertion>,
        "OIDCClientID" oidc_client_id: String,
        "OIDCClientSecret" oidc_client_secret: String,
        "OIDCDisableUserInfo" oidc_disable_user_info: bool,
        "OIDCDiscoveryURL" oidc_discovery_url: String,
        "OIDCEnablePKCE" oidc_enable_pkce: bool,
        "OIDCScopes" oidc_scopes: List<String>,
        "SigningAlgs" signing_algs: List<String>,
        "VerboseLogging" verbose_logging: bool,
    }
    /// Read only to refuse it: Drover identifies itself to a provider by its client secret.
    ClientAssertion { "KeySource" key_source: String }
    BindingRule {
        "AuthMethod" auth_method: String,
        "BindName" bind_name: String,
        "BindType" bind_type: String,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: String,
        "Description" description: String,
        "Hash" hash: String,
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: String,
        "Selector" selector: String,
    }
    BindingRuleStub {
        "AuthMethod" auth_method: String,
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
    }
    LoginRequest { "AuthMethodName" auth_method_name: String, "LoginToken" login_token: String }
    AuthUrlRequest {
        "AuthMethodName" auth_method_name: String,
        "ClientNonce" client_nonce: String,
        "RedirectURI" redirect_uri: String,
    }
    AuthUrl { "AuthURL" auth_url: String }
    CompleteAuthRequest {
        "AuthMethodName" auth_method_name: String,
        "ClientNonce" client_nonce: String,
        "Code" code: String,
        "Iss" iss: String,
        "RedirectURI" redirect_uri: String,
        "State" state: String,
    }
}

impl From<&model::acl::AuthMethod> for AuthMethod {
    fn from(method: &model::acl::AuthMethod) -> Self {
        AuthMethod {
            name: method.name.clone(),
            kind: method.kind.clone(),
            token_locality: method.token_locality.clone(),
            token_name_format: method.token_name_format.clone(),
            default: method.default,
            max_token_ttl: OptionalDuration(method.max_token_ttl_ns),
            config: serde_json::from_str(&method.config).ok(),
            create_time: rfc3339(method.written.create_time_ns),
            modify_time: rfc3339(method.written.modify_time_ns),
            hash: super::hash(&(&method.name, &method.max_token_ttl_ns, &method.default, &method.config)),
            create_index: method.written.create_index,
            modify_index: method.written.modify_index,
        }
    }
}

impl From<&model::acl::AuthMethod> for AuthMethodStub {
    fn from(method: &model::acl::AuthMethod) -> Self {
        AuthMethodStub {
            name: method.name.clone(),
            kind: method.kind.clone(),
            default: method.default,
            hash: super::hash(&(&method.name, &method.max_token_ttl_ns, &method.default, &method.config)),
            create_index: method.written.create_index,
            modify_index: method.written.modify_index,
        }
    }
}

impl From<&model::acl::BindingRule> for BindingRule {
    fn from(rule: &model::acl::BindingRule) -> Self {
        BindingRule {
            id: rule.id.clone(),
            auth_method: rule.auth_method.clone(),
            bind_name: rule.bind_name.clone(),
            bind_type: rule.bind_type.clone(),
            description: rule.description.clone(),
            selector: rule.selector.clone(),
            create_time: rfc3339(rule.written.create_time_ns),
            modify_time: rfc3339(rule.written.modify_time_ns),
            hash: super::hash(&(&rule.description, &rule.selector, &rule.bind_type, &rule.bind_name)),
            create_index: rule.written.create_index,
            modify_index: rule.written.modify_index,
        }
    }
}

impl From<&model::acl::BindingRule> for BindingRuleStub {
    fn from(rule: &model::acl::BindingRule) -> Self {
        BindingRuleStub {
            id: rule.id.clone(),
            auth_method: rule.auth_method.clone(),
            description: rule.description.clone(),
            hash: super::hash(&(&rule.description, &rule.selector, &rule.bind_type, &rule.bind_name)),
            create_index: rule.written.create_index,
            modify_index: rule.written.modify_index,
        }
    }
}
