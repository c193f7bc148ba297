//! The feature levels that the settings of a job need.

use model::{FeatureLevel, Job};

use crate::{CommandError, Jobs};

impl Jobs<'_> {
    /// Refuses a job with a setting that the cluster's level would accept and then not honour.
    pub(crate) async fn require_level_for(self, job: &Job) -> Result<(), CommandError> {
        if let Some(key) = job.key_of_release_0_6() {
            self.app.servers().require_level(FeatureLevel::RELEASE_0_6, key).await?;
        }
        if let Some(key) = job.key_of_release_0_5() {
            self.app.servers().require_level(FeatureLevel::RELEASE_0_5, key).await?;
        }
        if let Some(key) = job.task_groups.iter().find_map(super::admission::agent_keys::used_by) {
            self.app.servers().require_level(FeatureLevel::RELEASE_0_5, key).await?;
        }
        if let Some(key) = job.key_of_release_0_4() {
            self.app.servers().require_level(FeatureLevel::RELEASE_0_4, key).await?;
        }
        if job.depends_on_meta() {
            self.app.servers().require_level(FeatureLevel::RELEASE_0_3, "meta in depends_on").await?;
        }
        for group in &job.task_groups {
            let kept = group.disconnect.as_ref().is_some_and(|block| block.replace == Some(false));
            if kept && group.lost_after_ns().is_none() {
                let what =
                    format!("disconnect.replace = false without lost_after in group \"{}\"", group.name);
                self.app.servers().require_level(FeatureLevel::PROMISES, &what).await?;
            }
        }
        Ok(())
    }
}
