//! The kinds of task events.

crate::keywords! {
    /// What has happened to a task. The word is the event's `Type` in the API.
    EventKind {
        AllocUnhealthy = "Alloc Unhealthy",
        ConsulLoginFailed = "Consul Login Failed",
        DownloadingArtifacts = "Downloading Artifacts",
        Driver = "Driver",
        DriverFailure = "Driver Failure",
        EphemeralDisk = "Ephemeral Disk",
        FailedArtifactDownload = "Failed Artifact Download",
        FailedValidation = "Failed Validation",
        Killed = "Killed",
        Killing = "Killing",
        LeaderTaskDead = "Leader Task Dead",
        MainTasksDead = "Main Tasks Dead",
        NotRestarting = "Not Restarting",
        Pausing = "Pausing",
        PluginBecameHealthy = "Plugin became healthy",
        PluginBecameUnhealthy = "Plugin became unhealthy",
        Received = "Received",
        RestartSignaled = "Restart Signaled",
        Restarting = "Restarting",
        Running = "Running",
        SetupFailure = "Setup Failure",
        SiblingTaskFailed = "Sibling Task Failed",
        Signaling = "Signaling",
        SkippingShutdownDelay = "Skipping shutdown delay",
        SourceUnavailable = "Source Unavailable",
        Started = "Started",
        TaskHookFailed = "Task hook failed",
        TaskHookMessage = "Task hook message",
        /// The command of `pre_stop` has begun or ended.
        PreStop = "Pre-Stop",
        TaskSetup = "Task Setup",
        Template = "Template",
        /// The templates of a running task have all their data again.
        TemplateDataFound = "Template Data Found",
        /// A template of a running task lacks data.
        TemplateDataMissing = "Template Data Missing",
        Terminated = "Terminated",
        UnusedKey = "Unused Key",
        /// A proxy of the mesh no longer has an upstream whose calls keep failing.
        UpstreamAvailable = "Upstream Available",
        /// A proxy's calls keep failing. The word avoids "fail", which an older server takes for the cause of a crash.
        UpstreamUnavailable = "Upstream Unavailable",
        Volume = "Volume",
        WaitingForShutdownDelay = "Waiting for shutdown delay",
        WaitingForUnmounts = "Waiting for Unmounts",
        WaitingForVolume = "Waiting for Volume",
    }
}

impl EventKind {
    /// True if the event says that something has failed, whether or not the task fails with it.
    pub fn names_failure(&self) -> bool {
        match self {
            Self::ConsulLoginFailed
            | Self::DriverFailure
            | Self::FailedArtifactDownload
            | Self::FailedValidation
            | Self::SetupFailure
            | Self::SiblingTaskFailed
            | Self::TaskHookFailed => true,
            // An agent of another release may report kinds that this one lacks.
            Self::Unknown(word) => word.to_lowercase().contains("fail"),
            _ => false,
        }
    }
}
