//! The state of the ingress's hosts, a Drover extension.

use model::condition::ConditionKind;

use crate::attention::OtherCondition;
use crate::shape::shape;

shape! {
    /// A host name that a job asks for with a tag `https=HOST`.
    IngressHost {
        /// Null if the host has no certificate that a proxy can use.
        "Certificate" certificate: Option<HostCertificate>,
        /// What needs attention, the cause first.
        "Conditions" conditions: Vec<OtherCondition>,
        /// The DNS name.
        "Host" host: String,
        /// The namespace of the jobs that ask for it.
        "Namespace" namespace: String,
        /// Null unless an order runs or has failed.
        "Order" order: Option<HostOrder>,
        /// One for each running proxy. Empty if the host has no route.
        "Proxies" proxies: Vec<ProxyAnswer>,
        /// One for each path. Empty if the host is refused or dropped.
        "Routes" routes: Vec<HostRoute>,
    }
    /// Where the requests for a host, or for one of its paths, go.
    HostRoute {
        /// The addresses that may ask. Empty for all.
        "Allow" allow: Vec<String>,
        /// The `ip:port` of each instance whose checks pass.
        "Backends" backends: Vec<String>,
        /// Why every request gets 503. Empty if the route is open.
        "Closed" closed: String,
        /// True if the proxy speaks HTTP/2 to the instances.
        "GRPC" grpc: bool,
        /// The number of instances of any health.
        "Instances" instances: u64,
        /// The job that has the route.
        "JobID" job_id: String,
        /// The variable with the users and their passwords. Empty for none.
        "Password" password: String,
        /// `/` for the whole host.
        "Path" path: String,
    }
    /// The stored certificate of a host.
    HostCertificate {
        /// In RFC 3339.
        "ExpiresAt" expires_at: Option<String>,
        /// When the next is ordered, in RFC 3339. Null for at once.
        "RenewAt" renew_at: Option<String>,
        /// In hexadecimal digits.
        "Serial" serial: String,
    }
    /// An order that has not led to a certificate yet.
    HostOrder {
        /// Why the last attempt has failed. Empty during the first.
        "Error" error: String,
        /// The time of the next attempt, in RFC 3339. Null for at once.
        "NextAt" next_at: Option<String>,
    }
    /// What one node gets when it asks its proxy for a host.
    ProxyAnswer {
        /// What is wrong, in words. Empty if nothing is.
        "Fault" fault: String,
        /// The id of the node.
        "NodeID" node_id: String,
        /// The name of the node.
        "NodeName" node_name: String,
        /// The status of the last response. 0 if the node has reported none.
        "Status" status: u64,
    }
}

impl IngressHost {
    /// The state of one of its routes in a few words.
    pub fn status(&self, route: Option<&HostRoute>) -> &str {
        // A refusal beside an open route is about another path or another job.
        let is_open = route.is_some_and(|route| route.closed.is_empty() && route.instances > 0);
        match self.conditions.iter().find(|own| !is_open || own.kind != ConditionKind::HostRefused.as_str()) {
            Some(worst) => &worst.kind,
            None if route.is_none_or(|route| route.backends.is_empty()) => "no healthy instance",
            None if self.proxies.is_empty() => "no proxy runs",
            None if self.certificate.is_none() => "awaits its certificate",
            None => "ok",
        }
    }
}

impl HostRoute {
    /// How many of its instances are healthy, such as `2/3`.
    pub fn healthy(&self) -> String {
        format!("{}/{}", self.backends.len(), self.instances)
    }
}
