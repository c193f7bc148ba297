//! What must hold before an agent starts. Every sentence says which key to change.

use super::{Config, EndpointError, ServerJoin};
use cloud::{InvalidLookUp, LookUp};
use std::path::Path;
use thiserror::Error;

/// Something that is wrong with a configuration.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum ValidateError {
    /// Neither server nor client.
    #[error("must specify either server, client or dev mode for the agent")]
    NoRole,
    /// Nothing says where to keep data.
    #[error("must specify \"data_dir\" config option or \"data-dir\" CLI flag")]
    NoDataDir,
    /// A directory is not an absolute path.
    #[error("{key} must be given as an absolute path: got {path}")]
    RelativePath { key: &'static str, path: String },
    /// A value outside its range.
    #[error("{key} {problem}")]
    Range {
        key: &'static str,
        /// The allowed range.
        problem: String,
    },
    /// An entry that asks a cloud or a program for addresses cannot be used.
    #[error("{key}: {why}")]
    LookUp { key: &'static str, why: InvalidLookUp },
    /// An address cannot be used.
    #[error(transparent)]
    Endpoint(#[from] EndpointError),
}

impl Config {
    /// Returns the first error. Of the machine it checks only the addresses.
    pub fn validate(&self) -> Result<(), ValidateError> {
        self.faults().into_iter().next().map_or(Ok(()), Err)
    }

    /// All errors that [`Config::validate`] could return.
    pub fn faults(&self) -> Vec<ValidateError> {
        let mut faults = Vec::new();
        if !self.server.enabled && !self.client.enabled {
            faults.push(ValidateError::NoRole);
        }
        if self.acl.enabled && !self.acl.lifetimes().is_sorted() {
            let problem = "must not exceed acl.token_max_expiration_ttl".to_owned();
            faults.push(ValidateError::Range { key: "acl.token_min_expiration_ttl", problem });
        }
        self.validate_names(&mut faults);
        self.validate_directories(&mut faults);
        self.validate_tls(&mut faults);
        if self.server.enabled {
            self.validate_server(&mut faults);
        }
        if self.client.enabled {
            self.validate_client(&mut faults);
        }
        if self.audit.enabled {
            self.audit.validate(&mut faults);
        }
        self.limits.validate(&mut faults);
        self.client.log_sink.iter().for_each(|(name, sink)| sink.validate(name, &mut faults));
        if let Some(cloud) = &self.client.cloud {
            cloud.validate(&mut faults);
        }
        self.telemetry.validate(&mut faults);
        self.server.client_introduction.validate(&mut faults);
        self.server.autoscaling.validate(&mut faults);
        if let Some(schedule) = &self.server.snapshot_schedule {
            schedule.validate(&mut faults);
        }
        if let Some(notifications) = &self.server.notifications {
            notifications.validate(&mut faults);
        }
        self.validate_ports(&mut faults);
        faults.extend(self.endpoint_faults().into_iter().map(ValidateError::from));
        faults
    }

    /// Sentences about settings that work but are probably not meant.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        let expect = self.server.bootstrap_expect;
        if self.server.enabled && expect.is_multiple_of(2) && !self.tls.managed {
            warnings.push("Number of bootstrap servers should ideally be set to an odd number.".to_owned());
        }
        if expect > 0 && !self.server.enabled {
            warnings.push("server.bootstrap_expect has no effect: this agent is no server".to_owned());
        }
        for (key, join) in
            [("server.server_join", &self.server.join()), ("client.server_join", &self.client.server_join)]
        {
            let look_ups = join.entries().filter_map(|entry| LookUp::parse(entry).ok());
            warnings.extend(
                look_ups.flat_map(|look_up| look_up.warnings).map(|warning| format!("{key}: {warning}")),
            );
        }
        warnings.extend(self.warnings_about_callers());
        warnings.extend(super::unknown_names::warnings(self));
        warnings
    }

    fn validate_names(&self, faults: &mut Vec<ValidateError>) {
        let mut range =
            |key, problem: &str| faults.push(ValidateError::Range { key, problem: problem.to_owned() });
        if self.region.is_empty() || self.region.contains(|c: char| c.is_whitespace() || c.is_control()) {
            range("region", "must be a word without spaces");
        }
        if self.datacenter.is_empty() || self.datacenter.contains(['*', '\0']) {
            range("datacenter", "must not be empty, nor contain the '*' or NUL character");
        }
        if self.name.contains(|c: char| c.is_control()) || self.name.len() > 253 {
            range("name", "must be at most 253 characters without control characters");
        }
        if runtime::trace::parse_level(&self.log_level).is_none() {
            range("log_level", "must be one of TRACE, DEBUG, INFO, WARN, ERROR, OFF");
        }
        if self.trusted_hosts.iter().any(|host| host.is_empty() || host.contains([':', '/', ' '])) {
            range(
                "trusted_hosts",
                "must have only names such as \"drover.example.com\", without a scheme or a port",
            );
        }
    }

    fn validate_directories(&self, faults: &mut Vec<ValidateError>) {
        let own_directories = (!self.server.enabled || !self.server.data_dir.is_empty())
            && (!self.client.enabled
                || !(self.client.state_dir.is_empty() || self.client.alloc_dir.is_empty()));
        if self.data_dir.is_empty() && !self.dev_mode && !own_directories {
            faults.push(ValidateError::NoDataDir);
        }
        for (key, path) in [
            ("data_dir", &self.data_dir),
            ("server.data_dir", &self.server.data_dir),
            ("client.state_dir", &self.client.state_dir),
            ("client.alloc_dir", &self.client.alloc_dir),
        ] {
            if !path.is_empty() && !Path::new(path).is_absolute() {
                faults.push(ValidateError::RelativePath { key, path: path.clone() });
            }
        }
    }

    fn validate_server(&self, faults: &mut Vec<ValidateError>) {
        let mut range = |key, problem: String| faults.push(ValidateError::Range { key, problem });
        let server = &self.server;
        let timing = server.raft_timing();
        if timing.heartbeat.is_zero() || timing.heartbeat >= timing.election_min {
            range(
                "server.raft_heartbeat",
                format!("must be above 0 and below raft_election_min, got {:?}", timing.heartbeat),
            );
        }
        if timing.election_min >= timing.election_max {
            range(
                "server.raft_election_min",
                format!("must be below raft_election_max, got {:?}", timing.election_min),
            );
        }
        if !(1..=10).contains(&server.raft_multiplier) {
            range("server.raft_multiplier", format!("must be 1 to 10, got {}", server.raft_multiplier));
        }
        if server.min_heartbeat_ttl.is_zero() {
            range("server.min_heartbeat_ttl", "must be above 0".to_owned());
        }
        if !server.oidc_issuer.is_empty() && !is_issuer(&server.oidc_issuer) {
            range(
                "server.oidc_issuer",
                "must be an http or https URL without a query or a fragment".to_owned(),
            );
        }
        if server.redundancy_zone.len() > 128 || server.redundancy_zone.contains(char::is_control) {
            range(
                "server.redundancy_zone",
                "must be at most 128 bytes without control characters".to_owned(),
            );
        }
        if server.job_tracked_versions == 0 {
            range("server.job_tracked_versions", "must be greater than 0".to_owned());
        }
        if !(100..32767).contains(&server.job_max_priority) {
            let got = server.job_max_priority;
            range("server.job_max_priority", format!("must be 100 to 32766, got {got}"));
        }
        if !(1..=server.job_max_priority).contains(&server.job_default_priority) {
            let (got, max) = (server.job_default_priority, server.job_max_priority);
            range("server.job_default_priority", format!("must be 1 to {max}, got {got}"));
        }
        for kind in &server.enabled_schedulers {
            if !matches!(kind.as_str(), "service" | "batch" | "system" | "sysbatch" | "_core") {
                range("server.enabled_schedulers", format!("names an unknown kind of job: {kind}"));
            }
        }
        let algorithm = &server.default_scheduler_config.scheduler_algorithm;
        if algorithm != "binpack" && algorithm != "spread" {
            range("server.default_scheduler_config.scheduler_algorithm", format!("is unknown: {algorithm}"));
        }
        validate_join(&server.join(), "server.server_join", faults);
    }

    fn validate_client(&self, faults: &mut Vec<ValidateError>) {
        let mut range = |key, problem: String| faults.push(ValidateError::Range { key, problem });
        let client = &self.client;
        let (low, high) = (client.min_dynamic_port, client.max_dynamic_port);
        if low == 0 || high == 0 || low > high {
            range("client.min_dynamic_port", format!("must be 1 to max_dynamic_port, got {low} and {high}"));
        }
        for (key, value) in [
            ("client.gc_disk_usage_threshold", client.gc_disk_usage_threshold),
            ("client.gc_inode_usage_threshold", client.gc_inode_usage_threshold),
        ] {
            if !(0.0..=100.0).contains(&value) {
                range(key, format!("must be 0 to 100 per cent, got {value}"));
            }
        }
        if client.node_pool == "all" {
            range("client.node_pool", "cannot be \"all\": that pool contains every node already".to_owned());
        }
        for (name, volume) in &client.host_volume {
            if !Path::new(&volume.path).is_absolute() {
                range(
                    "client.host_volume",
                    format!("{name:?} needs an absolute path, got {:?}", volume.path),
                );
            }
        }
        for key in client.meta.keys().chain(client.options.keys()) {
            if key.is_empty() {
                range("client.meta", "has an empty key".to_owned());
            }
        }
        if !self.server.enabled
            && !self.client_joins_through_consul()
            && client.servers.is_empty()
            && client.server_join.retry_join.is_empty()
            && client.server_join.start_join.is_empty()
        {
            let problem = "is empty: an agent that is not a server itself must be told of one \
                           (client.servers, client.server_join.retry_join or -servers), \
                           or find one through Consul: give it and the servers a consul block";
            range("client.servers", problem.to_owned());
        }
        if client.servers.iter().any(|entry| LookUp::is_one(entry)) {
            let problem = "takes only addresses; provider= and exec= belong in client.server_join.retry_join";
            faults.push(ValidateError::Range { key: "client.servers", problem: problem.to_owned() });
        }
        validate_join(&client.server_join, "client.server_join", faults);
    }

    fn validate_ports(&self, faults: &mut Vec<ValidateError>) {
        let ports =
            [("ports.http", self.ports.http), ("ports.rpc", self.ports.rpc), ("ports.serf", self.ports.serf)];
        for (i, (key, port)) in ports.iter().enumerate() {
            for (other, used) in &ports[..i] {
                if port == used && *port != 0 && self.bind_words_equal(key, other) {
                    faults
                        .push(ValidateError::Range { key, problem: format!("is {port}, and so is {other}") });
                }
            }
        }
    }

    /// Two endpoints on different addresses may share a port.
    fn bind_words_equal(&self, one: &str, other: &str) -> bool {
        let word = |key: &str| match key {
            "ports.http" => &self.addresses.http,
            "ports.rpc" => &self.addresses.rpc,
            _ => &self.addresses.serf,
        };
        word(one) == word(other)
    }
}

fn is_issuer(url: &str) -> bool {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://")).unwrap_or_default();
    rest.starts_with(|c| c != '/') && !rest.contains(|c: char| c.is_whitespace() || c == '?' || c == '#')
}

fn validate_join(join: &ServerJoin, key: &'static str, faults: &mut Vec<ValidateError>) {
    for address in join.entries() {
        if LookUp::is_one(address) {
            faults.extend(LookUp::parse(address).err().map(|why| ValidateError::LookUp { key, why }));
        }
        if address.trim().is_empty() {
            faults.push(ValidateError::Range { key, problem: "contains an empty address".to_owned() });
        }
    }
    if join.retry_interval.is_zero() {
        faults.push(ValidateError::Range { key, problem: "has a retry_interval of 0".to_owned() });
    }
}
