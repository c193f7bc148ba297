//! Connects to both clusters, and refuses a pair with which the command would do harm.

use api::keyring::Jwks;
use model::ErrorCode;
use serde::de::IgnoredAny;

use super::Error;
use super::cluster::Cluster;
use commands::args::{Connection, General};
use commands::http::ApiClient;

/// Stands in the place of `NOMAD_` in the variables of the source.
pub(crate) const SOURCE_PREFIX: &str = "DROVER_FROM_";

pub(crate) struct Clusters {
    pub(super) nomad: Cluster,
    pub(super) drover: Cluster,
}

/// Which of the clusters have access control.
#[derive(Clone, Copy)]
pub(super) struct Acls {
    pub(super) nomad: bool,
    pub(super) drover: bool,
}

impl Clusters {
    /// `from` overrides the source's address in the environment.
    ///
    /// # Errors
    /// When an address is missing or silent, the target is no Drover, or both addresses lead to one cluster.
    pub(crate) async fn connect(
        from: Option<String>,
        target: Connection,
        environment: impl Fn(&str) -> Option<String>,
    ) -> Result<Clusters, Error> {
        let nomad = nomad(from, environment)?;
        let drover = cluster("Drover", target)?;
        if drover.find::<IgnoredAny>("/v1/openapi.json", &[]).await?.is_none() {
            let address = &drover.client.connection().address;
            return Err(Error::Unfit(format!(
                "{address} is not a Drover; NOMAD_ADDR or -address names Drover, and -from names Nomad"
            )));
        }
        let (theirs, ours) = (key_ids(&nomad).await?, key_ids(&drover).await?);
        if theirs.iter().any(|id| ours.contains(id)) {
            return Err(Error::Unfit("-from and NOMAD_ADDR lead to the same cluster".to_owned()));
        }
        Ok(Clusters { nomad, drover })
    }

    /// Checks that both tokens are management tokens. A list leaves out in silence what another token may not see.
    pub(super) async fn acls(&self) -> Result<Acls, Error> {
        Ok(Acls {
            nomad: has_acls(&self.nomad, &format!("{SOURCE_PREFIX}TOKEN")).await?,
            drover: has_acls(&self.drover, "NOMAD_TOKEN").await?,
        })
    }
}

/// A client of the source. `from` overrides its address in the environment.
pub(super) fn nomad(
    from: Option<String>,
    environment: impl Fn(&str) -> Option<String>,
) -> Result<Cluster, Error> {
    cluster("Nomad", source(from, environment)?)
}

/// The source's settings. None of them comes from a `NOMAD_` variable, so Drover's token never goes to Nomad.
fn source(from: Option<String>, environment: impl Fn(&str) -> Option<String>) -> Result<Connection, Error> {
    let own = |name: &str| environment(&name.replacen("NOMAD_", SOURCE_PREFIX, 1));
    let address = from.into_iter().chain(own("NOMAD_ADDR")).find(|address| !address.is_empty());
    if address.is_none() {
        return Err(Error::Unfit(format!("name Nomad's address with -from or {SOURCE_PREFIX}ADDR")));
    }
    Ok(General { address, ..General::default() }.connection(own))
}

pub(super) fn cluster(name: &'static str, connection: Connection) -> Result<Cluster, Error> {
    // Every request names its own namespace.
    let client = ApiClient::new(Connection { namespace: String::new(), ..connection });
    Ok(Cluster { name, client: client.map_err(|error| Error::Unfit(format!("{name}: {error}")))? })
}

/// The ids of a cluster's signing keys, which no other cluster has. Nomad before 1.7 shows none.
async fn key_ids(cluster: &Cluster) -> Result<Vec<String>, Error> {
    let set: Jwks = cluster.find("/.well-known/jwks.json", &[]).await?.unwrap_or_default();
    Ok(set.keys.into_iter().map(|key| key.key_id).collect())
}

pub(super) async fn has_acls(cluster: &Cluster, variable: &str) -> Result<bool, Error> {
    // Only a management token may list tokens. The prefix keeps the answer short.
    match cluster.get::<IgnoredAny>("/v1/acl/tokens", &[("prefix", "00000000")]).await {
        Ok(_) => Ok(true),
        Err(error) if error.has_code(ErrorCode::AclsDisabled) => Ok(false),
        Err(error) if error.status() == Some(403) => {
            Err(Error::Unfit(format!("{variable} must hold a management token of {}", cluster.name)))
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_source_takes_only_variables_with_its_prefix() {
        let names = ["TOKEN", "REGION", "CACERT", "CAPATH", "CLIENT_CERT", "CLIENT_KEY", "TLS_SERVER_NAME"];
        let from = || Some("https://old:4646".to_owned());
        let own = super::source(from(), |name| name.strip_prefix("DROVER_FROM_").map(str::to_owned)).unwrap();
        let tls = own.tls;
        let found = [
            own.token,
            own.region,
            tls.ca_cert,
            tls.ca_path,
            tls.client_cert,
            tls.client_key,
            tls.server_name,
        ];
        assert_eq!((own.address.as_str(), found), ("https://old:4646", names.map(str::to_owned)));

        let of_drover = |name: &str| name.starts_with("NOMAD_").then(|| "true".to_owned());
        let own = super::source(from(), of_drover).unwrap();
        assert_eq!((own.token.as_str(), own.http_auth.as_str(), own.tls), ("", "", Default::default()));
        assert!(super::source(None, of_drover).is_err());
    }
}
