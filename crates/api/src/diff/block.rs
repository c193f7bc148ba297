//! How each block of a job is diffed.

/// One block type: its JSON members and their names in a diff.
pub(super) struct Block {
    /// Scalar fields, as (JSON member, name in the diff).
    pub(super) fields: &'static [(&'static str, &'static str)],
    /// Fields shown as `nil` when missing.
    pub(super) pointers: &'static [(&'static str, &'static str)],
    /// Fields omitted when neither side has them.
    pub(super) optional: &'static [&'static str],
    /// String maps, shown as `Meta[key]`.
    pub(super) maps: &'static [&'static str],
    /// Objects, in the order in which they are shown.
    pub(super) objects: &'static [Child],
    /// Members that are never shown here, because the servers fill them in or they have a diff of their own.
    pub(super) hidden: &'static [&'static str],
    /// Members with a default, which are shown when they change but not when the whole block comes or goes.
    pub(super) implied: &'static [&'static str],
    /// Report the block as added if fields were only added, even though both sides have the block.
    pub(super) typed_by_fields: bool,
    /// In a list, show added elements first.
    pub(super) added_first: bool,
}

impl Block {
    /// True if the table says how this member is shown.
    pub(super) fn lists(&self, member: &str) -> bool {
        self.fields.iter().chain(self.pointers).any(|(name, _)| *name == member)
            || self.objects.iter().any(|child| child.member == member)
            || [self.optional, self.maps, self.hidden].iter().any(|list| list.contains(&member))
    }
}

/// A nested object or list of objects.
pub(super) struct Child {
    pub(super) member: &'static str,
    pub(super) name: &'static str,
    pub(super) comparison: Comparison,
}

/// How the two sides of a member are compared.
pub(super) enum Comparison {
    /// One object.
    One(&'static Block),
    /// One object, showing only changed fields.
    Changes(&'static Block),
    /// Like `Changes`, but ignores hidden members, which the servers fill in.
    Filled(&'static Block),
    /// Like `Filled` for a list of scaling policies, which are matched by their type.
    Policies(&'static Block),
    /// One free-form object.
    Free,
    /// A free-form object in the named member.
    FreeWithin(&'static str),
    /// One object that is shown only where one of its fields differs.
    Differing(&'static Block),
    /// One object that is shown even where neither side has it.
    Shown(&'static Block),
    /// Addresses by name.
    Addresses,
    /// A set of strings.
    Texts,
    /// A list whose elements are matched by equality.
    Set(&'static Block),
    /// A list whose elements are matched by the named member.
    Keyed(&'static Block, &'static str),
    /// Like `Keyed`, falling back to position if the member changed.
    Paired(&'static Block, &'static str),
    /// A map of objects.
    Named(&'static Block),
}

const EMPTY: Block = Block {
    fields: &[],
    pointers: &[],
    optional: &[],
    maps: &[],
    objects: &[],
    hidden: &[],
    implied: &[],
    typed_by_fields: false,
    added_first: false,
};

/// Members that are shown under their own names.
macro_rules! same {
    ($($name:literal),* $(,)?) => { &[$(($name, $name)),*] };
}

macro_rules! child {
    ($($member:literal as $name:literal: $comparison:expr),* $(,)?) => {
        &[$(Child { member: $member, name: $name, comparison: $comparison }),*]
    };
}

mod mesh;

pub(super) static JOB: Block = Block {
    fields: same![
        "AllAtOnce",
        "ConsulNamespace",
        "Dispatched",
        "Name",
        "Namespace",
        "NodePool",
        "ParentID",
        "Priority",
        "Region",
        "Stop",
        "Type",
        "VaultNamespace",
    ],
    maps: &["Meta"],
    optional: &["ForcedTime"],
    objects: child![
        "Datacenters" as "Datacenters": Comparison::Texts,
        "DependsOn" as "DependsOn": Comparison::Set(&DEPENDENCY),
        "Constraints" as "Constraint": Comparison::Set(&CONSTRAINT),
        "Affinities" as "Affinity": Comparison::Set(&AFFINITY),
        "Periodic" as "Periodic": Comparison::One(&PERIODIC),
        "ParameterizedJob" as "ParameterizedJob": Comparison::One(&PARAMETERIZED),
        "Multiregion" as "Multiregion": Comparison::One(&MULTIREGION),
        "UI" as "UI": Comparison::One(&UI),
    ],
    hidden: &[
        "CreateIndex",
        "DispatchIdempotencyToken",
        "ID",
        "JobModifyIndex",
        "ModifyIndex",
        "NomadTokenID",
        "Payload",
        "QueuePosition",
        "Stable",
        "Status",
        "StatusDescription",
        "SubmitTime",
        "TaskGroups",
        "Version",
        "VersionTag",
    ],
    implied: &["Update"],
    ..EMPTY
};

pub(super) static GROUP: Block = Block {
    fields: same!["Count", "PreventRescheduleOnLost", "ShutdownDelay"],
    optional: &["Protected"],
    maps: &["Meta"],
    objects: child![
        "Constraints" as "Constraint": Comparison::Set(&CONSTRAINT),
        "Affinities" as "Affinity": Comparison::Set(&AFFINITY),
        "DependsOn" as "DependsOn": Comparison::Set(&DEPENDENCY),
        "RestartPolicy" as "RestartPolicy": Comparison::One(&RESTART),
        "Consul" as "Consul": Comparison::One(&CONSUL),
        "Migrate" as "Migrate": Comparison::One(&MIGRATE),
        "ReschedulePolicy" as "ReschedulePolicy": Comparison::One(&RESCHEDULE),
        "EphemeralDisk" as "EphemeralDisk": Comparison::One(&DISK),
        "Update" as "Update": Comparison::One(&UPDATE),
        "Disconnect" as "Disconnect": Comparison::One(&DISCONNECT),
        "Networks" as "Network": Comparison::Set(&NETWORK),
        "Scaling" as "Scaling": Comparison::Filled(&SCALING),
        "Services" as "Service": Comparison::Paired(&SERVICE, "Name"),
        "Volumes" as "Volume": Comparison::Named(&VOLUME),
    ],
    hidden: &["Name", "Tasks"],
    ..EMPTY
};

pub(super) static TASK: Block = Block {
    fields: same!["Driver", "KillSignal", "KillTimeout", "Kind", "Leader", "ShutdownDelay", "User"],
    maps: &["Env", "Meta"],
    objects: child![
        "Constraints" as "Constraint": Comparison::Set(&CONSTRAINT),
        "Affinities" as "Affinity": Comparison::Set(&AFFINITY),
        "Config" as "Config": Comparison::Free,
        "Resources" as "Resources": Comparison::One(&RESOURCES),
        "LogConfig" as "LogConfig": Comparison::One(&LOGS),
        "DispatchPayload" as "DispatchPayload": Comparison::Differing(&DISPATCH),
        "Artifacts" as "Artifact": Comparison::Keyed(&ARTIFACT, "RelativeDest"),
        "Services" as "Service": Comparison::Paired(&SERVICE, "Name"),
        "Vault" as "Vault": Comparison::One(&VAULT),
        "Consul" as "Consul": Comparison::One(&CONSUL),
        "Templates" as "Template": Comparison::Paired(&TEMPLATE, "DestPath"),
        "Identity" as "Identity": Comparison::One(&IDENTITY),
        "Identities" as "Identity": Comparison::Keyed(&IDENTITY, "Name"),
        "Actions" as "Action": Comparison::Keyed(&ACTION, "Name"),
        "VolumeMounts" as "VolumeMount": Comparison::Paired(&MOUNT, "Volume"),
        "Secrets" as "Secret": Comparison::Keyed(&SECRET, "Name"),
        "ScalingPolicies" as "Scaling": Comparison::Policies(&SCALING),
    ],
    hidden: &["Name"],
    ..EMPTY
};

static CONSTRAINT: Block = Block { fields: same!["LTarget", "Operand", "RTarget"], ..EMPTY };
static AFFINITY: Block = Block { fields: same!["LTarget", "Operand", "RTarget", "Weight"], ..EMPTY };
static DEPENDENCY: Block = Block { fields: same!["Condition", "Job"], maps: &["Meta"], ..EMPTY };
static MULTIREGION: Block = Block {
    objects: child![
        "Strategy" as "Strategy": Comparison::One(&STRATEGY),
        "Regions" as "Region": Comparison::Keyed(&REGION, "Name"),
    ],
    ..EMPTY
};
static STRATEGY: Block = Block { fields: same!["MaxParallel", "OnFailure"], ..EMPTY };
static REGION: Block = Block {
    fields: same!["Count", "Name", "NodePool"],
    maps: &["Meta"],
    objects: child!["Datacenters" as "Datacenters": Comparison::Texts],
    ..EMPTY
};
static PERIODIC: Block = Block {
    fields: same!["Enabled", "ProhibitOverlap", "Spec", "SpecType", "TimeZone"],
    objects: child!["Specs" as "Specs": Comparison::Texts],
    ..EMPTY
};
static PARAMETERIZED: Block = Block {
    fields: same!["Payload"],
    optional: &["MaxRunning"],
    objects: child![
        "MetaOptional" as "MetaOptional": Comparison::Texts,
        "MetaRequired" as "MetaRequired": Comparison::Texts,
    ],
    ..EMPTY
};
static UI: Block = Block {
    fields: same!["Description"],
    objects: child!["Links" as "Link": Comparison::Keyed(&LINK, "Label")],
    ..EMPTY
};
static LINK: Block = Block { fields: &[("Label", "Label"), ("URL", "Url")], ..EMPTY };
static RESTART: Block = Block {
    fields: same!["Attempts", "Delay", "Interval", "Mode", "RenderTemplates"],
    optional: &["CleanExitIsNormal"],
    ..EMPTY
};
static RESCHEDULE: Block = Block {
    fields: same!["Attempts", "Delay", "DelayFunction", "Interval", "MaxDelay", "Unlimited"],
    ..EMPTY
};
static MIGRATE: Block = Block {
    fields: same!["HealthCheck", "HealthyDeadline", "MaxParallel", "MinHealthyTime"],
    optional: &["Surge"],
    ..EMPTY
};
static DISK: Block = Block { fields: same!["Migrate", "SizeMB", "Sticky"], optional: &["Cache"], ..EMPTY };
static UPDATE: Block = Block {
    fields: same![
        "AutoPromote",
        "AutoRevert",
        "Canary",
        "HealthCheck",
        "HealthyDeadline",
        "MaxParallel",
        "MinHealthyTime",
        "ProgressDeadline",
    ],
    implied: &["Stagger"],
    ..EMPTY
};
static DISCONNECT: Block = Block {
    fields: same!["LostAfter", "Reconcile", "Replace"],
    pointers: same!["StopOnClientAfter"],
    ..EMPTY
};
static CONSUL: Block = Block { fields: same!["Cluster", "Namespace", "Partition"], ..EMPTY };
static SCALING: Block = Block {
    fields: same!["Enabled", "Max", "Min"],
    objects: child!["Policy" as "Policy": Comparison::Free],
    hidden: &["CreateIndex", "ID", "ModifyIndex", "Namespace", "Target"],
    implied: &["Type"],
    ..EMPTY
};
static NETWORK: Block = Block {
    fields: same!["Hostname", "Mode"],
    objects: child![
        "ReservedPorts" as "Static Port": Comparison::Set(&STATIC_PORT),
        "DynamicPorts" as "Dynamic Port": Comparison::Set(&DYNAMIC_PORT),
        "DNS" as "DNS": Comparison::Changes(&DNS),
        "CNI" as "CNIConfig": Comparison::FreeWithin("Args"),
    ],
    ..EMPTY
};
static DNS: Block = Block { fields: same!["Options", "Searches", "Servers"], ..EMPTY };
static STATIC_PORT: Block =
    Block { fields: same!["HostNetwork", "IgnoreCollision", "Label", "To", "Value"], ..EMPTY };
static DYNAMIC_PORT: Block = Block { fields: same!["HostNetwork", "Label", "To"], ..EMPTY };
static VOLUME: Block = Block {
    fields: same!["AccessMode", "AttachmentMode", "Name", "PerAlloc", "ReadOnly", "Source", "Sticky", "Type",],
    optional: &["Cache", "Create", "Shared"],
    objects: child!["MountOptions" as "MountOptions": Comparison::One(&MOUNT_OPTIONS)],
    ..EMPTY
};
static MOUNT_OPTIONS: Block = Block {
    fields: same!["FSType"],
    objects: child!["MountFlags" as "MountFlags": Comparison::Texts],
    ..EMPTY
};
static MOUNT: Block =
    Block { fields: same!["Destination", "PropagationMode", "ReadOnly", "SELinuxLabel", "Volume"], ..EMPTY };
static RESOURCES: Block = Block {
    fields: same!["CPU", "Cores", "DiskMB", "IOPS", "MemoryMB", "MemoryMaxMB", "SecretsMB"],
    objects: child![
        "Networks" as "Network": Comparison::Set(&NETWORK),
        "Devices" as "Device": Comparison::Keyed(&DEVICE, "Name"),
    ],
    ..EMPTY
};
static DEVICE: Block = Block { fields: same!["Count", "Name"], ..EMPTY };
static LOGS: Block =
    Block { fields: same!["Disabled", "MaxFileSizeMB", "MaxFiles"], optional: &["Ship"], ..EMPTY };
static DISPATCH: Block = Block { fields: same!["File"], ..EMPTY };
static ARTIFACT: Block = Block {
    fields: same!["Chown", "GetterInsecure", "GetterMode", "GetterSource", "RelativeDest"],
    maps: &["GetterHeaders", "GetterOptions"],
    typed_by_fields: true,
    added_first: true,
    ..EMPTY
};
static TEMPLATE: Block = Block {
    fields: same![
        "ChangeMode",
        "ChangeSignal",
        "DestPath",
        "EmbeddedTmpl",
        "Envvars",
        "ErrMissingKey",
        "LeftDelim",
        "Once",
        "Perms",
        "RightDelim",
        "SourcePath",
        "Splay",
        "VaultGrace",
    ],
    optional: &["Gid", "Uid"],
    objects: child![
        "Wait" as "Template": Comparison::One(&WAIT),
        "ChangeScript" as "ChangeScript": Comparison::One(&SCRIPT),
    ],
    ..EMPTY
};
static WAIT: Block = Block { fields: same!["Max", "Min"], ..EMPTY };
static SCRIPT: Block = Block {
    fields: same!["Command", "FailOnError", "RunOnFirstRender", "Timeout"],
    objects: child!["Args" as "Args": Comparison::Texts],
    ..EMPTY
};
static VAULT: Block = Block {
    fields: same![
        "AllowTokenExpiration",
        "ChangeMode",
        "ChangeSignal",
        "Cluster",
        "DisableFile",
        "Env",
        "Namespace",
        "Role",
    ],
    ..EMPTY
};
static IDENTITY: Block = Block {
    fields: same!["ChangeMode", "ChangeSignal", "Env", "File", "Filepath", "Name", "ServiceName", "TTL",],
    objects: child!["Audience" as "Audience": Comparison::Texts],
    ..EMPTY
};
static ACTION: Block =
    Block { fields: same!["Command", "Name"], objects: child!["Args" as "Args": Comparison::Texts], ..EMPTY };
static SECRET: Block = Block { fields: same!["Name", "Path", "Provider"], maps: &["Config", "Env"], ..EMPTY };
static SERVICE: Block = Block {
    fields: same![
        "Address",
        "AddressMode",
        "Cluster",
        "EnableTagOverride",
        "Kind",
        "Name",
        "Namespace",
        "OnUpdate",
        "PortLabel",
        "Provider",
        "TaskName",
    ],
    maps: &["CanaryMeta", "Meta", "TaggedAddresses"],
    objects: child![
        "CanaryTags" as "CanaryTags": Comparison::Texts,
        "Tags" as "Tags": Comparison::Texts,
        "Checks" as "Check": Comparison::Keyed(&CHECK, "Name"),
        "Connect" as "ConsulConnect": Comparison::One(&mesh::CONNECT),
        "Weights" as "Weights": Comparison::One(&WEIGHTS),
    ],
    implied: &["Identity"],
    ..EMPTY
};
static WEIGHTS: Block = Block { fields: same!["Passing", "Warning"], ..EMPTY };
static CHECK: Block = Block {
    fields: same![
        "AddressMode",
        "Body",
        "Command",
        "Expose",
        "FailuresBeforeCritical",
        "FailuresBeforeWarning",
        "GRPCService",
        "GRPCUseTLS",
        "InitialStatus",
        "Interval",
        "Method",
        "Name",
        "Notes",
        "OnUpdate",
        "Path",
        "PortLabel",
        "Protocol",
        "SuccessBeforePassing",
        "TLSServerName",
        "TLSSkipVerify",
        "TaskName",
        "Timeout",
        "Type",
    ],
    objects: child![
        "Header" as "Header": Comparison::Free,
        "CheckRestart" as "CheckRestart": Comparison::One(&CHECK_RESTART),
    ],
    added_first: true,
    ..EMPTY
};
static CHECK_RESTART: Block = Block { fields: same!["Grace", "IgnoreWarnings", "Limit"], ..EMPTY };
