//! Raises the feature level. It never falls, because rows of the higher level may exist.

use model::node::version;
use model::{FeatureLevel, JobStatus, Trigger};

use super::Tx;
use super::node_evals::is_active;
use crate::Rule;
use crate::outcome::Outcome;

impl Tx<'_> {
    pub(super) fn raise_feature_level(&mut self, tenure: u64, level: FeatureLevel) -> Outcome {
        if let Err(refused) = self.holds_tenure(tenure) {
            return refused;
        }
        if level > self.state.feature_level {
            let had_named_leaves = self.has_rule(Rule::MeshNamesFollowTheirUse);
            let before = std::mem::replace(&mut self.state.feature_level, level);
            if !had_named_leaves && self.has_rule(Rule::MeshNamesFollowTheirUse) {
                self.keep_todays_leaves();
            }
            self.adapt_rows(before);
            if self.has_rule(Rule::StatusesFollowTheLevel) {
                let pending = self
                    .state
                    .jobs()
                    .filter(|(_, job, _)| job.status == JobStatus::Pending && job.hold.is_none());
                self.touched.extend(pending.map(|(key, ..)| key.clone()));
            }
        }
        Outcome::Done
    }

    /// Brings rows that were written at the level `before` in line with the state's level.
    pub(super) fn adapt_rows(&mut self, before: FeatureLevel) {
        if self.has_rule(Rule::DeploymentsCountWhatRuns) {
            self.recount_deployments();
            self.absent.extend(self.state.nodes().map(|node| node.id));
        }
        if self.has_rule(Rule::NodesShowTheirVersion) {
            self.show_versions();
        }
        // In rows that have had claims, a missing one is one that an operator has released.
        let has_its_claims = Rule::ProtectedGroupsKeepTheirVolumes.holds_at(before)
            && self.has_rule(Rule::ReleasedClaimsStayReleased);
        if self.has_rule(Rule::ProtectedGroupsKeepTheirVolumes) && !has_its_claims {
            self.pin_all_jobs();
        }
    }

    /// Other jobs that wait for the new version have a blocked evaluation, which the change of a node wakes.
    fn show_versions(&mut self) {
        let all = self.state.nodes().map(|node| (**node).clone());
        let changed: Vec<_> = all.filter_map(|mut node| node.show_version().then_some(node)).collect();
        if changed.is_empty() {
            return;
        }
        changed.into_iter().for_each(|node| self.put_node(node));
        let jobs = self.state.jobs.on_every_node.iter().filter_map(|key| self.state.job(key).cloned());
        let concerned = jobs.filter(|job| {
            is_active(job)
                && !self.has_finished(job)
                && job.all_constraints().any(|constraint| constraint.l_target == version::TARGET)
        });
        for job in Vec::from_iter(concerned) {
            self.evaluate(&job, Trigger::NodeUpdate);
        }
    }
}
