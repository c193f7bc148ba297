//! What a job's data means for its move. [`TaskGroup::data`] says what that data is. Pure.

use std::path::Path;

use api::allocations::AllocStub;
use api::job::Job;
use model::TaskGroup;
use model::job::{Data, Store};

use crate::homes::Home;

/// The data of all groups of a job.
pub(super) struct JobData(Option<model::Job>);

impl JobData {
    pub(super) fn of(job: &Job) -> Self {
        JobData(job.clone().into_model().ok())
    }

    /// The kind of data that only one cluster at a time may use, if the job has any.
    pub(super) fn exclusive(&self) -> Option<&'static str> {
        match self.0 {
            Some(_) => self.all().find_map(|data| exclusive(&data)),
            None => Some("settings past Drover's limits, which may hide data"),
        }
    }

    /// True if this group has data that only one cluster at a time may use.
    pub(super) fn is_exclusive(&self, group: &str) -> bool {
        let mut own = self.groups().filter(|own| own.name == group).flat_map(TaskGroup::data);
        own.any(|data| exclusive(&data).is_some())
    }

    /// True if a machine's allocation can change its cluster while the others run. It gets another index by that.
    pub(super) fn is_separate_on_each_machine(&self) -> bool {
        let is_separate = |data: Data<'_>| match data.store {
            Store::HostVolume { request, .. } | Store::CsiVolume { request, .. } if request.per_alloc => {
                false
            }
            Store::HostPath { path: name } | Store::NamedVolume { name, .. }
                if name.contains("NOMAD_ALLOC_") =>
            {
                false
            }
            Store::CsiVolume { .. } | Store::NamedVolume { is_remote: true, .. } => {
                exclusive(&data).is_none()
            }
            _ => true,
        };
        self.0.is_some() && self.all().all(is_separate)
    }

    /// Names data that both jobs write, and that only one may.
    pub(super) fn contested_by(&self, other: &JobData) -> Option<String> {
        let is_guarded = |data: &Data<'_>| data.is_written && exclusive(data).is_some();
        let theirs: Vec<_> = other.all().filter(is_guarded).collect();
        let contested =
            self.all().filter(is_guarded).find(|own| theirs.iter().any(|data| overlap(own, data)));
        contested.map(|data| data.to_string())
    }

    /// True for a sticky or migrating disk. Each cluster has its own directories for those.
    pub(super) fn has_disk(&self) -> bool {
        self.all().any(|data| matches!(data.store, Store::Disk { .. }))
    }

    /// True if the job finds some of its data only on the same machine.
    pub(super) fn is_on_machine(&self) -> bool {
        self.all().any(|data| is_on_machine(&data))
    }

    /// Where the groups that have [such data](Self::is_on_machine) have run.
    pub(super) fn homes(&self, allocs: &[AllocStub]) -> Vec<Home> {
        let home = |group: &TaskGroup| {
            Home::of(group, group.data().into_iter().find(is_on_machine)?.to_string(), allocs)
        };
        self.groups().filter_map(home).collect()
    }

    fn groups(&self) -> impl Iterator<Item = &TaskGroup> {
        self.0.iter().flat_map(|job| &job.task_groups)
    }

    fn all(&self) -> impl Iterator<Item = Data<'_>> {
        self.groups().flat_map(TaskGroup::data)
    }
}

fn exclusive(data: &Data<'_>) -> Option<&'static str> {
    let is_shared = match data.store {
        Store::HostPath { .. } => return Some("a host path that it writes"),
        Store::NamedVolume { .. } => return Some("a Docker volume that it writes"),
        Store::Disk { .. } => return None,
        _ if data.allows_many_writers() => true,
        // A CSI volume for a single node is attached to one machine, also for readers.
        Store::CsiVolume { request, .. } if !request.access_mode.starts_with("multi-node") => false,
        Store::CsiVolume { request, .. } | Store::HostVolume { request, .. } => {
            !data.is_written || request.access_mode.ends_with("-reader-only")
        }
    };
    (!is_shared).then_some("a single-writer volume")
}

fn overlap(one: &Data<'_>, other: &Data<'_>) -> bool {
    match (one.store, other.store) {
        (Store::HostPath { path: one }, Store::HostPath { path: other }) => {
            Path::new(one).starts_with(other) || Path::new(other).starts_with(one)
        }
        _ => one.to_string() == other.to_string(),
    }
}

fn is_on_machine(data: &Data<'_>) -> bool {
    data.stays_behind() && !matches!(data.store, Store::Disk { .. })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::decode;
    use crate::job::stops_first;

    fn container(driver: &str, config: &Value) -> Job {
        decode(&json!({"TaskGroups": [{"Name": "g", "Tasks": [{"Driver": driver, "Config": config}]}]}))
            .unwrap()
    }

    #[test]
    fn a_path_is_contested_however_it_is_written() {
        let on =
            |path: &str| JobData::of(&container("docker", &json!({"volumes": [format!("{path}:/data")]})));
        for (path, is_contested) in
            [("/srv/db/", true), ("/srv//./db", true), ("/srv", true), ("/srv/db2", false)]
        {
            assert_eq!(on("/srv/db").contested_by(&on(path)).is_some(), is_contested, "{path}");
        }
    }

    #[test]
    fn a_container_that_writes_outside_its_allocation_stops_first() {
        for (driver, config, stops) in [
            ("docker", json!({"volumes": ["/srv/db:/data"]}), true),
            ("podman", json!({"volumes": ["/srv/db:/data:rw,z"]}), true),
            ("docker", json!({"volumes": ["${meta.disk}/db:/data"]}), true),
            ("docker", json!({"volumes": ["db:/data"], "volume_driver": "local"}), true),
            ("docker", json!({"mount": [{"type": "bind", "source": "/srv/db", "target": "/data"}]}), true),
            ("docker", json!({"mounts": [{"source": "db", "target": "/data"}]}), true),
            ("podman", json!({"volumes": ["/srv/db:/data:ro", "local/a:/a"]}), false),
            ("docker", json!({"volumes": ["/var/run/docker.sock:/var/run/docker.sock"]}), false),
        ] {
            assert_eq!(stops_first(&container(driver, &config)).is_some(), stops, "{config}");
        }
    }
}
