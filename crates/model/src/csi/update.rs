//! What a second definition may change about a volume.

use sorting::Inserted;

use super::Volume;

/// Which of a volume's maps a definition replaces as a whole, also with an empty one.
#[derive(Debug, Clone, Copy, Default)]
pub struct Replaced {
    pub secrets: bool,
    /// Otherwise its keys are added to the old ones.
    pub context: bool,
}

impl Volume {
    /// This volume with the changes in `new`.
    ///
    /// # Errors
    /// The changes that are not allowed, or that the volume is being deleted. A call that deletes may still be under way.
    pub fn updated_by(&self, mut new: Volume, replaced: Replaced) -> Result<Volume, String> {
        if self.deleting {
            return Err(format!("volume {} {}", self.id, super::BEING_DELETED));
        }
        let mut faults = Vec::new();
        let mut fixed = |what: &str, old: &String, new: &mut String| {
            if !new.is_empty() && new != old {
                faults.push(format!("volume {what} cannot be updated"));
            }
            new.clone_from(old);
        };
        fixed("plugin ID", &self.plugin_id, &mut new.plugin_id);
        fixed("external ID", &self.external_id, &mut new.external_id);
        fixed("snapshot ID", &self.snapshot_id, &mut new.snapshot_id);
        fixed("clone ID", &self.clone_id, &mut new.clone_id);
        if !new.parameters.is_empty() && new.parameters != self.parameters {
            faults.push("volume parameters cannot be updated".to_owned());
        }
        if new.requested_topologies.is_some() && new.requested_topologies != self.requested_topologies {
            faults.push("volume topology request cannot be updated".to_owned());
        }
        if new.capacity_max > 0 && new.capacity_max < self.capacity {
            faults.push(format!(
                "max requested capacity ({}) is less than the current capacity ({}), and volumes do not shrink",
                new.capacity_max, self.capacity
            ));
        }
        if !faults.is_empty() {
            return Err(faults.join(", "));
        }
        if new.mount_options.mount_flags.iter().eq([super::REDACTED]) {
            new.mount_options.mount_flags.clone_from(&self.mount_options.mount_flags);
        }
        Ok(Volume {
            name: if new.name.is_empty() { self.name.clone() } else { new.name },
            capabilities: new.capabilities,
            mount_options: new.mount_options,
            secrets: if replaced.secrets { new.secrets } else { self.secrets.clone() },
            context: self
                .context
                .clone()
                .into_iter()
                .filter(|_| !replaced.context)
                .chain(new.context)
                .inserted(),
            capacity_min: new.capacity_min,
            capacity_max: new.capacity_max,
            ..self.clone()
        })
    }

    /// True if a plugin that has confirmed one of the two need not be asked about the other.
    pub fn is_used_like(&self, other: &Volume) -> bool {
        (&self.capabilities, &self.mount_options, &self.context)
            == (&other.capabilities, &other.mount_options, &other.context)
    }
}
