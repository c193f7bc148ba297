//! Finds what needs attention about the hosts, and about the ingress as a whole.
//!
//! No condition is stored: the routes, the certificates, the orders and the nodes' reports say it all.

use std::collections::BTreeMap;

use acl::Capability;
use catalog::routes::Host;
use model::condition::{Condition, ConditionKind, Conditions};
use model::ingress::{
    self, ACCOUNT, CERTIFICATES, Finding, Findings, NAMESPACE, ORDERS, PROXY_JOB, REPORTS, Report, SETTINGS,
    path_of,
};
use model::shell::drover;
use model::{Job, Node};
use sorting::Inserted;
use state::State;

use super::{NoAnswer, Site, proxies, running_proxy_job};
use crate::Ingress;

const SECOND_NS: i64 = 1_000_000_000;
/// The most nodes that a reason names.
const NODES_NAMED: usize = 3;
/// The most hosts in the explanation of a job.
const HOSTS_NAMED: usize = 10;

/// By namespace and host.
type HostConditions = BTreeMap<(String, String), Conditions>;

/// The proxies that report, each with its last report.
pub(super) type Reporters<'a> = Vec<(&'a Node, Option<&'a Report>)>;

fn condition(kind: ConditionKind, since_seconds: i64, reason: String) -> Condition {
    Condition { kind, since_ns: since_seconds.saturating_mul(SECOND_NS), reason, ..Condition::default() }
}

impl Ingress<'_> {
    /// Empty for an ingress that is stopped, and for one of release 0.5.0, whose own check reports its faults.
    pub fn host_conditions(self, state: &State) -> HostConditions {
        self.running_site(state).map(|site| site.conditions(state, self.now())).unwrap_or_default()
    }

    /// The worst reason for each of the first hosts of this job that need attention.
    pub fn troubles_of(self, state: &State, job: &Job) -> Vec<String> {
        let Some(site) = self.running_site(state) else {
            return Vec::new();
        };
        let (now, reporters) = (self.now(), site.reporters(state));
        let refusals = site.routes.refusals.get(job.namespace.as_str()).into_iter().flatten();
        let refused =
            refusals.filter(|refusal| refusal.job_id == job.id).map(|refusal| refusal.sentence.clone());
        let dropped = site.dropped_by(state, job, now).map(|(_, reason)| reason);
        let own = site.routes.hosts.iter().filter(|(_, host)| {
            job.namespace == host.namespace.as_str()
                && host.routes.values().any(|route| route.job_id == job.id)
        });
        let faults = own.filter_map(|(name, host)| site.faults_of(name, host, &reporters, now).next());
        let all = dropped.chain(refused);
        all.chain(faults.map(|fault| fault.reason)).take(HOSTS_NAMED).collect()
    }

    /// What keeps the ingress from following the jobs, or a node from watching its proxy.
    pub(crate) fn failure(self, state: &State) -> Option<Condition> {
        let job = running_proxy_job(state)?;
        let fails = |why: String| {
            let reason = format!(
                "The proxies keep their last routes and get no certificates, because {why}. Run `drover setup ingress` again with your flags."
            );
            Some(condition(ConditionKind::IngressFails, 0, reason))
        };
        let site = match self.site(state) {
            Ok(site) if site.stored.settings.is_none() => {
                return fails(NoAnswer::Missing(SETTINGS).to_string());
            }
            Ok(site) => site,
            Err(error) => return fails(error.to_string()),
        };
        let alloc = state
            .allocs_of_job(&job.key())
            .find(|alloc| !alloc.terminal() && ingress::has_keeper(&alloc.job));
        if let Some((alloc, task)) = alloc.and_then(|alloc| Some((alloc, alloc.group()?.tasks.first()?))) {
            let rights = self.app.access().rights_of_task(state, alloc, &task.name);
            let paths = [
                ACCOUNT.to_owned(),
                path_of(CERTIFICATES, "any"),
                path_of(ORDERS, "any"),
                path_of(REPORTS, "any"),
            ];
            let writes = |path: &String| rights.variable(NAMESPACE, path, Capability::Write);
            if self.app.acls_enabled() && !paths.iter().all(writes) {
                return fails(format!("the ACL policy {PROXY_JOB} is missing or was changed"));
            }
        }
        let (since, reason) = at_proxies(&site.reporters(state), "", |report| report.trouble.as_ref())?;
        Some(condition(ConditionKind::IngressFails, since, reason))
    }
}

impl Site {
    pub(super) fn reporters<'a>(&'a self, state: &'a State) -> Reporters<'a> {
        let nodes = proxies(state).into_iter().filter_map(|proxy| state.node(proxy.node));
        nodes.map(|node| (&**node, self.stored.reports.get(&node.id).map(|entry| &*entry.value))).collect()
    }

    /// `now` is in seconds since 1970.
    pub(super) fn conditions(&self, state: &State, now: i64) -> HostConditions {
        let mut all = BTreeMap::<_, Vec<Condition>>::new();
        let mut add = |namespace: &str, host: &str, new: Condition| {
            let each = all.entry((namespace.to_owned(), host.to_owned())).or_default();
            match each.iter_mut().find(|own| own.kind == new.kind) {
                Some(own) => own.reason += &format!(" {}", new.reason),
                None => each.push(new),
            }
        };
        let reporters = self.reporters(state);
        for (name, host) in &self.routes.hosts {
            self.faults_of(name, host, &reporters, now).for_each(|fault| add(&host.namespace, name, fault));
        }
        for (namespace, refusals) in &self.routes.refusals {
            for refusal in refusals {
                add(
                    namespace,
                    &refusal.host,
                    condition(ConditionKind::HostRefused, 0, refusal.sentence.clone()),
                );
            }
        }
        for (job, _) in self
            .namespaces_with_gaps()
            .into_iter()
            .flat_map(|namespace| state.jobs_with_prefix(namespace, ""))
        {
            for (host, reason) in self.dropped_by(state, job, now) {
                add(&job.namespace, &host, condition(ConditionKind::HostDropped, 0, reason));
            }
        }
        all.into_iter().filter_map(|(key, each)| Some((key, Conditions::of(each, None)?))).inserted()
    }

    fn faults_of(
        &self,
        name: &str,
        host: &Host,
        reporters: &Reporters<'_>,
        now: i64,
    ) -> impl Iterator<Item = Condition> {
        let about_path = |path: &str| match host.routes.get(path) {
            Some(route) => format!("{name}{path} of the job {:?}", route.job_id),
            None => format!(
                "{name} of the job {:?}",
                host.routes.values().next().map_or("", |route| &route.job_id)
            ),
        };
        let about = about_path("");
        let failed_order =
            self.stored.order(name).filter(|order| host.is_registered() && !order.error.is_empty());
        let order = failed_order.map(|order| {
            let reason = format!(
                "The order for {about} has failed: {}. An operator repeats it at once with `{}`.",
                order.error.trim_end_matches('.'),
                drover("var put -force")
                    .flag("-namespace", NAMESPACE)
                    .argument(path_of(ORDERS, name))
                    .argument("at=0")
            );
            condition(ConditionKind::OrderFailed, order.since, reason)
        });
        let reported = |about: &str, pick: fn(&Findings) -> &Option<Finding>| {
            at_proxies(reporters, &format!("For {about}: "), |report| {
                pick(report.findings.get(name)?).as_ref()
            })
        };
        let (damage, stored) = (
            self.stored.certificates.get(name).and_then(|entry| entry.value.damage()),
            self.stored.certificate(name),
        );
        let certificate = match (damage, stored) {
            _ if !host.is_registered() => None,
            (Some(damage), _) => Some((
                0,
                format!("The variable {} for {about} is damaged: {damage}.", path_of(CERTIFICATES, name)),
            )),
            (None, Some(stored)) if stored.expires_at <= now => {
                Some((stored.expires_at, format!("The certificate for {about} has expired.")))
            }
            // The failed order says why there is none.
            (None, None) if order.is_some() => None,
            _ => reported(&about, |findings| &findings.certificate),
        };
        let requests = out_of_reach(host, reporters).map(|node| {
            (0, format!("The proxy on {node} has no way to {about}, whose instances have addresses that are local to another machine."))
        });
        let mut findings = reporters.iter().filter_map(|(_, report)| (*report)?.findings.get(name));
        let failing_path = findings.find(|own| own.requests.is_some()).map_or("", |own| &own.path);
        let requests =
            requests.or_else(|| reported(&about_path(failing_path), |findings| &findings.requests));
        let others = [(ConditionKind::BadCertificate, certificate), (ConditionKind::RequestsFail, requests)];
        order.into_iter().chain(
            others
                .into_iter()
                .filter_map(|(kind, found)| found.map(|(since, reason)| condition(kind, since, reason))),
        )
    }
}

/// The name of a node whose proxy gives 503, although the host has a healthy instance.
fn out_of_reach<'a>(host: &Host, reporters: &Reporters<'a>) -> Option<&'a str> {
    let serving =
        || host.routes.values().filter(|route| route.closed.is_none() && !route.backends.is_empty());
    let cut_off =
        reporters.iter().find(|(node, _)| serving().any(|route| route.backends_of(node).next().is_none()));
    cut_off.map(|(node, _)| node.name.as_str())
}

/// The earliest time of a finding, and a sentence for each of the first nodes that have one.
fn at_proxies<'a>(
    reporters: &Reporters<'a>,
    opening: &str,
    find: impl Fn(&'a Report) -> Option<&'a Finding>,
) -> Option<(i64, String)> {
    let found = Vec::from_iter(reporters.iter().filter_map(|(node, report)| Some((node, find((*report)?)?))));
    let since = found.iter().map(|(_, finding)| finding.since).min()?;
    let mut sentences = Vec::from_iter(
        found
            .iter()
            .take(NODES_NAMED)
            .map(|(node, finding)| format!("The proxy on {} {}.", node.name, finding.text)),
    );
    if found.len() > NODES_NAMED {
        sentences.push(format!("In all, {} proxies have a fault.", found.len()));
    }
    Some((since, format!("{opening}{}", sentences.join(" "))))
}
