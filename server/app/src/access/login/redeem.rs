//! Exchanges the code of an OIDC login for the provider's tokens.

use api::acl::CompleteAuthRequest;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use url::form_urlencoded::{Serializer, byte_serialize};

use super::Method;
use super::provider::{Endpoints, Provider};
use crate::Logins;
use crate::requests::error::ApiError;

impl Logins<'_> {
    /// A provider may want the client's secret in the header or in the form. It registers the way for each client, and
    /// its discovery document lists the ways of all clients. So the second way is tried if the first one fails.
    pub(super) async fn redeem(
        self,
        method: &Method,
        provider: &Provider,
        endpoints: &Endpoints,
        asked: &CompleteAuthRequest,
        verifier: &str,
    ) -> Result<Value, ApiError> {
        let Method { stored, config } = method;
        let credentials = self.credentials(stored).ok_or_else(|| {
            method.unavailable("the root key of OIDCClientSecret or PemKey is lost; write the secret again")
        })?;
        let assertion = self.assertion(config, &credentials).await;
        let assertion = assertion.map_err(|error| method.unavailable(&error.to_string()))?;
        // A client may use only one way to identify itself (RFC 6749, 2.3).
        let secret =
            Some(credentials.client_secret).filter(|secret| !secret.is_empty() && assertion.is_none());
        let form = |with_client: bool| {
            let mut form = Serializer::new(String::new());
            form.append_pair("grant_type", "authorization_code");
            form.extend_pairs([("code", &asked.code), ("redirect_uri", &asked.redirect_uri)]);
            form.extend_pairs(config.oidc_enable_pkce.then_some(("code_verifier", verifier)));
            if with_client {
                form.append_pair("client_id", &config.oidc_client_id);
                form.extend_pairs(secret.as_ref().map(|secret| ("client_secret", secret)));
            }
            if let Some(assertion) = &assertion {
                form.append_pair(
                    "client_assertion_type",
                    "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
                );
                form.append_pair("client_assertion", assertion);
            }
            form.finish()
        };
        let mut ways = vec![(None, form(true))];
        if let Some(secret) = &secret {
            let pair = [&config.oidc_client_id, secret]
                .map(|part| String::from_iter(byte_serialize(part.as_bytes())));
            let offered = &endpoints.token_endpoint_auth_methods_supported;
            let is_first = offered.is_empty() || offered.iter().any(|way| way == "client_secret_basic");
            let header = format!("Basic {}", STANDARD.encode(pair.join(":")));
            ways.insert(usize::from(!is_first), (Some(header), form(false)));
        }
        let mut reasons = Vec::new();
        for (authorization, form) in ways {
            match provider.call(&endpoints.token_endpoint, authorization, Some(form)).await {
                Ok(tokens) => return Ok(tokens),
                Err(reason) => reasons.push(reason),
            }
        }
        reasons.dedup();
        Err(method.unavailable(&reasons.join("; ")))
    }
}
