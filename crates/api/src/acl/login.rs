//! Auth methods, binding rules and the requests of a login.

use model::wire::{Dict, List};

use crate::shape::shape;
use crate::time::{GoDuration, OptionalDuration, rfc3339};

/// Precedes a stored configuration with a `PemKey`, so that a region of release 0.2 cannot read it. That release would
/// take the sealed key for the client secret, and send it to the provider.
const WITH_KEY: &str = "key:";

shape! {
    /// A provider whose users or tokens may log in.
    AuthMethod {
        /// How to reach the provider and check its tokens.
        "Config" config: Option<AuthMethodConfig>,
        "CreateIndex" create_index: u64,
        /// When this object was created, in RFC 3339.
        "CreateTime" create_time: String,
        /// True if `drover login` uses this method when it is given none.
        "Default" default: bool,
        "Hash" hash: String,
        /// How long the token from a login is valid.
        "MaxTokenTTL" max_token_ttl: OptionalDuration as GoDuration,
        "ModifyIndex" modify_index: u64,
        /// When this object was last changed, in RFC 3339.
        "ModifyTime" modify_time: String,
        /// The name of the method.
        "Name" name: String,
        /// `local` or `global`. A global token is valid in all regions.
        "TokenLocality" token_locality: String,
        /// The name of the token from a login, with variables such as `${auth_method_name}`.
        "TokenNameFormat" token_name_format: String,
        /// `OIDC` for people with a browser, or `JWT` for programs that have a token.
        "Type" kind: String,
    }
    /// An auth method in a list.
    AuthMethodStub like AuthMethod {
        "CreateIndex" create_index: u64,
        "Default" default: bool,
        "Hash" hash: String,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Type" kind: String,
    }
    /// How the servers reach a provider and check its tokens.
    AuthMethodConfig {
        /// The addresses to which an OIDC login may return.
        "AllowedRedirectURIs" allowed_redirect_uris: List<String>,
        /// A token must have one of these audiences.
        "BoundAudiences" bound_audiences: List<String>,
        /// A token must have one of these issuers.
        "BoundIssuer" bound_issuer: List<String>,
        /// Claims, each with the name under which binding rules see it as `value.NAME`. A list becomes JSON text.
        "ClaimMappings" claim_mappings: Dict,
        /// How far the provider's clock may be off.
        "ClockSkewLeeway" clock_skew_leeway: OptionalDuration as GoDuration,
        /// Authorities to trust for `OIDCDiscoveryURL`, in PEM.
        "DiscoveryCaPem" discovery_ca_pem: List<String>,
        /// How long after its expiry a token is still accepted.
        "ExpirationLeeway" expiration_leeway: OptionalDuration as GoDuration,
        /// The CA to trust for `JWKSURL`, in PEM.
        "JWKSCACert" jwks_ca_cert: String,
        /// The address of the provider's public keys.
        "JWKSURL" jwks_url: String,
        /// The provider's public keys, in PEM.
        "JWTValidationPubKeys" jwt_validation_pub_keys: List<String>,
        /// Claims that are lists, each with the name under which binding rules see it as `list.NAME`.
        "ListClaimMappings" list_claim_mappings: Dict,
        /// How long before its start a token is already accepted.
        "NotBeforeLeeway" not_before_leeway: OptionalDuration as GoDuration,
        /// If set, Drover identifies itself to the provider by a signed token, and does not send its client secret.
        "OIDCClientAssertion" oidc_client_assertion: Option<ClientAssertion>,
        /// Drover's client id at the provider.
        "OIDCClientID" oidc_client_id: String,
        /// Drover's client secret at the provider. Responses do not show it.
        "OIDCClientSecret" oidc_client_secret: String,
        /// If true, the servers do not ask the provider for further claims about the user.
        "OIDCDisableUserInfo" oidc_disable_user_info: bool,
        /// The address of the provider.
        "OIDCDiscoveryURL" oidc_discovery_url: String,
        /// If true, logins use PKCE.
        "OIDCEnablePKCE" oidc_enable_pkce: bool,
        /// The scopes to ask for, beside `openid`.
        "OIDCScopes" oidc_scopes: List<String>,
        /// The signature algorithms that are accepted.
        "SigningAlgs" signing_algs: List<String>,
        /// If true, the server logs the claims of each login.
        "VerboseLogging" verbose_logging: bool,
    }
    /// How Drover signs the token by which it identifies itself to a provider (RFC 7523).
    ClientAssertion {
        /// The audiences of the token. The default is `OIDCDiscoveryURL`.
        "Audience" audience: List<String>,
        /// Further fields for the token's header.
        "ExtraHeaders" extra_headers: Dict,
        /// `RS256`, `RS384` or `RS512` for a private key, and `HS256`, `HS384` or `HS512` for the client secret. The
        /// first is the default. A root key signs with `RS256`.
        "KeyAlgorithm" key_algorithm: String,
        /// `nomad` for the cluster's root key, `private_key` or `client_secret`.
        "KeySource" key_source: String,
        /// The key for the source `private_key`.
        "PrivateKey" private_key: Option<ClientAssertionKey>,
    }
    /// An RSA key that signs client assertions. It needs one of `PemKey` and `PemKeyFile`, and one of `KeyID`, `PemCert`
    /// and `PemCertFile`.
    ClientAssertionKey {
        /// The id by which the provider knows the key.
        "KeyID" key_id: String,
        /// The field of the header that names the key: `kid` with `KeyID`, and `x5t#S256` or `x5t` with a certificate.
        "KeyIDHeader" key_id_header: String,
        /// The key's certificate in PEM, whose thumbprint names the key.
        "PemCert" pem_cert: String,
        /// The absolute path of that certificate on every server.
        "PemCertFile" pem_cert_file: String,
        /// The key in PEM. Responses do not show it.
        "PemKey" pem_key: String,
        /// The absolute path of the key on every server.
        "PemKeyFile" pem_key_file: String,
    }
    /// A rule that gives permissions to the logins of an auth method.
    BindingRule {
        /// The name of the auth method.
        "AuthMethod" auth_method: String,
        /// The name of the role or policy. It may contain claims, such as `${value.team}`.
        "BindName" bind_name: String,
        /// What the login gets: `role`, `policy` or `management`.
        "BindType" bind_type: String,
        "CreateIndex" create_index: u64,
        /// When this object was created, in RFC 3339.
        "CreateTime" create_time: String,
        "Description" description: String,
        "Hash" hash: String,
        /// The id of the rule. The servers choose it.
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        /// When this object was last changed, in RFC 3339.
        "ModifyTime" modify_time: String,
        /// A filter expression on the mapped claims. An empty one matches every login.
        "Selector" selector: String,
    }
    /// A binding rule in a list.
    BindingRuleStub like BindingRule {
        "AuthMethod" auth_method: String,
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
    }
    /// A login with a provider's token.
    LoginRequest {
        /// The name of the auth method.
        "AuthMethodName" auth_method_name: String,
        /// The JWT from the provider.
        "LoginToken" login_token: String,
    }
    /// The start of an OIDC login.
    AuthUrlRequest as "OidcAuthUrlRequest" like LoginRequest {
        "AuthMethodName" auth_method_name: String,
        /// A random text that the caller repeats when it completes the login.
        "ClientNonce" client_nonce: String,
        /// Where the provider sends the browser afterwards. The method must allow it.
        "RedirectURI" redirect_uri: String,
    }
    /// Where an OIDC login goes on.
    AuthUrl as "OidcAuthUrl" {
        /// The provider's page to open in a browser.
        "AuthURL" auth_url: String,
    }
    /// The end of an OIDC login.
    CompleteAuthRequest as "OidcCompleteAuthRequest" like LoginRequest {
        "AuthMethodName" auth_method_name: String,
        /// The same as at the start of the login.
        "ClientNonce" client_nonce: String,
        /// The parameter `code` from the provider's redirect.
        "Code" code: String,
        /// The parameter `iss` from the provider's redirect, if it has one.
        "Iss" iss: String,
        /// The same as at the start of the login.
        "RedirectURI" redirect_uri: String,
        /// The parameter `state` from the provider's redirect.
        "State" state: String,
    }
}

impl AuthMethodConfig {
    /// The client assertion, unless it is absent or empty.
    pub fn assertion(&self) -> Option<&ClientAssertion> {
        self.oidc_client_assertion.as_ref().filter(|assertion| **assertion != ClientAssertion::default())
    }

    pub fn has_pem_key(&self) -> bool {
        self.assertion()
            .and_then(|assertion| assertion.private_key.as_ref())
            .is_some_and(|key| !key.pem_key.is_empty())
    }

    /// The text for [`model::acl::AuthMethod::config`].
    pub fn stored(&self) -> String {
        let json = serde_json::to_string(self).expect("the keys of all its maps are texts");
        if self.has_pem_key() { format!("{WITH_KEY}{json}") } else { json }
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
            config: serde_json::from_str(method.config.trim_start_matches(WITH_KEY)).ok(),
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
