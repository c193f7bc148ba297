//! Asks a cluster for its CAs and its servers. These requests carry no token.

use super::{Context, ContextError, server_name};
use crate::args::Connection;
use crate::http::{ApiClient, HttpError};
use api::machines::ClusterCa;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde::de::IgnoredAny;
use sha2::{Digest, Sha256};
use std::io::Write;
use std::path::Path;
use tempfile::NamedTempFile;

const HTTP_PORT: u16 = 4646;

/// A context that is not saved yet, with the CAs that it trusts.
pub(crate) struct Draft {
    pub(crate) context: Context,
    pub(crate) ca_pem: String,
}

impl Draft {
    pub(crate) fn new(context: Context) -> Draft {
        Draft { context, ca_pem: String::new() }
    }

    pub(crate) fn trust_file(&mut self, path: &Path) -> Result<(), ContextError> {
        self.ca_pem = transport::pem::certificates(path)?.iter().map(pem).collect();
        self.context.has_ca = true;
        Ok(())
    }

    /// Trusts the CA with this pin. The response is not verified, so the other CAs in it count for nothing.
    pub(crate) async fn trust_pin(&mut self, pin: &str) -> Result<(), ContextError> {
        let pin =
            hex::decode(pin.trim()).ok().filter(|pin| pin.len() == 32).ok_or(ContextError::InvalidPin)?;
        self.context.has_ca = true;
        let (mut connection, _file) = self.connection()?;
        connection.tls.skip_verify = true;
        let claimed = published(connection).await.map_err(|error| match error {
            HttpError::Status { code: 400 | 403 | 404 | 501, .. } => ContextError::NoCa(error),
            _ => error.into(),
        })?;
        let has_pin = |der: &CertificateDer<'_>| {
            let parsed = x509_parser::parse_x509_certificate(der);
            parsed.is_ok_and(|(_, ca)| Sha256::digest(ca.public_key().raw)[..] == pin[..])
        };
        let found = CertificateDer::pem_slice_iter(claimed.certificates.as_bytes())
            .map_while(Result::ok)
            .find(has_pin);
        self.ca_pem = pem(&found.ok_or_else(|| ContextError::OtherCa(self.context.addresses.join(",")))?);
        self.context.server_name = server_name(&claimed.region);
        Ok(())
    }

    /// Connects to a verified server, and takes over the CAs and the servers that it names.
    pub(crate) async fn learn(&mut self) -> Result<(), ContextError> {
        let (connection, _file) = self.connection()?;
        match published(connection).await {
            Ok(cluster)
                if self.context.has_ca && self.context.server_name == server_name(&cluster.region) =>
            {
                self.context.replace_servers(urls_of(&cluster));
                self.ca_pem = cluster.certificates;
                Ok(())
            }
            // A proxy has a CA of its own, and a cluster with its own certificates publishes none.
            Ok(_) | Err(HttpError::Status { code: 400 | 403 | 404 | 501, .. }) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// True if the cluster has ACLs.
    pub(crate) async fn needs_token(&self) -> Result<bool, ContextError> {
        let (connection, _file) = self.connection()?;
        let asked = ApiClient::new(connection)?.get::<IgnoredAny>("/v1/acl/tokens", &[]).await;
        Ok(matches!(asked, Err(HttpError::Status { code: 403, .. })))
    }

    /// Sends the token, if there is one, to a verified server.
    pub(crate) async fn check_token(&self) -> Result<(), ContextError> {
        let (connection, _file) = self.connection()?;
        if !connection.token.is_empty() {
            let asked = ApiClient::new(connection)?.get::<IgnoredAny>("/v1/acl/token/self", &[]).await;
            asked.map_err(ContextError::Token)?;
        }
        Ok(())
    }

    /// The connection reads its CAs from the file.
    fn connection(&self) -> Result<(Connection, NamedTempFile), ContextError> {
        if self.context.has_ca && !self.context.urls().iter().all(|url| url.starts_with("https://")) {
            return Err(ContextError::NotHttps);
        }
        let written =
            NamedTempFile::new().and_then(|mut file| file.write_all(self.ca_pem.as_bytes()).map(|()| file));
        let file = written.map_err(ContextError::file(&std::env::temp_dir()))?;
        Ok((self.context.connection(file.path()), file))
    }
}

/// The URLs of a list with commas. A bare host gets HTTPS and the usual port.
pub(crate) fn urls(list: &str) -> Result<Vec<String>, ContextError> {
    let url = |address: &str| {
        let url = match address.contains("://") {
            true => address.to_owned(),
            false => format!("https://{}", transport::with_port(address, HTTP_PORT)),
        };
        // A token in the place of the address would go to the resolver.
        let is_token = address.parse::<model::NodeId>().is_ok();
        (!is_token && url::Url::parse(&url).is_ok()).then_some(url).ok_or(ContextError::InvalidAddress)
    };
    list.split(',').map(|address| url(address.trim().trim_end_matches('/'))).collect()
}

/// The servers that a server names. `None` if none responds, or the connection does not verify that it is a server.
pub(super) async fn named_servers(connection: Connection) -> Option<Vec<String>> {
    let verified = (!connection.tls.ca_cert.is_empty()).then(|| connection.tls.server_name.clone())?;
    let cluster = published(connection).await.ok()?;
    Some(urls_of(&cluster)).filter(|urls| !urls.is_empty() && verified == server_name(&cluster.region))
}

fn urls_of(cluster: &ClusterCa) -> Vec<String> {
    cluster.servers.iter().map(|server| format!("https://{server}")).collect()
}

async fn published(connection: Connection) -> Result<ClusterCa, HttpError> {
    let client = ApiClient::new(Connection { token: String::new(), ..connection })?;
    Ok(client.get_typed("/v1/cluster/ca", &[]).await?.0)
}

fn pem(der: &CertificateDer<'_>) -> String {
    let lines: String = der.chunks(48).map(|chunk| STANDARD.encode(chunk) + "\n").collect();
    format!("-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----\n")
}
