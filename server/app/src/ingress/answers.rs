//! Answers the node of a proxy: with Traefik's two files, and with what the node has to do beside the proxy.
//!
//! A node keeps its last answer when it gets an error. So a missing variable takes no route from a running proxy.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use acl::{Capability, Rights};
use api::ingress::InvalidAllowList;
use catalog::routes::Routes;
use model::ingress::{
    self, ALLOW, ASSIGNMENT_PART, Assignment, CERTIFICATES, CERTIFICATES_PART, Host, NAMESPACE, ORDERS,
    REPORTS, ROUTES_PART, Route, SETTINGS, Settings, Unused, path_of,
};
use model::node::addresses::{DOCKER_BRIDGE_ATTRIBUTE, PUBLIC_IPV6_ATTRIBUTE};
use model::{Allocation, Node};
use serde_json::{Value, json};
use state::State;

use super::{Proxy, Site, digest, has_old_client, proxies};
use crate::Ingress;

/// For a node whose Docker daemon has not described its default network.
const USUAL_DOCKER_BRIDGE: Ipv4Addr = Ipv4Addr::new(172, 17, 0, 1);

#[derive(Debug, thiserror::Error)]
pub enum NoAnswer {
    #[error("the ingress's variable {0:?} does not exist")]
    Missing(&'static str),
    #[error("the ingress's allow list is invalid: {0}")]
    AllowList(#[from] InvalidAllowList),
    #[error("this server lacks the root key of the ingress's variables")]
    Sealed,
    #[error(
        "only the running job ingress-proxy gets this, with the policy that `drover setup ingress` gives it"
    )]
    NoProxy,
    #[error("the ingress has no part of that name")]
    Part,
}

impl Ingress<'_> {
    /// A hash that changes whenever [`Ingress::answer`] does, and that is cheap to get.
    pub fn digest(self, state: &State, asker: Option<&Allocation>, rights: &Rights, part: &str) -> u64 {
        let Ok((site, settings, node)) = self.asked(state, asker, rights) else { return 0 };
        match part {
            ROUTES_PART => {
                let relay = asker.and_then(|proxy| relay_of(proxy, node));
                digest((site.routes_digest, node.machine(), settings, relay))
            }
            CERTIFICATES_PART => digest(Vec::from_iter(site.served().map(|held| held.digest))),
            _ => {
                let reporters = Vec::from_iter(site.stored.reports.keys());
                digest((
                    site.routes_digest,
                    site.stored.digest,
                    node.machine(),
                    reporters,
                    proxies(state),
                    has_old_client(state),
                ))
            }
        }
    }

    /// The part as JSON. A file is a string.
    ///
    /// # Errors
    /// The asker is no proxy, or the ingress's variables cannot be used.
    pub fn answer(
        self,
        state: &State,
        asker: Option<&Allocation>,
        rights: &Rights,
        part: &str,
    ) -> Result<Value, NoAnswer> {
        let (site, settings, node) = self.asked(state, asker, rights)?;
        match part {
            ROUTES_PART => {
                let relay = asker.and_then(|proxy| relay_of(proxy, node));
                Ok(site.routes.for_traefik(node, &settings.trusted_proxies, relay).to_string().into())
            }
            CERTIFICATES_PART => Ok(site.certificates_file().to_string().into()),
            ASSIGNMENT_PART => Ok(json!(site.assignment(state, node, settings))),
            _ => Err(NoAnswer::Part),
        }
    }

    fn asked<'a>(
        self,
        state: &'a State,
        asker: Option<&Allocation>,
        rights: &Rights,
    ) -> Result<(std::sync::Arc<Site>, Settings, &'a Node), NoAnswer> {
        let reads = |path: &str| rights.variable(NAMESPACE, path, Capability::Read);
        let proxy = asker.filter(|alloc| {
            ingress::is_proxy(&alloc.job) && reads(ALLOW) && reads(&path_of(CERTIFICATES, "any"))
        });
        let node = proxy.and_then(|alloc| state.node(alloc.node_id)).ok_or(NoAnswer::NoProxy)?;
        let site = self.site(state)?;
        let settings = site.stored.settings.clone().ok_or(NoAnswer::Missing(SETTINGS))?;
        Ok((site, settings, node))
    }
}

/// Docker's userland proxy carries IPv6 connections to a container, and the container sees the bridge's address.
fn relay_of(proxy: &Allocation, node: &Node) -> Option<Ipv4Addr> {
    let group = proxy.group()?;
    let is_relayed = group.meta.get(proto::PUBLIC_IPV6_KEY).is_some_and(|value| value == "true")
        && group.tasks.first()?.driver == "docker"
        && node.attributes.contains_key(PUBLIC_IPV6_ATTRIBUTE);
    let named = node.attributes.get(DOCKER_BRIDGE_ATTRIBUTE).and_then(|address| address.parse().ok());
    is_relayed.then(|| named.unwrap_or(USUAL_DOCKER_BRIDGE))
}

impl Site {
    /// A damaged certificate is left out, so that it costs no other host its own.
    fn served(&self) -> impl Iterator<Item = &super::stored::Held> {
        let stored = self.routes.hosts.keys().filter_map(|host| self.stored.certificates.get(host));
        stored.map(|entry| &*entry.value).filter(|held| held.damage().is_none())
    }

    /// The keys stand in the watched file itself, so that a renewal changes it.
    fn certificates_file(&self) -> Value {
        let mut tls = json!({"options": {"default": {"minVersion": "VersionTLS12"}}});
        let all = Vec::from_iter(
            self.served()
                .map(|held| json!({"certFile": held.items.get("crt"), "keyFile": held.items.get("key")})),
        );
        if !all.is_empty() {
            tls["certificates"] = all.into();
        }
        json!({"tls": tls})
    }

    fn assignment(&self, state: &State, node: &Node, settings: Settings) -> Assignment {
        let proxies = proxies(state);
        let may_order = !has_old_client(state);
        // After a failure the next node tries, since one may have no way to the CA.
        let has_turn = |failures: usize| {
            failures.checked_rem(proxies.len()).is_some_and(|at| may_order && proxies[at].node == node.id)
        };
        let mut positions = BTreeMap::new();
        let mut assignment = Assignment {
            settings,
            thumbprint: self.stored.thumbprint.clone(),
            shares_account: self.stored.allowed.namespaces().len() > 1,
            unused: if has_turn(0) { self.unused(&proxies) } else { Vec::new() },
            ..Assignment::default()
        };
        for (name, host) in &self.routes.hosts {
            let routes = host.routes.iter().map(|(path, route)| {
                let backends = Vec::from_iter(route.backends_of(node));
                let service = (!backends.is_empty()).then(|| {
                    *positions.entry(backends).or_insert_with_key(|backends| {
                        assignment
                            .services
                            .push(backends.iter().map(|address| (*address).to_owned()).collect());
                        assignment.services.len() - 1
                    })
                });
                Route {
                    router: Routes::router(name, path),
                    path: path.clone(),
                    service,
                    is_grpc: route.options.is_grpc,
                }
            });
            let (routes, order) = (routes.collect(), self.stored.order(name));
            assignment.hosts.push(Host {
                name: name.clone(),
                namespace: host.namespace.clone(),
                is_registered: host.is_registered(),
                orders_here: has_turn(order.map_or(0, |order| order.failures)),
                certificate: self.stored.certificate(name),
                order: order.cloned(),
                routes,
            });
        }
        assignment
    }

    /// A certificate stays until it expires, and an order until its backoff ends, because the host may come back.
    fn unused(&self, proxies: &[Proxy]) -> Vec<Unused> {
        let (stored, mut unused) = (&self.stored, Vec::new());
        let is_unused = |host: &str| !self.routes.hosts.contains_key(host);
        for (host, entry) in stored.certificates.iter().filter(|(host, _)| is_unused(host)) {
            // An operator who stores a certificate by hand may leave the item out.
            let noted = entry.value.items.get("expires_at").and_then(|text| text.parse().ok());
            let from = noted.or_else(|| Some(stored.certificate(host)?.expires_at)).unwrap_or(0);
            unused.push(Unused { path: path_of(CERTIFICATES, host), modify_index: entry.modify_index, from });
        }
        for (host, entry) in stored.orders.iter().filter(|(host, _)| is_unused(host)) {
            unused.push(Unused {
                path: path_of(ORDERS, host),
                modify_index: entry.modify_index,
                from: entry.value.at,
            });
        }
        for (node, entry) in
            stored.reports.iter().filter(|(node, _)| proxies.iter().all(|proxy| proxy.node != **node))
        {
            unused.push(Unused {
                path: format!("{REPORTS}{node}"),
                modify_index: entry.modify_index,
                from: 0,
            });
        }
        unused
    }
}
