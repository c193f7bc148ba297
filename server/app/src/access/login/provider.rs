//! Talks to an identity provider. Every address comes from an auth method or from the provider's own document.

use std::sync::Arc;
use std::time::Duration;

use api::acl::AuthMethodConfig;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use gotext::without_url_secrets;
use jsonwebtoken::DecodingKey;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Semaphore;
use transport::outbound::{Outbound, OutboundError, Request};
use url::Url;

const TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: u64 = 1 << 20;
/// Logins need no token, so they must not be able to occupy every blocking thread.
static CALLS: Semaphore = Semaphore::const_new(16);

pub(super) struct Provider(Arc<Outbound>);

/// The provider's discovery document.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Endpoints {
    pub(super) issuer: String,
    pub(super) authorization_endpoint: String,
    pub(super) token_endpoint: String,
    pub(super) userinfo_endpoint: Option<String>,
    pub(super) jwks_uri: String,
    pub(super) token_endpoint_auth_methods_supported: Vec<String>,
}

impl Provider {
    /// Trusts the certificates in `pem`, or the system's if that is empty.
    pub(super) fn trusting(pem: &str) -> Result<Provider, String> {
        let certificates = Vec::from_iter(CertificateDer::pem_slice_iter(pem.as_bytes()).flatten());
        let client = Outbound::within(TIMEOUT).following_redirects();
        Ok(Provider(Arc::new(match certificates.as_slice() {
            [] if pem.trim().is_empty() => client,
            [] => return Err("DiscoveryCaPem or JWKSCACert holds no certificate".to_owned()),
            some => client.trusting(some),
        })))
    }

    pub(super) async fn discover(config: &AuthMethodConfig) -> Result<(Provider, Endpoints), String> {
        let provider = Provider::trusting(&config.discovery_ca_pem.join("\n"))?;
        let issuer = config.oidc_discovery_url.trim_end_matches('/');
        let endpoints: Endpoints =
            provider.call(&format!("{issuer}/.well-known/openid-configuration"), None, None).await?;
        if endpoints.issuer.trim_end_matches('/') != issuer {
            return Err(format!(
                "OIDCDiscoveryURL is {}, but the provider calls itself {}",
                without_url_secrets(issuer),
                without_url_secrets(&endpoints.issuer)
            ));
        }
        Ok((provider, endpoints))
    }

    /// The keys of a key set. Kinds that are not supported are skipped.
    pub(super) async fn keys(&self, url: &str) -> Result<Vec<DecodingKey>, String> {
        let set: Value = self.call(url, None, None).await?;
        let keys = set["keys"]
            .as_array()
            .ok_or_else(|| format!("{}: the answer is not a key set", without_url_secrets(url)))?;
        Ok(keys
            .iter()
            .filter_map(|key| DecodingKey::from_jwk(&Deserialize::deserialize(trimmed(key)).ok()?).ok())
            .collect())
    }

    /// Sends a GET, or a POST if there is a form, and decodes the JSON of the answer.
    pub(super) async fn call<T: DeserializeOwned>(
        &self,
        url: &str,
        authorization: Option<String>,
        form: Option<String>,
    ) -> Result<T, String> {
        let body = self.exchange(url, authorization, form).await?;
        serde_json::from_slice(&body).map_err(|error| format!("{}: {error}", without_url_secrets(url)))
    }

    /// Like [`Provider::call`], for an answer of any form.
    pub(super) async fn exchange(
        &self,
        url: &str,
        authorization: Option<String>,
        form: Option<String>,
    ) -> Result<Vec<u8>, String> {
        let failed = |error: &dyn std::fmt::Display| format!("{}: {error}", without_url_secrets(url));
        let target: Url = url.parse().map_err(|error| failed(&error))?;
        let client = Arc::clone(&self.0);
        let turn = tokio::time::timeout(TIMEOUT, CALLS.acquire())
            .await
            .map_err(|_| failed(&"too many logins are waiting"))?;
        let exchange = runtime::task::spawn_blocking(move || {
            let _turn = turn;
            let mut request = match &form {
                Some(form) => Request::post(target, "application/x-www-form-urlencoded", form),
                None => Request::get(target),
            };
            if let Some(authorization) = authorization {
                request = request.first_header("authorization", &authorization);
            }
            let response = client.send(request.header("accept", "application/json"))?;
            Ok::<_, OutboundError>((response.status(), response.bytes(ANSWER_BYTES_MAX)?))
        });
        let (status, body) =
            exchange.await.map_err(|error| failed(&error))?.map_err(|error| failed(&error))?;
        if !status.is_success() {
            let said: Value = serde_json::from_slice(&body).unwrap_or_default();
            return Err(format!(
                "{}: {status} {}",
                without_url_secrets(url),
                said["error"].as_str().unwrap_or_default()
            ));
        }
        Ok(body)
    }
}

/// Some libraries put a zero before an RSA modulus (RFC 7518, 6.3.1.1), which the verifier refuses.
pub fn trimmed(key: &Value) -> Value {
    let mut key = key.clone();
    if let Some(modulus) =
        key["n"].as_str().and_then(|text| URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok())
    {
        let digits: Vec<u8> = modulus.into_iter().skip_while(|byte| *byte == 0).collect();
        key["n"] = URL_SAFE_NO_PAD.encode(digits).into();
    }
    key
}
