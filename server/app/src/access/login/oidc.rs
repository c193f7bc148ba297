//! OpenID Connect's authorization code flow.
//!
//! The `state` parameter carries the login, sealed with the root key. So an unfinished login costs a server nothing
//! and survives a change of leader. The provider accepts each code only once.

use api::acl::{AuthUrlRequest, CompleteAuthRequest};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use model::acl::Sealed;
use sha2::{Digest, Sha256};
use url::Url;

use super::provider::Provider;
use super::{require_fields, verify};
use crate::Logins;
use crate::operations::Operated;
use crate::requests::error::ApiError;

/// How long a person may take at the provider, seconds.
const LOGIN_LIMIT: i64 = 600;

impl Logins<'_> {
    /// The address at the provider where the login starts.
    pub async fn oidc_auth_url(self, asked: &AuthUrlRequest) -> Result<String, ApiError> {
        let AuthUrlRequest { auth_method_name: name, client_nonce: nonce, redirect_uri } = asked;
        require_fields(
            "OIDC auth-url",
            &[("auth method name", name), ("client nonce", nonce), ("redirect URI", redirect_uri)],
        )?;
        let method = self.auth_method(name, "OIDC")?;
        let config = &method.config;
        if !config
            .allowed_redirect_uris
            .iter()
            .any(|allowed| without_loopback_port(allowed) == without_loopback_port(redirect_uri))
        {
            let reason =
                format!("redirect URI {redirect_uri:?} is not among the method's AllowedRedirectURIs");
            method.log_refusal(&reason);
            return Err(ApiError::BadRequest(reason));
        }
        let (_, endpoints) =
            Provider::discover(config).await.map_err(|reason| method.unavailable(&reason))?;
        let url = Url::parse(&endpoints.authorization_endpoint)
            .ok()
            .filter(|url| ["http", "https"].contains(&url.scheme()));
        let mut url =
            url.ok_or_else(|| method.unavailable("the provider names no authorization_endpoint"))?;
        let verifier = self.app.mint.id() + &self.app.mint.id();
        let login = format!("{} {verifier}", self.app.access().now_seconds() + LOGIN_LIMIT);
        let sealed = self.app.acls().seal_secret(&owner(name, nonce, redirect_uri), &login).await?;
        let scopes = config.oidc_scopes.iter().filter(|scope| *scope != "openid");
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", &config.oidc_client_id),
            ("redirect_uri", redirect_uri),
            ("nonce", nonce),
            ("scope", &scopes.fold("openid".to_owned(), |all, scope| all + " " + scope)),
            ("state", &format!("{}.{}", sealed.key_id, URL_SAFE_NO_PAD.encode(sealed.data))),
        ]);
        if config.oidc_enable_pkce {
            let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(verifier));
            url.query_pairs_mut()
                .extend_pairs([("code_challenge_method", "S256"), ("code_challenge", &challenge)]);
        }
        Ok(url.into())
    }

    /// Redeems the provider's code and creates the token.
    pub async fn oidc_complete_auth(self, asked: &CompleteAuthRequest) -> Result<Operated, ApiError> {
        let CompleteAuthRequest {
            auth_method_name: name,
            client_nonce: nonce,
            state,
            code,
            redirect_uri,
            iss,
        } = asked;
        require_fields(
            "OIDC complete-auth",
            &[
                ("auth method name", name),
                ("client nonce", nonce),
                ("state", state),
                ("code", code),
                ("redirect URI", redirect_uri),
            ],
        )?;
        let method = self.auth_method(name, "OIDC")?;
        let (config, unavailable) = (&method.config, |reason: String| method.unavailable(&reason));
        let verifier = self
            .verifier(asked)
            .ok_or_else(|| method.refuse("the state has expired or belongs to another login"))?;
        let (provider, endpoints) = Provider::discover(config).await.map_err(unavailable)?;
        if !iss.is_empty() && *iss != endpoints.issuer {
            return Err(method.refuse("the code comes from another issuer"));
        }
        let tokens = self.redeem(&method, &provider, &endpoints, asked, &verifier).await?;
        let keys = provider.keys(&endpoints.jwks_uri).await.map_err(unavailable)?;
        let claims = verify::verify(
            tokens["id_token"].as_str().unwrap_or_default(),
            &keys,
            config,
            self.app.access().now_seconds(),
        );
        let mut claims = claims.map_err(|reason| method.refuse(&reason))?;
        let for_us = claims.is_for(&config.oidc_client_id)
            && ["", &config.oidc_client_id].contains(&claims.text("azp"));
        if !for_us || claims.text("iss") != endpoints.issuer || claims.text("nonce") != nonce {
            return Err(method.refuse("the ID token has the wrong audience, issuer or nonce"));
        }
        if let Some(url) = endpoints.userinfo_endpoint.filter(|_| !config.oidc_disable_user_info) {
            let bearer = tokens["access_token"].as_str().map(|token| format!("Bearer {token}"));
            let answer = provider.exchange(&url, bearer, None).await.map_err(unavailable)?;
            let user = verify::user_info(&answer, &keys, &claims);
            let mut user = user.map_err(|reason| unavailable(format!("{url}: {reason}")))?;
            if user.get("sub") != claims.0.get("sub") {
                return Err(method.refuse("the user info is about another subject"));
            }
            user.extend(claims.0.as_object().cloned().unwrap_or_default());
            claims.0 = user.into();
        }
        self.issue_token(&method, &claims).await
    }

    /// The PKCE verifier in a `state` that this cluster made for this very login.
    fn verifier(self, asked: &CompleteAuthRequest) -> Option<String> {
        let (key_id, data) = asked.state.split_once('.')?;
        let sealed = Sealed { key_id: key_id.to_owned(), data: URL_SAFE_NO_PAD.decode(data).ok()? };
        let login = self.app.acls().open_secret(
            &owner(&asked.auth_method_name, &asked.client_nonce, &asked.redirect_uri),
            &sealed,
        )?;
        let (expires, verifier) = login.split_once(' ')?;
        (expires.parse::<i64>().ok()? > self.app.access().now_seconds()).then(|| verifier.to_owned())
    }
}

/// What a `state` is bound to.
fn owner(method: &str, nonce: &str, redirect_uri: &str) -> String {
    serde_json::json!([method, nonce, redirect_uri]).to_string()
}

/// A program on the user's machine may listen on any port (RFC 8252).
fn without_loopback_port(uri: &str) -> String {
    let loopback = Url::parse(uri)
        .ok()
        .filter(|url| matches!(url.host_str(), Some("localhost" | "127.0.0.1" | "[::1]")));
    loopback
        .and_then(|mut url| url.set_port(None).ok().map(|()| url.into()))
        .unwrap_or_else(|| uri.to_owned())
}
