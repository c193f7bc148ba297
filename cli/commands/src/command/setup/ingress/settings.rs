//! Checks the flags of `setup ingress`, and fills in their defaults.

use super::super::variable;
use super::SetupIngress;
use super::error::IngressError;
use crate::command::shared::spec;
use api::default_images;
use api::ingress::{AllowList, is_range};
use model::ingress::{self, DEFAULT_HOST_LIMIT, ROUTES_MAX};
use model::node::addresses::PUBLIC_HOST_NETWORK;

const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";
/// A proxy of the user's own has the list in a template's query, which has at most 4 KiB.
const ALLOW_BYTES_MAX: usize = 4000;
const DEFAULT_MEMORY_MB: u64 = 256;
const MEMORY_MB: std::ops::RangeInclusive<u64> = 128..=1 << 20;

pub(super) struct Settings {
    /// What the servers and the nodes read from a variable.
    pub(super) stored: ingress::Settings,
    /// The text of `allowed`.
    pub(super) allow: String,
    pub(super) allowed: AllowList,
    pub(super) driver: String,
    pub(super) traefik: String,
    pub(super) node_pool: String,
    pub(super) host_network: String,
    pub(super) listens_on_ipv6: bool,
    pub(super) memory_mb: u64,
    pub(super) has_access_log: bool,
    pub(super) keeps_header_aliases: bool,
}

impl Settings {
    pub(super) fn of(args: &SetupIngress) -> Result<Settings, IngressError> {
        let or = |flag: &Option<String>, default: &str| flag.as_deref().unwrap_or(default).to_owned();
        let driver = or(&args.driver, "docker");
        let traefik = match driver.as_str() {
            "docker" => default_images::TRAEFIK,
            "exec" => "traefik",
            _ => return Err(IngressError::Flag { flag: "driver", expected: "docker or exec" }),
        };
        let ca_file = args.acme_ca_file.clone().or_else(|| variable("DROVER_ACME_CA_FILE"));
        let host_network = or(&args.host_network, PUBLIC_HOST_NETWORK);
        let settings = Settings {
            stored: ingress::Settings {
                email: or(&args.email, ""),
                directory: or(&args.acme_directory, &or(&variable("DROVER_ACME_DIRECTORY"), LETS_ENCRYPT)),
                ca_pem: ca_file.as_deref().map(certificates).transpose()?.unwrap_or_default(),
                host_limit: args
                    .host_limit
                    .as_deref()
                    .map_or(DEFAULT_HOST_LIMIT, |text| text.parse().unwrap_or(0)),
                trusted_proxies: args.trusted_proxy.clone(),
            },
            allow: args.allow.join(" "),
            allowed: args.allow.join(" ").parse()?,
            driver,
            traefik: or(&args.traefik, traefik),
            node_pool: or(&args.node_pool, "default"),
            listens_on_ipv6: host_network == PUBLIC_HOST_NETWORK && !args.no_ipv6,
            host_network,
            memory_mb: args.memory.as_deref().map_or(DEFAULT_MEMORY_MB, |text| text.parse().unwrap_or(0)),
            has_access_log: args.access_log,
            keeps_header_aliases: args.keep_header_aliases,
        };
        settings.check().map(|()| settings)
    }

    /// An earlier Traefik does not start with the option, so the image's tag must show that it is new enough.
    pub(super) fn image_knows_header_aliases(&self) -> bool {
        self.driver == "docker" && default_images::is_at_least(&self.traefik, "traefik:v3.7.12")
    }

    fn check(&self) -> Result<(), IngressError> {
        let ingress::Settings { directory, email, host_limit, trusted_proxies, .. } = &self.stored;
        let url = url::Url::parse(directory).ok().filter(|url| url.scheme() == "https");
        let is_lets_encrypt =
            url.as_ref().and_then(url::Url::domain).is_some_and(|host| host.ends_with(".letsencrypt.org"));
        let rules = [
            (is_plain(email) && email.contains('@'), "email", "an address for the ACME account"),
            (
                !is_lets_encrypt || !is_example(email),
                "email",
                "your own address, because Let's Encrypt refuses the example domains",
            ),
            ((1..=ROUTES_MAX).contains(host_limit), "host-limit", "a number from 1 to 2000"),
            (MEMORY_MB.contains(&self.memory_mb), "memory", "a number of megabytes, at least 128"),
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
            (is_plain(directory) && url.is_some(), "acme-directory", "an https URL without a query"),
            (is_plain(&self.traefik), "traefik", "an image or a path"),
            (is_plain(&self.node_pool) && self.node_pool != "all", "node-pool", "the name of one pool"),
            (is_plain(&self.host_network), "host-network", "the name of a host network"),
            (
                trusted_proxies.iter().all(|range| is_range(range)),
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

fn is_example(email: &str) -> bool {
    let domain = email.rsplit('@').next().unwrap_or_default().to_ascii_lowercase();
    ["example.com", "example.net", "example.org"].contains(&domain.as_str())
}
