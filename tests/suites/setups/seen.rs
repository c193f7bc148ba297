//! A job as the API shows it at one moment.

use std::fmt;

use serde_json::Value;

/// A job's deployments, and its allocations as they were just afterwards, oldest first.
pub(crate) struct Seen {
    pub(crate) deployments: Vec<Value>,
    pub(crate) allocs: Vec<Alloc>,
}

#[derive(Clone)]
pub(crate) struct Alloc {
    pub(crate) id: String,
    pub(crate) name: String,
    /// The number of its client agent.
    pub(crate) node: usize,
    pub(crate) version: u64,
    pub(crate) desired: String,
    pub(crate) status: String,
    pub(crate) healthy: Option<bool>,
}

impl Seen {
    pub(crate) fn new(deployments: Vec<Value>, mut allocs: Vec<Value>) -> Seen {
        allocs.sort_by_key(|alloc| (alloc["CreateIndex"].as_u64(), text(&alloc["Name"])));
        let allocs = allocs.iter().map(|alloc| Alloc {
            id: text(&alloc["ID"]),
            name: text(&alloc["Name"]),
            node: text(&alloc["NodeName"]).trim_start_matches("client").parse().unwrap(),
            version: alloc["JobVersion"].as_u64().unwrap(),
            desired: text(&alloc["DesiredStatus"]),
            status: text(&alloc["ClientStatus"]),
            healthy: alloc["DeploymentStatus"]["Healthy"].as_bool(),
        });
        Seen { deployments, allocs: allocs.collect() }
    }

    /// The allocations that run and are meant to.
    pub(crate) fn live(&self) -> Vec<&Alloc> {
        self.allocs.iter().filter(|alloc| alloc.desired == "run" && alloc.status == "running").collect()
    }

    pub(crate) fn live_of(&self, version: u64) -> Vec<&Alloc> {
        self.live().into_iter().filter(|alloc| alloc.version == version).collect()
    }

    pub(crate) fn healthy(&self, version: u64) -> Vec<&Alloc> {
        self.live_of(version).into_iter().filter(|alloc| alloc.healthy == Some(true)).collect()
    }

    /// The node of each live allocation, in ascending order.
    pub(crate) fn nodes(&self) -> Vec<usize> {
        let mut nodes: Vec<_> = self.live().iter().map(|alloc| alloc.node).collect();
        nodes.sort_unstable();
        nodes
    }

    /// The number of allocations with this client status.
    pub(crate) fn count(&self, status: &str) -> usize {
        self.allocs.iter().filter(|alloc| alloc.status == status).count()
    }

    /// The status of a version's newest deployment; empty if it has none.
    pub(crate) fn deployment(&self, version: u64) -> &str {
        let own = self.deployments.iter().filter(|deployment| deployment["JobVersion"] == version);
        let newest = own.max_by_key(|deployment| deployment["CreateIndex"].as_u64());
        newest.and_then(|deployment| deployment["Status"].as_str()).unwrap_or_default()
    }
}

impl fmt::Debug for Seen {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Alloc { name, node, version, desired, status, healthy, .. } in &self.allocs {
            write!(out, "\n{name} on {node}, version {version}, {desired}/{status}, healthy: {healthy:?}")?;
        }
        self.deployments.iter().try_for_each(|deployment| {
            write!(
                out,
                "\ndeployment of version {}: {}",
                deployment["JobVersion"], deployment["StatusDescription"]
            )
        })
    }
}

pub(crate) fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}
