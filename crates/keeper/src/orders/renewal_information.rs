//! Asks the CA when it wants each certificate renewed (RFC 9773), and brings the renewal forward if that is earlier.
//!
//! This is how a CA announces that it revokes a certificate.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use instant_acme::{Account, Error, Key};
use model::ingress::{CERTIFICATES, Certificate, Host, Settings, path_of};
use tokio::time::{Instant, sleep};

use super::acme::identifier;
use super::ca::{Ca, OrderError};
use crate::Assignments;
use crate::variables::Variables;

/// The time between two requests.
const PACE: Duration = Duration::from_secs(2);
/// The RFC's bounds for the pause that a CA asks for, and its pause after an error.
const PAUSE_MIN: Duration = Duration::from_secs(60);
const PAUSE_MAX: Duration = Duration::from_secs(24 * 3_600);
const PAUSE_AFTER_ERROR: Duration = Duration::from_secs(6 * 3_600);
/// A CA that cannot be reached, or that has no such information, is asked for no host during this time.
const PAUSE_FOR_ALL: Duration = Duration::from_secs(600);

pub(crate) async fn follow_renewal_information(variables: &Variables, mut assignments: Assignments) {
    // By host, so that a CA which wants every new certificate renewed at once causes no orders without a pause.
    let mut pauses = BTreeMap::<String, Instant>::new();
    loop {
        sleep(PACE).await;
        let assignment = Arc::clone(&assignments.borrow());
        pauses.retain(|_, until| *until > Instant::now());
        let own = assignment.hosts.iter().filter(|host| host.orders_here && host.order.is_none());
        let mut certificates = own.filter_map(|host| Some((host, host.certificate.as_ref()?)));
        let Some((host, certificate)) =
            certificates.find(|(host, own)| !own.renewal_id.is_empty() && !pauses.contains_key(&host.name))
        else {
            continue;
        };
        let Some(reader) = reader(&assignment.settings).await else {
            pause_for_all(&mut assignments, &assignment.settings).await;
            continue;
        };
        let pause = match ask(variables, &reader, host, certificate).await {
            Ok(pause) => pause.clamp(PAUSE_MIN, PAUSE_MAX),
            Err(OrderError::Protocol(Error::Unsupported(_))) => {
                pause_for_all(&mut assignments, &assignment.settings).await;
                continue;
            }
            Err(OrderError::Variable(_)) => PAUSE_MIN,
            Err(error) => {
                tracing::debug!(host = host.name, %error, "the CA gives no renewal information");
                PAUSE_AFTER_ERROR
            }
        };
        pauses.insert(host.name.clone(), Instant::now() + pause);
    }
}

async fn pause_for_all(assignments: &mut Assignments, settings: &Settings) {
    let change = async { assignments.wait_for(|now| now.settings != *settings).await.is_ok() };
    // The pause ends either way.
    let _ = tokio::time::timeout(PAUSE_FOR_ALL, change).await;
}

/// The information is public, so any key does.
async fn reader(settings: &Settings) -> Option<Account> {
    let (_, key) = Key::generate_pkcs8().ok()?;
    Ca::new(settings).accounts().from_parts(String::new(), key, settings.directory.clone()).await.ok()
}

/// Returns the pause that the CA asks for.
async fn ask(
    variables: &Variables,
    reader: &Account,
    host: &Host,
    certificate: &Certificate,
) -> Result<Duration, OrderError> {
    let name = identifier(&certificate.renewal_id).ok_or(OrderError::Invalid)?;
    let (information, pause) = reader.renewal_info(&name).await?;
    let window = information.suggested_window;
    if let Some(renew_at) =
        earlier_time(certificate, window.start.unix_timestamp()..window.end.unix_timestamp())
    {
        let path = path_of(CERTIFICATES, &host.name);
        let mut stored = variables.get(&path).await?;
        if super::certificate(&host.name, &stored.items, "")
            .is_some_and(|own| own.serial == certificate.serial)
        {
            tracing::info!(host = host.name, renew_at, "the CA wants a certificate renewed early");
            stored.items.insert("renew_at".to_owned(), renew_at.to_string());
            variables.put(&path, &stored.items, Some(stored.index)).await?;
        }
    }
    Ok(pause)
}

/// A time in the window, if the renewal would come after it. The serial number spreads the hosts over the window.
fn earlier_time(certificate: &Certificate, window: Range<i64>) -> Option<i64> {
    if window.is_empty() || certificate.renew_at <= window.end {
        return None;
    }
    let offset = BuildHasherDefault::<DefaultHasher>::new().hash_one(&certificate.serial)
        % window.end.abs_diff(window.start);
    Some(window.start.saturating_add_unsigned(offset))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_window_before_the_renewal_moves_it() {
        let certificate = Certificate { serial: "AB".to_owned(), renew_at: 1_000, ..Certificate::default() };
        assert!((500..600).contains(&earlier_time(&certificate, 500..600).unwrap()));
        for window in [900..1_100, 2_000..3_000, 500..500] {
            assert_eq!(earlier_time(&certificate, window), None);
        }
    }
}
