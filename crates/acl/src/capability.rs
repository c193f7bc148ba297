//! The capabilities that policies grant, and sets of them.

macro_rules! capabilities {
    ($($variant:ident $name:literal,)+) => {
        /// One thing that a policy allows. [`crate::Scope::capabilities`] says which block takes which.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Capability { $($variant,)+ }

        impl Capability {
            /// Those of namespaces come first, up to `Read`.
            pub(crate) const ALL: &[Capability] = &[$(Capability::$variant,)+];

            /// The name in a policy.
            pub fn name(self) -> &'static str {
                match self { $(Capability::$variant => $name,)+ }
            }
        }
    };
}

capabilities! {
    Deny "deny",
    ListJobs "list-jobs",
    ParseJob "parse-job",
    ReadJob "read-job",
    SubmitJob "submit-job",
    RegisterJob "register-job",
    DispatchJob "dispatch-job",
    PlanJob "plan-job",
    RevertJob "revert-job",
    StableJob "stable-job",
    EvaluateJob "evaluate-job",
    ForcePeriodicJob "force-periodic-job",
    PurgeJob "purge-job",
    DeregisterJob "deregister-job",
    TagJobVersion "tag-job-version",
    ReadLogs "read-logs",
    ReadFs "read-fs",
    AllocExec "alloc-exec",
    AllocNodeExec "alloc-node-exec",
    AllocLifecycle "alloc-lifecycle",
    GcAllocation "gc-allocation",
    PauseAllocation "pause-allocation",
    DeleteServiceRegistration "delete-service-registration",
    CsiRegisterPlugin "csi-register-plugin",
    CsiWriteVolume "csi-write-volume",
    CsiReadVolume "csi-read-volume",
    CsiListVolume "csi-list-volume",
    CsiMountVolume "csi-mount-volume",
    ListScalingPolicies "list-scaling-policies",
    ReadScalingPolicy "read-scaling-policy",
    ReadJobScaling "read-job-scaling",
    ScaleJob "scale-job",
    SubmitRecommendation "submit-recommendation",
    SentinelOverride "sentinel-override",
    HostVolumeCreate "host-volume-create",
    HostVolumeRegister "host-volume-register",
    HostVolumeRead "host-volume-read",
    HostVolumeWrite "host-volume-write",
    HostVolumeDelete "host-volume-delete",
    PromoteDeployment "promote-deployment",
    FailDeployment "fail-deployment",
    PauseDeployment "pause-deployment",
    UnblockDeployment "unblock-deployment",
    CancelDeployment "cancel-deployment",
    SetAllocHealthDeployment "set-alloc-health-deployment",
    WriteIntentions "write-intentions",
    MeshCertificate "mesh-certificate",
    Read "read",
    Write "write",
    List "list",
    Delete "delete",
    Destroy "destroy",
    MountReadonly "mount-readonly",
    MountReadwrite "mount-readwrite",
    SnapshotSave "snapshot-save",
    LicenseRead "license-read",
    KeyringRead "keyring-read",
    KeyringRotate "keyring-rotate",
    KeyringDelete "keyring-delete",
    SentinelRead "sentinel-read",
    SentinelSubmit "sentinel-submit",
    SentinelDelete "sentinel-delete",
}

const _: () = assert!(Capability::ALL.len() <= u64::BITS as usize);

/// What the rules for one name grant together.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Granted(u64);

impl Granted {
    pub(crate) fn add(&mut self, capabilities: &[Capability]) {
        self.0 = capabilities.iter().fold(self.0, |bits, capability| bits | 1 << *capability as u32);
    }

    /// Without the capabilities that are not listed.
    pub(crate) fn only(self, listed: &[Capability]) -> Granted {
        let mut mask = Granted::default();
        mask.add(listed);
        Granted(self.0 & mask.0)
    }

    pub(crate) fn denies(self) -> bool {
        self.has(Capability::Deny)
    }

    pub(crate) fn allows(self, capability: Capability) -> bool {
        !self.denies() && self.has(capability)
    }

    pub(crate) fn allows_anything(self) -> bool {
        !self.denies() && self.0 != 0
    }

    fn has(self, capability: Capability) -> bool {
        self.0 & 1 << capability as u32 != 0
    }
}
