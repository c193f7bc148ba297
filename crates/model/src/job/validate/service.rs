//! Validates services and their checks.

use std::collections::BTreeSet;

use sorting::Inserted;

use super::Faults;
use crate::go_duration::format as go;
use crate::job::defaults::SECOND_NS;
use crate::job::{
    AddressMode, CheckKind, CheckRestart, OnUpdate, Service, ServiceCheck, ServiceProvider, TaskGroup, limits,
};

/// Maximum length of a service name.
const NAME_MAX: usize = 63;
/// Nomad has this mode, so it is not called invalid.
const NO_ALLOC_IPV6: &str =
    "address_mode \"alloc_ipv6\" is not supported: Drover knows no IPv6 address of a group's network";
const NOTES_MAX: usize = 255;
const METHODS: [&str; 9] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "CONNECT", "OPTIONS", "TRACE"];

/// Validates a group's services and their checks.
pub(super) fn of_group(group: &TaskGroup, faults: &mut Faults) {
    let mut inner = Faults::default();
    let mut seen = BTreeSet::new();
    let mut twice = Vec::new();
    for task in &group.tasks {
        let mut seen = BTreeSet::new();
        let again = task.services.iter().filter(|service| !seen.insert((&service.name, &service.port_label)));
        twice.extend(again.map(|service| format!("{}->{}:{}", task.name, service.name, service.port_label)));
    }
    for (number, service) in group.services.iter().enumerate() {
        let own = service.faults();
        if !own.is_empty() {
            inner.add(format!("Service[{number}] {} validation failed: {own}", service.name));
        } else if service.address_mode == AddressMode::Driver {
            inner.add(format!(
                "service \"{}\" cannot use address_mode=\"driver\", only services defined in a \"task\" block can use \
                 this mode",
                service.name
            ));
        }
        if !seen.insert((&service.name, &service.port_label)) {
            twice.push(format!("group->{}:{}", service.name, service.port_label));
        }
    }
    if !twice.is_empty() {
        inner.add(format!("Services are not unique: [{}]", twice.join(" ")));
    }
    if group.all_services().map(|service| &service.provider).inserted::<BTreeSet<_>>().len() > 1 {
        inner.add("Multiple service providers used: task group services must use the same provider");
    }
    for task in &group.tasks {
        for service in task.services.iter().filter(|service| service.task_name != task.name) {
            let (name, other) = (&service.name, &service.task_name);
            inner.add(format!(
                "Service {name} is invalid: may only specify task the service belongs to, got \"{other}\""
            ));
        }
    }
    if !inner.is_empty() {
        faults.add(format!("Task group service validation failed: {inner}"));
    }
    let mut inner = Faults::default();
    for service in &group.services {
        let scripts = service.checks.iter().filter(|check| check.kind.ignoring_case() == CheckKind::Script);
        for check in scripts.filter(|check| check.task_name.is_empty() && service.task_name.is_empty()) {
            inner.add(format!(
                "Service [{}]->{} or Check {} must specify task parameter",
                group.name, service.name, check.name
            ));
        }
    }
    if !inner.is_empty() {
        faults.add(format!("Task group service check validation failed: {inner}"));
    }
}

fn is_host_label(name: &str) -> bool {
    let inner = |c: char| c.is_ascii_alphanumeric() || c == '-';
    !name.is_empty()
        && name.len() <= NAME_MAX
        && name.chars().all(inner)
        && !name.starts_with('-')
        && !name.ends_with('-')
}

impl Service {
    pub(super) fn faults(&self) -> Faults {
        let mut faults = Faults::default();
        // Interpolated names can be checked only on the node.
        if self.name.len() > limits::NAME_MAX || !self.name.contains("${") && !is_host_label(&self.name) {
            faults.add(format!(
                "Service name must be valid per RFC 1123 and can contain only alphanumeric characters or dashes and \
                 must be no longer than {NAME_MAX} characters: \"{}\"",
                self.name
            ));
        }
        if self.address_mode == AddressMode::AllocIpv6 {
            faults.add(format!("Service {NO_ALLOC_IPV6}; use \"auto\", \"host\", \"driver\" or \"alloc\""));
        } else if !self.address_mode.is_known() {
            faults.add(format!(
                "Service address_mode must be \"auto\", \"host\", or \"driver\"; not \"{}\"",
                self.address_mode
            ));
        }
        if !self.address.is_empty() && self.address_mode != AddressMode::Auto {
            faults.add("Service address_mode must be \"auto\" if address is set");
        }
        if !self.on_update.is_known() {
            faults.add(format!(
                "Service on_update must be \"require_healthy\", \"ignore_warnings\", or \"ignore\"; not \"{}\"",
                self.on_update
            ));
        }
        let native = match &self.provider {
            ServiceProvider::Nomad => true,
            ServiceProvider::Consul => false,
            provider => {
                faults.add(format!("Service provider must be \"consul\", or \"nomad\"; not \"{provider}\""));
                return faults;
            }
        };
        if self.identity.as_ref().is_some_and(|identity| identity.audience.is_empty()) {
            faults.add("Service identity must provide at least one target aud value");
        }
        self.mesh_faults(&mut faults);
        for check in &self.checks {
            if check.needs_port()
                && check.port_label.is_empty()
                && self.port_label.is_empty()
                && self.connect.is_none()
            {
                faults.add(format!(
                    "Check {} invalid: check requires a port but neither check nor service \"{}\" have a port",
                    check.name, self.name
                ));
            } else if let Some(fault) = check.fault(native) {
                faults.add(match native {
                    true => fault,
                    false => format!("Check {} invalid: {fault}", check.name),
                });
            }
        }
        faults
    }
}

impl ServiceCheck {
    pub(super) fn needs_port(&self) -> bool {
        matches!(self.kind.ignoring_case(), CheckKind::Grpc | CheckKind::Http | CheckKind::Tcp)
    }

    /// The check's first validation error.
    fn fault(&self, native: bool) -> Option<String> {
        self.fault_of_kind(native)
            .or_else(|| self.fault_of_times())
            .or_else(|| self.fault_of_words(native))
            .or_else(|| self.check_restart.as_ref().and_then(|restart| restart.fault(&self.on_update)))
            .or_else(|| self.fault_without_consul().filter(|_| native))
    }

    fn fault_of_kind(&self, native: bool) -> Option<String> {
        let kind = self.kind.ignoring_case();
        let known: &[CheckKind] = if native {
            &[CheckKind::Tcp, CheckKind::Http]
        } else {
            &[CheckKind::Grpc, CheckKind::Tcp, CheckKind::Http, CheckKind::Script]
        };
        if !known.contains(&kind) {
            let known = Vec::from_iter(known.iter().map(CheckKind::as_str)).join(", ");
            return Some(format!("invalid check type (\"{kind}\"), must be one of {known}"));
        }
        match kind {
            CheckKind::Http if self.path.is_empty() => Some("http type must have http path".to_owned()),
            CheckKind::Http if self.path.contains("://") => {
                Some("http type must have relative http path".to_owned())
            }
            CheckKind::Script if self.command.is_empty() => {
                Some("script type must have a valid script path".to_owned())
            }
            _ => None,
        }
    }

    /// Rejects options that the `nomad` provider does not support.
    fn fault_without_consul(&self) -> Option<String> {
        if self.check_restart.as_ref().is_some_and(|restart| restart.ignore_warnings) {
            return Some(
                "ignore_warnings on check_restart only supported for Consul service checks".to_owned(),
            );
        }
        if self.kind == CheckKind::Http
            && !self.method.is_empty()
            && !METHODS.contains(&self.method.to_uppercase().as_str())
        {
            return Some(format!("method type \"{}\" not supported in Nomad http check", self.method));
        }
        let consuls = [
            ("on_update may only be set to ignore_warnings", self.on_update == OnUpdate::IgnoreWarnings),
            ("success_before_passing may only be set", self.success_before_passing != 0),
            ("failures_before_critical may only be set", self.failures_before_critical != 0),
            ("failures_before_warning may only be set", self.failures_before_warning != 0),
        ];
        consuls.iter().find(|(_, set)| *set).map(|(what, _)| format!("{what} for Consul service checks"))
    }

    fn fault_of_times(&self) -> Option<String> {
        let (interval, timeout) = (self.interval.0, self.timeout.0);
        if interval == 0 {
            return Some("missing required value interval. Interval cannot be less than 1s".to_owned());
        }
        if interval < SECOND_NS {
            return Some(format!("interval ({}) cannot be lower than 1s", go(interval)));
        }
        if timeout == 0 {
            return Some("missing required value timeout. Timeout cannot be less than 1s".to_owned());
        }
        (timeout < SECOND_NS)
            .then(|| format!("timeout ({}) is lower than required minimum timeout 1s", go(timeout)))
    }

    fn fault_of_words(&self, native: bool) -> Option<String> {
        if !["", "passing", "warning", "critical"].contains(&self.initial_status.as_str()) {
            return Some(format!(
                "invalid initial check state ({}), must be one of \"passing\", \"warning\", \"critical\" or empty",
                self.initial_status
            ));
        }
        match &self.address_mode {
            AddressMode::Unset | AddressMode::Host | AddressMode::Alloc => {}
            AddressMode::Driver if !native => {}
            AddressMode::Driver => {
                return Some("address_mode = driver may only be set for Consul service checks".to_owned());
            }
            AddressMode::AllocIpv6 => return Some(format!("{NO_ALLOC_IPV6}; use \"host\" or \"alloc\"")),
            mode => return Some(format!("invalid address_mode \"{mode}\"")),
        }
        if !self.on_update.is_known() {
            return Some(format!(
                "on_update must be \"require_healthy\", \"ignore_warnings\", or \"ignore\"; got \"{}\"",
                self.on_update
            ));
        }
        if self.expose && native {
            return Some("expose may only be set for Consul service checks".to_owned());
        }
        if self.expose && !matches!(self.kind.ignoring_case(), CheckKind::Http | CheckKind::Grpc) {
            return Some("expose may only be set on HTTP or gRPC checks".to_owned());
        }
        (!native && self.notes.chars().count() > NOTES_MAX)
            .then(|| format!("notes must not be longer than {NOTES_MAX} characters"))
    }
}

impl CheckRestart {
    fn fault(&self, on_update: &OnUpdate) -> Option<String> {
        if *on_update == OnUpdate::Ignore {
            return Some("on_update value \"ignore\" is not compatible with check_restart".to_owned());
        }
        let mut faults = Faults::default();
        if self.limit < 0 {
            faults.add(format!("limit must be greater than or equal to 0 but found {}", self.limit));
        }
        if let Some(grace) = self.grace.filter(|grace| grace.0 < 0) {
            faults.add(format!("grace period must be greater than or equal to 0 but found {}", grace.0));
        }
        (!faults.is_empty()).then(|| faults.to_string())
    }
}
