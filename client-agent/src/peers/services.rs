//! Services and checks as plain values, for Consul and for the agent's own probes.

use std::collections::BTreeMap;

use model::ServiceRegistration;
use model::job::ServiceCheck;

/// A check to run.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct CheckSpec {
    /// 32 hexadecimal digits.
    pub(crate) id: String,
    /// Name of the allocation.
    pub(crate) group: String,
    /// The task in which a script runs. A failing check restarts it, unless the service is the group's.
    pub(crate) task: String,
    /// The service is the group's, so a failing check restarts all tasks.
    pub(crate) of_group: bool,
    pub(crate) service: String,
    pub(crate) address: String,
    pub(crate) port: i64,
    /// The service was written for Consul, whose checks judge some answers differently.
    pub(crate) of_consul: bool,
    /// For a sidecar's own check, the task of the proxy. The kernel accepts connections for a frozen one too.
    pub(crate) proxy_task: Option<String>,
    /// For a probe of a group in the mesh, the group's network, whose address it calls from the inside.
    pub(crate) inside: Option<drivers::SharedNetwork>,
    /// The check, interpolated except for its command, which needs the task's environment.
    pub(crate) check: ServiceCheck,
}

impl CheckSpec {
    /// `host:port`, with brackets around an IPv6 address.
    pub(crate) fn authority(&self) -> String {
        gotext::host_port(&self.address, self.port)
    }
}

/// Services that are registered, with their checks.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ActiveServices {
    pub(crate) registrations: Vec<ServiceRegistration>,
    pub(crate) checks: BTreeMap<String, CheckSpec>,
    /// The registrations with the provider `consul`, by their ids.
    pub(crate) for_consul: BTreeMap<String, ForConsul>,
}

/// What only Consul needs to know about a service.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ForConsul {
    pub(crate) enable_tag_override: bool,
    /// Set for a service that logs in.
    pub(crate) identity: Option<ServiceIdentity>,
}

/// What a server needs to sign the identity of a service.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ServiceIdentity {
    /// Empty for a service of the group.
    pub(crate) task: String,
    /// The service's name in the job.
    pub(crate) written_name: String,
    /// That name after interpolation.
    pub(crate) name: String,
}

/// How the id of the check ends by which a sidecar has the health of its service.
pub(crate) const ALIAS_SUFFIX: &str = "-alias";

pub(crate) fn is_alias(check: &model::service_registration::CheckState) -> bool {
    check.id.ends_with(ALIAS_SUFFIX)
}
