//! Views of the ingress's hosts.

use api::explain::JobExplanation;
use api::ingress::status::{HostRoute, IngressHost};

use crate::output;

pub fn list(hosts: &[IngressHost]) -> String {
    if hosts.is_empty() {
        return "No hosts. `drover setup ingress` serves the services that have a tag \"https=HOST\""
            .to_owned();
    }
    let mut rows =
        vec![["Host", "Namespace", "Job", "Healthy", "Certificate Expires", "Status"].map(str::to_owned)];
    for host in hosts {
        let expires =
            output::absolute_text(host.certificate.as_ref().and_then(|own| own.expires_at.as_deref()));
        let mut add = |path: &str, job: &str, healthy: &str, status: &str| {
            let name = format!("{}{}", host.host, path.trim_end_matches('/'));
            rows.push([&name, &host.namespace, job, healthy, &expires, status].map(str::to_owned));
        };
        for route in &host.routes {
            add(&route.path, &route.job_id, &route.healthy(), host.status(Some(route)));
        }
        // Another job may have been refused for the host.
        let is_untold = |kind: &str| host.routes.iter().all(|route| host.status(Some(route)) != kind);
        if host.conditions.first().is_some_and(|worst| is_untold(&worst.kind)) {
            add("", "", "", host.status(None));
        }
    }
    output::list(&rows)
}

pub fn one(host: &IngressHost) -> String {
    let mut facts = vec![("Host", host.host.clone()), ("Namespace", host.namespace.clone())];
    facts.push(("Status", host.status(host.routes.first()).to_owned()));
    if let Some(certificate) = &host.certificate {
        facts.push(("Certificate", certificate.serial.clone()));
        facts.push(("Expires", output::absolute_text(certificate.expires_at.as_deref())));
        facts.push(("Renewal", time_or_now(certificate.renew_at.as_deref())));
    }
    match &host.order {
        Some(order) if order.error.is_empty() => facts.push(("Order", "under way".to_owned())),
        Some(order) => facts.extend([
            ("Order", order.error.clone()),
            ("Next Attempt", time_or_now(order.next_at.as_deref())),
        ]),
        None => {}
    }
    let mut text = output::key_values(&facts);
    for condition in &host.conditions {
        text += &format!(
            "\n\nNeeds attention: {}\n{}",
            output::visible(&condition.kind),
            output::visible(&condition.reason)
        );
    }
    if !host.routes.is_empty() {
        let mut routes = vec![["Path", "Job", "Healthy", "Options", "Instances"].map(str::to_owned)];
        routes.extend(host.routes.iter().map(|route| {
            [
                route.path.clone(),
                route.job_id.clone(),
                route.healthy(),
                options(route),
                route.backends.join(" "),
            ]
        }));
        let mut proxies = vec![["Node", "Answer", "Fault"].map(str::to_owned)];
        proxies.extend(host.proxies.iter().map(|proxy| {
            let status = if proxy.status == 0 { String::new() } else { proxy.status.to_string() };
            [proxy.node_name.clone(), status, proxy.fault.clone()]
        }));
        text += &format!(
            "\n\nRoutes\n{}\n\nProxies, each asked with OPTIONS\n{}",
            output::list(&routes),
            output::list(&proxies)
        );
    }
    text
}

/// `None` if no host of the job needs attention.
pub fn troubles(job: &JobExplanation) -> Option<String> {
    let lines = Vec::from_iter(job.host_troubles.iter().map(|reason| output::visible(reason)));
    (!lines.is_empty()).then(|| format!("Hosts that need attention\n{}", lines.join("\n")))
}

fn options(route: &HostRoute) -> String {
    let words = [
        (!route.closed.is_empty(), "closed".to_owned()),
        (!route.password.is_empty(), format!("password={}", route.password)),
        (!route.allow.is_empty(), format!("allow={}", route.allow.join(","))),
        (route.grpc, "grpc".to_owned()),
    ];
    Vec::from_iter(words.into_iter().filter_map(|(holds, word)| holds.then_some(word))).join(" ")
}

fn time_or_now(time: Option<&str>) -> String {
    time.map_or_else(|| "now".to_owned(), |time| output::absolute_text(Some(time)))
}
