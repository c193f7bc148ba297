//! Founds, seals and rotates the cluster's CA, and signs with it.

use std::sync::Arc;
use std::time::Duration;

use api::machines::RotateCaRequest;
use authority::PublicKey;
use enrollment::{Founding, Grant, Issuer, MachineDir};
use model::acl::Sealed;
use model::machine::{CaRoot, ClusterCa, DAY, JoinToken, LIFETIMES, Machine, Trust, USUAL_TOKEN_SECONDS};
use state::MembershipChange;

use crate::requests::error::ApiError;
use crate::{App, Machines};

/// A root is replaced this long before its end, which is the longest lifetime of a certificate.
const ROOT_MARGIN: i64 = 365 * DAY;
/// Binds a sealed secret to its use.
const CONTEXT: &[u8] = b"cluster CA";
const RETRY: Duration = Duration::from_secs(1);
/// How long a rotation waits for the servers to present the new root.
const CHANGE_LIMIT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(100);

/// Founds the cluster if that is due, and replaces a root before it expires. Runs until it is dropped with its tenure.
pub(crate) async fn keep_ca(app: Arc<App>) {
    let Some(dir) = &app.options.machine_dir else { return };
    while let Err(error) = app.machines().found(dir).await {
        tracing::warn!(?error, "failed to store what `cluster init` has prepared; will retry");
        tokio::time::sleep(RETRY).await;
    }
    loop {
        tokio::time::sleep(Duration::from_hours(1)).await;
        let end = app.state().cluster_ca().and_then(|ca| ca.roots.last()).map(|root| root.valid.end);
        if end.is_some_and(|end| app.machines().now() > end - ROOT_MARGIN)
            && let Err(error) = app.machines().rotate_ca(&RotateCaRequest::default()).await
        {
            tracing::warn!(?error, "failed to replace the cluster's CA; will retry");
        }
    }
}

impl Machines<'_> {
    /// # Errors
    /// See [`Machines::ca`].
    pub fn describe_ca(self) -> Result<api::machines::ClusterCa, ApiError> {
        let ca = self.ca()?;
        Ok(api::machines::ClusterCa {
            certificate_lifetime: model::go_duration::format(ca.lifetime * 1_000_000_000),
            certificates: ca.trusted_pem(self.now()),
            expires_at: api::machines::time(ca.roots.last().map_or(0, |root| root.valid.end)),
            pin: ca.pin().to_owned(),
            region: self.app.options.raft.region.clone(),
            servers: Vec::from_iter(self.app.raft.members().into_iter().map(|member| member.http_addr))
                .into(),
        })
    }

    /// Makes a new root.
    ///
    /// # Errors
    /// This server does not lead, or the lifetime is out of range.
    pub async fn rotate_ca(self, asked: &RotateCaRequest) -> Result<(), ApiError> {
        let mut ca = Arc::unwrap_or_clone(self.ca()?);
        let lifetime = match asked.certificate_lifetime.0 {
            0 => ca.lifetime,
            ns => ns / 1_000_000_000,
        };
        if !LIFETIMES.contains(&lifetime) {
            return Err(ApiError::BadRequest(enrollment::Error::Lifetime.to_string()));
        }
        self.app.keys().fetch_missing_keys().await;
        // Without the present root's signature, no machine would believe the new one.
        ca.roots.last().and_then(|root| self.open(root)).ok_or(enrollment::Error::NoCaKey)?;
        if asked.distrust {
            // A thief who has the former root also has the root key that sealed it.
            self.app.keys().rotate_key(None).await?;
            ca.roots.iter_mut().for_each(|root| root.trust = Trust::Withdrawn);
        }
        let secret = self.app.mint.secret().into_bytes();
        let root = CaRoot { secret: self.seal(&secret).await?, ..enrollment::new_root(&secret, self.now())? };
        let pin = root.pin.clone();
        ca.hand_over([root], self.now());
        self.operate(MembershipChange::PutCa {
            ca: ClusterCa { lifetime, ..ca },
            revokes_tokens: asked.distrust,
        })
        .await?;
        tracing::info!(pin, distrust = asked.distrust, "the cluster has a new CA");
        // The operator's next command may use the new pin. A server that is late or silent must not hold up the response.
        let _ = tokio::time::timeout(CHANGE_LIMIT, self.until_servers_use(&pin)).await;
        Ok(())
    }

    /// The pin of the root that has signed the certificate which this server presents.
    pub fn own_ca_pin(self) -> String {
        self.app.own_ca_pin.lock().clone()
    }

    pub fn note_own_ca_pin(self, pin: &str) {
        pin.clone_into(&mut self.app.own_ca_pin.lock());
    }

    async fn until_servers_use(self, pin: &str) {
        for server in self.app.raft.members() {
            while crate::servers::health::ask(self.app, &server)
                .await
                .is_ok_and(|report| report.ca_pin != pin)
            {
                tokio::time::sleep(POLL).await;
            }
        }
    }

    /// Encrypts the roots' secrets with the active root key.
    pub(crate) async fn reseal(self) -> Result<(), ApiError> {
        let Some(mut ca) = self.app.state().cluster_ca().map(|ca| ClusterCa::clone(ca)) else {
            return Ok(());
        };
        for root in &mut ca.roots {
            if let Some(secret) = self.open(root) {
                root.secret = self.seal(&secret).await?;
            }
        }
        self.operate(MembershipChange::PutCa { ca, revokes_tokens: false }).await.map(drop)
    }

    /// What this server would grant a machine now, without the certificate.
    pub fn draft(self, ca: &ClusterCa, machine: &Machine, names: &[String]) -> Grant {
        self.issuer(ca).draft(machine, names)
    }

    /// Adds the certificate to a draft. It needs no other server once this one has the root keys.
    ///
    /// # Errors
    /// No server that answers has the root key that protects the CA.
    pub async fn sign(
        self,
        ca: &ClusterCa,
        draft: Grant,
        key: &PublicKey,
    ) -> Result<Grant, enrollment::Error> {
        for root in &ca.roots {
            self.app.keys().key(&root.secret.key_id).await;
        }
        self.issuer(ca).sign(draft, key, |root| self.open(root))
    }

    fn issuer<'a>(&'a self, ca: &'a ClusterCa) -> Issuer<'a> {
        Issuer {
            ca,
            region: &self.app.options.raft.region,
            servers: self.server_addresses(),
            now: self.now(),
        }
    }

    /// Each step can be repeated. The first token comes before the CA, whose absence keeps others from making one.
    async fn found(self, dir: &MachineDir) -> Result<(), ApiError> {
        let Some((founding, grant)) = dir.founding()?.zip(dir.grant()?) else { return Ok(()) };
        let Founding { mut ca, ca_secret, management_token, join_secrets, .. } = founding;
        if self.app.state().acl().bootstrap_index == 0 {
            self.app.acls().put_first_token(&management_token).await?;
        }
        if self.app.state().cluster_ca().is_none() {
            for root in &mut ca.roots {
                root.secret = self.seal(ca_secret.as_bytes()).await?;
            }
            let tokens = join_secrets.map(|secret| JoinToken {
                secret_hash: enrollment::secret_hash(&secret),
                role: grant.machine.role,
                node_pool: grant.machine.node_pool.clone(),
                expires_at: self.now() + USUAL_TOKEN_SECONDS,
                uses_max: 1,
                ..JoinToken::default()
            });
            self.operate(MembershipChange::Found { ca, founder: grant.machine, tokens: tokens.into() })
                .await?;
        }
        Ok(dir.end_founding()?)
    }

    fn open(self, root: &CaRoot) -> Option<Vec<u8>> {
        self.app.keystore.get(&root.secret.key_id)?.open(&root.secret.data, CONTEXT)
    }

    async fn seal(self, secret: &[u8]) -> Result<Sealed, ApiError> {
        self.app.keys().seal(secret, CONTEXT).await
    }
}
