//! Writes auth methods and binding rules. As in Nomad, an update keeps most of the fields that it leaves out.

use api::acl::AuthMethodConfig;
use model::acl::{AuthMethod, BindingRule, Object, Sealed};
use model::go_duration::format as duration;

use super::{cannot_find, check, description_fault, fault, name_fault};
use crate::Acls;
use crate::access::login::credentials::Credentials;
use crate::operations::Operated;
use crate::requests::error::ApiError;

const TOKEN_NAME_FORMAT: &str = "${auth_method_type}-${auth_method_name}";

impl Acls<'_> {
    pub async fn put_auth_method(self, asked: api::acl::AuthMethod) -> Result<Operated, ApiError> {
        let old = self.app.state().acl().auth_methods.get(&asked.name).cloned().unwrap_or_default();
        let mut method = AuthMethod {
            name: asked.name,
            kind: given_or(asked.kind, &old.kind),
            token_locality: given_or(asked.token_locality, &old.token_locality),
            token_name_format: given_or(
                given_or(asked.token_name_format, &old.token_name_format),
                TOKEN_NAME_FORMAT,
            ),
            max_token_ttl_ns: if asked.max_token_ttl.0 == 0 {
                old.max_token_ttl_ns
            } else {
                asked.max_token_ttl.0
            },
            default: asked.default,
            ..AuthMethod::default()
        };
        let config = asked.config.or_else(|| api::acl::AuthMethod::from(&*old).config);
        self.check_auth_method(&method, config.as_ref())?;
        let mut config = config.unwrap_or_default();
        method.secret = self.seal_credentials(&method.name, &mut config, &old).await?;
        method.config = config.stored();
        self.put_acl(Object::AuthMethod(method.into()), false).await
    }

    /// Takes the secrets out of `config`, and checks its client assertion with them.
    async fn seal_credentials(
        self,
        name: &str,
        config: &mut AuthMethodConfig,
        old: &AuthMethod,
    ) -> Result<Sealed, ApiError> {
        self.app.keys().fetch_missing_keys().await;
        let logins = self.app.logins();
        let credentials = Credentials::take(config, logins.credentials(old).as_ref()).ok_or_else(|| {
            ApiError::BadRequest(
                "the root key of the method's secret is lost; write the secret again".to_owned(),
            )
        })?;
        if config.assertion().is_some() {
            let fault = logins.prepare_assertion(config, &credentials).await.err();
            let fault =
                fault.map(|error| format!("invalid config: invalid client assertion config: {error}"));
            check("auth method 0 invalid", [fault])?;
        }
        match credentials.into_text().as_str() {
            "" => Ok(Sealed::default()),
            text => self.seal_secret(name, text).await,
        }
    }

    fn check_auth_method(
        self,
        method: &AuthMethod,
        config: Option<&AuthMethodConfig>,
    ) -> Result<(), ApiError> {
        let AuthMethod { name, kind, token_locality, max_token_ttl_ns, .. } = method;
        let [min_ns, max_ns] = self.lifetimes_ns();
        let [ttl, min, max] = [*max_token_ttl_ns, min_ns, max_ns].map(duration);
        let faults = [
            name_fault(name),
            fault(
                !["local", "global"].contains(&token_locality.as_str()),
                format!("invalid token locality '{token_locality}'"),
            ),
            fault(!["JWT", "OIDC"].contains(&kind.as_str()), format!("invalid token type '{kind}'")),
            config_fault(kind, config).map(|fault| format!("invalid config: {fault}")),
            fault(
                !(min_ns..=max_ns).contains(max_token_ttl_ns),
                format!("invalid MaxTokenTTL value '{ttl}' (should be between {min} and {max})"),
            ),
        ];
        check("auth method 0 invalid", faults)
    }

    /// Creates a binding rule, or updates the one with the given id.
    pub async fn put_binding_rule(self, asked: api::acl::BindingRule) -> Result<Operated, ApiError> {
        let is_update = !asked.id.is_empty();
        self.write_binding_rule(asked, is_update).await
    }

    /// A new rule keeps its id, if it has one.
    pub(super) async fn write_binding_rule(
        self,
        asked: api::acl::BindingRule,
        is_update: bool,
    ) -> Result<Operated, ApiError> {
        let state = self.app.state();
        let old = match state.acl().binding_rules.get(&asked.id) {
            None if is_update => return Err(cannot_find("binding rule", &asked.id)),
            old => old.cloned().unwrap_or_default(),
        };
        let bind_type = given_or(asked.bind_type, &old.bind_type);
        let rule = BindingRule {
            id: given_or(asked.id, &self.app.mint.id()),
            description: asked.description,
            auth_method: given_or(asked.auth_method, &old.auth_method),
            selector: asked.selector,
            bind_name: given_or(asked.bind_name, if bind_type == "management" { "" } else { &old.bind_name }),
            bind_type,
            ..BindingRule::default()
        };
        let binding = match rule.bind_type.as_str() {
            "" => fault(true, "bind type is missing"),
            "role" | "policy" => fault(rule.bind_name.is_empty(), "bind name is missing"),
            "management" => fault(!rule.bind_name.is_empty(), "bind name should be empty"),
            other => Some(format!("unsupported bind type: {other:?}")),
        };
        let selector = filter::Filter::parse(&rule.selector).err().filter(|_| !rule.selector.is_empty());
        let faults = [
            fault(rule.auth_method.is_empty(), "auth method is missing"),
            description_fault(&rule.description),
            binding,
            selector.map(|error| format!("selector is invalid: {error}")),
        ];
        check("binding rule 0 invalid", faults)?;
        if state.acl().auth_methods.get(&rule.auth_method).is_none() {
            return Err(ApiError::BadRequest(format!("ACL auth method {} not found", rule.auth_method)));
        }
        self.put_acl(Object::BindingRule(rule.into()), is_update).await
    }
}

fn given_or(given: String, otherwise: &str) -> String {
    if given.is_empty() { otherwise.to_owned() } else { given }
}

fn config_fault(kind: &str, config: Option<&AuthMethodConfig>) -> Option<&'static str> {
    let Some(config) = config else { return Some("missing auth method Config") };
    let no_discovery = config.oidc_discovery_url.is_empty();
    match kind {
        "OIDC" if no_discovery => Some("missing OIDCDiscoveryURL"),
        "OIDC" if config.oidc_client_id.is_empty() => Some("missing OIDCClientID"),
        "JWT" if config.assertion().is_some() => Some("OIDCClientAssertion is only for the type OIDC"),
        "JWT" if no_discovery && config.jwks_url.is_empty() && config.jwt_validation_pub_keys.is_empty() => {
            Some("JWT auth method requires either OIDCDiscoveryURL, or JWKS URL, or JWTValidationPubKeys set")
        }
        _ => None,
    }
}
