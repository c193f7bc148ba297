//! Asks a server for a grant, to join or to renew.

use std::io;
use std::net::IpAddr;
use std::time::Duration;

use authority::Key;
use authority::cluster::Presented;
use model::NodeId;
use model::machine::is_plain_name;
use runtime::Backoff;
use tokio::time::{Instant, sleep, timeout};
use transport::enrollment::{Connection, dial};

use crate::wire::{self, Granted, Join, Request, Response};
use crate::{Error, Grant, MachineDir, Token, now};

const CONNECT_LIMIT: Duration = Duration::from_secs(5);
const RESPONSE_LIMIT: Duration = Duration::from_secs(20);
/// How long a join waits for servers that are busy or elect a leader.
const JOIN_PATIENCE: Duration = Duration::from_secs(30);

/// A machine that wants to join.
#[derive(Debug, Clone)]
pub struct Applicant {
    pub name: String,
    pub address: IpAddr,
    pub has_server_data: bool,
    /// It joins with its present key, although a restore has lost that, or the cluster has a CA that it does not trust.
    pub keeps_key: bool,
}

#[derive(Debug)]
pub struct Joined {
    pub grant: Grant,
    pub was_member: bool,
    /// Other members with this machine's name.
    pub namesakes: Vec<NodeId>,
}

/// Joins the cluster of the server at `address` (`host:port`), and stores what it grants. A member uses up no token, so
/// the call can be repeated after any failure.
///
/// # Errors
/// The message names the cause. Nothing but the machine's key has been stored.
pub async fn join(
    dir: &MachineDir,
    address: &str,
    token: &Token,
    applicant: &Applicant,
) -> Result<Joined, Error> {
    is_plain_name(&applicant.name).then_some(()).ok_or(Error::Name("machine's name"))?;
    let (key, held) = (dir.key_or_new()?, dir.grant()?);
    let deadline = Instant::now() + JOIN_PATIENCE;
    let mut backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(4));
    let Granted { grant, was_member, namesakes, backup_key } = loop {
        match apply(&key, held.as_ref(), address, token, applicant).await {
            Err(Error::Unavailable(_)) if Instant::now() < deadline => sleep(backoff.next_delay()).await,
            Err(Error::NoMember) => return Err(Error::FormerMember),
            ended => break ended?,
        }
    };
    if grant.machine.role != token.role {
        return Err(Error::OtherRole(grant.machine.role));
    }
    // A member keeps its files: its agent may have added names, and the operator may have replaced the backup key.
    let kept = held.filter(|held| was_member && held.machine == grant.machine && held.ca_pem == grant.ca_pem);
    if let Some(key) = backup_key.filter(|_| !was_member || !dir.backup_key_file().exists()) {
        dir.store_backup_key(&key)?;
    }
    if !kept.is_some_and(|kept| kept.shares_a_server_with(&grant)) {
        dir.store(&grant)?;
    }
    Ok(Joined { grant, was_member, namesakes })
}

/// Asks the server at `address` for a new grant, from the address `source` if that can reach it.
///
/// # Errors
/// The message names the cause.
pub async fn renew(
    key: &Key,
    held: &Grant,
    address: &str,
    source: IpAddr,
    request: &Request,
) -> Result<Grant, Error> {
    let connection = connect(key, Some(held), address, source).await?;
    if !connection.is_server_of(&held.ca_pem) {
        return Err(Error::UnknownCa { address: address.to_owned() });
    }
    let grant = exchange(connection, address, request).await?.grant;
    if grant.is_due(now()) {
        return Err(Error::Clock { own: now(), server: grant.issued_at });
    }
    Ok(grant)
}

async fn apply(
    key: &Key,
    held: Option<&Grant>,
    address: &str,
    token: &Token,
    applicant: &Applicant,
) -> Result<Granted, Error> {
    let connection = connect(key, held, address, applicant.address).await?;
    let is_pinned = |der: &[u8]| Presented::read(der).is_some_and(|root| root.key.pin() == token.ca_pin);
    if !connection.is_server_below(is_pinned) {
        return Err(Error::OtherCluster { address: address.to_owned() });
    }
    if held.is_some_and(|held| !connection.is_server_of(&held.ca_pem)) && !applicant.keeps_key {
        return Err(Error::MemberElsewhere);
    }
    // The servers refuse a key that they have removed. Only the operator knows why they lack any other former member.
    let is_new = (held.is_none() || applicant.keeps_key) && !applicant.has_server_data;
    let secret = is_new.then(|| token.secret.clone());
    let join = Some(Join { secret, name: applicant.name.clone(), now: now() });
    exchange(
        connection,
        address,
        &Request { join, names: vec![applicant.address.to_string()], ..Request::default() },
    )
    .await
}

async fn connect(
    key: &Key,
    held: Option<&Grant>,
    address: &str,
    source: IpAddr,
) -> Result<Connection, Error> {
    let chain_pem = match held {
        Some(held) => held.chain_pem.clone(),
        // TLS proves a key only together with a certificate.
        None => authority::cluster::root(key, key.public(), 0..1)?,
    };
    let tcp = within(CONNECT_LIMIT, dial(source, address)).await;
    let tcp = tcp.map_err(|source| Error::Unreachable { address: address.to_owned(), source })?;
    within(CONNECT_LIMIT, Connection::open(tcp, &chain_pem, &key.to_pem())).await.map_err(|source| {
        let address = address.to_owned();
        if source.kind() == io::ErrorKind::TimedOut {
            Error::Interrupted { address, source }
        } else {
            Error::WrongPort { address, source }
        }
    })
}

async fn exchange(connection: Connection, address: &str, request: &Request) -> Result<Granted, Error> {
    let mut stream = connection.into_stream();
    let exchanged = async {
        wire::send(&mut stream, request).await?;
        wire::receive::<Response>(&mut stream, wire::RESPONSE_BYTES_MAX).await
    };
    let response = within(RESPONSE_LIMIT, exchanged).await;
    Ok(response.map_err(|source| Error::Interrupted { address: address.to_owned(), source })??)
}

async fn within<T>(limit: Duration, step: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(limit, step).await?
}
