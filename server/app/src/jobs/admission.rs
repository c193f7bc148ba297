//! Admission: every check that a job must pass before it is planned or simulated, or gets a version or a child.
//!
//! Checks run in Nomad's order, because the first failure determines the response. Rules that need only the job
//! itself are in `model::job::validate` and are called from here. Sentinel policies come last; see `policies`.

pub(crate) mod agent_keys;
pub(crate) mod effects;
mod hosts;
pub(crate) mod own_volumes;
mod review;
pub(crate) mod services;
pub(crate) mod stopping;

use acl::{Capability, Right, Scope};
use api::jobs::RegisterRequest;
use gotext::budget::{self, Amount};
use model::job::mistake::{Mistake, texts};
use model::job::submission::human_size;
use model::job::validate::Faults;
use model::job::warnings::warnings_text;
use model::job::{Cause, JobSubmission, Origin, Preserved};
use model::{ErrorCode, Job, JobType};

use crate::Jobs;
use crate::regions::no_path;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::message::namespace_or_default;
use crate::requests::reader::{Guarded, Source};

/// The steps that a validation may take on a thread that answers requests, and in all. A usual pattern takes 2,500.
const QUICK_STEPS: usize = 50_000;
const PATTERN_STEPS_MAX: usize = 5_000_000;

/// A registration that has passed every check.
pub(crate) struct Registration {
    /// As it is to be stored.
    pub(crate) job: Job,
    /// The `job_modify_index` of the version from which it preserves something; 0 if there is none yet.
    pub(crate) based_on: Option<u64>,
    pub(crate) submission: Option<Box<JobSubmission>>,
    pub(crate) eval_priority: i64,
    pub(crate) warnings: String,
    pub(crate) mistakes: Vec<Mistake>,
}

impl Jobs<'_> {
    /// Checks a registration. `path_id` is the job id in the URL, or empty; `namespace` replaces the job's.
    pub(crate) async fn admit_registration(
        self,
        caller: &Caller,
        request: RegisterRequest,
        path_id: &str,
        namespace: Option<&str>,
    ) -> Result<Registration, ApiError> {
        let preserved = self.preserved_by(&request);
        let job = require_job(request.job)?;
        let Some(id) = &job.id else {
            return Err(ApiError::BadRequest("Job ID hasn't been provided".into()));
        };
        if !path_id.is_empty() && path_id != id {
            return Err(ApiError::BadRequest("Job ID does not match name".into()));
        }
        check_eval_priority(request.eval_priority)?;
        if job.dispatched {
            return Err(ApiError::Refused("job can't be submitted with 'Dispatched' set".into()));
        }
        let dropped = job.dropped_keys();
        let mut job = self.canonicalize(caller, job, namespace)?;
        if job.kind == JobType::System && job.task_groups.iter().any(|group| group.scaling.is_some()) {
            return Err(ApiError::BadRequest(
                "Task groups with job type system do not support scaling blocks".into(),
            ));
        }
        self.admit_canonical(caller, &mut job)?;
        caller.may_submit(&job, Capability::RegisterJob, request.policy_override)?;
        caller.may_mount(&job)?;
        stopping::may_protect(&self.app.state(), caller, &job)?;
        services::may_take_names(self.app, caller, &job)?;
        self.app.access().accepts_jobs_from(caller)?;
        caller.accessor_id().clone_into(&mut job.nomad_token_id);
        job.origin = self.origin(caller, Cause::Run);
        job.forced_ns = self.forced_time(&job, request.force);
        let own_warnings = self.warnings(&job);
        let based_on = self.preserve(&preserved, &mut job)?;
        let has_stored_parts = based_on > Some(0) && (preserved.counts || preserved.resources);
        let mut failed = self
            .app
            .policies()
            .judge_registration(caller, &job, has_stored_parts, request.policy_override)
            .await?;
        failed.extend(own_volumes::judge(self.app, caller, &job, request.policy_override).await?);
        let (submission, too_large) =
            limit_submission(request.submission, self.app.options.limits.source_max);
        let mut mistakes = self.mistakes(caller, &job, dropped);
        mistakes.extend(effects::losses(&self.app.state(), caller, &job));
        effects::require_consent(&self.app.state(), &job, &mistakes, request.accept.as_deref())?;
        let mut warnings =
            [texts(&mistakes), own_warnings, failed, self.retry_warning(caller, &job)].concat();
        warnings.extend(too_large);
        warnings.extend(self.dependency_warnings(caller, &job));
        warnings.extend(self.keeps_the_broken(&job));
        warnings.extend(self.keeps_idle_members(caller, &job));
        warnings.extend(self.app.mesh().upstream_warnings(caller, &job));
        if job.multiregion.is_none() {
            warnings.extend(self.region_warnings(&job));
        }
        let eval_priority = if request.eval_priority == 0 { job.priority } else { request.eval_priority };
        Ok(Registration {
            job,
            based_on,
            submission,
            eval_priority,
            warnings: warnings_text(&warnings),
            mistakes,
        })
    }

    /// What the request takes over from the job's current version.
    pub(crate) fn preserved_by(self, request: &RegisterRequest) -> Preserved {
        let scaled = self.scaled_counts(request.job.as_ref());
        Preserved { counts: request.preserve_counts, resources: request.preserve_resources, scaled }
    }

    /// Merges the current version into `job`, and checks the result. Returns [`Registration::based_on`].
    fn preserve(self, preserved: &Preserved, job: &mut Job) -> Result<Option<u64>, ApiError> {
        if preserved.is_nothing() {
            return Ok(None);
        }
        let state = self.app.state();
        let Some(current) = state.job(&job.key()) else { return Ok(Some(0)) };
        refuse(Vec::from_iter(preserved.merge(current, job, self.app.options.limits.count_max).err()))?;
        Ok(Some(current.job_modify_index))
    }

    /// Checks the job of a plan or a what-if request and returns it as it would be stored.
    pub(crate) fn admit_dry_run(
        self,
        caller: &Caller,
        job: api::job::Job,
        namespace: Option<&str>,
    ) -> Result<Job, ApiError> {
        let mut job = self.canonicalize(caller, job, namespace)?;
        self.admit_canonical(caller, &mut job)?;
        // A dry run shows no change that only comes from who asks.
        job.nomad_token_id =
            self.app.state().job(&job.key()).map(|old| old.nomad_token_id.clone()).unwrap_or_default();
        job.forced_ns = self.forced_time(&job, false);
        Ok(job)
    }

    /// What a new version stores about its request. Without ACLs, most requests leave nothing worth the space.
    pub(crate) fn origin(self, caller: &Caller, cause: Cause) -> Option<Box<Origin>> {
        let tells = self.app.acls_enabled() || matches!(cause, Cause::Revert | Cause::Autoscale);
        tells.then(|| {
            Box::new(Origin { cause, accessor_id: caller.accessor_id().to_owned(), name: caller.name() })
        })
    }

    /// The `forced_ns` of a new version. Without `force` it is that of the present one, so that nothing is replaced.
    pub(crate) fn forced_time(self, job: &Job, force: bool) -> i64 {
        let before_ns = self.app.state().job(&job.key()).map_or(0, |old| old.forced_ns);
        if force { self.app.clock.now_ns().max(before_ns + 1) } else { before_ns }
    }

    /// What this version would wait for in other jobs if it were registered now.
    pub(crate) fn dependency_warnings(self, caller: &Caller, job: &Job) -> Vec<String> {
        let state = self.app.state();
        let Some(mut hold) = state.dependency_hold(job, None) else { return Vec::new() };
        // An unchanged job gets no new version, and waits only for what it waited for.
        if let Some(old) = state.job(&job.key()).filter(|old| old.same_specification(job)) {
            hold = old.hold.as_deref().cloned().unwrap_or_default();
        }
        let notices = scheduler::explain::dependencies(&state, job, &hold);
        caller.read_of_jobs(&job.namespace, notices.into_iter().map(|notice| notice.text).collect())
    }

    /// What a version that has just been written waits for.
    pub(crate) fn hold_warnings(self, caller: &Caller, key: &model::JobKey) -> Vec<String> {
        let state = self.app.state();
        let Some(job) = state.job(key).filter(|job| !job.launches_children()) else { return Vec::new() };
        let full = scheduler::explain::holds(&state, job).into_iter().map(|notice| notice.text).collect();
        let waits = job.hold.iter().filter(|_| job.kept_version().is_none());
        let brief = waits.map(|_| "The job waits in a queue or for another job.".to_owned()).collect();
        caller.read(Guarded::new([Source::Jobs(job.namespace.clone())], full, brief))
    }

    /// Says so for each new count that would stop working allocations and keep one that has stopped a rolling restart.
    pub(crate) fn keeps_the_broken(self, new: &Job) -> Vec<String> {
        let state = self.app.state();
        let Some(job) = state.job(&new.key()) else { return Vec::new() };
        let rounds = std::cell::LazyCell::new(|| state.rounds(job));
        let texts = new.task_groups.iter().filter(|group| group.has_rolling_templates()).filter_map(|group| {
            let count = group.count;
            job.group(&group.name).filter(|current| count < current.count && current.has_rolling_templates())?;
            let mut broken = rounds.get(group.name.as_str())?.stopped_by.iter();
            let kept = broken.find(|alloc| !alloc.terminal() && alloc.index() < Some(count.unsigned_abs()))?;
            Some(format!(
                "a count of {count} stops working allocations and keeps {}, which has stopped a rolling restart",
                kept.name
            ))
        });
        texts.collect()
    }

    /// Checks a stored job again before a revert, a higher count or a child runs more of it. The rules may have changed
    /// since it was registered.
    pub(crate) fn admit_stored(self, job: &Job) -> Result<(), ApiError> {
        refuse([self.namespace_and_pool_faults(job), self.own_faults(job, true)].concat()).map_err(|error| {
            let brief =
                "the stored job breaks a rule of its namespace or of the servers; read-job shows which";
            Guarded::new([Source::Jobs(job.namespace.clone())], error.text(), brief.to_owned()).into()
        })
    }

    /// Returns a job's validation errors and warnings without registering it.
    pub fn validate_job(
        self,
        caller: &Caller,
        job: Option<api::job::Job>,
        namespace: Option<&str>,
    ) -> Result<(Faults, Vec<String>, Vec<Mistake>), ApiError> {
        let job = require_job(job)?;
        let asked = namespace_or_default(namespace).to_owned();
        if job.namespace.as_deref() == Some("") {
            let text = format!("mismatched request namespace in request: \"{asked}\", \"\"");
            return Err(ApiError::Refused(text));
        }
        caller.require(Right::In(job.namespace.as_deref().unwrap_or(&asked), &[Capability::ReadJob]))?;
        let region_is_empty = job.region.as_deref() == Some("");
        let (named, dropped) = (job.namespace.is_some(), job.dropped_keys());
        let mut job = match self.app.options.limits.with_priority(job).into_model() {
            Ok(job) => job,
            Err(faults) => return Ok((faults, Vec::new(), Vec::new())),
        };
        if !named {
            job.namespace = asked;
            job.name_own_volumes();
        }
        if region_is_empty {
            job.region.clear();
        }
        self.use_own_proxies(&mut job);
        if let Some(text) = job.incomplete() {
            return Err(ApiError::Refused(text));
        }
        let lines = self.faults(caller, &job);
        // The patterns of an invalid job may take any time to compile.
        if !lines.is_empty() {
            return Ok((Faults::from_lines(lines), job.warnings(self.oversubscribes()), Vec::new()));
        }
        let mistakes = self.mistakes(caller, &job, dropped);
        Ok((Faults::default(), [texts(&mistakes), self.warnings(&job)].concat(), mistakes))
    }

    /// Fills in defaults, scaled counts, and a multiregion job's values for this region. `namespace` overrides the
    /// job's own.
    fn canonicalize(
        self,
        caller: &Caller,
        job: api::job::Job,
        namespace: Option<&str>,
    ) -> Result<Job, ApiError> {
        let scaled = self.scaled_counts(Some(&job));
        let mut job = self.app.options.limits.with_priority(job).in_region(self.app.regions().own());
        if let Some(namespace) = namespace {
            job.namespace = Some(namespace.to_owned());
        }
        let mut job = job.into_model().map_err(|faults| ApiError::Refused(faults.to_string()))?;
        // Rights are checked after validation, whose faults would tell an outsider of the stored counts.
        if caller.rights.has(Right::AnyIn(&job.namespace)) {
            self.preserve(&Preserved { scaled, ..Preserved::default() }, &mut job)?;
        }
        Ok(job)
    }

    /// Sets the job's region, validates the job and adds its implied constraints.
    fn admit_canonical(self, caller: &Caller, job: &mut Job) -> Result<(), ApiError> {
        let region = &self.app.options.raft.region;
        // A request for another region comes here only if that region is unknown.
        let belongs_here = match &job.multiregion {
            Some(block) => block.names().any(|name| name == region) || !block.faults().is_empty(),
            None => job.region == *region || job.region == model::job::defaults::DEFAULT_REGION,
        };
        if !belongs_here {
            return Err(no_path());
        }
        job.region.clone_from(region);
        self.use_own_proxies(job);
        if let Some(text) = job.incomplete() {
            return Err(ApiError::Refused(text));
        }
        refuse(self.faults(caller, job)).map_err(|error| {
            if job.needs_consul().is_empty() { error } else { error.with_code(ErrorCode::NeedsConsul) }
        })?;
        self.app.identities().add_vault_identities(job);
        self.app.identities().add_consul_identities(job);
        job.add_implied_constraints();
        agent_keys::constrain(job);
        Ok(())
    }

    fn use_own_proxies(self, job: &mut Job) {
        let stored = job.mesh_services().next().and_then(|_| self.app.state().job(&job.key()).cloned());
        job.use_own_proxies(stored.as_deref());
    }

    fn faults(self, caller: &Caller, job: &Job) -> Vec<String> {
        // Nomad validates before it checks rights. An outsider, who is refused next, must not learn a namespace's rules.
        let is_user = caller.rights.has(Right::AnyIn(&job.namespace));
        // As in Nomad, the user of any namespace is told of a misspelt one.
        let is_misspelt = || {
            caller.rights.anything_in(Scope::Namespace, "*")
                && !self.app.state().has_namespace(&job.namespace)
        };
        let mut lines =
            if is_user || is_misspelt() { self.namespace_and_pool_faults(job) } else { Vec::new() };
        lines.extend(self.own_faults(job, is_user));
        lines.extend(agent_keys::faults(job));
        lines.extend(services::faults(job));
        let stored = if is_user { self.app.state().job(&job.key()).cloned() } else { None };
        lines.extend(job.missing_braces(stored.as_deref()));
        // The cycle shows other jobs. `apply` refuses it for every caller.
        if caller.may_read(&[Source::Jobs(job.namespace.clone())]) {
            lines.extend(self.app.state().dependency_cycle(job));
        }
        lines
    }

    /// Regular expressions take long to compile. With `may_take_long` off, a job that has many gets no faults here.
    fn own_faults(self, job: &Job, may_take_long: bool) -> Vec<String> {
        let limits = &self.app.options.limits;
        let within = |steps| {
            let validate =
                || job.validate_up_to(limits.priority_max, limits.count_max).err().unwrap_or_default();
            let (faults, account) = budget::within(Amount { bytes: usize::MAX, steps }, None, validate);
            account.stop.map_or(Ok(faults), Err)
        };
        let faults = within(QUICK_STEPS).or_else(|_| match may_take_long {
            true => runtime::blocking::in_place(|| within(PATTERN_STEPS_MAX)),
            false => Ok(Faults::default()),
        });
        match faults {
            Ok(faults) => faults.lines().iter().cloned().chain(job.needs_consul()).collect(),
            Err(stop) => vec![format!("compiling the job's regular expressions {stop}")],
        }
    }

    /// A valid job's warnings that are the same for every caller.
    pub(crate) fn warnings(self, job: &Job) -> Vec<String> {
        let mut warnings = job.warnings(self.oversubscribes());
        warnings.extend(api::ingress::warnings(job));
        warnings.extend(hosts::warnings(self.app, job));
        warnings.extend(super::ids::warning(&job.id));
        warnings.extend(services::warnings(job, self.app.mesh().is_consuls()));
        warnings.extend(stopping::cut_timeouts(&self.app.state(), job));
        warnings
    }

    /// True if memory oversubscription is enabled, which affects a job's warnings.
    pub(crate) fn oversubscribes(self) -> bool {
        self.app.state().scheduler_configuration().memory_oversubscription
    }

    /// Checks the job against its namespace and node pool.
    fn namespace_and_pool_faults(self, job: &Job) -> Vec<String> {
        let state = self.app.state();
        let mut faults = Vec::new();
        match state.namespace(&job.namespace) {
            Some(namespace) => {
                faults.extend(namespace.forbidden(job).into_iter().chain(namespace.missing_claim(job)))
            }
            None if state.has_namespace(&job.namespace) => {}
            None => {
                let (job, namespace) = (&job.id, &job.namespace);
                faults.push(format!("job \"{job}\" is in nonexistent namespace \"{namespace}\""));
            }
        }
        faults.extend(own_volumes::quota_fault(&state, job));
        if !job.node_pool.is_empty() && !state.has_node_pool(&job.node_pool) {
            faults.push(format!("job \"{}\" is in nonexistent node pool \"{}\"", job.id, job.node_pool));
        }
        faults
    }
}

fn refuse(faults: Vec<String>) -> Result<(), ApiError> {
    if faults.is_empty() { Ok(()) } else { Err(ApiError::Refused(Faults::from_lines(faults).to_string())) }
}

pub fn require_job(job: Option<api::job::Job>) -> Result<api::job::Job, ApiError> {
    job.ok_or_else(|| ApiError::BadRequest("Job must be specified".into()))
}

/// Checks the evaluation priority of a registration or deregistration. 0 selects the job's priority.
pub fn check_eval_priority(priority: i64) -> Result<(), ApiError> {
    if !(0..=100).contains(&priority) {
        return Err(ApiError::BadRequest("Eval priority must be between 1 and 100 inclusively".into()));
    }
    Ok(())
}

/// Returns the job's source, or a warning instead if it exceeds `size_max` bytes.
fn limit_submission(
    submission: Option<JobSubmission>,
    size_max: usize,
) -> (Option<Box<JobSubmission>>, Option<String>) {
    let Some(submission) = submission.filter(|submission| !submission.source.is_empty()) else {
        return (None, None);
    };
    let size = submission.source.len() + submission.variables.len();
    if size <= size_max {
        return (Some(Box::new(submission)), None);
    }
    let warning = format!(
        "job source size of {} exceeds maximum of {} and will be discarded",
        human_size(size),
        human_size(size_max)
    );
    (None, Some(warning))
}
