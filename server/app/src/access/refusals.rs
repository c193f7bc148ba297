//! Says which stored objects each refusal of the state tells of. The match names every variant, so a new one must choose.

use model::ErrorCode;
use state::Refusal::{self, *};

use crate::requests::error::ApiError;
use crate::requests::reader::{Guarded, Source};

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        let full = refusal.to_string();
        // Nomad has no such refusal, so no client expects its status 500.
        if matches!(refusal, MeshNameIsTaken { .. }) {
            return ApiError::BadRequest(full);
        }
        let code = code_of(&refusal);
        let error = match source_and_brief(refusal) {
            Some((source, brief)) => Guarded::new([source], full, brief.to_owned()).into(),
            None => ApiError::Refused(full),
        };
        match code {
            Some(code) => error.with_code(code),
            None => error,
        }
    }
}

fn code_of(refusal: &Refusal) -> Option<ErrorCode> {
    match refusal {
        JobExists | JobMissing { .. } | JobChanged { .. } => Some(ErrorCode::JobIndexConflict),
        UnknownVersion { .. } | UnknownVersionToTag { .. } | UnknownTag { .. } => {
            Some(ErrorCode::UnknownJobVersion)
        }
        _ => None,
    }
}

/// `None` if every caller who may send the command may also read its refusal.
#[rustfmt::skip]
fn source_and_brief(refusal: Refusal) -> Option<(Source, &'static str)> {
    Some(match refusal {
        DependencyCycle { namespace, .. } => (Source::Jobs(namespace), "depends_on would form a cycle"),
        StrandedGroup { namespace, .. } => (
            Source::Jobs(namespace),
            "this version removes a running group, and would wait for another job: scale the group to 0 first",
        ),
        StorageTaken { by, .. } => {
            (Source::CsiVolumes(by.namespace), "the external volume is already registered")
        }
        StorageShared { with } => (
            Source::CsiVolumes(with.namespace),
            "another volume has the same data; deregister one of the two first",
        ),
        NodeHasVolume { volume, .. } => (
            Source::CsiVolumes(volume.namespace),
            "the node can be reached and has a volume attached; drain it, or stop its agent and wait until it is down",
        ),
        QuotaInUse { namespace, .. } => (Source::Namespace(namespace), "the quota is in use by a namespace"),
        JobExists | JobMissing { .. } | JobChanged { .. } | TypeChanged { .. } | LauncherChanged { .. }
        | StaleTenure | UnknownService | UnknownJob | UnknownVersion { .. } | UnknownVersionToTag { .. }
        | UnknownTag { .. } | TagTaken { .. } | Dispatched { .. } | UnknownNode | UnknownDeployment
        | NoSuchNamespace { .. } | DefaultNamespace | UnknownNamespace | NamespaceHasJobs { .. }
        | NamespaceHasVariables { .. } | NoSuchQuota { .. } | UnknownQuota | QuotaExceeded { .. }
        | BuiltInNodePool { .. } | UnknownNodePool { .. } | NodePoolHasJobs { .. } | NodePoolHasNodes { .. }
        | NodeIsHeld | MeshHasChanged | MeshNameIsTaken { .. } | UnknownCopy | FormerNodeIsUp | Machine(_)
        | NodeIsDraining | EvalBrokerEnabled | UnknownEval | DeploymentNotFound | TerminalDeployment { .. }
        | UnhealthyCanaries { .. } | UnknownAlloc { .. } | AllocOfOther { .. } | UnknownVariable | NotLocked
        | UnknownRootKey | ActiveRootKey | AclBootstrapped { .. } | AclObjectDeleted { .. }
        | AclRoleExists { .. } | DefaultAuthMethodExists { .. } | RootKeyInUse | RestoreInterrupted
        | RestoreRefused { .. } | WrongNodeSecret | Forbidden { .. } | DeploymentHasStatus { .. }
        | CannotHold { .. } | NotHeld | UnknownVolumeClaim | NamespaceInUse { .. } | Volume { .. } => return None,
    })
}
