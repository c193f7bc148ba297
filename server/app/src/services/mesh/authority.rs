//! Makes, opens and rotates the authority of the mesh.

use std::sync::Arc;

use authority::{Key, Signer};
use model::acl::Sealed;
use model::mesh::{Authority, Root};
use state::Operation;

use super::leaves::{DAY, LEAF_SECONDS};
use crate::Mesh;
use crate::requests::error::ApiError;
use crate::requests::message::Request;

const ROOT_SECONDS: i64 = 3_650 * DAY;
/// A root is replaced this long before its end.
const ROOT_MARGIN: i64 = 365 * DAY;
const FORMER_MAX: usize = 16;
/// Binds the sealed secret to its use.
const CONTEXT: &[u8] = b"mesh authority";

impl Mesh<'_> {
    /// The authority with its secret. The leader makes a new one if there is none that it can use, as after a restore
    /// without the root keys.
    pub(super) async fn authority(self) -> Result<(Arc<Authority>, Vec<u8>), ApiError> {
        let usable = async || {
            self.opened().await.filter(|(found, _)| self.now() < found.active.trusted.end - ROOT_MARGIN)
        };
        if let Some(found) = usable().await {
            return Ok(found);
        }
        if self.app.leads() {
            let _alone = self.app.changing_mesh.lock().await;
            if usable().await.is_none() {
                self.rotate(false).await?;
            }
        } else {
            let target = format!("/v1/consul/v1/{}", model::mesh::ROOTS);
            self.app
                .requests()
                .forward_to_leader(&Request::new(
                    http::Method::GET,
                    &target,
                    Default::default(),
                    Default::default(),
                    0,
                ))
                .await?;
            self.app.catch_up().await?;
        }
        usable()
            .await
            .ok_or_else(|| ApiError::Internal("this server lacks the key of the mesh's CA".to_owned()))
    }

    /// Makes a new root, and returns its id. With `distrusts` the former ones end at once.
    ///
    /// # Errors
    /// This server does not lead, or there are too many former roots.
    pub async fn rotate(self, distrusts: bool) -> Result<String, ApiError> {
        let (old, now, mut secret) = (self.app.state().mesh_authority().cloned(), self.now(), [0; 32]);
        self.app.mint.fill(&mut secret);
        let trust_domain = old
            .as_ref()
            .map_or_else(|| format!("{}.consul", self.app.mint.id()), |old| old.trust_domain.clone());
        let signer =
            |secret: &[u8]| Signer { key: Key::from_secret(secret), trust_domain: trust_domain.clone() };
        let (new, trusted) = (signer(&secret), now - DAY..now + ROOT_SECONDS);
        let signed_by = |by: &Signer| by.root(new.key.public(), trusted.clone()).map(|root| root.pem);
        let mut former = Vec::new();
        if let Some(old) = old.as_ref().filter(|_| !distrusts) {
            former.extend(old.former.iter().filter(|root| root.trusted.end > now).cloned());
            former.push(Root { trusted: old.active.trusted.start..now + LEAF_SECONDS, ..old.active.clone() });
        }
        if former.len() > FORMER_MAX {
            return Err(ApiError::BadRequest(format!(
                "the authority can be rotated {FORMER_MAX} times in three days"
            )));
        }
        let predecessor = self.opened().await.filter(|_| !distrusts);
        let authority = Box::new(Authority {
            plain_until: None,
            active: Root { id: new.key.public().id(), pem: signed_by(&new)?, trusted: trusted.clone() },
            cross_signed: predecessor
                .map(|(_, secret)| signed_by(&signer(&secret)))
                .transpose()?
                .unwrap_or_default(),
            secret: self.seal(&secret).await?,
            trust_domain: trust_domain.clone(),
            former,
            modify_index: old.map_or(0, |old| old.modify_index),
        });
        self.app.operate(Operation::PutAuthority { authority }).await?;
        tracing::info!(root = new.key.public().id(), "the service mesh has a new root");
        Ok(new.key.public().id())
    }

    /// Encrypts the secret with the active root key.
    pub(crate) async fn reseal(self) -> Result<(), ApiError> {
        let Some((old, secret)) = self.opened().await else { return Ok(()) };
        let authority = Box::new(Authority { secret: self.seal(&secret).await?, ..Authority::clone(&old) });
        self.app.operate(Operation::PutAuthority { authority }).await.map(drop)
    }

    async fn opened(self) -> Option<(Arc<Authority>, Vec<u8>)> {
        let found = self.app.state().mesh_authority()?.clone();
        let secret = self.app.keys().key(&found.secret.key_id).await?.open(&found.secret.data, CONTEXT)?;
        Some((found, secret))
    }

    async fn seal(self, secret: &[u8]) -> Result<Sealed, ApiError> {
        self.app.keys().seal(secret, CONTEXT).await
    }

    /// Seconds since 1970.
    pub(super) fn now(self) -> i64 {
        self.app.clock.now_ns() / 1_000_000_000
    }
}

impl From<authority::Error> for ApiError {
    fn from(error: authority::Error) -> Self {
        ApiError::BadRequest(error.to_string())
    }
}
