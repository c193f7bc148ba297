//! The ending of every story: all accidents end, the nodes return, a good version is deployed, and then nothing may move.

use std::collections::BTreeSet;

use model::{EvalStatus, Job, JobType, TaskGroup};

use crate::check::{Breach, Excuse};
use crate::job::{is_pinned, writes_files};
use crate::process::Process;
use crate::world::World;

/// Longer than the deadlines of all steps of the longest deployment, s.
const SETTLE_MAX_S: usize = 400;
/// How long jobs get to settle if they crash again and again, s.
const UNSETTLED_S: usize = 25;
/// Longer than a reschedule delay, a health verdict and a missed heartbeat, s.
const QUIET_S: usize = 9;

impl World {
    pub(crate) fn bring_nodes_back(&mut self) {
        self.say("the nodes return");
        for name in self.machines.iter().map(|machine| machine.node.name.clone()).collect::<Vec<_>>() {
            self.step(&format!("back {name}"));
        }
        while self.state.awaits_nodes() {
            self.tick();
        }
        if self.state.quota_of("default").is_some() {
            self.step("quota 1000000");
        }
        let unready = self.state.nodes().filter(|node| node.drain.is_some() || !node.ready());
        for name in unready.map(|node| node.name.clone()).collect::<Vec<_>>() {
            self.step(&format!("undrain {name}"));
        }
    }

    pub(crate) fn end(&mut self) -> Result<(), Breach> {
        self.mend_all();
        self.mend_storage();
        self.bring_nodes_back();
        // After a restore, a node brings back the holds that the backup lacks.
        let is_late = |world: &World| {
            let mut connected = world.machines.iter().filter(|machine| machine.connected());
            connected.any(|machine| world.state.node(machine.id).is_none_or(|node| node.owes_inventory))
        };
        for _ in 0..3 {
            if is_late(self) {
                self.tick();
            }
        }
        self.heal();
        self.calm_outside();
        self.check_volumes_arrive();
        let quiet = self.settle(false)?;
        self.checker.after_healing(&self.state, &self.machines, quiet);
        self.checker.verdict()?;

        self.deploy_good_versions();
        self.settle(true)?;
        if self.checker.has_moved() && self.rebalance() {
            self.settle(true)?;
            if self.rebalance() {
                self.checker.broken("RebalanceSettles", "a second run moves more", String::new());
            }
        }
        self.checker.at_the_end(&self.state, &self.machines);

        for step in ["gc", "leader", "eval a", "eval b", "wait 2"] {
            self.step(step);
        }
        self.check_state();
        self.check_volumes_become_free();
        self.check_state();
        self.checker.verdict()
    }

    fn check_state(&mut self) {
        if let Err(why) = self.state.check() {
            self.checker.broken("Capacity", "the state contradicts itself", why);
        }
    }

    /// Gives every job a version that works and enough room for it, as an operator would.
    fn deploy_good_versions(&mut self) {
        self.step("stop hog");
        self.enlarge_machines_for_bound_jobs();
        let dead = |node| self.machines.iter().any(|machine| machine.id == node && machine.dead);
        let mut jobs: Vec<Job> = self.state.jobs().map(|(_, job, _)| (**job).clone()).collect();
        jobs.retain(|job| !job.stop);
        let stranded = |job: &&Job| {
            self.state.allocs_of_job(&job.key()).any(|alloc| alloc.occupies() && dead(alloc.node_id))
        };
        let periodic = |job: &&Job| job.periodic.is_some() || !job.parent_id.is_empty();
        let stopped: Vec<_> = jobs
            .iter()
            .filter(|job| {
                stranded(job)
                    || periodic(job)
                    || job.id != "a" && job.task_groups.iter().any(has_contested_volume)
            })
            .map(|job| job.id.clone())
            .collect();
        for id in stopped {
            self.step(&format!("stop {id}"));
            self.step("wait 1");
        }
        // A parent may have launched one more child meanwhile.
        let children = self.state.jobs().filter(|(_, job, _)| !job.stop && !job.parent_id.is_empty());
        for id in children.map(|(_, job, _)| job.id.clone()).collect::<Vec<_>>() {
            self.step(&format!("stop {id}"));
        }
        let distinct =
            |job: &&Job| job.task_groups[0].constraints.iter().any(|constraint| constraint.operand != "!=");
        let needs = |job: &Job| {
            // What is beyond a lower count stays until the canaries are promoted.
            let named = self.state.allocs_of_job(&job.key()).filter_map(|alloc| alloc.index()).max();
            job.task_groups[0].count.max(named.map_or(0, |last| last as i64 + 1))
                + job.task_groups[0].update.as_ref().map_or(0, |update| update.canary)
        };
        let counted = jobs.iter().filter(|job| matches!(job.kind, JobType::Service | JobType::Batch));
        for number in 0..counted.filter(distinct).map(needs).max().unwrap_or(0).max(1) {
            let plugin = if self.state.csi_volumes("*", "").next().is_some() { " csi" } else { "" };
            self.step(&format!("node spare{number} cpu=3000 ports disk{plugin}"));
        }
        // A job that needs room on every node may never find it, and would hold the good version back.
        let will_run: Vec<_> = jobs
            .iter()
            .filter(|job| !job.launches_children() && matches!(job.kind, JobType::Service | JobType::Batch))
            .filter(|job| job.task_groups.iter().any(|group| group.count > 0))
            .map(|job| job.id.clone())
            .collect();
        for mut job in jobs.into_iter().filter(|job| !periodic(&job)) {
            job.depends_on.retain(|dependency| will_run.contains(&dependency.job));
            self.say(&format!("a good version of {}", job.id));
            for group in &mut job.task_groups {
                group.depends_on.retain(|dependency| will_run.contains(&dependency.job));
                make_good(&job.id, group);
            }
            let id = job.id.clone();
            self.register(job);
            self.release_claims(&id);
        }
        self.purge_dead_nodes_after_restore();
    }

    /// A job cannot leave the machine of its data, so a spare node gives it no room.
    fn enlarge_machines_for_bound_jobs(&mut self) {
        let is_bound = |job: &Job| job.brings_volumes() || job.task_groups.iter().any(stays_with_its_data);
        if self.state.jobs().any(|(_, job, _)| is_bound(job)) {
            for machine in &mut self.machines {
                machine.node.resources.cpu_shares = machine.node.resources.cpu_shares.max(3_000);
                machine.has_changed = true;
            }
        }
    }

    /// While a good version waits for another job, an older one may fill a gap and bind it to a node that the good one
    /// excludes. An operator deletes that claim before the deployment fails at its deadline.
    fn release_claims_of_latecomers(&mut self) {
        let is_bound = |job: &Job| {
            let comes_late = job.dependencies().next().is_some()
                && (job.brings_volumes() || job.task_groups.iter().any(is_pinned));
            (comes_late || self.has_files_in_its_way(job))
                && self.state.evals_of_job(&job.key()).any(|eval| eval.status == EvalStatus::Blocked)
        };
        let bound = self.state.jobs().filter(|(_, job, _)| is_bound(job));
        let ids: Vec<_> = bound.map(|(_, job, _)| job.id.clone()).collect();
        ids.iter().for_each(|id| self.release_claims(id));
        for job in Vec::from_iter(self.state.jobs().map(|(_, job, _)| job.clone())) {
            self.end_doubt(&job);
        }
    }

    /// An older version may also write its first files after the good one was submitted.
    fn has_files_in_its_way(&self, job: &Job) -> bool {
        self.state.homes(job).all().iter().any(|binding| binding.tie == state::Tie::Files)
    }

    /// Waits until no deployment runs by itself any more. Returns whether the cluster has become quiet too.
    fn settle(&mut self, promote: bool) -> Result<bool, Breach> {
        let (mut quiet_s, mut deployed_s) = (0, 0);
        // Canaries that crash again and again wait for an operator whenever they are healthy.
        let mut unattended = BTreeSet::new();
        self.checker.were_promotable.clear();
        for _ in 0..SETTLE_MAX_S {
            let index = self.state.index();
            let waiting = self.checker.waiting_for_promotion(&self.state);
            for id in waiting.iter().filter(|_| promote) {
                self.step(&format!("promote {id}"));
            }
            if promote {
                self.release_claims_of_latecomers();
            }
            // A node that is gone for good keeps its disks.
            self.jobs_that_await_files().iter().for_each(|id| self.release_claims(id));
            let briefly = std::mem::take(&mut self.checker.were_promotable);
            unattended.extend(waiting.into_iter().chain(briefly).filter(|_| !promote));
            self.tick();
            self.checker.verdict()?;
            let due = |eval: &std::sync::Arc<model::Evaluation>| {
                eval.status == EvalStatus::Pending && eval.wait_until_ns < self.now_ns + 30 * crate::SECOND_NS
            };
            let mut processes = self
                .machines
                .iter()
                .filter(|machine| machine.connected())
                .flat_map(|machine| machine.processes.values());
            let under_way = !self.late.is_empty() || processes.any(Process::has_news);
            quiet_s = if index == self.state.index() && !under_way { quiet_s + 1 } else { 0 };
            deployed_s = if self.checker.deploying(&self.state).any(|job| !unattended.contains(job)) {
                0
            } else {
                deployed_s + 1
            };
            if deployed_s > 0 && quiet_s >= QUIET_S && !self.state.evals().any(due) {
                return Ok(true);
            }
            if deployed_s >= UNSETTLED_S && !promote {
                return Ok(false);
            }
        }
        let deploying = self.checker.deploying(&self.state).next().cloned();
        match deploying {
            Some(job) => self.checker.broken("NothingHangs", "a deployment never ends", job),
            None if Excuse::NoRoom.covers(self.has_periodic_backlog()) => {}
            None => self.checker.broken("NoChurn", "good versions never come to rest", String::new()),
        }
        self.checker.verdict().map(|()| false)
    }

    /// True if a periodic job launches more than the nodes get done. No scheduler could bring that to rest.
    fn has_periodic_backlog(&self) -> bool {
        let waiting =
            self.state.evals().filter(|eval| !eval.terminal() && eval.job_id.contains("/periodic-"));
        waiting.map(|eval| &eval.job_id).collect::<BTreeSet<_>>().len() > 10
    }
}

/// Even a reader can keep a writer from its node.
fn has_contested_volume(group: &TaskGroup) -> bool {
    group.csi_claims(0).any(|claim| claim.request.access_mode != "multi-node-multi-writer")
}

/// Leaves the volume to one allocation of the first job.
fn fit_contested_volume(job: &str, group: &mut TaskGroup) {
    if (job, group.name.as_str()) == ("a", "g") {
        group.count = group.count.min(1);
    } else {
        group.volumes.remove("data");
    }
}

/// Gives the group a program that works, and settings with which it can be deployed.
fn make_good(job: &str, group: &mut TaskGroup) {
    // A canary would be a second writer, or be bound to a node that has no room for it.
    if (has_contested_volume(group) || is_pinned(group) || stays_with_its_data(group))
        && let Some(update) = &mut group.update
    {
        update.canary = 0;
    }
    if has_contested_volume(group) {
        fit_contested_volume(job, group);
    }
    crate::job::fit_to_one_writer(group);
    group.tasks[0].env.extend([("run".into(), "good".into()), ("release".into(), "last".into())]);
    // The volume may have to leave another node first.
    if group.csi_claims(0).next().is_some()
        && let Some(update) = &mut group.update
    {
        update.healthy_deadline_ns = 30 * crate::SECOND_NS;
    }
    if let Some(update) = group.update.as_mut().filter(|update| update.progress_deadline_ns > 0) {
        update.progress_deadline_ns = 60 * crate::SECOND_NS;
    }
}

fn stays_with_its_data(group: &TaskGroup) -> bool {
    group.volumes.values().any(|volume| volume.sticky) || writes_files(group)
}
