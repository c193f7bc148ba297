//! The rights that a submitted job needs, which depend on its contents.

use acl::Capability::{self, *};
use acl::{Right, Scope};
use model::Job;
use model::job::{PropagationMode, VolumeKind};

use crate::Access;
use crate::requests::caller::{Caller, require};
use crate::requests::error::ApiError;
use crate::requests::reader::Source;

impl Caller {
    /// Requires `submit-job` or the narrower capability in the job's namespace.
    pub(crate) fn may_submit(
        &self,
        job: &Job,
        narrower: Capability,
        policy_override: bool,
    ) -> Result<(), ApiError> {
        self.require(Right::In(&job.namespace, &[SubmitJob, narrower]))?;
        self.may_override(&job.namespace, policy_override)
    }

    /// Requires `sentinel-override` if the request asks for an override.
    pub fn may_override(&self, namespace: &str, is_asked: bool) -> Result<(), ApiError> {
        if is_asked { self.require(Right::In(namespace, &[SentinelOverride])) } else { Ok(()) }
    }

    /// Requires what `-attach` needs once the job has started.
    pub fn may_attach(&self, namespace: &str) -> Result<(), ApiError> {
        self.require(Right::In(namespace, &[ReadJob]))?;
        self.require(Right::In(namespace, &[ReadLogs, ReadFs]))
    }

    /// Requires the rights to the job's volumes and storage plugins.
    pub(crate) fn may_mount(&self, job: &Job) -> Result<(), ApiError> {
        for group in &job.task_groups {
            for volume in group.volumes.values() {
                let mount = |how| Right::Named(Scope::HostVolume, &volume.source, how);
                if volume.kind == VolumeKind::Csi {
                    self.require(Right::In(&job.namespace, &[CsiMountVolume]))?;
                    self.require(Right::Cluster(Scope::Plugin, Read))?;
                } else if volume.create {
                    self.require(Right::In(&job.namespace, &[Capability::HostVolumeCreate]))?;
                } else if !self.rights.has(mount(MountReadwrite)) {
                    self.require(mount(if volume.read_only { MountReadonly } else { MountReadwrite }))?;
                }
            }
            for task in &group.tasks {
                if task.csi_plugin_config.is_some() {
                    self.require(Right::In(&job.namespace, &[CsiRegisterPlugin]))?;
                }
                // Mounts that propagate to the host change the volume, even a read-only one.
                let shared = task
                    .volume_mounts
                    .iter()
                    .filter(|mount| mount.propagation_mode == PropagationMode::Bidirectional);
                for volume in shared.filter_map(|mount| group.volumes.get(&mount.volume)) {
                    self.require(Right::Named(Scope::HostVolume, &volume.source, MountReadwrite))?;
                }
            }
        }
        Ok(())
    }

    /// Like [`Caller::may_mount`] for a job that is not in the request, whose volumes only a reader may learn.
    pub(crate) fn may_mount_stored(&self, job: &Job) -> Result<(), ApiError> {
        let allowed = self.may_mount(job);
        if self.may_read(&[Source::Jobs(job.namespace.clone())]) {
            allowed
        } else {
            require(allowed.is_ok(), "the permissions for the job's volumes")
        }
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
