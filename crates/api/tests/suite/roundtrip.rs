//! Round-trip tests: every model type through the codec, and every API type through JSON.

mod generate;

use std::fmt::Debug;

use model::codec;
use proptest::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Maximum number of parts in a generated value.
const SIZE: usize = 6_000;

/// Asserts that a generated value survives a round trip through the codec.
fn through_codec<T: Serialize + DeserializeOwned + PartialEq + Debug>(seed: u64, size: usize) {
    let value: T = generate::value(seed, size);
    let bytes = codec::encode(&value);
    let back: T = codec::decode(&bytes).unwrap_or_else(|error| panic!("{error}: {value:#?}"));
    assert_eq!(back, value);
    assert_eq!(codec::encode(&back), bytes, "equal values have different encodings");
}

fn through_json<T: Serialize + DeserializeOwned + Debug>(seed: u64, size: usize) {
    let value: T = generate::value(seed, size);
    for pretty in [false, true] {
        let bytes = api::json::to_vec(&value, pretty).expect("it can be written");
        let back: T = api::json::from_slice(&bytes)
            .unwrap_or_else(|error| panic!("{error}: {}", String::from_utf8_lossy(&bytes)));
        assert_eq!(debug_text(&back), debug_text(&value));
        let again = api::json::to_vec(&back, pretty).expect("it can be written");
        assert_eq!(String::from_utf8_lossy(&again), String::from_utf8_lossy(&bytes));
    }
}

/// The debug text of a value, treating `Some(())` and `Some(Null)` as `None` because JSON encodes all as `null`.
fn debug_text(value: &impl Debug) -> String {
    format!("{value:?}").replace("Some(())", "None").replace("Some(Null)", "None")
}

/// The first difference between two values.
fn difference(left: &Value, right: &Value, at: &str) -> Option<String> {
    match (left, right) {
        (Value::Object(one), Value::Object(other)) if one.len() == other.len() => {
            one.iter().find_map(|(name, value)| difference(value, other.get(name)?, &format!("{at}.{name}")))
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => one
            .iter()
            .zip(other)
            .enumerate()
            .find_map(|(number, (one, other))| difference(one, other, &format!("{at}[{number}]"))),
        _ => (left != right).then(|| format!("{at}: {left} and {right}")),
    }
}

macro_rules! all {
    ($through:ident($seed:ident, $size:ident): $($ty:ty),+ $(,)?) => {
        $($through::<$ty>($seed, $size);)+
    };
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, ..ProptestConfig::default() })]

    #[test]
    fn model_types_round_trip_through_the_codec(seed: u64, size in 0..SIZE) {
        use model::*;
        all! { through_codec(seed, size):
            Job, Allocation, AllocUpdate, Evaluation, Deployment, DeploymentStatusUpdate, Node, NodePool, Namespace,
            Plan, PlanResult, Variable, RootKey, ServiceRegistration, SchedulerConfiguration,
            AutopilotConfiguration, AllocMetric, AllocatedResources, TaskState, job::JobSubmission,
            job::ScalingEvent,
        }
    }

    #[test]
    fn jobs_round_trip_through_json(seed: u64, size in 0..SIZE) {
        use api::{job::Job, jobs::*, parse::ParseRequest, plan::*, validate::*};
        all! { through_json(seed, size):
            Job, RegisterRequest, RegisterResponse, DeregisterResponse, JobStub, JobSummary, JobVersions,
            ParseRequest, PlanRequest, PlanResponse, JobValidateRequest, JobValidateResponse,
        }
    }

    #[test]
    fn job_operations_round_trip_through_json(seed: u64, size in 0..SIZE) {
        use api::{diff::JobDiff, explain::*, job_actions::*, search::*, statuses::*, whatif::WhatIf};
        all! { through_json(seed, size):
            RevertRequest, StableRequest, StableResponse, EvaluateRequest, DispatchRequest, DispatchResponse,
            PeriodicForceResponse, TagRequest, TagResponse, ScaleRequest, ScaleStatus, JobAction,
            ScalingPolicyStub, ScalingPolicyAnswer, JobDiff, JobExplanation, EvaluationExplanation, WhatIf,
            JobStatusesRequest, JobStatus, SearchRequest, SearchResponse, FuzzySearchRequest, FuzzyResponse,
        }
    }

    #[test]
    fn workload_types_round_trip_through_json(seed: u64, size in 0..SIZE) {
        use api::{actions::*, allocations::*, client::*, deployments::*, evaluations::*, services::*};
        all! { through_json(seed, size):
            Allocation, AllocStub, Evaluation, EvaluationStub, Deployment, ServiceRegistration, NamespaceServices,
            NodeUpdateDrainRequest, NodeUpdateEligibilityRequest, NodeChanged, NodeUpdated, EvalDeleteRequest,
            EvalsDeleted, EvalCount, DeploymentPauseRequest, DeploymentPromoteRequest,
            DeploymentAllocHealthRequest, DeploymentUnblockRequest, DeploymentUpdated, AllocSignalRequest,
            AllocRestartRequest, AllocStopResponse, NodeMetaApplyRequest, NodeMeta, FileInfo, Frame, CheckStatus,
            AllocUsage, HostStats,
        }
    }

    #[test]
    fn cluster_types_round_trip_through_json(seed: u64, size in 0..SIZE) {
        use api::{
            acl::*, agent::*, events::Batch, keyring::*, metrics::Metrics, namespaces::Namespace,
            node_pools::NodePool, nodes::*, operator::*, variables::VariableDecrypted, csi::VolumesRequest,
        };
        all! { through_json(seed, size):
            Node, NodeStub, NodePool, Namespace, VariableDecrypted, VolumesRequest, Token, IntroductionRequest,
            Introduction, AgentSelf, Members, HealthOf, Joined, Schedulers, SchedulersConfig, Transferred,
            RaftConfiguration, Batch, RootKey, Rotated, Jwks, Metrics, SchedulerAnswer, SchedulerUpdated,
            SchedulerConfiguration, Autopilot, AutopilotHealth,
            resources::NodeResources, resources::ReservedResources, resources::HostVolume,
        }
    }

    /// Reading a registered job and registering it again must not change it.
    #[test]
    fn canonicalization_is_idempotent(seed: u64, size in 0..SIZE) {
        let mut given: api::job::Job = generate::value(seed, size);
        for group in given.task_groups.iter_mut().flatten() {
            // Connect blocks generate sidecar tasks on every registration.
            group.services.iter_mut().for_each(|service| service.connect = None);
            for task in group.tasks.iter_mut().flatten() {
                // An unnamed identity is the task's default one, and two of those are rejected.
                task.identities.retain(|identity| !["", "default"].contains(&&*identity.name));
            }
        }
        // Skip jobs with unsupported blocks.
        if let Ok(job) = given.into_model() {
            let bytes = api::json::to_vec(&api::job::Job::from(&job), false).expect("it can be written");
            let read: api::job::Job = api::json::from_slice(&bytes).expect("what was written can be read");
            let again = read.into_model().expect("a canonical job converts again");
            let shown = |job: &model::Job| serde_json::to_value(api::job::Job::from(job)).expect("JSON");
            let found = difference(&shown(&job), &shown(&again), "");
            prop_assert!(found.is_none(), "the job changed: {}", found.unwrap_or_default());
        }
    }
}
