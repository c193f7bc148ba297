//! Exchanges an identity provider's JSON web token for an ACL token.

mod assertion;
mod bind;
pub(crate) mod credentials;
mod oidc;
pub mod provider;
mod redeem;
mod verify;

use std::sync::Arc;

use api::acl::{AuthMethodConfig, LoginRequest};
use jsonwebtoken::DecodingKey;
use model::acl::AuthMethod;

use super::acl::{check, fault};
use crate::Logins;
use crate::keys::jwt::Claims;
use crate::operations::Operated;
use crate::requests::error::ApiError;
use provider::Provider;

/// An auth method with its configuration.
struct Method {
    stored: Arc<AuthMethod>,
    config: AuthMethodConfig,
}

impl Logins<'_> {
    pub async fn login(self, asked: &LoginRequest) -> Result<Operated, ApiError> {
        require_fields(
            "login",
            &[("auth method name", &asked.auth_method_name), ("login token", &asked.login_token)],
        )?;
        let method = self.auth_method(&asked.auth_method_name, "JWT")?;
        let keys = method.keys().await.map_err(|reason| method.unavailable(&reason))?;
        let claims =
            verify::verify(asked.login_token.trim(), &keys, &method.config, self.app.access().now_seconds());
        self.issue_token(&method, &claims.map_err(|reason| method.refuse(&reason))?).await
    }

    fn auth_method(self, name: &str, kind: &str) -> Result<Method, ApiError> {
        match self.app.state().acl().auth_methods.get(name).cloned() {
            None => Err(ApiError::BadRequest(format!("auth-method {name:?} not found"))),
            Some(other) if other.kind != kind => {
                Err(ApiError::BadRequest(format!("unsupported auth-method type: {}", other.kind)))
            }
            Some(stored) => {
                Ok(Method { config: api::acl::AuthMethod::from(&*stored).config.unwrap_or_default(), stored })
            }
        }
    }

    async fn issue_token(self, method: &Method, claims: &Claims) -> Result<Operated, ApiError> {
        if method.config.verbose_logging {
            tracing::debug!(method = method.stored.name, claims = %claims.0, "verified the claims of a login");
        }
        let token = bind::token(&self.app.state(), method, &claims.0).map_err(|reason| {
            method.log_refusal(&reason);
            ApiError::BadRequest(reason)
        })?;
        self.app.acls().put_token(token).await
    }
}

impl Method {
    async fn keys(&self) -> Result<Vec<DecodingKey>, String> {
        let config = &self.config;
        if !config.jwt_validation_pub_keys.is_empty() {
            return config.jwt_validation_pub_keys.iter().map(|pem| public_key(pem.as_bytes())).collect();
        }
        if !config.jwks_url.is_empty() {
            return Provider::trusting(&config.jwks_ca_cert)?.keys(&config.jwks_url).await;
        }
        let (provider, endpoints) = Provider::discover(config).await?;
        provider.keys(&endpoints.jwks_uri).await
    }

    fn refuse(&self, reason: &str) -> ApiError {
        self.log_refusal(reason);
        ApiError::Unauthorized(format!("unable to validate provided token: {reason}"))
    }

    /// The reason names addresses and settings, so only the log gets it.
    fn unavailable(&self, reason: &str) -> ApiError {
        self.log_refusal(reason);
        ApiError::Internal(format!(
            "auth-method {:?} could not complete the login; the leader's log has the reason",
            self.stored.name
        ))
    }

    fn log_refusal(&self, reason: &str) {
        if transport::may_log_refusal() {
            tracing::warn!(
                method = self.stored.name,
                reason = transport::cut_for_log(reason),
                "refused a login"
            );
        }
    }
}

fn public_key(pem: &[u8]) -> Result<DecodingKey, String> {
    let key = DecodingKey::from_rsa_pem(pem)
        .or_else(|_| DecodingKey::from_ec_pem(pem))
        .or_else(|_| DecodingKey::from_ed_pem(pem));
    key.map_err(|_| "an entry of JWTValidationPubKeys is not a public key in PEM".to_owned())
}

fn require_fields(request: &str, fields: &[(&str, &String)]) -> Result<(), ApiError> {
    check(
        &format!("invalid {request} request"),
        fields.iter().map(|(name, value)| fault(value.is_empty(), format!("missing {name}"))),
    )
}
