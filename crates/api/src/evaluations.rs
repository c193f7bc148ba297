//! Types of the evaluations API.

use std::collections::BTreeMap;

use model::eval::DesiredUpdates;
use model::job::{Numa, RequestedDevice};
use model::{EvalStatus, Reported};
use serde_json::Value;
use sorting::Inserted;

use crate::allocations::{AllocStub, legacy};
use crate::shape::shape;

shape! {
    /// A request to the scheduler to bring one job's allocations in line with the job, and its result.
    Evaluation {
        /// Present for Nomad's clients, and always false.
        "AnnotatePlan" annotate_plan: bool,
        /// The evaluation that waits for capacity for what this one could not place.
        "BlockedEval" blocked_eval: String,
        /// For a blocked evaluation, whether each computed class of nodes can run the job.
        "ClassEligibility" class_eligibility: Option<BTreeMap<String, bool>> = empty,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        /// The deployment that the evaluation belongs to, if any.
        "DeploymentID" deployment_id: String,
        /// True if the job's constraints tell nodes of one computed class apart.
        "EscapedComputedClass" escaped_computed_class: bool,
        /// Why allocations found no node, by the name of the group.
        "FailedTGAllocs" failed_tg_allocs: Option<BTreeMap<String, Metric>> = empty,
        /// The id of the evaluation.
        "ID" id: String,
        "JobID" job_id: String,
        /// The index of the job when the evaluation was created.
        "JobModifyIndex" job_modify_index: u64,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: i64,
        "Namespace" namespace: String,
        /// The evaluation that follows this one, if any.
        "NextEval" next_eval: String,
        /// The node whose change caused the evaluation, if any.
        "NodeID" node_id: String,
        /// The index of that change.
        "NodeModifyIndex" node_modify_index: u64,
        /// What the scheduler set out to do.
        "PlanAnnotations" plan_annotations: Option<Annotations> = empty,
        /// The evaluation that created this one, if any.
        "PreviousEval" previous_eval: String,
        /// Evaluations of higher priority are processed first.
        "Priority" priority: i64,
        /// How many allocations still wait for a node, by the name of the group.
        "QueuedAllocations" queued_allocations: Option<BTreeMap<String, i64>> = empty,
        /// The quota that holds back a placement, if any.
        "QuotaLimitReached" quota_limit_reached: String,
        /// With `related=true`, the evaluations before and after this one.
        "RelatedEvals" related_evals: Option<Vec<EvaluationStub>> = empty,
        /// The index of the state that the scheduler saw.
        "SnapshotIndex" snapshot_index: u64,
        /// `pending`, `blocked`, `complete`, `failed` or `canceled`. A complete evaluation may still have
        /// `FailedTGAllocs`.
        "Status" status: Reported<EvalStatus>,
        "StatusDescription" status_description: String,
        /// The cause, such as `job-register`, `job-deregister`, `node-update`, `alloc-failure` or `deployment-watcher`.
        "TriggeredBy" triggered_by: String,
        /// The type of the job. The evaluation of a stop always has `service`.
        "Type" kind: String,
        /// Always 0. See `WaitUntil`.
        "Wait" wait: i64,
        /// The evaluation is not processed before this time, in RFC 3339.
        "WaitUntil" wait_until: Option<String> = empty,
    }
    /// A related evaluation.
    EvaluationStub like Evaluation {
        "BlockedEval" blocked_eval: String,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        "DeploymentID" deployment_id: String,
        "ID" id: String,
        "JobID" job_id: String,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: i64,
        "Namespace" namespace: String,
        "NextEval" next_eval: String,
        "NodeID" node_id: String,
        "PreviousEval" previous_eval: String,
        "Priority" priority: i64,
        "Status" status: Reported<EvalStatus>,
        "StatusDescription" status_description: String,
        "TriggeredBy" triggered_by: String,
        "Type" kind: String,
        "WaitUntil" wait_until: Option<String>,
    }
    /// What the scheduler saw when it looked for a node for one group.
    Metric as "AllocMetric" {
        /// How long the search took, in nanoseconds.
        "AllocationTime" allocation_time: i64,
        /// The nodes without capacity, by node class.
        "ClassExhausted" class_exhausted: Option<BTreeMap<String, u64>>,
        /// The nodes that constraints excluded, by node class.
        "ClassFiltered" class_filtered: Option<BTreeMap<String, u64>>,
        /// How many further allocations of the group failed for the same reasons.
        "CoalescedFailures" coalesced_failures: u64,
        /// How many nodes each constraint excluded.
        "ConstraintFiltered" constraint_filtered: Option<BTreeMap<String, u64>>,
        /// How many nodes lacked each resource.
        "DimensionExhausted" dimension_exhausted: Option<BTreeMap<String, u64>>,
        /// In a plan, which drivers the nodes lack, and why.
        "MissingDrivers" missing_drivers: Vec<String> = empty,
        /// The node pool that was searched.
        "NodePool" node_pool: String,
        /// The nodes that were ready, by datacenter.
        "NodesAvailable" nodes_available: BTreeMap<String, u64>,
        /// How many nodes were looked at.
        "NodesEvaluated" nodes_evaluated: u64,
        /// How many nodes had no capacity.
        "NodesExhausted" nodes_exhausted: u64,
        /// How many nodes the constraints excluded.
        "NodesFiltered" nodes_filtered: u64,
        /// How many nodes the pool has.
        "NodesInPool" nodes_in_pool: u64,
        /// The limits of the quota that were reached.
        "QuotaExhausted" quota_exhausted: Option<Vec<String>>,
        /// What each task asked for of the resources that were lacking.
        "ResourcesExhausted" resources_exhausted: Option<BTreeMap<String, Exhausted>>,
        /// The scores of the best nodes.
        "ScoreMetaData" score_meta_data: Option<Vec<Score>>,
        /// Always null. See `ScoreMetaData`.
        "Scores" scores: Option<BTreeMap<String, f64>>,
    }
    /// The amount that a task requested of an exhausted resource.
    Exhausted as "ExhaustedResources" like legacy::Resources {
        "CPU" cpu: i64,
        "Cores" cores: i64,
        "Devices" devices: Option<Vec<Value>> as Option<Vec<RequestedDevice>>,
        "DiskMB" disk_mb: i64,
        "IOPS" iops: i64,
        "MemoryMB" memory_mb: i64,
        "MemoryMaxMB" memory_max_mb: i64,
        "NUMA" numa: Option<Value> as Option<Numa>,
        /// Always null.
        "Networks" networks: Option<Vec<Value>> as Option<Vec<legacy::Network>>,
        "SecretsMB" secrets_mb: i64,
    }
    /// How well a node suits an allocation.
    Score as "NodeScore" {
        "NodeID" node_id: String,
        /// The final score. The node with the highest is chosen.
        "NormScore" norm_score: f64,
        /// The parts of the score, such as `binpack` and `node-affinity`.
        "Scores" scores: BTreeMap<String, f64>,
    }
    /// The changes that a plan intended.
    Annotations as "PlanAnnotations" {
        /// The changes by the name of the group.
        "DesiredTGUpdates" desired_tg_updates: BTreeMap<String, Updates>,
        /// How many more allocations would be evicted, whose jobs the caller may not read. Nomad does not have this.
        "HiddenPreemptions" hidden_preemptions: u64 = empty,
        /// The allocations that would be evicted to free capacity.
        "PreemptedAllocs" preempted_allocs: Option<Vec<AllocStub>>,
    }
    /// How many allocations of one group the scheduler means to treat in each way.
    Updates as "DesiredUpdates" {
        /// Canaries to place.
        "Canary" canary: u64,
        /// Allocations to replace with the new version.
        "DestructiveUpdate" destructive_update: u64,
        /// Allocations to mark as `unknown`.
        "Disconnect" disconnect: u64,
        /// Allocations to leave as they are.
        "Ignore" ignore: u64,
        /// Allocations to update without a restart.
        "InPlaceUpdate" in_place_update: u64,
        /// Allocations to move to another node.
        "Migrate" migrate: u64,
        /// New allocations.
        "Place" place: u64,
        /// Allocations of other jobs to evict.
        "Preemptions" preemptions: u64,
        /// Allocations whose node has returned.
        "Reconnect" reconnect: u64,
        /// Failed allocations to replace after a delay.
        "RescheduleLater" reschedule_later: u64,
        /// Failed allocations to replace now.
        "RescheduleNow" reschedule_now: u64,
        /// Allocations to stop.
        "Stop" stop: u64,
    }
}

impl From<&model::Evaluation> for Evaluation {
    fn from(eval: &model::Evaluation) -> Self {
        let failed = || {
            eval.failed_tg_allocs.iter().map(|(group, metric)| (group.clone(), (&**metric).into())).inserted()
        };
        Evaluation {
            id: eval.id.text(),
            namespace: eval.namespace.clone(),
            priority: eval.priority,
            // Nomad gives the evaluation of a stop this type, whatever the job's is.
            kind: if eval.triggered_by == model::Trigger::JobDeregister {
                "service".to_owned()
            } else {
                eval.kind.to_string()
            },
            triggered_by: eval.triggered_by.as_str().to_owned(),
            job_id: eval.job_id.clone(),
            job_modify_index: eval.job_modify_index,
            node_id: eval.node_id.text(),
            node_modify_index: eval.node_modify_index,
            deployment_id: eval.deployment_id.text(),
            status: eval.status.into(),
            status_description: eval.status_description.clone(),
            wait_until: crate::time::rfc3339_or_null(eval.wait_until_ns),
            next_eval: eval.next_eval.text(),
            previous_eval: eval.previous_eval.text(),
            blocked_eval: eval.blocked_eval.text(),
            failed_tg_allocs: (!eval.failed_tg_allocs.is_empty()).then(failed),
            class_eligibility: (!eval.class_eligibility.is_empty()).then(|| eval.class_eligibility.clone()),
            escaped_computed_class: eval.escaped_computed_class,
            quota_limit_reached: eval.quota_limit_reached.clone(),
            plan_annotations: eval.plan_annotations.as_ref().map(Annotations::from),
            queued_allocations: (!eval.queued_allocations.is_empty())
                .then(|| eval.queued_allocations.clone().into_iter().inserted()),
            snapshot_index: eval.snapshot_index,
            create_index: eval.create_index,
            modify_index: eval.modify_index,
            create_time: eval.create_time_ns,
            modify_time: eval.modify_time_ns,
            ..Evaluation::default()
        }
    }
}

impl From<&model::metric::Exhausted> for Exhausted {
    fn from(asked: &model::metric::Exhausted) -> Self {
        Exhausted {
            cpu: asked.cpu,
            cores: asked.cores,
            disk_mb: asked.disk_mb,
            memory_mb: asked.memory_mb,
            ..Exhausted::default()
        }
    }
}

impl Metric {
    /// True if nodes were excluded for lack of a driver. Only a plan's metric says which, in `missing_drivers`.
    pub fn lacks_drivers(&self) -> bool {
        self.constraint_filtered
            .as_ref()
            .is_some_and(|rules| rules.contains_key(crate::explain::MISSING_DRIVERS))
    }
}

impl From<&model::AllocMetric> for Metric {
    fn from(metric: &model::AllocMetric) -> Self {
        let map = |map: &BTreeMap<String, u64>| (!map.is_empty()).then(|| map.clone());
        let score = |score: &model::metric::NodeScore| Score {
            node_id: score.node_id.clone(),
            scores: score.scores.clone(),
            norm_score: score.norm_score,
        };
        Metric {
            nodes_evaluated: metric.nodes_evaluated,
            nodes_filtered: metric.nodes_filtered,
            nodes_in_pool: metric.nodes_in_pool,
            node_pool: metric.node_pool.clone(),
            nodes_available: metric.nodes_available.clone(),
            class_filtered: map(&metric.class_filtered),
            constraint_filtered: map(&metric.constraint_filtered),
            nodes_exhausted: metric.nodes_exhausted,
            class_exhausted: map(&metric.class_exhausted),
            dimension_exhausted: map(&metric.dimension_exhausted),
            quota_exhausted: (!metric.quota_exhausted.is_empty()).then(|| metric.quota_exhausted.clone()),
            score_meta_data: (!metric.scores.is_empty()).then(|| metric.scores.iter().map(score).collect()),
            allocation_time: metric.allocation_time_ns,
            coalesced_failures: metric.coalesced_failures,
            resources_exhausted: (!metric.resources_exhausted.is_empty()).then(|| {
                metric.resources_exhausted.iter().map(|(task, asked)| (task.clone(), asked.into())).inserted()
            }),
            ..Metric::default()
        }
    }
}

impl From<&DesiredUpdates> for Updates {
    fn from(updates: &DesiredUpdates) -> Self {
        Updates {
            ignore: updates.ignore,
            place: updates.place,
            migrate: updates.migrate,
            stop: updates.stop,
            in_place_update: updates.in_place_update,
            destructive_update: updates.destructive_update,
            canary: updates.canary,
            preemptions: updates.preemptions,
            disconnect: updates.disconnect,
            reconnect: updates.reconnect,
            reschedule_now: updates.reschedule_now,
            reschedule_later: updates.reschedule_later,
        }
    }
}

impl From<&BTreeMap<String, DesiredUpdates>> for Annotations {
    fn from(groups: &BTreeMap<String, DesiredUpdates>) -> Self {
        let desired = groups.iter().map(|(group, updates)| (group.clone(), updates.into()));
        Annotations { desired_tg_updates: desired.inserted(), ..Annotations::default() }
    }
}
