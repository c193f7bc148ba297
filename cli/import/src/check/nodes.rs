//! Reads Nomad's nodes, and names what their machines and plugins have that Drover cannot use.

use futures::StreamExt;
use serde_json::Value;

use super::verdict::{Finding, Verdict};
use super::{AT_ONCE, failed, string};
use crate::cluster::Cluster;
use commands::http::path_segment;

/// Returns each node that could be read.
pub(super) async fn read(nomad: &Cluster, verdict: &mut Verdict) -> Vec<Value> {
    let listed: Vec<Value> = nomad.list("/v1/nodes", &[]).await.unwrap_or_else(|error| {
        verdict.add("the list of nodes", "", [failed(&error)]);
        Vec::new()
    });
    let reads = listed.iter().map(|stub| async move {
        let path = format!("/v1/node/{}", path_segment(string(&stub["ID"])));
        (format!("{:?}", string(&stub["Name"])), nomad.get::<Value>(&path, &[]).await)
    });
    let (mut reads, mut nodes) = (futures::stream::iter(reads).buffered(AT_ONCE), Vec::new());
    while let Some((name, read)) = reads.next().await {
        match read {
            Ok(mut node) => {
                verdict.count("node");
                verdict.add("node", &name, findings(&node));
                // Only what leads to the node's agent is kept, because there may be thousands.
                let kept = ["ID", "Name", "Status", "HTTPAddr", "TLSEnabled"];
                nodes.push(
                    kept.into_iter().map(|field| (field, node.get_mut(field).map(Value::take))).collect(),
                );
            }
            Err(error) => verdict.add("node", &name, [failed(&error)]),
        }
    }
    nodes
}

/// Judges a machine by Go's names for its kernel and its processor.
pub(super) fn of_machine(kernel: &str, processor: &str) -> Option<Finding> {
    let problem = match (kernel, processor) {
        ("linux", "amd64" | "arm64") => return None,
        ("", _) | (_, "") => {
            let text = "Nomad does not show its kernel and CPU; Drover needs Linux on amd64 or arm64";
            return Some(Finding::unread(text.to_owned()));
        }
        ("linux", _) => format!("Drover is not built for {processor}"),
        _ => format!("Drover does not run on {kernel}"),
    };
    Some(Finding::stops(format!("{problem}; replace the machine by one with Linux on amd64 or arm64")))
}

fn findings(node: &Value) -> Vec<Finding> {
    let attribute = |name: &str| string(&node["Attributes"][name]);
    let mut found = Vec::from_iter(of_machine(attribute("kernel.name"), attribute("cpu.arch")));
    if attribute("os.name") == "alpine" {
        let text = "Alpine has no glibc; install Drover from the tarball for musl";
        found.push(Finding::differs(text.to_owned()));
    }
    let drivers = node["Drivers"].as_object().into_iter().flatten();
    let foreign = drivers
        .filter(|(name, one)| one["Detected"] == true && !driver_options::DRIVERS.contains(&name.as_str()));
    // Each job that uses such a driver is an obstacle of its own.
    found.extend(foreign.map(|(name, _)| {
        Finding::differs(format!("Drover has no driver {name:?} and loads no plugins; no new job can use it"))
    }));
    let devices = node["NodeResources"]["Devices"].as_array().into_iter().flatten();
    found.extend(devices.filter(|device| device["Vendor"] != "nvidia").map(|device| {
        Finding::stops(format!(
            "its devices \"{}/{}\" come from a plugin, and Drover loads none; describe them in a CDI file",
            string(&device["Vendor"]),
            string(&device["Type"])
        ))
    }));
    found
}
