//! The table of the kinds of conditions. The suite `arch` writes the reference and the alert rules' kinds from it.

use serde::{Deserialize, Serialize};

use crate::eval::named;

named!(
    SubjectType {
        Server = "server",
        Backup = "backup",
        Replication = "replication",
        Token = "token",
        Machine = "machine",
        Node = "node",
        Volume = "volume",
        #[default]
        Job = "job",
        Host = "host",
    }
);

named!(
    Urgency {
        #[default]
        Critical = "critical",
        /// It is usual during maintenance, so an alert waits for an hour.
        Planned = "planned",
        /// Nothing has failed yet. Readers list it apart, and the leader does not store it.
        Warning = "warning",
    }
);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delay {
    /// Readers show it at once, and the leader stores it when it has lasted.
    Evident,
    /// It is usual for a moment, and counts only when it has lasted.
    Lasting,
    /// Its source has waited already, or it is about a past event.
    Certain,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clears {
    /// It may come back by itself.
    AfterGoodMinute,
    AtOnce,
    /// At once, or when an operator acknowledges it.
    OrAcknowledged,
}

/// A row of the table.
pub struct Policy {
    /// The name in the API. It is unique for each type of subject.
    pub name: &'static str,
    pub subjects: &'static [SubjectType],
    pub urgency: Urgency,
    pub delay: Delay,
    pub clears: Clears,
    pub meaning: &'static str,
    /// What the operator should do.
    pub advice: &'static str,
}

macro_rules! kinds {
    ($($(#[$attribute:meta])* $kind:ident = $name:literal of [$($subject:ident),+]
        $urgency:ident $delay:ident $clears:ident, $meaning:literal, $advice:literal;)+) => {
        /// Readers show a subject's conditions in this order, in which a cause comes before its effects.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
        pub enum ConditionKind { $($(#[$attribute])* #[doc = $meaning] $kind),+ }

        impl ConditionKind {
            pub const ALL: &[ConditionKind] = &[$(ConditionKind::$kind),+];

            pub fn policy(self) -> &'static Policy {
                match self {
                    $(ConditionKind::$kind => &Policy {
                        name: $name,
                        subjects: &[$(SubjectType::$subject),+],
                        urgency: Urgency::$urgency,
                        delay: Delay::$delay,
                        clears: Clears::$clears,
                        meaning: $meaning,
                        advice: $advice,
                    }),+
                }
            }
        }
    };
}

kinds! {
    Copied = "copied" of [Node] Critical Evident AtOnce,
        "A second machine has the node's id, or the node's firmware UUID has changed.",
        "Decide which machine is the node, with the command that the reason names.";
    Down = "down" of [Node] Critical Evident AfterGoodMinute,
        "The node sends no heartbeats.",
        "Check the machine, its agent and its network.";
    Disconnected = "disconnected" of [Node] Critical Evident AfterGoodMinute,
        "The node sends no heartbeats, and has allocations that tolerate that.",
        "Check the machine, its agent and its network.";
    Unreachable = "unreachable" of [Server] Critical Lasting AfterGoodMinute,
        "The server does not respond at its address.",
        "Check the machine, its agent and its network.";
    CannotWrite = "cannot write" of [Node, Server] Critical Evident AfterGoodMinute,
        "Its disk is full or fails.",
        "Free space, or repair the disk.";
    FileDamaged = "file damaged" of [Node, Server] Critical Evident AtOnce,
        "A file in which the agent keeps its state is damaged or lost.",
        "Check the disk, and run the command that the reason names.";
    Lagging = "lagging" of [Server] Critical Evident AfterGoodMinute,
        "The server's replication lag persists, or large packets to or from the leader are lost.",
        "Check its disk, and the MTU and speed of its link to the leader.";
    NetworkBroken = "network broken" of [Node] Critical Evident AfterGoodMinute,
        "The node's test of its network fails, or that lacks something which the agent may not repair.",
        "Run the command that the reason names.";
    LinkDown = "link down" of [Node] Critical Evident AfterGoodMinute,
        "The interface of one of the node's addresses is down, or has no carrier.",
        "Check that interface and its cable or switch.";
    ContainersRefused = "containers refused" of [Node] Critical Evident AtOnce,
        "The cluster has ACLs, and a task could swap the source of a container's mount for a link on this node.",
        "Fix what the reason names, or set `client.accept_mount_swap_risk`.";
    VolumeMissing = "volume missing" of [Node] Critical Evident AfterGoodMinute,
        "The directory of a host volume is missing, or its disk fails.",
        "Mount or repair that disk.";
    #[default]
    Failed = "failed" of [Job] Critical Evident AfterGoodMinute,
        "An allocation has failed or cannot be reached, or a drain has ended its batch work. It has no replacement.",
        "Read `drover job explain` and the task's logs.";
    Degraded = "degraded" of [Job] Critical Evident AfterGoodMinute,
        "An allocation has failed or cannot be reached, and others run.",
        "Read `drover job explain` and the task's logs.";
    Unknown = "unknown" of [Job, Node] Critical Lasting AfterGoodMinute,
        "The driver of a task is off or does not respond, so the task may or may not run.",
        "Bring the driver back, such as the Docker daemon.";
    AddressChanged = "address changed" of [Job, Node] Critical Lasting AfterGoodMinute,
        "An allocation has ports on an address that its node has lost.",
        "Replace it with `drover alloc stop`.";
    ClockOff = "clock is off" of [Node, Server] Critical Evident AfterGoodMinute,
        "A node's clock differs by 5 seconds or more from its server's, or a server's from the median of all.",
        "Synchronize the clock.";
    LogsStuck = "logs not shipped" of [Node] Critical Evident AfterGoodMinute,
        "A log sink has failed for a minute, or lines were lost in the last ten.",
        "Bring the sink back before the log files rotate.";
    CannotStart = "cannot start" of [Job] Critical Lasting AfterGoodMinute,
        "A template lacks data. The task waits for it, or would at its next start.",
        "Write the missing data, or give the task the permission.";
    AwaitsDisk = "waits for its disk" of [Job] Critical Certain AtOnce,
        "An allocation cannot get the files of its predecessor's sticky or migrating disk.",
        "Bring that node back, or run the command that the reason names.";
    CrashLoop = "crash loop" of [Job] Critical Certain AfterGoodMinute,
        "A task has had three restarts or replacements, and keeps crashing.",
        "Read the task's logs.";
    Restarting = "restarting" of [Job] Critical Evident AfterGoodMinute,
        "A task waits for its restart.",
        "Read the task's logs.";
    Unhealthy = "unhealthy" of [Job] Critical Lasting AfterGoodMinute,
        "A check fails that counts in a deployment.",
        "Read `drover alloc checks` and the task's logs.";
    Unplaced = "not placed" of [Job] Critical Evident AfterGoodMinute,
        "An allocation finds no node.",
        "Read `drover job explain`, which says what the nodes lack.";
    WaitsForVolume = "waits for a volume" of [Job] Critical Evident AfterGoodMinute,
        "A CSI volume cannot be mounted or released.",
        "Read `drover volume status`, and check the plugin.";
    UpstreamFails = "upstream fails" of [Job] Critical Certain AfterGoodMinute,
        "Its calls to an upstream of the mesh keep failing.",
        "Run `drover intention check`, and check the network between the nodes.";
    RunFailed = "last run failed" of [Job] Critical Certain OrAcknowledged,
        "A periodic job's last run has left work undone. A run that you stop does not count.",
        "Fix the cause, and run `drover job periodic force`.";
    LaunchSkipped = "launch skipped" of [Job] Critical Certain OrAcknowledged,
        "`prohibit_overlap` or the namespace has kept a periodic job from launching.",
        "Fix the cause, and run `drover job periodic force`.";
    DeploymentFailed = "deployment failed" of [Job] Critical Evident OrAcknowledged,
        "An update has failed, and was not reverted.",
        "Run a fixed version, or `drover job revert`.";
    Stalled = "stalled" of [Job] Critical Evident AtOnce,
        "A dependency, an update, a move or a rolling restart does not go on by itself.",
        "Read `drover job explain`.";
    Blocked = "blocked" of [Job] Critical Evident AtOnce,
        "The deployment has failed in another region.",
        "Fix that region, or run `drover deployment unblock`.";
    Paused = "paused" of [Job] Critical Evident AtOnce,
        "The deployment is paused.",
        "Run `drover deployment resume`.";
    NeedsPromotion = "needs promotion" of [Job] Critical Evident AtOnce,
        "The canaries are healthy.",
        "Run `drover job promote`.";
    NotRunning = "not running" of [Job] Critical Lasting AfterGoodMinute,
        "An instance does not run, for any other cause.",
        "Read `drover job explain`.";
    DiskLost = "disk not migrated" of [Job] Critical Certain OrAcknowledged,
        "An allocation with `ephemeral_disk.migrate` has started without its predecessor's disk, on which no files were known.",
        "Restore the files, and restart the allocation.";
    FilesUnkept = "files not kept" of [Job] Critical Certain OrAcknowledged,
        "A task of a group that keeps data has files in a `VOLUME` of its image, and the job mounts nothing there.",
        "Mount a volume at that path, or list the path in the group's `meta.drover_cache`.";
    OutOfMemory = "out of memory" of [Job] Critical Certain OrAcknowledged,
        "The kernel has killed a task at its limit of memory within the last hour.",
        "Give the task more memory, or find what uses it up.";
    Maintenance = "maintenance" of [Job, Node] Planned Evident AtOnce,
        "A drained node is off, or a job lacks only members that you hold or that are protected on such a node.",
        "Finish the work, and run the command that the reason names.";
    Draining = "draining" of [Node] Planned Evident AtOnce,
        "The node's allocations are moving to others.",
        "Finish or cancel the drain.";
    Ineligible = "ineligible" of [Node] Planned Evident AtOnce,
        "The node takes no new work.",
        "Run `drover node eligibility -enable`.";
    VolumeWaits = "waiting" of [Volume] Critical Evident AtOnce,
        "The CSI volume cannot be mounted or detached.",
        "Read `drover volume status`, and check the plugin.";
    HostDropped = "dropped" of [Host] Critical Certain OrAcknowledged,
        "A new version of a job no longer asks for a host that has a certificate, and no other job does.",
        "Put the tag back, or run `drover job acknowledge` for that job.";
    HostRefused = "refused" of [Host] Critical Evident AtOnce,
        "A job's tag `https=` gets no route, or its route is closed.",
        "Change the tag, or what the reason names.";
    OrderFailed = "order failed" of [Host] Critical Evident AtOnce,
        "The CA has not issued the host's next certificate.",
        "If the CA cannot reach the host, check its DNS records and port 80. The reason has the command that orders again.";
    BadCertificate = "bad certificate" of [Host] Critical Evident AtOnce,
        "The host's stored certificate is damaged or has expired, or a proxy presents another.",
        "Read `drover ingress status HOST`.";
    RequestsFail = "requests fail" of [Host] Critical Evident AtOnce,
        "A proxy cannot reach an instance whose checks pass, or visitors get 502 or 504.",
        "Check the firewall between the nodes, and on which address the task listens.";
    IngressFails = "ingress fails" of [Job] Critical Evident AtOnce,
        "The ingress has lost its variables or its policy, or a node cannot reach its own proxy.",
        "Run `drover setup ingress` again, or check the node that the reason names.";
    MachineRefused = "refused" of [Machine] Critical Evident AtOnce,
        "The servers refuse a node.",
        "Let the machine join, or stop its agent.";
    RenewalFailed = "renewal_failed" of [Machine] Critical Evident AtOnce,
        "The machine cannot renew its certificate.",
        "Check its disk and its clock.";
    TokenRefused = "token refused" of [Token] Critical Certain AtOnce,
        "A token that has worked is expired or deleted, and a client keeps sending it.",
        "Give that client a new token, or stop it.";
    BackupFailed = "failed" of [Backup] Critical Evident AtOnce,
        "The last scheduled backup has failed.",
        "Check its directory or bucket.";
    NoRootKeys = "no root keys" of [Backup] Critical Evident AtOnce,
        "The last backup could not restore the variables.",
        "Set `server.snapshot_key_file`, and save a backup.";
    KeyUnreadable = "key unreadable" of [Backup] Critical Evident AtOnce,
        "A server cannot read the backup key.",
        "Restore that file.";
    KeyChanged = "key changed" of [Backup] Critical Evident AtOnce,
        "A server has another backup key than before.",
        "Put the key back, or save a backup with your copy of the new one.";
    KeysDiffer = "keys differ" of [Backup] Critical Evident AtOnce,
        "Two servers have different backup keys.",
        "Give every server the same.";
    VariablesUnreadable = "variables unreadable" of [Backup] Critical Evident AtOnce,
        "The root key of some variables is missing.",
        "Restore a backup with its key, or write them again.";
    ReplicationFailed = "failed" of [Replication] Critical Evident AtOnce,
        "Nothing is copied from the authoritative region.",
        "Check the link to that region, and the replication token.";
    ReplicationWaits = "waiting" of [Replication] Critical Evident AtOnce,
        "Copying will delete or replace objects of this region.",
        "Create those that you need in the authoritative region.";
    DiskFilling = "disk filling" of [Node, Server] Warning Evident AtOnce,
        "A disk that it needs is running out of space or inodes.",
        "Free space, or enlarge the disk.";
    MountsUnsafe = "mounts unsafe" of [Node] Warning Evident AtOnce,
        "A task could swap the source of a container's mount for a link, and so reach the machine's files.",
        "Fix what the reason names, or set `client.accept_mount_swap_risk`.";
    CertificateExpires = "certificate expires" of [Node, Server] Warning Evident AtOnce,
        "The agent's certificate or its CA expires soon.",
        "Renew it, and reload the agent.";
    TokenExpires = "token expires" of [Token] Warning Evident AtOnce,
        "A long-lived token is in use, and expires soon.",
        "Give its client a new token.";
    IngressOutdated = "outdated" of [Job] Warning Evident AtOnce,
        "The ingress has an older image than this release's default, or was set up by an earlier release.",
        "Run `drover setup ingress` again.";
    WebhookFails = "webhook fails" of [Server] Warning Evident AtOnce,
        "The leader cannot deliver a notification.",
        "Check the receiver and its URL. `drover setup notifications -test` tries it.";
    AuditLogUnbounded = "audit log unbounded" of [Node, Server] Warning Evident AtOnce,
        "The agent's audit log can grow until its disk is full.",
        "Set `rotate_bytes` and `rotate_max_files` in `audit.sink` on every agent, and restart it.";
}

impl ConditionKind {
    pub fn of_subject(subject: SubjectType) -> impl Iterator<Item = ConditionKind> {
        ConditionKind::ALL.iter().copied().filter(move |kind| kind.policy().subjects.contains(&subject))
    }

    /// `None` for a kind of a later release.
    pub fn named(subject: SubjectType, name: &str) -> Option<ConditionKind> {
        ConditionKind::of_subject(subject).find(|kind| kind.as_str() == name)
    }

    pub fn as_str(self) -> &'static str {
        self.policy().name
    }

    pub fn may_recur(self) -> bool {
        self.policy().clears == Clears::AfterGoodMinute
    }

    pub fn is_warning(self) -> bool {
        self.policy().urgency == Urgency::Warning
    }
}
