//! Fields of a job that hold one of a few words.
//!
//! Decoding accepts any word. Validation reports a wrong one together with the job's other faults, and a stored job
//! may have one where validation does not look, such as in a `reschedule` block without attempts.

crate::keywords! {
    /// How the delay before a replacement grows with each further failure.
    DelayFunction {
        Constant = "constant",
        /// Twice the last delay.
        Exponential = "exponential",
        /// The sum of the last two delays.
        Fibonacci = "fibonacci",
    }
    /// What a node does with a task when its template, identity or Vault token changes.
    ChangeMode {
        Noop = "noop",
        Restart = "restart",
        Signal = "signal",
        /// Only for templates.
        Script = "script",
        /// Only for templates: a restart, when the servers give the allocation its turn.
        Rolling = "rolling",
    }
    /// What a job waits for in another.
    DependencyCondition {
        Healthy = "healthy",
        Complete = "complete",
    }
    /// Where a service is registered.
    ServiceProvider {
        /// In Drover's catalog, and in Consul if one is configured.
        Consul = "consul",
        /// In Drover's catalog.
        Nomad = "nomad",
    }
    /// Where the values of a `secret` block come from.
    SecretProvider {
        /// A variable.
        Nomad = "nomad",
        /// A key-value secret.
        Vault = "vault",
    }
    /// When a task runs that is not a main task.
    LifecycleHook {
        Prestart = "prestart",
        Poststart = "poststart",
        Poststop = "poststop",
    }
    /// Whose address a service or a check uses. Validation refuses `alloc_ipv6`, which only Nomad has.
    AddressMode {
        Auto = "auto",
        Host = "host",
        Driver = "driver",
        Alloc = "alloc",
        AllocIpv6 = "alloc_ipv6",
    }
    /// How a check asks. A job may write it with capitals; see [`CheckKind::ignoring_case`].
    CheckKind {
        Grpc = "grpc",
        Tcp = "tcp",
        Http = "http",
        Script = "script",
    }
    /// What a check's result means for a deployment.
    OnUpdate {
        RequireHealthy = "require_healthy",
        IgnoreWarnings = "ignore_warnings",
        Ignore = "ignore",
    }
    /// What shows that an allocation is healthy. Only an `update` block may have `manual`.
    HealthCheck {
        Checks = "checks",
        TaskStates = "task_states",
        Manual = "manual",
    }
    /// Who provides a group's volume.
    VolumeKind {
        Host = "host",
        Csi = "csi",
    }
    /// Which way the mounts below a task's volume are passed on.
    PropagationMode {
        Private = "private",
        HostToTask = "host-to-task",
        Bidirectional = "bidirectional",
    }
    /// Whether the dispatch of a job comes with a payload.
    PayloadRule {
        Optional = "optional",
        Required = "required",
        Forbidden = "forbidden",
    }
    /// Which of two allocations stays when a disconnected node returns.
    Reconcile {
        BestScore = "best_score",
        KeepOriginal = "keep_original",
        KeepReplacement = "keep_replacement",
        LongestRunning = "longest_running",
    }
}

impl CheckKind {
    /// The kind that is meant. The job keeps the word as it was written, such as `HTTP`.
    pub fn ignoring_case(&self) -> CheckKind {
        match self {
            CheckKind::Unknown(word) => word.to_lowercase().as_str().into(),
            known => known.clone(),
        }
    }
}

impl HealthCheck {
    /// True if checks do not count for an allocation's health, so that a standby may fail one by design.
    pub fn ignores_checks(&self) -> bool {
        matches!(self, HealthCheck::TaskStates | HealthCheck::Manual)
    }
}
