//! `tls cert create`: create the certificate of a server, a client agent or the command line.

use super::issue::{check_dns_name, failed, save, valid_for};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose, SanType, SignatureAlgorithm};
use rustls::SignatureScheme;
use rustls::sign::{CertifiedKey, Signer};
use std::net::{IpAddr, Ipv4Addr};
use transport::pem;

flags! {
    #[derive(Debug)]
    struct CertCreate {
        /// Create a server's certificate
        server: bool,
        /// Create a client agent's certificate
        client: bool,
        /// Create a certificate for the command line
        cli: bool,
        /// The authority's certificate. Default <domain>-agent-ca.pem
        ca: Option<String> = value("path"),
        /// The authority's key. Default <domain>-agent-ca-key.pem
        key: Option<String> = value("path"),
        /// Days for which the certificate is valid. Default 365
        days: Option<u32> = value("days"),
        /// The cluster's domain. Default nomad
        domain: Option<String> = value("domain"),
        /// The agents' region. Default global
        region: Option<String> = value("region"),
        /// A name besides that of the role and localhost. May be repeated
        additional_dnsname: Vec<String> = value("name"),
        /// An address besides 127.0.0.1. May be repeated
        additional_ipaddress: Vec<IpAddr> = value("ip"),
    }
}

pub(super) fn command() -> Command {
    Command::new("create", "Create a TLS certificate", run)
        .usage("[options]")
        .example("-server -additional-ipaddress=10.0.0.1")
        .arity(Arity::none())
}

async fn run(args: &CertCreate, console: Console) -> Result<u8, Failure> {
    let title = match (args.server, args.client, args.cli) {
        (true, false, false) => "Server",
        (false, true, false) => "Client",
        (false, false, true) => "CLI",
        _ => return Err(Failure::new("Please provide either -server, -client, or -cli")),
    };
    let role = title.to_lowercase();
    let (region, domain) =
        (args.region.as_deref().unwrap_or("global"), args.domain.as_deref().unwrap_or("nomad"));
    check_dns_name("-region", region)?;
    check_dns_name("-domain", domain)?;
    let mut params = valid_for(args.days.unwrap_or(365))?;
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ServerAuth, ClientAuth];
    params.distinguished_name.push(DnType::CommonName, format!("{role}.{region}.{domain}"));
    // Agents look for the role under `nomad`, whatever the domain is.
    let mut names =
        vec![format!("{role}.{region}.{domain}"), format!("{role}.{region}.nomad"), "localhost".to_owned()];
    names.dedup();
    for name in names.iter().chain(&args.additional_dnsname) {
        check_dns_name("-additional-dnsname", name.strip_prefix("*.").unwrap_or(name))?;
        params.subject_alt_names.push(SanType::DnsName(name.as_str().try_into().map_err(failed)?));
    }
    let loopback = (!args.cli).then_some(IpAddr::V4(Ipv4Addr::LOCALHOST));
    params
        .subject_alt_names
        .extend(loopback.iter().chain(&args.additional_ipaddress).copied().map(SanType::IpAddress));
    let ca = args.ca.clone().unwrap_or(format!("{domain}-agent-ca.pem"));
    let ca_key = args.key.clone().unwrap_or(format!("{domain}-agent-ca-key.pem"));
    let issuer = issuer(&ca, &ca_key).map_err(|error| Failure::new(format!("Error reading CA: {error}")))?;
    let (key, stem) = (KeyPair::generate().map_err(failed)?, format!("{region}-{role}-{domain}"));
    save(
        &stem,
        "Certificate",
        &params.signed_by(&key, &issuer).map_err(failed)?.pem(),
        &key.serialize_pem(),
    )?;
    if args.server {
        console
            .error("==> WARNING: A server certificate gives access to all state, root keys and ACL tokens.");
        console.error("    Copy its key to servers only.");
    }
    console.line(format!("==> Using CA file {ca} and CA key {ca_key}"));
    console.line(format!("==> {title} Certificate saved to {stem}.pem"));
    console.line(format!("==> {title} Certificate key saved to {stem}-key.pem"));
    Ok(0)
}

/// The authority in the file `ca` that the key belongs to. During a rotation the file holds two.
fn issuer(ca: &str, ca_key: &str) -> Result<Issuer<'static, AuthorityKey>, Box<dyn std::error::Error>> {
    let certificates = pem::certificates(ca)?;
    let key = transport::provider().key_provider.load_private_key(pem::private_key(ca_key)?)?;
    let certificate = certificates
        .iter()
        .find(|&certificate| CertifiedKey::new(vec![certificate.clone()], key.clone()).keys_match().is_ok())
        .ok_or(format!("{ca_key} is not the key of {ca}"))?;
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate)?;
    if !parsed.is_ca() || !parsed.validity().is_valid() {
        return Err(format!("{ca} is not a certificate authority that is valid now").into());
    }
    let algorithms = [
        (SignatureScheme::ECDSA_NISTP256_SHA256, &rcgen::PKCS_ECDSA_P256_SHA256),
        (SignatureScheme::ECDSA_NISTP384_SHA384, &rcgen::PKCS_ECDSA_P384_SHA384),
        (SignatureScheme::RSA_PKCS1_SHA256, &rcgen::PKCS_RSA_SHA256),
        (SignatureScheme::ED25519, &rcgen::PKCS_ED25519),
    ];
    let usable = algorithms
        .into_iter()
        .find_map(|(scheme, algorithm)| Some((key.choose_scheme(&[scheme])?, algorithm)));
    let (signer, algorithm) = usable.ok_or(format!("{ca_key} is of an unsupported kind"))?;
    let public = parsed.public_key().subject_public_key.data.to_vec();
    Ok(Issuer::from_ca_cert_der(certificate, AuthorityKey { signer, algorithm, public })?)
}

/// Signs through rustls, because rcgen reads only PKCS #8 and Nomad writes SEC 1.
struct AuthorityKey {
    signer: Box<dyn Signer>,
    algorithm: &'static SignatureAlgorithm,
    public: Vec<u8>,
}

impl rcgen::PublicKeyData for AuthorityKey {
    fn der_bytes(&self) -> &[u8] {
        &self.public
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        self.algorithm
    }
}

impl rcgen::SigningKey for AuthorityKey {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        self.signer.sign(message).map_err(|_| rcgen::Error::RemoteKeyError)
    }
}
