//! NothingHangs: states that the leader has to end do not last.

use std::collections::{BTreeMap, BTreeSet};

use model::{
    Allocation, ClientStatus, Deployment, DeploymentStatus, DesiredStatus, JobType, Node, NodeStatus,
};
use state::State;

use super::room::surely_fits_elsewhere;
use super::success::{is_complete, waits_for_promotion};
use super::{
    Checker, Excuse, PATIENCE_NS, allocs_of, describe, has_failed, in_contact, is_blocked, is_canary,
    is_forced, is_protected, is_replaceable, is_wanted, runs, serves, version,
};
use crate::job::HEALTHY_DEADLINE_NS;
use crate::machine::Machine;

pub(super) const COMPLETE: &str = "a deployment runs on although all are healthy";
const STANDS: &str = "a drain stands still although the whole group runs";

pub(super) type Facts = Vec<(&'static str, String)>;

impl Checker {
    pub(super) fn nothing_hangs(&mut self, state: &State, machines: &[Machine], now_ns: i64) {
        let mut facts = Facts::new();
        super::holds::needless_waits(state, machines, &mut facts);
        super::moves::needless_waits(state, &mut facts);
        super::outcomes::unreported(state, &mut facts);
        super::restarts::needless_waits(state, &mut facts);
        for deployment in
            state.deployments().filter(|deployment| deployment.status == DeploymentStatus::Running)
        {
            of_deployment(state, deployment, now_ns, &mut facts);
        }
        for machine in machines {
            let node = state.node(machine.id);
            if let Some(node) = node {
                self.of_node(state, node, now_ns, &mut facts);
            }
            if node.is_none_or(|node| node.status != NodeStatus::Ready) {
                state.allocs_of_node(machine.id).for_each(|alloc| of_absent(alloc, now_ns, &mut facts));
            }
        }
        for alloc in self.given_up.keys().filter_map(|id| state.alloc(*id)) {
            // A second stop of what `job stop` was ending on a connected node says nothing about a later silence.
            let came_too_early = alloc.leaving() == Some(model::alloc::Leaving::JobStopped)
                && alloc.unknown_since_ns() >= Some(self.given_up[&alloc.id]);
            if is_wanted(alloc)
                || alloc.client_status == ClientStatus::Unknown
                    && !in_contact(state, alloc.node_id)
                    && !came_too_early
            {
                facts.push(("an allocation that an operator stopped goes on", describe(alloc)));
            }
        }
        let since =
            |fact| self.lasting.get(&fact).map_or((fact.clone(), now_ns), |since_ns| (fact, *since_ns));
        let lasting: BTreeMap<_, _> = facts.into_iter().map(since).collect();
        for ((rule, subject), since_ns) in &lasting {
            if now_ns - since_ns > PATIENCE_NS + if *rule == STANDS { HEALTHY_DEADLINE_NS } else { 0 } {
                self.broken("NothingHangs", rule, subject.clone());
            }
        }
        self.lasting = lasting;
    }

    fn of_node(&self, state: &State, node: &Node, now_ns: i64, facts: &mut Facts) {
        if node.status == NodeStatus::Disconnected
            && !state.allocs_of_node(node.id).any(|alloc| alloc.occupies() && !is_overdue(alloc, now_ns))
        {
            facts.push(("a node stays disconnected after the last lost_after", node.name.clone()));
        }
        let Some(drain) = &node.drain else { return };
        let are_ending = || {
            let mut left = state.allocs_of_node(node.id).filter(|alloc| alloc.occupies()).peekable();
            let is_kept = |alloc: &Allocation| drain.ignore_system_jobs && alloc.job.kind == JobType::System;
            node.status == NodeStatus::Ready
                && left.peek().is_some()
                && left.all(|alloc| !is_wanted(alloc) || is_kept(alloc))
        };
        let is_spared =
            |alloc: &Allocation| drain.deadline_ns >= 0 && alloc.occupies() && is_protected(alloc);
        if is_forced(drain, now_ns)
            && !Excuse::TasksAreEnding.covers(are_ending())
            && !Excuse::DrainAwaitsProtected
                .covers(state.allocs_of_node(node.id).any(|alloc| is_spared(alloc)))
        {
            facts.push(("a drain outlasts its deadline", node.name.clone()));
        }
        for alloc in state
            .allocs_of_node(node.id)
            .filter(|alloc| alloc.job.kind == JobType::Service && runs(state, alloc))
        {
            let Some(job) = state.job(&alloc.job_key()) else { continue };
            let allocs = allocs_of(state, job.key()).filter(|other| other.task_group == alloc.task_group);
            let running: Vec<_> = allocs
                .filter(|other| runs(state, other) && !is_canary(other))
                .map(|other| other.id)
                .collect();
            let whole = job.group(&alloc.task_group).is_some_and(|group| running.len() as i64 == group.count);
            // A drain rightly waits for a replacement that does not answer.
            let may_wait = self.availability.drained_jobs.contains(&version(job).0)
                && running
                    .iter()
                    .filter_map(|id| state.alloc(*id))
                    .any(|other| !other.previous_allocation.is_nil() && super::verdict(other) != Some(true));
            // So it does for what an update or a restart has taken, and in a protected group for any member.
            let is_taken = |other: &Allocation| {
                let is_deployed = self
                    .deployments_of(job)
                    .any(|own| own.id == other.deployment_id && own.status != DeploymentStatus::Successful);
                other.restart().has_turn()
                    || is_deployed && super::verdict(other).is_none()
                    || !serves(state, other)
                        && (is_deployed
                            || other.restart().suspect
                            || is_protected(other)
                            || !other.previous_allocation.is_nil())
            };
            let others = || running.iter().filter(|id| **id != alloc.id).filter_map(|id| state.alloc(*id));
            let is_last = running.len() > 1 && !others().any(|other| serves(state, other));
            let may_wait = may_wait || is_last || others().any(|other| is_taken(other));
            // A surge waits for room, and for a healthy replacement.
            let surges = allocs_of(state, job.key()).any(|alloc| alloc.surges() && is_wanted(alloc));
            // The group is larger than its count until a promotion or a restore's decision, and the drain waits for all of it.
            let leaves_gap = |other: &Allocation| {
                other.task_group == alloc.task_group
                    && !is_canary(other)
                    && (has_failed(other) || other.is_held() || is_wanted(other) && !runs(state, other))
            };
            let lacks_surplus = (is_blocked(state, job)
                || allocs_of(state, job.key()).any(|other| leaves_gap(other)))
                && (job.kept_version().is_some()
                    || self.deployments_of(job).any(|deployment| {
                        deployment
                            .task_groups
                            .values()
                            .any(|group| group.desired_canaries > 0 && !group.promoted)
                    }));
            if whole
                && !Excuse::DrainLacksHealthy.covers(may_wait || surges || lacks_surplus)
                && !Excuse::DriverIsAway.covers(has_unended_task(state, job))
                && !Excuse::DrainAwaitsProtected
                    .covers(is_spared(alloc) && !surely_fits_elsewhere(state, job))
            {
                facts.push((STANDS, format!("{} v{} {running:?}", job.id, job.version)));
            }
        }
    }

    /// The jobs whose deployments have to end without an operator and without more room.
    pub(crate) fn deploying<'a>(&self, state: &'a State) -> impl Iterator<Item = &'a String> + use<'a> {
        let running = state.deployments().filter(|deployment| deployment.status == DeploymentStatus::Running);
        running
            .filter(|deployment| !says_why_it_waits(state, deployment))
            .map(|deployment| &deployment.job_id)
    }
}

fn says_why_it_waits(state: &State, deployment: &Deployment) -> bool {
    let key = deployment.job_key();
    let untimed = deployment.task_groups.values().any(|group| group.require_progress_by_ns == 0);
    let without_deadline = deployment.task_groups.values().all(|group| group.progress_deadline_ns == 0);
    let stranded = |alloc: &Allocation| {
        alloc.client_status == ClientStatus::Unknown && (without_deadline || !is_replaceable(alloc))
    };
    let no_room = || {
        let no_node = |job: &model::Job| {
            job.kind == JobType::System
                && !state.nodes().any(|node| node.ready() && super::allows(&job.task_groups[0], node))
        };
        state.job(&key).is_some_and(|job| is_blocked(state, job) || no_node(job))
    };
    Excuse::AwaitsPromotion.covers(waits_for_promotion(state, deployment))
        || Excuse::AwaitsOtherJob.covers(untimed && state.job(&key).is_some_and(|job| job.hold.is_some()))
        || Excuse::AwaitsFirstRoom.covers(untimed && no_room())
        || Excuse::AwaitsKeptAllocation
            .covers(untimed && state.allocs_of_job(&key).any(|alloc| stranded(alloc)))
}

fn of_deployment(state: &State, deployment: &Deployment, now_ns: i64, facts: &mut Facts) {
    let Some(job) = state.job(&deployment.job_key()) else { return };
    let groups = || deployment.task_groups.values();
    let promoted = groups().all(|group| group.desired_canaries == 0 || group.promoted);
    let any_node = || {
        job.kind == JobType::Service
            || allocs_of(state, job.key()).any(|alloc| super::is_of(job, alloc) && runs(state, alloc))
    };
    // A system job has yet to replace what it has on a node that awaits its admission.
    let is_held_back = || {
        job.kind == JobType::System
            && allocs_of(state, job.key()).any(|alloc| {
                is_wanted(alloc)
                    && !is_replaceable(alloc)
                    && state.node(alloc.node_id).is_some_and(|node| node.awaits_admission())
            })
    };
    let all_judged = || {
        allocs_of(state, job.key()).all(|alloc| {
            alloc.deployment_id != deployment.id
                || alloc.desired_status != DesiredStatus::Run
                || super::verdict(alloc) == Some(true)
        })
    };
    if promoted
        && job.version == deployment.job_version
        && job.hold.is_none()
        && is_complete(state, job)
        && any_node()
        && all_judged()
        && !are_too_close(state, job)
        && !is_held_back()
        && allocs_of(state, job.key()).all(|alloc| alloc.holding().is_none())
    {
        facts.push((COMPLETE, job.id.clone()));
    }
    if groups().all(|group| (1..=now_ns).contains(&group.require_progress_by_ns))
        && !waits_for_promotion(state, deployment)
    {
        facts.push(("a deployment outlasts its progress deadline", job.id.clone()));
    }
}

/// True if one of the job's allocations has to end, and its node lacks the driver for that.
fn has_unended_task(state: &State, job: &model::Job) -> bool {
    let lacks_driver =
        |alloc: &Allocation| state.node(alloc.node_id).is_some_and(|node| !node.driver_healthy("raw_exec"));
    allocs_of(state, job.key()).any(|alloc| alloc.occupies() && !is_wanted(alloc) && lacks_driver(alloc))
}

/// True if two of the job's allocations share a rack although they may not, so that one has yet to move.
fn are_too_close(state: &State, job: &model::Job) -> bool {
    let mut racks = BTreeSet::new();
    job.task_groups[0].constraints.iter().any(|constraint| constraint.operand == "distinct_property")
        && allocs_of(state, job.key()).filter(|alloc| is_wanted(alloc)).any(|alloc| {
            state
                .node(alloc.node_id)
                .is_some_and(|node| !racks.insert((&alloc.task_group, &node.meta["rack"])))
        })
}

/// An allocation on a node that the servers miss.
fn of_absent(alloc: &Allocation, now_ns: i64, facts: &mut Facts) {
    let rule = match (alloc.client_status, alloc.desired_status) {
        (ClientStatus::Running | ClientStatus::Pending, DesiredStatus::Run) => {
            "an allocation runs on a missed node"
        }
        (ClientStatus::Running | ClientStatus::Pending, _) => "an allocation keeps stopping on a missed node",
        (ClientStatus::Unknown, _) if is_replaceable(alloc) && is_overdue(alloc, now_ns) => {
            "an allocation outlasts lost_after"
        }
        _ => return,
    };
    facts.push((rule, describe(alloc)));
}

pub(super) fn is_overdue(alloc: &Allocation, now_ns: i64) -> bool {
    let block = alloc.job.task_groups[0].disconnect.as_ref();
    let limit_ns =
        block.and_then(|block| block.lost_after.or(block.stop_on_client_after)).map_or(0, |limit| limit.0);
    let since_ns = alloc.status_changes.last().map_or(now_ns, |change| change.time_ns);
    alloc.client_status == ClientStatus::Unknown && now_ns >= since_ns + limit_ns
}
