//! Makes one region's copy of a multiregion job.

use super::Job;

impl Job {
    /// True for a job that was read from a cluster. Of a multiregion job that is one region's copy, in which the
    /// region's values have replaced the job's own, so no other region's copy can be made from it.
    pub fn was_read_back(&self) -> bool {
        self.create_index.is_some_and(|index| index > 0)
    }

    /// The job with the values that its `multiregion` block gives for `region`, if any. This comes before the defaults
    /// are filled in, because some of them depend on the count.
    pub fn in_region(mut self, region: &str) -> Job {
        let mut listed =
            self.multiregion.iter().filter(|_| !self.was_read_back()).flat_map(|block| &block.regions);
        let Some(own) = listed.find(|entry| entry.name == region).cloned() else { return self };
        for group in self.task_groups.iter_mut().flatten().filter(|group| group.count == Some(0)) {
            group.count = own.count.or(Some(0));
        }
        if !own.datacenters.is_empty() {
            self.datacenters = Some(own.datacenters.0);
        }
        if !own.node_pool.is_empty() {
            self.node_pool = Some(own.node_pool);
        }
        self.meta.extend(own.meta.0);
        Job { region: Some(own.name), ..self }
    }
}
