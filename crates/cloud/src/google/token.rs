//! Gets a token of a service account: from a file with its key, or else from the machine's metadata service.

use std::time::{Duration, Instant};

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::json;
use transport::outbound::Body;

use super::key_file::{AccountKey, InvalidKey};
use crate::http::{Call, FORM, form};
use crate::{CloudError, endpoint, variable};

const TIMEOUT: Duration = Duration::from_secs(30);
const TOKEN_URL: &str = "https://oauth2.googleapis.com/token";
/// How long Google may take the signed request for a token.
const ASSERTION_SECONDS: i64 = 600;

/// What a token from a key may do. The machine's own has the scopes that the machine was given.
#[derive(Clone, Copy)]
pub enum Scope {
    ReadInstances,
    ReadObjects,
}

/// Tries `key_file`, the file in `GOOGLE_APPLICATION_CREDENTIALS` and the `metadata` service, whichever is named first.
/// Returns nothing if none is, if the machine has no account, or if the service is another cloud's.
pub fn token(
    key_file: Option<&str>,
    metadata: Option<&str>,
    scope: Scope,
) -> Result<Option<String>, CloudError> {
    if let Some(path) = key_file.map(str::to_owned).or_else(|| variable("GOOGLE_APPLICATION_CREDENTIALS")) {
        let token = from_key(&path, scope).map_err(|error| error.during(format!("get a token with {path}")));
        return token.map(Some);
    }
    let Some(address) = metadata else { return Ok(None) };
    match ask_metadata(address, "instance/service-accounts/default/token").and_then(|text| token_in(&text)) {
        Ok(token) => Ok(Some(token)),
        Err(error) if error.is_refusal() => Ok(None),
        Err(error) => Err(error.during(format!("get the token of the machine's account from {address}"))),
    }
}

/// The metadata service that Google's own tools would ask.
pub(crate) fn metadata_of_machine() -> String {
    format!("http://{}", variable("GCE_METADATA_HOST").as_deref().unwrap_or("169.254.169.254"))
}

pub(crate) fn ask_metadata(address: &str, path: &str) -> Result<String, CloudError> {
    let call = Call::to_metadata("GET", address, &format!("computeMetadata/v1/{path}"))?;
    call.with("metadata-flavor", "Google").send(Body::None)
}

fn from_key(path: &str, scope: Scope) -> Result<String, CloudError> {
    let key = AccountKey::read(path)?;
    let address = key.token_uri.as_deref().unwrap_or(TOKEN_URL);
    let scope = match scope {
        Scope::ReadInstances => "https://www.googleapis.com/auth/compute.readonly",
        Scope::ReadObjects => "https://www.googleapis.com/auth/devstorage.read_only",
    };
    let now = jiff::Timestamp::now().as_second();
    let claims = json!({
        "iss": key.client_email, "scope": scope, "aud": address, "iat": now, "exp": now + ASSERTION_SECONDS,
    });
    let header = Header { kid: key.private_key_id.clone(), ..Header::new(Algorithm::RS256) };
    let assertion = EncodingKey::from_rsa_pem(key.private_key.as_bytes())
        .and_then(|private| jsonwebtoken::encode(&header, &claims, &private))
        .map_err(|_| InvalidKey::PrivateKey)?;
    let body =
        form(&[("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("assertion", &assertion)]);
    let url = endpoint(address).map_err(InvalidKey::TokenUri)?;
    let call = Call::new("POST", url, Instant::now() + TIMEOUT);
    token_in(&call.with("content-type", FORM).send(Body::Text(&body))?)
}

fn token_in(answer: &str) -> Result<String, CloudError> {
    let answer = super::object(answer, "a token")?;
    answer["access_token"].as_str().map(str::to_owned).ok_or(CloudError::Unreadable("a token"))
}
