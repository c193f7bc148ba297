//! One order at the CA, from its creation to its certificate.

use std::time::Duration;

use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeType, Error, Identifier, NewOrder, Order,
    OrderStatus, RetryPolicy,
};
use model::ingress::Host;
use transport::certificate::Leaf;

use super::ca::{self, OrderError, with_fresh_nonce};

const POLLING: RetryPolicy =
    RetryPolicy::new().initial_delay(Duration::from_millis(500)).backoff(1.3).timeout(super::ORDER_TIMEOUT);

pub(super) struct Issued {
    pub(super) leaf: Leaf,
    pub(super) chain_pem: String,
    pub(super) key_pem: String,
}

pub(super) async fn order(account: &Account, host: &Host) -> Result<Issued, OrderError> {
    let mut order = create(account, host).await?;
    if !with_fresh_nonce!(ask_for_validation(&mut order))? {
        return Err(OrderError::NoChallenge);
    }
    match with_fresh_nonce!(order.poll_ready(&POLLING)) {
        Ok(OrderStatus::Ready) => {}
        Ok(_) => return Err(failed_challenge(&mut order).await.unwrap_or(OrderError::Invalid)),
        Err(error @ Error::Api(_)) => return Err(failed_challenge(&mut order).await.unwrap_or(error.into())),
        Err(error) => return Err(error.into()),
    }
    let key_pem = with_fresh_nonce!(order.finalize())?;
    let chain_pem = with_fresh_nonce!(order.poll_certificate(&POLLING))?;
    let leaf = Leaf::of_site(&host.name, &chain_pem, &key_pem)?;
    // It would be due at once, and so be ordered without end.
    if leaf.not_before + (leaf.not_after - leaf.not_before) * 2 / 3 <= crate::now() {
        return Err(OrderError::Expired);
    }
    Ok(Issued { leaf, chain_pem, key_pem })
}

/// False if the CA offers no challenge that a proxy can answer.
async fn ask_for_validation(order: &mut Order) -> Result<bool, Error> {
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization?;
        // The CA may remember an earlier validation.
        if authorization.status == AuthorizationStatus::Pending {
            let Some(mut challenge) = authorization.challenge(ChallengeType::Http01) else {
                return Ok(false);
            };
            challenge.set_ready().await?;
        }
    }
    Ok(true)
}

/// The name of a certificate in the CA's renewal information.
pub(super) fn identifier(renewal_id: &str) -> Option<CertificateIdentifier<'_>> {
    let (issuer, serial) = renewal_id.split_once('.')?;
    Some(CertificateIdentifier { authority_key_identifier: issuer.into(), serial: serial.into() })
}

/// An order that names the certificate which it replaces is free of rate limits. A CA may refuse that name, as after a
/// change of the account.
async fn create(account: &Account, host: &Host) -> Result<Order, OrderError> {
    let names = [Identifier::Dns(host.name.clone())];
    if let Some(earlier) =
        host.certificate.as_ref().and_then(|certificate| identifier(&certificate.renewal_id))
    {
        let replacing = NewOrder::new(&names).replaces(earlier);
        match with_fresh_nonce!(account.new_order(&replacing)) {
            Err(Error::Api(problem)) if ca::kind(&problem) == "rateLimited" => {
                return Err(Error::Api(problem).into());
            }
            Err(_) => {}
            Ok(order) => return Ok(order),
        }
    }
    Ok(with_fresh_nonce!(account.new_order(&NewOrder::new(&names)))?)
}

/// Only the challenge says why the CA could not reach the host.
async fn failed_challenge(order: &mut Order) -> Option<OrderError> {
    let mut authorizations = order.authorizations();
    let mut authorization = authorizations.next().await?.ok()?;
    let problem = authorization
        .refresh()
        .await
        .ok()?
        .challenges
        .iter()
        .find_map(|challenge| challenge.error.clone())?;
    Some(OrderError::Refused(Box::new(problem)))
}
