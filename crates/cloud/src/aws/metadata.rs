//! Asks a machine's metadata service for its region and its role's keys, in AWS's second version of that protocol.

use serde::Deserialize;
use transport::outbound::Body;

use super::Keys;
use crate::http::Call;
use crate::{CloudError, variable};

const ADDRESS: &str = "http://169.254.169.254";
const ROLES: &str = "latest/meta-data/iam/security-credentials/";

/// The metadata service at an address.
pub struct Metadata(pub String);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct RoleKeys {
    access_key_id: String,
    secret_access_key: String,
    token: String,
}

#[derive(Deserialize)]
struct Identity {
    region: String,
}

impl Metadata {
    /// The service that AWS's own tools would ask, unless their variable turns it off.
    pub(crate) fn of_machine() -> Option<Metadata> {
        let is_off =
            variable("AWS_EC2_METADATA_DISABLED").is_some_and(|set| set.eq_ignore_ascii_case("true"));
        let address = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT").unwrap_or_else(|| ADDRESS.to_owned());
        (!is_off).then_some(Metadata(address))
    }

    /// The region that is `given`, or else the environment's, or else the machine's.
    pub fn region_unless(given: &str) -> Result<String, CloudError> {
        if let Some(region) = super::named_region(given)? {
            return Ok(region);
        }
        let off = || CloudError::Setting("region is not set, and AWS_EC2_METADATA_DISABLED is".to_owned());
        let service = Metadata::of_machine().ok_or_else(off)?;
        let ask = || {
            let text = service.get(&service.session()?, "latest/dynamic/instance-identity/document")?;
            serde_json::from_str::<Identity>(&text)
                .map_err(|_| CloudError::Unreadable("a machine's identity"))
        };
        let attempt = format!("get the machine's region from {}", service.0);
        Ok(ask().map_err(|error| error.during(attempt))?.region)
    }

    /// Returns nothing if the machine has no role, or if the service is another cloud's.
    pub(super) fn role_keys(&self) -> Result<Option<Keys>, CloudError> {
        let ask = || {
            let session = self.session()?;
            let roles = self.get(&session, ROLES)?;
            let text = self.get(&session, &format!("{ROLES}{}", roles.lines().next().unwrap_or_default()))?;
            // The decoder's message could quote a key.
            serde_json::from_str::<RoleKeys>(&text).map_err(|_| CloudError::Unreadable("a role's keys"))
        };
        match ask() {
            Ok(RoleKeys { access_key_id: id, secret_access_key: secret, token: session_token }) => {
                Ok(Some(Keys { id, secret, session_token }))
            }
            Err(error) if error.is_refusal() => Ok(None),
            Err(error) => Err(error.during(format!("get the keys of the machine's role from {}", self.0))),
        }
    }

    pub(crate) fn session(&self) -> Result<String, CloudError> {
        let call = Call::to_metadata("PUT", &self.0, "latest/api/token")?;
        call.with("x-aws-ec2-metadata-token-ttl-seconds", "60").send(Body::Text(""))
    }

    pub(crate) fn get(&self, session: &str, path: &str) -> Result<String, CloudError> {
        Call::to_metadata("GET", &self.0, path)?
            .with("x-aws-ec2-metadata-token", session.trim())
            .send(Body::None)
    }
}
