//! Shows each host with its job, its instances, its certificate, its order, and what each proxy answers.

use std::collections::{BTreeMap, BTreeSet};

use acl::{Capability, Rights};
use api::attention::OtherCondition;
use api::ingress::status::{HostCertificate, HostOrder, HostRoute, IngressHost, ProxyAnswer};
use api::time::rfc3339_or_null;
use catalog::routes::Route;
use model::Node;
use model::ingress::Report;
use sorting::Inserted;
use state::State;

use super::{NoAnswer, Site};
use crate::Ingress;
use crate::requests::error::ApiError;

/// A proxy's node, its report, and the status of each host in that.
type Reporter<'a> = (&'a Node, Option<&'a Report>, BTreeMap<&'a str, u16>);

impl Ingress<'_> {
    /// The hosts of a namespace, or with `*` of all whose jobs the caller may read. Empty without an ingress.
    ///
    /// # Errors
    /// This server cannot use the ingress's variables.
    pub fn hosts(
        self,
        state: &State,
        rights: &Rights,
        namespace: &str,
    ) -> Result<Vec<IngressHost>, ApiError> {
        let site = match self.site(state) {
            Ok(site) => site,
            Err(NoAnswer::Missing(_)) => return Ok(Vec::new()),
            Err(error) => return Err(ApiError::Internal(error.to_string())),
        };
        let conditions = site.conditions(state, self.now());
        let routed = site.routes.hosts.iter().map(|(name, host)| (&host.namespace, name));
        let all: BTreeSet<_> =
            routed.chain(conditions.keys().map(|(namespace, host)| (namespace, host))).inserted();
        let reporters = Vec::from_iter(site.reporters(state).into_iter().map(|(node, report)| {
            let answers = report.into_iter().flat_map(|report| &report.answers);
            (
                node,
                report,
                answers
                    .flat_map(|(status, hosts)| hosts.iter().map(|host| (host.as_str(), *status)))
                    .inserted(),
            )
        }));
        let is_shown = |own: &str| {
            (namespace == "*" || namespace == own) && rights.namespace(own, &[Capability::ReadJob])
        };
        let shown = all.into_iter().filter(|(own, _)| is_shown(own)).map(|(namespace, name)| {
            let each = conditions
                .get(&(namespace.clone(), name.clone()))
                .map(|found| found.each())
                .unwrap_or_default();
            IngressHost {
                conditions: each.iter().map(OtherCondition::from).collect(),
                ..site.status(namespace, name, &reporters)
            }
        });
        Ok(shown.collect())
    }
}

impl Site {
    fn status(&self, namespace: &str, name: &str, reporters: &[Reporter<'_>]) -> IngressHost {
        let named =
            IngressHost { host: name.to_owned(), namespace: namespace.to_owned(), ..IngressHost::default() };
        // A refused job learns nothing about the host of another namespace.
        let Some(host) = self.routes.hosts.get(name).filter(|host| host.namespace == namespace) else {
            return named;
        };
        IngressHost {
            routes: host.routes.iter().map(|(path, route)| shown_route(path, route)).collect(),
            certificate: self.stored.certificate(name).map(|certificate| HostCertificate {
                expires_at: time(certificate.expires_at),
                renew_at: time(certificate.renew_at),
                serial: certificate.serial,
            }),
            order: self
                .stored
                .order(name)
                .map(|order| HostOrder { error: order.error.clone(), next_at: time(order.at) }),
            proxies: reporters.iter().map(|reporter| answer(name, reporter)).collect(),
            ..named
        }
    }
}

fn shown_route(path: &str, route: &Route) -> HostRoute {
    HostRoute {
        allow: route.options.allowed.clone(),
        backends: route.backends.iter().map(|backend| backend.address.clone()).collect(),
        closed: route.closed.clone().unwrap_or_default(),
        grpc: route.options.is_grpc,
        instances: route.instances as u64,
        job_id: route.job_id.clone(),
        password: route.options.logins.clone().unwrap_or_default(),
        path: if path.is_empty() { "/" } else { path }.to_owned(),
    }
}

fn answer(host: &str, (node, report, statuses): &Reporter<'_>) -> ProxyAnswer {
    let findings = report.and_then(|report| report.findings.get(host));
    let of_host =
        findings.into_iter().flat_map(|findings| findings.certificate.iter().chain(&findings.requests));
    let faults = report.and_then(|report| report.trouble.as_ref()).into_iter().chain(of_host);
    ProxyAnswer {
        fault: Vec::from_iter(faults.map(|finding| format!("It {}.", finding.text))).join(" "),
        node_id: node.id.text(),
        node_name: node.name.clone(),
        status: statuses.get(host).copied().unwrap_or(0).into(),
    }
}

fn time(seconds: i64) -> Option<String> {
    rfc3339_or_null(seconds.saturating_mul(1_000_000_000))
}
