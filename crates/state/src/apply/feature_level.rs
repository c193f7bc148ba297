//! Raises the feature level. It never falls, because rows of the higher level may exist.

use model::FeatureLevel;

use super::Tx;
use crate::Rule;
use crate::outcome::Outcome;

impl Tx<'_> {
    pub(super) fn raise_feature_level(&mut self, tenure: u64, level: FeatureLevel) -> Outcome {
        if let Err(refused) = self.holds_tenure(tenure) {
            return refused;
        }
        if level > self.state.feature_level {
            self.state.feature_level = level;
            self.adapt_rows();
        }
        Outcome::Done
    }

    /// Brings rows that were written at a lower level in line with the state's level.
    pub(super) fn adapt_rows(&mut self) {
        if self.has_rule(Rule::DeploymentsCountWhatRuns) {
            self.recount_deployments();
            self.absent.extend(self.state.nodes().map(|node| node.id));
        }
    }
}
