//! Finds the ACME account by its stored key, and makes a new one if the CA no longer knows it.
//!
//! Only the key is stored, and each order looks the account up. So no copy outlives the variable or the CA's record.

use std::io::Read;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use instant_acme::{Account, Key, NewAccount};
use model::ingress::{ACCOUNT, Items};
use p256::pkcs8::{DecodePrivateKey, EncodePrivateKey};
use rustls::pki_types::PrivatePkcs8KeyDer;
use tokio::time::{sleep, timeout};

use super::ca::{self, Ca, OrderError, with_fresh_nonce};
use crate::Assignments;
use crate::variables::{Variable, Variables};

/// The archive of release 0.5.0 has a key for each directory and email address that was ever set.
const ARCHIVE_BYTES_MAX: u64 = 1 << 20;
/// The other nodes learn a new thumbprint about when this one does.
const THUMBPRINT_TIMEOUT: Duration = Duration::from_secs(20);
const THUMBPRINT_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct Accounts {
    variables: Variables,
    assignments: Assignments,
    /// Orders that begin together make one account.
    changing: tokio::sync::Mutex<()>,
}

impl Accounts {
    pub(super) fn new(variables: Variables, assignments: Assignments) -> Accounts {
        Accounts { variables, assignments, changing: tokio::sync::Mutex::default() }
    }

    /// The account, once every proxy can answer its challenges.
    pub(super) async fn get(&self, ca: &Ca) -> Result<Account, OrderError> {
        let stored = self.variables.get(ACCOUNT).await?;
        let account = match look_up(ca, &stored.items).await? {
            Some((account, key)) if stored.items == items(ca, &account, &key) => account,
            _ => self.change(ca).await?,
        };
        if self.assignments.borrow().thumbprint != account.key_thumbprint() {
            let mut assignments = self.assignments.clone();
            let arrival = async {
                assignments.wait_for(|now| now.thumbprint == account.key_thumbprint()).await.is_ok()
            };
            timeout(THUMBPRINT_TIMEOUT, arrival).await.map_err(|_| OrderError::Late)?;
            sleep(THUMBPRINT_PAUSE).await;
        }
        Ok(account)
    }

    async fn change(&self, ca: &Ca) -> Result<Account, OrderError> {
        let _alone = self.changing.lock().await;
        let Variable { items: before, index } = self.variables.get(ACCOUNT).await?;
        let (email, directory) = (&ca.settings().email, &ca.settings().directory);
        let contact = format!("mailto:{email}");
        let (account, key) = if let Some((account, key)) = look_up(ca, &before).await? {
            // No certificate depends on the address.
            if before.get("email").is_some_and(|stored| stored != email)
                && let Err(error) = with_fresh_nonce!(account.update_contacts(&[&contact]))
            {
                tracing::warn!(%error, "the CA keeps the earlier email address of the account");
            }
            (account, key)
        } else {
            tracing::info!(directory, "making an ACME account");
            let new = NewAccount {
                contact: &[&contact],
                terms_of_service_agreed: true,
                only_return_existing: false,
            };
            let (account, credentials) =
                with_fresh_nonce!(ca.accounts().create(&new, directory.clone(), None))?;
            (account, credentials.private_key().secret_pkcs8_der().to_vec())
        };
        let after = items(ca, &account, &key);
        if after != before {
            self.variables.put(ACCOUNT, &after, Some(index)).await?;
        }
        Ok(account)
    }
}

fn items(ca: &Ca, account: &Account, key: &[u8]) -> Items {
    Items::from([
        ("key".to_owned(), BASE64_STANDARD.encode(key)),
        ("thumbprint".to_owned(), account.key_thumbprint().to_owned()),
        ("email".to_owned(), ca.settings().email.clone()),
    ])
}

/// The account that one of the stored keys has, with that key in PKCS #8.
async fn look_up(ca: &Ca, items: &Items) -> Result<Option<(Account, Vec<u8>)>, OrderError> {
    let own = items.get("key").and_then(|text| BASE64_STANDARD.decode(text).ok());
    for bytes in
        own.into_iter().chain(items.get("tar").and_then(|text| keys_of_lego(text)).unwrap_or_default())
    {
        match with_fresh_nonce!(of_key(ca, &bytes)) {
            Ok(Some(account)) => return Ok(Some((account, bytes))),
            Ok(None) => {}
            // The second is what a deactivated account gets.
            Err(instant_acme::Error::Api(problem))
                if matches!(ca::kind(&problem), "accountDoesNotExist" | "unauthorized") => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(None)
}

/// `None` if the key is damaged.
async fn of_key(ca: &Ca, bytes: &[u8]) -> Result<Option<Account>, instant_acme::Error> {
    let der = PrivatePkcs8KeyDer::from(bytes.to_vec());
    let Ok(key) = Key::from_pkcs8_der(der.clone_key()) else { return Ok(None) };
    Ok(Some(ca.accounts().from_key((key, der.into()), ca.settings().directory.clone()).await?.0))
}

/// The keys in the folder of accounts that release 0.5.0 has stored.
fn keys_of_lego(text: &str) -> Option<Vec<Vec<u8>>> {
    let packed = BASE64_STANDARD.decode(text).ok()?;
    let mut archive =
        tar::Archive::new(flate2::read::GzDecoder::new(packed.as_slice()).take(ARCHIVE_BYTES_MAX));
    let keys = archive.entries().ok()?.map_while(Result::ok).filter_map(|entry| {
        let pem = std::io::read_to_string(entry).ok()?;
        let key =
            p256::SecretKey::from_sec1_pem(&pem).or_else(|_| p256::SecretKey::from_pkcs8_pem(&pem)).ok()?;
        Some(key.to_pkcs8_der().ok()?.as_bytes().to_vec())
    });
    Some(keys.collect())
}
