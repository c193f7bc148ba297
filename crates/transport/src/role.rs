//! The role of a peer, from the names in its certificate.

use std::net::IpAddr;
use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use x509_parser::extensions::GeneralName;

/// What a peer has proved to be. A later role is trusted more.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// It has proved only its key, and may do nothing but join or renew.
    Applicant,
    /// The certificate names no agent of this region. That of the command line is one.
    Other,
    /// `server.<region>.nomad` of another region.
    ForeignServer,
    /// `client.<region>.nomad`.
    Client,
    /// `server.<region>.nomad`.
    Server,
    /// The configuration asks for no proof, so the peer may act in any role.
    Unchecked,
}

/// The other end of a connection.
#[derive(Debug, Clone)]
pub struct Peer {
    pub ip: IpAddr,
    pub role: Role,
    /// In DER. It is kept only on the RPC port of a cluster that issues its own certificates.
    pub certificate: Option<Arc<[u8]>>,
}

impl Role {
    /// The role of a verified certificate. As in Nomad, the common name counts and a wildcard does not.
    pub(crate) fn of(certificate: &CertificateDer<'_>, region: &str) -> Role {
        let Ok((_, parsed)) = x509_parser::parse_x509_certificate(certificate) else { return Role::Other };
        let mut names: Vec<&str> =
            parsed.subject().iter_common_name().filter_map(|name| name.as_str().ok()).collect();
        if let Ok(Some(alternatives)) = parsed.subject_alternative_name() {
            names.extend(alternatives.value.general_names.iter().filter_map(|name| match name {
                GeneralName::DNSName(name) => Some(*name),
                _ => None,
            }));
        }
        let is_named =
            |role: &Role| names.iter().any(|name| name.eq_ignore_ascii_case(&role.name_in(region)));
        let is_foreign = names.iter().any(|name| {
            let name = name.to_ascii_lowercase();
            let region = name.strip_prefix("server.").and_then(|rest| rest.strip_suffix(".nomad"));
            region.is_some_and(|region| !region.is_empty() && !region.contains('*'))
        });
        let otherwise = if is_foreign { Role::ForeignServer } else { Role::Other };
        [Role::Server, Role::Client].into_iter().find(is_named).unwrap_or(otherwise)
    }

    /// The name in a certificate for this role.
    pub fn name_in(self, region: &str) -> String {
        let word = match self {
            Role::Applicant | Role::Other => "cli",
            Role::Client => "client",
            Role::ForeignServer | Role::Server | Role::Unchecked => "server",
        };
        format!("{word}.{region}.nomad")
    }
}
