//! Talks to an identity provider. Every address comes from an auth method or from the provider's own document.

use std::time::Duration;

use api::acl::AuthMethodConfig;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::DecodingKey;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Semaphore;
use ureq::tls::{PemItem, RootCerts, TlsConfig};

const TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: u64 = 1 << 20;
/// Logins need no token, so they must not be able to occupy every blocking thread.
static CALLS: Semaphore = Semaphore::const_new(16);

pub(super) struct Provider(TlsConfig);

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
        let certificates: Vec<_> = ureq::tls::parse_pem(pem.as_bytes())
            .filter_map(|item| if let Ok(PemItem::Certificate(one)) = item { Some(one) } else { None })
            .collect();
        let roots = match certificates.as_slice() {
            [] if pem.trim().is_empty() => RootCerts::PlatformVerifier,
            [] => return Err("DiscoveryCaPem or JWKSCACert holds no certificate".to_owned()),
            some => RootCerts::new_with_certs(some),
        };
        #[expect(deprecated, reason = "the other provider needs cmake and minutes to build")]
        let tls = TlsConfig::builder()
            .root_certs(roots)
            .unversioned_rustls_crypto_provider(rustls::crypto::ring::default_provider().into());
        Ok(Provider(tls.build()))
    }

    pub(super) async fn discover(config: &AuthMethodConfig) -> Result<(Provider, Endpoints), String> {
        let provider = Provider::trusting(&config.discovery_ca_pem.join("\n"))?;
        let issuer = config.oidc_discovery_url.trim_end_matches('/');
        let endpoints: Endpoints =
            provider.call(&format!("{issuer}/.well-known/openid-configuration"), None, None).await?;
        if endpoints.issuer.trim_end_matches('/') != issuer {
            return Err(format!(
                "OIDCDiscoveryURL is {issuer}, but the provider calls itself {}",
                endpoints.issuer
            ));
        }
        Ok((provider, endpoints))
    }

    /// The keys of a key set. Kinds that are not supported are skipped.
    pub(super) async fn keys(&self, url: &str) -> Result<Vec<DecodingKey>, String> {
        let set: Value = self.call(url, None, None).await?;
        let keys = set["keys"].as_array().ok_or_else(|| format!("{url}: the answer is not a key set"))?;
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
        serde_json::from_slice(&body).map_err(|error| format!("{url}: {error}"))
    }

    /// Like [`Provider::call`], for an answer of any form.
    pub(super) async fn exchange(
        &self,
        url: &str,
        authorization: Option<String>,
        form: Option<String>,
    ) -> Result<Vec<u8>, String> {
        let failed = |error: &dyn std::fmt::Display| format!("{url}: {error}");
        let mut request = http::Request::builder().uri(url).header("accept", "application/json");
        if let Some(authorization) = authorization {
            request = request.header("authorization", authorization);
        }
        let proxy = transport::proxy_for(&url.parse().map_err(|error| failed(&error))?);
        // The error leaves the value out, because it may hold a password.
        let proxy = proxy.map(|address| ureq::Proxy::new(&address)).transpose();
        let proxy = proxy.map_err(|_| failed(&"the proxy in the agent's environment is not a URL"))?;
        let config = ureq::Agent::config_builder().tls_config(self.0.clone()).timeout_global(Some(TIMEOUT));
        let agent = ureq::Agent::from(config.proxy(proxy).http_status_as_error(false).build());
        let turn = tokio::time::timeout(TIMEOUT, CALLS.acquire())
            .await
            .map_err(|_| failed(&"too many logins are waiting"))?;
        let exchange = runtime::task::spawn_blocking(move || {
            let _turn = turn;
            let mut answer = match form {
                Some(form) => agent.run(
                    request
                        .method("POST")
                        .header("content-type", "application/x-www-form-urlencoded")
                        .body(form)?,
                )?,
                None => agent.run(request.body(())?)?,
            };
            Ok::<_, ureq::Error>((
                answer.status(),
                answer.body_mut().with_config().limit(ANSWER_BYTES_MAX).read_to_vec()?,
            ))
        });
        let (status, body) =
            exchange.await.map_err(|error| failed(&error))?.map_err(|error| failed(&error))?;
        if !status.is_success() {
            let said: Value = serde_json::from_slice(&body).unwrap_or_default();
            return Err(format!("{url}: {status} {}", said["error"].as_str().unwrap_or_default()));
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
