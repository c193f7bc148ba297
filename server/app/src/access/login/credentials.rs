//! The secrets of an auth method. They are sealed as one text, and its configuration only shows which there are.

use api::acl::AuthMethodConfig;
use model::acl::AuthMethod;

use crate::Logins;

/// Shown in place of a secret. Writing it back keeps the secret.
const REDACTED: &str = "redacted";

/// Each is empty if the method has none.
#[derive(Default, PartialEq)]
pub(crate) struct Credentials {
    pub(super) client_secret: String,
    pub(super) pem_key: String,
}

impl Logins<'_> {
    /// `None` if their root key is lost.
    pub(crate) fn credentials(self, method: &AuthMethod) -> Option<Credentials> {
        if method.secret.data.is_empty() {
            return Some(Credentials::default());
        }
        let text = self.app.acls().open_secret(&method.name, &method.secret)?;
        let has_key = api::acl::AuthMethod::from(method).config?.has_pem_key();
        let (client_secret, pem_key) =
            if has_key { serde_json::from_str(&text).ok()? } else { (text, String::new()) };
        Some(Credentials { client_secret, pem_key })
    }
}

impl Credentials {
    /// Takes the secrets out of a submitted configuration. `None` if it keeps one of `old`, and those are lost.
    pub(crate) fn take(config: &mut AuthMethodConfig, old: Option<&Credentials>) -> Option<Credentials> {
        let take = |field: &mut String, old: Option<&String>| {
            let secret = if field == REDACTED { old?.clone() } else { field.clone() };
            *field = if secret.is_empty() { String::new() } else { REDACTED.to_owned() };
            Some(secret)
        };
        let client_secret = take(&mut config.oidc_client_secret, old.map(|old| &old.client_secret))?;
        let pem_key = match config
            .oidc_client_assertion
            .as_mut()
            .and_then(|assertion| assertion.private_key.as_mut())
        {
            Some(key) => take(&mut key.pem_key, old.map(|old| &old.pem_key))?,
            None => String::new(),
        };
        Some(Credentials { client_secret, pem_key })
    }

    /// The text to seal; empty if there is no secret.
    pub(crate) fn into_text(self) -> String {
        let Credentials { client_secret, pem_key } = self;
        if pem_key.is_empty() {
            client_secret
        } else {
            serde_json::json!([client_secret, pem_key]).to_string()
        }
    }
}
