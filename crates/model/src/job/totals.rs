//! The limits on sums and products over a whole job. Limits on single lists would multiply.

use super::limits::{CLAIMS_MAX, OF_JOB_MAX, REPEATED_BYTES_MAX};
use super::{Affinity, Constraint, Job, Operand, PortAsk, Spread, TaskGroup};

/// What an entry counts for beside its texts.
const ENTRY_BYTES: usize = 64;

impl Job {
    /// Names the first such limit that the job is past. New counts and preserved resources change the totals, so ask
    /// this of the version that is to be stored. `count_max` is the servers' `job_max_count`.
    pub fn total_fault(&self, count_max: i64) -> Option<String> {
        let of_allocs = |each: &dyn Fn(&TaskGroup) -> usize| {
            let groups =
                self.task_groups.iter().map(|group| group.count.max(0).saturating_mul(each(group) as i64));
            groups.fold(0, i64::saturating_add)
        };
        let count = of_allocs(&|_| 1);
        if count > count_max {
            return Some(format!(
                "total count was greater than configured job_max_count: {count} > {count_max}"
            ));
        }
        let tallied = tallied_bytes(&self.spreads, &self.constraints);
        let totals = [
            (self.task_groups.iter().flat_map(TaskGroup::ports).count() as i64, "ports", OF_JOB_MAX as i64),
            (of_allocs(&|group| group.volumes.len()), "volume blocks in all its allocations", CLAIMS_MAX),
            (
                of_allocs(&|group| tallied + bytes_for_each_alloc(group)),
                "bytes of task names, networks, devices, volumes and spreads in all its allocations",
                REPEATED_BYTES_MAX,
            ),
            (
                (self.task_groups.len() * self.bytes_for_each_group()) as i64,
                "bytes of its own meta, datacenters, constraints, affinities and spreads in all its groups",
                REPEATED_BYTES_MAX,
            ),
        ];
        let (total, what, max) = totals.into_iter().find(|(total, _, max)| total > max)?;
        Some(format!("the job has {total} {what}, and the limit is {max}"))
    }

    /// What every group inherits.
    fn bytes_for_each_group(&self) -> usize {
        let targets = self.spreads.iter().flat_map(|spread| &spread.spread_target);
        bytes(self.meta.iter().map(|(key, value)| key.len() + value.len()))
            + bytes(self.datacenters.iter().chain([&self.node_pool]).map(String::len))
            + rule_bytes(&self.constraints, &self.affinities)
            + tallied_bytes(&self.spreads, &[])
            + bytes(targets.map(|target| target.value.len()))
    }
}

/// What every allocation stores, or what is computed for each.
fn bytes_for_each_alloc(group: &TaskGroup) -> usize {
    let devices = group.tasks.iter().flat_map(|task| &task.resources.devices);
    let volumes = group.volumes.iter().map(|(label, volume)| {
        let options = volume
            .mount_options
            .iter()
            .flat_map(|options| options.mount_flags.iter().chain([&options.fs_type]));
        let texts = [label, &volume.name, &volume.source, &volume.access_mode, &volume.attachment_mode];
        texts.into_iter().map(String::len).sum::<usize>() + bytes(options.map(String::len))
    });
    bytes(group.tasks.iter().map(|task| task.name.len()))
        + bytes(crate::resources::ports::asked(group).map(|network| network.mode.len()))
        + bytes(group.ports().map(|port| port.label.len() + port.host_network.len()))
        + bytes(devices.map(|device| device.name.len() + rule_bytes(&device.constraints, &device.affinities)))
        + bytes(volumes)
        + tallied_bytes(&group.spreads, &group.constraints)
}

/// The rules that count allocations.
fn tallied_bytes(spreads: &[Spread], constraints: &[Constraint]) -> usize {
    let distinct = constraints
        .iter()
        .filter(|constraint| Operand::parse(&constraint.operand) == Some(Operand::DistinctProperty));
    bytes(spreads.iter().map(|spread| spread.attribute.len()))
        + bytes(distinct.map(|constraint| constraint.l_target.len()))
}

fn rule_bytes(constraints: &[Constraint], affinities: &[Affinity]) -> usize {
    bytes(
        constraints.iter().map(|constraint| {
            constraint.l_target.len() + constraint.operand.len() + constraint.r_target.len()
        }),
    ) + bytes(
        affinities
            .iter()
            .map(|affinity| affinity.l_target.len() + affinity.operand.len() + affinity.r_target.len()),
    )
}

fn bytes(entries: impl Iterator<Item = usize>) -> usize {
    entries.map(|texts| ENTRY_BYTES + texts).sum()
}

impl TaskGroup {
    /// The ports that the group and its tasks ask for.
    pub fn ports(&self) -> impl Iterator<Item = &PortAsk> {
        crate::resources::ports::asked(self)
            .flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports))
    }
}
