//! Makes a new cluster's CA and first tokens, before any agent runs.

use std::net::IpAddr;
use std::time::Duration;

use model::machine::{ClusterCa, LIFETIMES, Machine, MachineRole, is_plain_name};
use runtime::Mint;
use serde::{Deserialize, Serialize};

use crate::{Error, Issuer, MachineDir, Token, machine_id, new_root, now};

/// The first machine of a cluster.
#[derive(Debug, Clone)]
pub struct Founder {
    pub name: String,
    pub region: String,
    pub address: IpAddr,
    pub certificate_lifetime: Duration,
}

/// What the operator needs to know about a new cluster.
pub struct Founded {
    pub ca_pin: String,
    pub ca_pem: String,
    pub management_token: String,
    /// For the second and the third server.
    pub join_tokens: Vec<Token>,
    pub backup_key: String,
}

/// What the first leader commits.
#[derive(Serialize, Deserialize)]
pub struct Founding {
    /// Its one root is not sealed yet.
    pub ca: ClusterCa,
    pub ca_secret: String,
    pub management_token: String,
    pub join_secrets: [String; 2],
    backup_key: String,
}

/// Prepares `dir` for the first server. A repeated call returns the same secrets, or `None` once the agent has founded
/// the cluster.
///
/// # Errors
/// The machine has joined a cluster, a value cannot be used, or a file cannot be written.
pub fn found(dir: &MachineDir, founder: &Founder) -> Result<Option<Founded>, Error> {
    if dir.founding()?.is_none() && dir.grant()?.is_some() {
        return if dir.is_founder() { Ok(None) } else { Err(Error::HasJoined) };
    }
    for (what, name) in [("machine's name", &founder.name), ("region", &founder.region)] {
        is_plain_name(name).then_some(()).ok_or(Error::Name(what))?;
    }
    let new = new_founding(founder.certificate_lifetime)?;
    let key = dir.key_or_new()?;
    let Founding { ca, ca_secret, management_token, join_secrets, backup_key } = dir.begin_founding(new)?;
    let machine = Machine {
        id: machine_id(key.public()),
        name: founder.name.clone(),
        role: MachineRole::Both,
        node_pool: model::node_pool::DEFAULT.to_owned(),
        address: founder.address.to_string(),
        ..Machine::default()
    };
    let issuer = Issuer { ca: &ca, region: &founder.region, servers: Vec::new(), now: now() };
    let draft = issuer.draft(&machine, std::slice::from_ref(&machine.address));
    let grant = issuer.sign(draft, key.public(), |_| Some(ca_secret.clone().into_bytes()))?;
    dir.store_backup_key(&format!("{backup_key}\n"))?;
    dir.store(&grant)?;
    let join_tokens =
        join_secrets.map(|secret| Token { role: machine.role, ca_pin: ca.origin.clone(), secret }).into();
    Ok(Some(Founded { ca_pin: ca.origin, ca_pem: grant.ca_pem, management_token, join_tokens, backup_key }))
}

fn new_founding(lifetime: Duration) -> Result<Founding, Error> {
    let lifetime = i64::try_from(lifetime.as_secs()).ok().filter(|seconds| LIFETIMES.contains(seconds));
    let mint = Mint::random();
    let ca_secret = mint.secret();
    let root = new_root(ca_secret.as_bytes(), now())?;
    Ok(Founding {
        join_secrets: std::array::from_fn(|_| Token::new(MachineRole::Both, &root.pin, &mint).secret),
        ca: ClusterCa {
            origin: root.pin.clone(),
            roots: vec![root],
            lifetime: lifetime.ok_or(Error::Lifetime)?,
            modify_index: 0,
        },
        ca_secret,
        management_token: mint.id(),
        backup_key: mint.secret(),
    })
}
