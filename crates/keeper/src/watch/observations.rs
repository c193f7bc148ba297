//! Turns the outcomes of the probes into a node's report. It is pure.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

use model::ingress::{Assignment, Finding, Findings, Host, Report, Route};
use sorting::SliceOrder;

use super::counts::{Count, Errors};
use super::round::{Round, Streak};

/// A variable has at most 64 KiB, and the report's JSON is escaped once more in it.
const FINDINGS_BYTES_MAX: usize = 20 << 10;
const ANSWERS_BYTES_MAX: usize = 34 << 10;
const FINDING_OVERHEAD_BYTES: usize = 100;
/// For how many seconds a host may wait for its first certificate.
const FIRST_CERTIFICATE_SECONDS: u64 = 600;

pub(super) struct Target {
    router: String,
    pub(super) host: String,
    pub(super) path: String,
}

pub(super) struct Visit {
    /// That of the certificate which the proxy has presented.
    pub(super) serial: String,
    /// `None` if no response has come.
    pub(super) status: Option<u16>,
}

pub(super) enum Seen {
    /// An error is about the proxy, and not about the host.
    Route(Target, Result<Visit, String>),
    Instance(String, Option<String>),
    Counts(Result<BTreeMap<String, Count>, String>),
    /// Why the node cannot answer challenges.
    Responder(Option<String>),
}

/// `uptime` is in seconds of a monotonic clock, and `now` in seconds since 1970.
#[derive(Default)]
pub(super) struct Observations {
    assignment: Arc<Assignment>,
    route_round: Round,
    instance_round: Round,
    routes: BTreeMap<String, OfRoute>,
    instances: BTreeMap<String, Streak>,
    connections: Streak,
    counts: Streak,
    responder: Streak,
    has_changed: bool,
}

#[derive(Default)]
struct OfRoute {
    /// Its positions in the assignment.
    at: (usize, usize),
    /// The uptime at which its host last had a certificate, or had no instance.
    served_at: u64,
    status: Option<u16>,
    certificate: Streak,
    responses: Streak,
    errors: Errors,
}

impl Observations {
    pub(super) fn follow(&mut self, assignment: Arc<Assignment>, uptime: u64) {
        let (mut before, mut versions) = (std::mem::take(&mut self.routes), Vec::new());
        for (host_at, host) in assignment.hosts.iter().enumerate() {
            for (route_at, route) in host.routes.iter().enumerate() {
                let new = || OfRoute { served_at: uptime, ..OfRoute::default() };
                let known = before.remove(&route.router).unwrap_or_else(new);
                self.routes.insert(route.router.clone(), OfRoute { at: (host_at, route_at), ..known });
                let expected =
                    (host.certificate.as_ref().map(|own| &own.serial), instances(&assignment, route));
                versions.push((
                    route.router.clone(),
                    BuildHasherDefault::<DefaultHasher>::new().hash_one(expected),
                ));
            }
        }
        self.route_round.follow(versions.into_iter(), uptime);
        self.instance_round
            .follow(assignment.services.iter().flatten().map(|address| (address.clone(), 0)), uptime);
        self.instances.retain(|address, _| self.instance_round.has(address));
        (self.assignment, self.has_changed) = (assignment, true);
    }

    pub(super) fn routes(&self) -> u32 {
        self.routes.len() as u32
    }

    pub(super) fn next_route(&mut self, uptime: u64) -> Option<Target> {
        let router = self.route_round.next(uptime)?;
        let (host_at, route_at) = self.routes.get(&router)?.at;
        let host = &self.assignment.hosts[host_at];
        Some(Target { router, host: host.name.clone(), path: host.routes[route_at].path.clone() })
    }

    pub(super) fn next_instance(&mut self, uptime: u64) -> Option<String> {
        self.instance_round.next(uptime)
    }

    pub(super) fn note(&mut self, seen: Seen, uptime: u64, now: i64) {
        self.has_changed |= match seen {
            Seen::Route(target, Ok(visit)) => {
                self.connections.note(None, now) | self.note_visit(&target.router, &visit, uptime, now)
            }
            Seen::Route(target, Err(why)) => {
                self.route_round.end(&target.router, false, uptime);
                self.connections.note(Some(why), now)
            }
            Seen::Instance(address, failure) => {
                self.instance_round.end(&address, failure.is_some(), uptime);
                let failure =
                    failure.map(|why| format!("cannot connect to the instance at {address}: {why}"));
                self.instances.entry(address).or_default().note(failure, now)
            }
            Seen::Counts(Ok(counts)) => {
                self.routes.iter_mut().fold(self.counts.note(None, now), |changed, (router, own)| {
                    changed | own.errors.note(counts.get(router).copied().unwrap_or_default(), now)
                })
            }
            Seen::Counts(Err(why)) => self.counts.note(Some(format!("does not show its counts: {why}")), now),
            Seen::Responder(failure) => self
                .responder
                .note(failure.map(|why| format!("gets no answers to ACME challenges: {why}")), now),
        };
    }

    fn note_visit(&mut self, router: &str, visit: &Visit, uptime: u64, now: i64) -> bool {
        let Some(own) = self.routes.get_mut(router) else { return false };
        let host = &self.assignment.hosts[own.at.0];
        if host.certificate.is_some() || !host.is_registered {
            own.served_at = uptime;
        }
        let certificate = match &host.certificate {
            Some(stored) if stored.serial != visit.serial => {
                Some("presents another certificate than the stored one")
            }
            None if uptime >= own.served_at + FIRST_CERTIFICATE_SECONDS => Some("has no certificate for it"),
            _ => None,
        };
        // Any other status is the application's own, or says that the route is closed or has no healthy instance.
        let response = match visit.status {
            Some(502 | 504) => Some("gets no response from its instances".to_owned()),
            // Traefik says this when an instance does not answer in HTTP/2. A gRPC server has other ways to refuse.
            Some(500) if host.routes[own.at.1].is_grpc => {
                Some("responds with 500, as it does if a tag has the word grpc and the instances speak no plain HTTP/2".to_owned())
            }
            None => Some("gives no response within ten seconds".to_owned()),
            Some(_) => None,
        };
        self.route_round.end(router, certificate.is_some() || response.is_some(), uptime);
        own.certificate.note(certificate.map(str::to_owned), now)
            | own.responses.note(response, now)
            | (std::mem::replace(&mut own.status, visit.status) != visit.status)
    }

    /// `None` if nothing has changed since the last call.
    pub(super) fn changed_report(&mut self) -> Option<Report> {
        if !std::mem::take(&mut self.has_changed) {
            return None;
        }
        let trouble =
            [&self.connections, &self.responder, &self.counts].into_iter().find_map(Streak::finding);
        let mut report = Report { trouble: trouble.cloned(), ..Report::default() };
        let (mut found, mut turns, mut bytes) = (Vec::new(), BTreeMap::<&str, usize>::new(), 0);
        for host in &self.assignment.hosts {
            let findings = self.findings(host);
            if findings != Findings::default() {
                found.push((
                    *turns.entry(&host.namespace).and_modify(|turn| *turn += 1).or_default(),
                    host,
                    findings,
                ));
            }
            let status = host.routes.iter().filter_map(|route| self.routes.get(&route.router)?.status).next();
            bytes += host.name.len() + r#"\"\","#.len();
            if let Some(status) = status.filter(|_| bytes <= ANSWERS_BYTES_MAX) {
                report.answers.entry(status).or_default().push(host.name.clone());
            }
        }
        // The namespaces take turns, so that one team's faults hide no other's.
        found.order_by_key(|(turn, ..)| *turn);
        let mut bytes = 0;
        for (_, host, findings) in found {
            let texts =
                findings.certificate.iter().chain(&findings.requests).map(|finding| finding.text.len());
            bytes += host.name.len() + findings.path.len() + texts.sum::<usize>() + FINDING_OVERHEAD_BYTES;
            if bytes <= FINDINGS_BYTES_MAX {
                report.findings.insert(host.name.clone(), findings);
            }
        }
        Some(report)
    }

    fn findings(&self, host: &Host) -> Findings {
        let seen = || host.routes.iter().filter_map(|route| Some((route, self.routes.get(&route.router)?)));
        let failing = seen().find_map(|(route, own)| {
            let mut addresses = instances(&self.assignment, route).iter();
            let unreachable: Option<&Finding> =
                addresses.find_map(|address| self.instances.get(address)?.finding());
            let finding =
                unreachable.or(own.responses.finding()).cloned().or_else(|| own.errors.finding())?;
            Some((finding, route.path.clone()))
        });
        let (requests, path) = failing.unzip();
        let certificate = seen().find_map(|(_, own)| own.certificate.finding()).cloned();
        Findings { certificate, requests, path: path.unwrap_or_default() }
    }
}

fn instances<'a>(assignment: &'a Assignment, route: &Route) -> &'a [String] {
    route.service.and_then(|at| assignment.services.get(at)).map_or(&[], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use model::ingress::Certificate;

    use super::*;

    /// The report after the proxy has answered in this way for each of the hosts, again and again.
    fn report(hosts: &[(&str, usize)], serial: &str, status: Option<u16>) -> Report {
        let names = hosts
            .iter()
            .flat_map(|(team, count)| (0..*count).map(move |at| (team, format!("{at:0>40}.{team}.test"))));
        let hosts = Vec::from_iter(names.map(|(team, name)| Host {
            routes: vec![Route {
                router: name.clone(),
                path: "/api".to_owned(),
                is_grpc: *team == "rpc",
                ..Route::default()
            }],
            certificate: Some(Certificate { serial: "AB".to_owned(), ..Certificate::default() }),
            namespace: (*team).to_owned(),
            name,
            ..Host::default()
        }));
        let (mut seen, probes) = (Observations::default(), 10 * hosts.len() as u64);
        seen.follow(Arc::new(Assignment { hosts, ..Assignment::default() }), 0);
        for uptime in (0..probes).map(|probe| probe * 10) {
            let target = seen.next_route(uptime).unwrap();
            seen.note(Seen::Route(target, Ok(Visit { serial: serial.to_owned(), status })), uptime, 1);
        }
        seen.changed_report().unwrap()
    }

    #[test]
    fn an_applications_own_status_is_no_fault() {
        for status in [200, 301, 401, 403, 404, 405, 500, 501, 503] {
            let report = report(&[("shop", 1)], "AB", Some(status));
            assert!(report.findings.is_empty() && report.answers.contains_key(&status), "{report:?}");
        }
        for status in [Some(502), Some(504), None] {
            let found = report(&[("shop", 1)], "AB", status).findings.pop_first().unwrap().1;
            assert!(found.requests.is_some() && found.certificate.is_none() && found.path == "/api");
        }
        let found = report(&[("shop", 1)], "CD", Some(200)).findings.pop_first().unwrap().1;
        assert!(found.requests.is_none() && found.certificate.is_some());
    }

    #[test]
    fn an_instance_that_speaks_no_grpc_is_a_fault() {
        assert!(report(&[("rpc", 1)], "AB", Some(415)).findings.is_empty());
        assert_eq!(report(&[("rpc", 1)], "AB", Some(500)).findings.len(), 1);
    }

    #[test]
    fn many_faults_fit_into_a_variable_and_hide_no_other_teams() {
        let report = report(&[("blog", 700), ("shop", 1)], "CD", Some(502));
        assert!(report.findings.keys().any(|host| host.ends_with(".shop.test")));
        assert!(serde_json::to_vec(&report.items()).unwrap().len() < model::variable::VARIABLE_MAX);
    }
}
