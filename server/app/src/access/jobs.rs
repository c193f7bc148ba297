//! The rights that a submitted job needs, which depend on its contents.

use acl::Capability::{self, *};
use acl::Scope;
use model::Job;

use super::{Caller, require};
use crate::Access;
use crate::error::ApiError;

impl Caller {
    /// Requires `submit-job` or the narrower capability in the job's namespace.
    pub(crate) fn may_submit(
        &self,
        job: &Job,
        narrower: Capability,
        policy_override: bool,
    ) -> Result<(), ApiError> {
        let has = |any: &[Capability]| self.rights.namespace(&job.namespace, any);
        require(has(&[SubmitJob, narrower]) && (!policy_override || has(&[SentinelOverride])))
    }

    /// Requires the rights to the job's volumes and storage plugins.
    pub(crate) fn may_mount(&self, job: &Job) -> Result<(), ApiError> {
        let rights = &self.rights;
        for group in &job.task_groups {
            for volume in group.volumes.values() {
                let mounts = |how| rights.named(Scope::HostVolume, &volume.source, how);
                require(match volume.kind.as_str() {
                    "csi" => {
                        rights.namespace(&job.namespace, &[CsiMountVolume])
                            && rights.cluster(Scope::Plugin, Read)
                    }
                    _ => mounts(MountReadwrite) || volume.read_only && mounts(MountReadonly),
                })?;
            }
            for task in &group.tasks {
                require(
                    task.csi_plugin_config.is_none()
                        || rights.namespace(&job.namespace, &[CsiRegisterPlugin]),
                )?;
                // Mounts that propagate to the host change the volume, even a read-only one.
                let shared =
                    task.volume_mounts.iter().filter(|mount| mount.propagation_mode == "bidirectional");
                let mut volumes = shared.filter_map(|mount| group.volumes.get(&mount.volume));
                require(
                    volumes.all(|volume| rights.named(Scope::HostVolume, &volume.source, MountReadwrite)),
                )?;
            }
        }
        Ok(())
    }
}

impl Access<'_> {
    /// Enforces the scheduler's `RejectJobRegistration`, from which management tokens are exempt.
    pub fn accepts_jobs_from(self, caller: &Caller) -> Result<(), ApiError> {
        if caller.rights.is_management()
            || !self.app.state().scheduler_configuration().reject_job_registration
        {
            return Ok(());
        }
        Err(ApiError::Forbidden(
            "Job registration, dispatch, and scale are disabled by the scheduler configuration".to_owned(),
        ))
    }
}
