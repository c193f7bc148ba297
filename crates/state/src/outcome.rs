//! The results of commands, as returned to the proposer.

pub mod answer;

use model::PlanResult;
use model::csi::VolumeKey;
use model::id::{AllocId, DeploymentId, EvalId, NodeId};
use model::job::IndexConflict;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Done,
    /// A job was registered, stopped or re-evaluated.
    Job {
        /// 0 if the job no longer exists.
        job_modify_index: u64,
        /// Nil if no evaluation was needed.
        eval_id: EvalId,
        eval_create_index: u64,
    },
    /// A plan was applied.
    Plan(PlanResult),
    /// The result of an `Operation`.
    Operated(answer::Answer),
    /// Nothing was changed.
    Refused(Refusal),
    /// Applying the command panicked. Every replica skips it and reports this outcome.
    Internal,
}

/// Why a command was rejected. The state knows no caller, so a refusal that tells of an object which the command does
/// not name has a variant of its own, with that object's namespace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// Check-and-set: the job already exists.
    #[error("{}", IndexConflict::Exists)]
    JobExists,
    /// Check-and-set: the job does not exist.
    #[error("{}", IndexConflict::Missing { wanted: *wanted })]
    JobMissing { wanted: u64 },
    /// Check-and-set: the job has changed.
    #[error("{}", IndexConflict::Changed { wanted: *wanted, actual: *actual })]
    JobChanged { wanted: u64, actual: u64 },
    #[error("cannot update job from type \"{from}\" to \"{to}\"")]
    TypeChanged { from: String, to: String },
    /// A job cannot become, or stop being, periodic or parameterized.
    #[error("cannot update {from} job to being {to}")]
    LauncherChanged { from: String, to: String },
    /// The command is from an earlier tenure.
    #[error("the command was proposed by a former leader")]
    StaleTenure,
    #[error("service registration not found")]
    UnknownService,
    #[error("Task group volume claim does not exist")]
    UnknownVolumeClaim,
    #[error("job not found")]
    UnknownJob,
    #[error("job \"{job}\" in namespace \"{namespace}\" at version {version} not found")]
    UnknownVersion { job: String, namespace: String, version: u64 },
    #[error("job \"{job}\" version {version} not found")]
    UnknownVersionToTag { job: String, version: u64 },
    #[error("tag \"{name}\" not found on job \"{job}\"")]
    UnknownTag { name: String, job: String },
    #[error("tag \"{name}\" already exists on a different version of job \"{job}\"")]
    TagTaken { name: String, job: String },
    /// An earlier dispatch used the same idempotency token. `job` is its child.
    #[error("a job was dispatched with this token already: {job}")]
    Dispatched { job: String, create_index: u64 },
    #[error("node not found")]
    UnknownNode,
    /// The deployment does not exist or has ended.
    #[error("deployment not found or ended")]
    UnknownDeployment,
    /// A job names a namespace that does not exist.
    #[error("1 error occurred:\n\t* job \"{job}\" is in nonexistent namespace \"{namespace}\"\n\n")]
    NoSuchNamespace { job: String, namespace: String },
    #[error("can not delete default namespace")]
    DefaultNamespace,
    #[error("namespace not found")]
    UnknownNamespace,
    #[error("1 error occurred:\n\t* namespace \"{name}\" has non-terminal jobs in regions: [{region}]\n\n")]
    NamespaceHasJobs { name: String, region: String },
    #[error(
        "namespace \"{name}\" contains at least one variable \"{path}\". All variables in namespace must be \
         deleted before it can be deleted"
    )]
    NamespaceHasVariables { name: String, path: String },
    /// Terraform asks again as long as it reads `has non-terminal allocations`.
    #[error("1 error occurred:\n\t* namespace \"{name}\" has {users}\n\n")]
    NamespaceInUse { name: String, users: String },
    #[error("namespace \"{namespace}\" using non-existent quota \"{quota}\"")]
    NoSuchQuota { namespace: String, quota: String },
    #[error("quota not found")]
    UnknownQuota,
    #[error("quota \"{quota}\" is in use by namespace \"{namespace}\"")]
    QuotaInUse { quota: String, namespace: String },
    #[error("{why}")]
    QuotaExceeded { why: String },
    #[error("{verb} node pool \"{name}\" is not allowed")]
    BuiltInNodePool { verb: String, name: String },
    #[error("node pool {name} not found")]
    UnknownNodePool { name: String },
    #[error("1 error occurred:\n\t* node pool \"{name}\" has non-terminal jobs in regions: [{region}]\n\n")]
    NodePoolHasJobs { name: String, region: String },
    #[error("1 error occurred:\n\t* node pool \"{name}\" has nodes in regions: [global]\n\n")]
    NodePoolHasNodes { name: String },
    #[error("can not set node's scheduling eligibility to eligible while it is draining")]
    NodeIsDraining,
    #[error("the allocation cannot be held or released: {why}")]
    CannotHold { why: String },
    #[error("the allocation is not held")]
    NotHeld,
    #[error("another agent has just become this node")]
    NodeIsHeld,
    #[error("the service mesh has just changed; try again")]
    MeshHasChanged,
    #[error(transparent)]
    Machine(#[from] model::machine::MachineRefusal),
    #[error(
        "the service {name:?} in the mesh belongs to another namespace, while a job or an intention has that name. \
         All namespaces share the mesh's names, so write it as \"{name}-${{NOMAD_NAMESPACE}}\" in the service and in its \
         upstreams. If only an intention has it, delete that, or write it again with -source-namespace"
    )]
    MeshNameIsTaken { name: String },
    #[error("the node has no such copy; a copy gets a new id each time that it starts")]
    UnknownCopy,
    #[error("the former node still sends heartbeats")]
    FormerNodeIsUp,
    #[error("eval broker is enabled; eval broker must be paused to delete evals")]
    EvalBrokerEnabled,
    #[error("eval not found")]
    UnknownEval,
    #[error("deployment not found")]
    DeploymentNotFound,
    #[error("can't {what} terminal deployment")]
    TerminalDeployment {
        /// The attempted action.
        what: String,
    },
    #[error("{}", model::job::validate::Faults::from_lines(.faults.clone()))]
    UnhealthyCanaries {
        /// One line per group.
        faults: Vec<String>,
    },
    #[error("unknown alloc \"{id}\"")]
    UnknownAlloc { id: AllocId },
    /// The allocation belongs to another deployment.
    #[error("alloc \"{id}\" is not part of deployment \"{deployment}\"")]
    AllocOfOther { id: AllocId, deployment: DeploymentId },
    #[error("variable not found")]
    UnknownVariable,
    #[error("variable doesn't hold a lock")]
    NotLocked,
    #[error("root key not found")]
    UnknownRootKey,
    #[error("active root key cannot be deleted - call rotate first")]
    ActiveRootKey,
    #[error("ACL bootstrap already done (reset index: {reset_index})")]
    AclBootstrapped { reset_index: u64 },
    #[error("{id} was deleted before it could be updated")]
    AclObjectDeleted { id: String },
    #[error("role with name {name} already exists")]
    AclRoleExists { name: String },
    #[error("default method already exists: {name}")]
    DefaultAuthMethodExists { name: String },
    /// Variables or the secrets of tokens are still encrypted with the key.
    #[error("root key in use, cannot delete")]
    RootKeyInUse,
    /// Another restore or a new tenure has begun.
    #[error("the restore was interrupted and has changed nothing")]
    RestoreInterrupted,
    /// Parts are missing or do not form a valid state.
    #[error("the snapshot was refused and has changed nothing: {why}")]
    RestoreRefused { why: String },
    #[error("node secret does not match")]
    WrongNodeSecret,
    /// The job's namespace does not allow what the job uses.
    #[error("{}", model::job::validate::Faults::from_lines(.faults.clone()))]
    Forbidden { faults: Vec<String> },
    /// The action `what` does not apply to an active deployment with this status.
    #[error("can't {what} deployment that is {status}")]
    DeploymentHasStatus { what: String, status: String },
    /// A CSI volume is unknown, in use, or in the way.
    #[error("{why}")]
    Volume { why: String },
    /// Another volume stands for the same storage, and the two cannot share it.
    #[error("external volume {external_id} is already registered as volume {} in namespace {}", .by.id, .by.namespace)]
    StorageTaken { external_id: String, by: VolumeKey },
    /// A deletion would take the data of another volume.
    #[error("volume {} in namespace {} has the same data; deregister one of the two first", .with.id, .with.namespace)]
    StorageShared { with: VolumeKey },
    #[error(
        "node {} can be reached and has the volume {} attached; drain it, or stop its agent and wait until it is down",
        .node.short(), .volume.id
    )]
    NodeHasVolume { node: NodeId, volume: VolumeKey },
    /// `fault` names the jobs of the cycle.
    #[error("1 error occurred:\n\t* {fault}\n\n")]
    DependencyCycle { namespace: String, fault: String },
    /// A version that has to wait removes a running group, which `fault` names.
    #[error("1 error occurred:\n\t* {fault}\n\n")]
    StrandedGroup { namespace: String, fault: String },
}
