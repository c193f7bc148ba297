//! Checks the flags of `setup ingress`, and fills in their defaults.

use super::super::variable;
use super::SetupIngress;
use super::error::IngressError;
use crate::command::shared::spec;
use api::default_images;
use api::ingress::AllowList;
use model::node::addresses::PUBLIC_HOST_NETWORK;
use std::net::IpAddr;

const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";
/// The list is the argument of a template's query, which has at most 4 KiB.
const ALLOW_BYTES_MAX: usize = 4000;

pub(super) struct Settings {
    pub(super) email: String,
    /// The text of `allowed`.
    pub(super) allow: String,
    pub(super) allowed: AllowList,
    pub(super) directory: String,
    /// Empty for the public CAs.
    pub(super) ca_pem: String,
    pub(super) driver: String,
    pub(super) traefik: String,
    pub(super) lego: String,
    pub(super) node_pool: String,
    pub(super) host_network: String,
    pub(super) listens_on_ipv6: bool,
    pub(super) trusted_proxies: Vec<String>,
}

impl Settings {
    pub(super) fn of(args: &SetupIngress) -> Result<Settings, IngressError> {
        let or = |flag: &Option<String>, default: &str| flag.as_deref().unwrap_or(default).to_owned();
        let driver = or(&args.driver, "docker");
        let (traefik, lego) = match driver.as_str() {
            "docker" => (default_images::TRAEFIK, default_images::LEGO),
            "exec" => ("traefik", "lego"),
            _ => return Err(IngressError::Flag { flag: "driver", expected: "docker or exec" }),
        };
        let ca_file = args.acme_ca_file.clone().or_else(|| variable("DROVER_ACME_CA_FILE"));
        let host_network = or(&args.host_network, PUBLIC_HOST_NETWORK);
        let settings = Settings {
            email: or(&args.email, ""),
            allow: args.allow.join(" "),
            allowed: args.allow.join(" ").parse()?,
            directory: or(&args.acme_directory, &or(&variable("DROVER_ACME_DIRECTORY"), LETS_ENCRYPT)),
            ca_pem: ca_file.as_deref().map(certificates).transpose()?.unwrap_or_default(),
            driver,
            traefik: or(&args.traefik, traefik),
            lego: or(&args.lego, lego),
            node_pool: or(&args.node_pool, "default"),
            listens_on_ipv6: host_network == PUBLIC_HOST_NETWORK && !args.no_ipv6,
            host_network,
            trusted_proxies: args.trusted_proxy.clone(),
        };
        settings.check().map(|()| settings)
    }

    fn check(&self) -> Result<(), IngressError> {
        let is_url = url::Url::parse(&self.directory).is_ok_and(|url| url.scheme() == "https");
        let rules = [
            (is_plain(&self.email) && self.email.contains('@'), "email", "an address for the ACME account"),
            (
                !self.allowed.namespaces().is_empty(),
                "allow",
                "a namespace whose services may be public, such as default",
            ),
            (
                self.allow.len() <= ALLOW_BYTES_MAX,
                "allow",
                "at most 4000 bytes in all; use patterns such as *.example.com",
            ),
            (is_plain(&self.directory) && is_url, "acme-directory", "an https URL without a query"),
            (is_plain(&self.traefik), "traefik", "an image or a path"),
            (is_plain(&self.lego), "lego", "an image or a path"),
            (is_plain(&self.node_pool) && self.node_pool != "all", "node-pool", "the name of one pool"),
            (is_plain(&self.host_network), "host-network", "the name of a host network"),
            (
                self.trusted_proxies.iter().all(|range| is_range(range)),
                "trusted-proxy",
                "a range such as 192.0.2.0/24",
            ),
        ];
        let broken = rules.into_iter().find(|(holds, ..)| !holds);
        broken.map_or(Ok(()), |(_, flag, expected)| Err(IngressError::Flag { flag, expected }))
    }
}

/// A key in the file would become part of the job, which many may read.
fn certificates(path: &str) -> Result<String, IngressError> {
    let text = spec::text(path).map_err(IngressError::CaFile)?;
    if !text.contains("-----BEGIN CERTIFICATE-----") || text.contains("PRIVATE KEY") {
        return Err(IngressError::Flag { flag: "acme-ca-file", expected: "certificates in PEM, and no key" });
    }
    Ok(text)
}

/// True for a word that means the same in HCL, in JSON and to a node's interpolation.
fn is_plain(word: &str) -> bool {
    !word.is_empty()
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_./:@+%~[]".contains(&byte))
}

fn is_range(text: &str) -> bool {
    let (address, bits) = text.split_once('/').unwrap_or((text, "0"));
    let fits = |address: IpAddr| {
        bits.parse::<u8>().is_ok_and(|bits| bits <= if address.is_ipv4() { 32 } else { 128 })
    };
    address.parse().is_ok_and(fits)
}
