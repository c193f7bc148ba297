//! Small blocks that jobs, groups and tasks share.

use model::job::{
    DelayFunction, HealthCheck, MigrateStrategy, ReschedulePolicy, RestartMode, RestartPolicy, UpdateStrategy,
};

use crate::shape::shape;
use crate::time::Ns;

shape! {
    /// How a deployment replaces the allocations of a service or system job with a new version.
    Update as "UpdateStrategy" {
        /// If true, the deployment is promoted as soon as all canaries are healthy. It needs `Canary` above 0.
        "AutoPromote" auto_promote: Option<bool>,
        /// If true, a failed deployment returns the job to its last stable version. The first unhealthy allocation then
        /// fails it if nothing of the group serves.
        "AutoRevert" auto_revert: Option<bool>,
        /// How many allocations of the new version start beside the old ones. The update goes on when they are
        /// promoted.
        "Canary" canary: Option<i64>,
        /// What makes an allocation healthy: `checks` (its tasks run and its checks pass), `task_states` (its tasks
        /// run) or `manual` (a call of the API).
        "HealthCheck" health_check: Option<HealthCheck>,
        /// An allocation that is not healthy after this time counts as unhealthy. It must be longer than
        /// `MinHealthyTime`, and shorter than a `ProgressDeadline` that is not 0.
        "HealthyDeadline" healthy_deadline: Option<Ns>,
        /// How many allocations are replaced at a time. With 0, all are replaced at once, without a deployment.
        "MaxParallel" max_parallel: Option<i64>,
        /// How long an allocation must be well before it counts as healthy.
        "MinHealthyTime" min_healthy_time: Option<Ns>,
        /// The deployment fails if no further allocation becomes healthy for this long. With 0, it fails at the first
        /// unhealthy one.
        "ProgressDeadline" progress_deadline: Option<Ns>,
        /// Has no effect. `MinHealthyTime` sets the pace.
        "Stagger" stagger: Option<Ns>,
    }
    /// How the allocations of a service leave a node that is drained.
    Migrate as "MigrateStrategy" {
        /// What makes a replacement healthy: `checks` or `task_states`.
        "HealthCheck" health_check: Option<HealthCheck>,
        /// A replacement that is not healthy after this time counts as unhealthy.
        "HealthyDeadline" healthy_deadline: Option<Ns>,
        /// How many allocations of the group move at a time.
        "MaxParallel" max_parallel: Option<i64>,
        /// How long a replacement must be well before it counts as healthy.
        "MinHealthyTime" min_healthy_time: Option<Ns>,
        /// If true, the old allocation stops only when its replacement is healthy. Nomad does not have this.
        "Surge" surge: Option<bool> = empty,
    }
    /// How a node restarts a failed task in its allocation.
    Restart as "RestartPolicy" {
        /// How many restarts are allowed in one `Interval`.
        "Attempts" attempts: Option<i64>,
        /// If true, a task of a service or a sidecar that exits with 0 starts again after a second, and that counts as no
        /// restart. Nomad does not have this.
        "CleanExitIsNormal" clean_exit_is_normal: Option<bool> = empty,
        /// How long the node waits before a restart.
        "Delay" delay: Option<Ns>,
        /// The period in which `Attempts` are counted.
        "Interval" interval: Option<Ns>,
        /// What happens when the attempts are used up: `fail` fails the allocation, and `delay` waits for the next
        /// interval.
        "Mode" mode: Option<String>,
        /// If true, a restart waits until the task's templates are rendered again.
        "RenderTemplates" render_templates: Option<bool>,
    }
    /// How the servers replace a failed allocation with a new one. System and sysbatch jobs have none.
    Reschedule as "ReschedulePolicy" {
        /// How many replacements are allowed in one `Interval`. It must be 0 with `Unlimited`.
        "Attempts" attempts: Option<i64>,
        /// How long the servers wait before the first replacement. At least 5 seconds.
        "Delay" delay: Option<Ns>,
        /// How the delay grows with each further failure: `constant`, `exponential` or `fibonacci`.
        "DelayFunction" delay_function: Option<String>,
        /// The period in which `Attempts` are counted.
        "Interval" interval: Option<Ns>,
        /// The longest that a growing delay becomes.
        "MaxDelay" max_delay: Option<Ns>,
        /// If true, the servers never stop replacing.
        "Unlimited" unlimited: Option<bool>,
    }
}

impl Update {
    /// True if no field is set. Jobs without rolling updates are returned with such a block, and clients send it back.
    pub(super) fn is_empty(&self) -> bool {
        let zero = |ns: Option<Ns>| ns.is_none_or(|ns| ns.0 == 0);
        let times = [self.healthy_deadline, self.min_healthy_time, self.progress_deadline, self.stagger];
        times.into_iter().all(zero)
            && [self.canary, self.max_parallel].into_iter().all(|count| count.is_none_or(|count| count == 0))
            && ![self.auto_promote, self.auto_revert].contains(&Some(true))
            && self.health_check.as_ref().is_none_or(|check| *check == HealthCheck::Unset)
    }

    /// Takes each field from the group, else from the job, else from the defaults.
    pub(super) fn into_model(self, job_level: &Update) -> UpdateStrategy {
        let default = UpdateStrategy::default_group();
        let ns = |own: Option<Ns>, job: Option<Ns>, default: i64| own.or(job).map_or(default, |ns| ns.0);
        UpdateStrategy {
            stagger_ns: ns(self.stagger, job_level.stagger, default.stagger_ns),
            max_parallel: self.max_parallel.or(job_level.max_parallel).unwrap_or(default.max_parallel),
            health_check: self
                .health_check
                .or_else(|| job_level.health_check.clone())
                .unwrap_or(default.health_check),
            min_healthy_time_ns: ns(
                self.min_healthy_time,
                job_level.min_healthy_time,
                default.min_healthy_time_ns,
            ),
            healthy_deadline_ns: ns(
                self.healthy_deadline,
                job_level.healthy_deadline,
                default.healthy_deadline_ns,
            ),
            progress_deadline_ns: ns(
                self.progress_deadline,
                job_level.progress_deadline,
                default.progress_deadline_ns,
            ),
            auto_revert: self.auto_revert.or(job_level.auto_revert).unwrap_or(false),
            auto_promote: self.auto_promote.or(job_level.auto_promote).unwrap_or(false),
            canary: self.canary.or(job_level.canary).unwrap_or(0),
        }
    }
}

impl From<&UpdateStrategy> for Update {
    fn from(update: &UpdateStrategy) -> Self {
        Update {
            stagger: Some(Ns(update.stagger_ns)),
            max_parallel: Some(update.max_parallel),
            health_check: Some(update.health_check.clone()),
            min_healthy_time: Some(Ns(update.min_healthy_time_ns)),
            healthy_deadline: Some(Ns(update.healthy_deadline_ns)),
            progress_deadline: Some(Ns(update.progress_deadline_ns)),
            auto_revert: Some(update.auto_revert),
            auto_promote: Some(update.auto_promote),
            canary: Some(update.canary),
        }
    }
}

impl Migrate {
    /// Fills unset fields of a group's block from the job's.
    pub(super) fn merged(own: Option<Self>, job: Option<&Self>) -> Option<Self> {
        let (Some(own), Some(job)) = (&own, job) else { return own.or_else(|| job.cloned()) };
        Some(Migrate {
            health_check: own.health_check.clone().or_else(|| job.health_check.clone()),
            healthy_deadline: own.healthy_deadline.or(job.healthy_deadline),
            max_parallel: own.max_parallel.or(job.max_parallel),
            min_healthy_time: own.min_healthy_time.or(job.min_healthy_time),
            surge: own.surge.or(job.surge),
        })
    }

    pub(super) fn into_model(self) -> MigrateStrategy {
        let default = MigrateStrategy::default_service();
        MigrateStrategy {
            max_parallel: self.max_parallel.unwrap_or(default.max_parallel),
            health_check: self.health_check.unwrap_or(default.health_check),
            min_healthy_time_ns: self.min_healthy_time.map_or(default.min_healthy_time_ns, |ns| ns.0),
            healthy_deadline_ns: self.healthy_deadline.map_or(default.healthy_deadline_ns, |ns| ns.0),
            surge: self.surge.unwrap_or(default.surge),
        }
    }
}

impl From<&MigrateStrategy> for Migrate {
    fn from(migrate: &MigrateStrategy) -> Self {
        Migrate {
            max_parallel: Some(migrate.max_parallel),
            health_check: Some(migrate.health_check.clone()),
            min_healthy_time: Some(Ns(migrate.min_healthy_time_ns)),
            healthy_deadline: Some(Ns(migrate.healthy_deadline_ns)),
            surge: migrate.surge.then_some(true),
        }
    }
}

impl Restart {
    /// Fills unset fields from `default`.
    pub(super) fn into_model(self, default: &RestartPolicy) -> RestartPolicy {
        RestartPolicy {
            attempts: self.attempts.unwrap_or(default.attempts),
            interval_ns: self.interval.map_or(default.interval_ns, |ns| ns.0),
            delay_ns: self.delay.map_or(default.delay_ns, |ns| ns.0),
            mode: self.mode.map_or(default.mode.clone(), |mode| RestartMode::from(&*mode)),
            render_templates: self.render_templates.unwrap_or(default.render_templates),
            clean_exit_is_normal: self.clean_exit_is_normal.unwrap_or(default.clean_exit_is_normal),
        }
    }
}

impl From<&RestartPolicy> for Restart {
    fn from(policy: &RestartPolicy) -> Self {
        Restart {
            attempts: Some(policy.attempts),
            interval: Some(Ns(policy.interval_ns)),
            delay: Some(Ns(policy.delay_ns)),
            mode: Some(policy.mode.as_str().to_owned()),
            render_templates: Some(policy.render_templates),
            clean_exit_is_normal: policy.clean_exit_is_normal.then_some(true),
        }
    }
}

impl Reschedule {
    /// Fills unset fields of a group's block from the job's.
    pub(super) fn merged(own: Option<Self>, job: Option<&Self>) -> Option<Self> {
        let (Some(own), Some(job)) = (&own, job) else { return own.or_else(|| job.cloned()) };
        Some(Reschedule {
            attempts: own.attempts.or(job.attempts),
            delay: own.delay.or(job.delay),
            delay_function: own.delay_function.clone().or_else(|| job.delay_function.clone()),
            interval: own.interval.or(job.interval),
            max_delay: own.max_delay.or(job.max_delay),
            unlimited: own.unlimited.or(job.unlimited),
        })
    }

    pub(super) fn into_model(self, default: ReschedulePolicy) -> ReschedulePolicy {
        ReschedulePolicy {
            attempts: self.attempts.unwrap_or(default.attempts),
            interval_ns: self.interval.map_or(default.interval_ns, |ns| ns.0),
            delay_ns: self.delay.map_or(default.delay_ns, |ns| ns.0),
            delay_function: self
                .delay_function
                .as_deref()
                .map_or(default.delay_function, DelayFunction::from),
            max_delay_ns: self.max_delay.map_or(default.max_delay_ns, |ns| ns.0),
            unlimited: self.unlimited.unwrap_or(default.unlimited),
        }
    }
}

impl From<&ReschedulePolicy> for Reschedule {
    fn from(policy: &ReschedulePolicy) -> Self {
        Reschedule {
            attempts: Some(policy.attempts),
            interval: Some(Ns(policy.interval_ns)),
            delay: Some(Ns(policy.delay_ns)),
            delay_function: Some(policy.delay_function.to_string()),
            max_delay: Some(Ns(policy.max_delay_ns)),
            unlimited: Some(policy.unlimited),
        }
    }
}
