//! The team's objects. Requests name those with plain ids. Each kind also has one whose id is a marker.

use serde_json::{Value, json};
use tests::csi;
use tests::job::raw_exec;

use super::markers::Markers;

/// A path, and the body that stores an object there.
pub(super) type Object = (String, Value);

pub(super) const SHARED: &str = "multi-node-multi-writer";

/// `base` with the fields of `more`.
pub(super) fn with(base: &Value, more: Value) -> Value {
    base.as_object().unwrap().clone().into_iter().chain(more.as_object().unwrap().clone()).collect()
}

/// A job without markers that finds no node and has no deployment.
pub(super) fn plain_job(id: &str) -> Value {
    with(&raw_exec(id, "batch", 1, "/bin/true", &[])["Job"], json!({ "Datacenters": ["nowhere"] }))
}

pub(super) fn waiting_job(id: &str, awaited: &str) -> Value {
    with(&plain_job(id), json!({ "DependsOn": [{ "Job": awaited, "Condition": "complete" }] }))
}

pub(super) fn namespace(markers: &mut Markers, document: &Value) -> Value {
    let base = json!({ "Name": "?", "Quota": "web",
        "Capabilities": { "ProtectedBy": "anyone", "EnabledTaskDrivers": null, "EnabledNetworkModes": null },
        "NodePoolConfiguration": null, "VaultConfiguration": null, "ConsulConfiguration": null,
        "OptionalExtraClaims": { "claim": "?" } });
    markers.fill(document, ["namespace", "NamespaceInput"], base, |_| 0)
}

pub(super) fn storage(markers: &mut Markers, document: &Value) -> Vec<Object> {
    let fixed = json!({ "Name": "?", "Namespace": null, "CloneID": null, "SnapshotID": null, "Allocations": null,
        "Secrets": { "key": "?\"\n?" } });
    let base = with(&csi::volume("?", "dirs", SHARED), fixed);
    let volume = markers.fill(document, ["volume", "CsiVolumeInput"], base, |volume| {
        let read = api::json::from_value::<api::csi::Volume>(volume);
        read.map_or(usize::MAX, |volume| model::csi::Volume::from(volume).faults().len())
    });
    let named = with(&volume, json!({ "ID": "data", "Name": "data", "ExternalID": "" }));
    let base = json!({ "ID": null, "Namespace": null, "NodeID": null, "NodePool": null, "PluginID": null, "Parameters": null,
        "RequestedCapabilities": null, "Constraints": [{ "LTarget": "${meta.?}", "Operand": "!=" }] });
    let host = markers.fill(document, ["host_volume", "HostVolumeInput"], base, |_| 0);
    let base = json!({ "Namespace": null, "Path": null, "Lock": null });
    let variable = markers.fill(document, ["variable", "VariableInput"], base, |_| 0);
    let snapshot = json!({ "SourceVolumeID": volume["ID"], "Name": markers.of("snapshot.ID") });
    vec![
        ("/v1/volume/csi/marked/create".into(), json!({ "Volumes": [volume] })),
        ("/v1/volume/csi/data/create".into(), json!({ "Volumes": [named] })),
        ("/v1/volumes/snapshot".into(), json!({ "Snapshots": [snapshot] })),
        ("/v1/volume/host/create".into(), json!({ "Volume": host })),
        (format!("/v1/var/{}", markers.of("variable.Path")), variable.clone()),
        ("/v1/var/web".into(), variable),
    ]
}

/// Jobs with every block. No node has their datacenter, so no marker is ever used as an address or a command.
pub(super) fn full_jobs(markers: &mut Markers, document: &Value) -> Vec<Object> {
    let mut full = markers.fill(document, ["job", "JobInput"], required_of_job(), |job| {
        let Ok(job) = api::json::from_value::<api::job::Job>(job) else { return usize::MAX };
        let Ok(job) = job.into_model() else { return usize::MAX };
        let invalid = job.validate_up_to(100, 100).err().map_or(0, |error| error.to_string().lines().count());
        invalid + job.incomplete().into_iter().chain(job.needs_consul()).count() + job.extra_claims().count()
    });
    let source = json!({ "Format": "hcl2", "JobID": null, "Namespace": null });
    let source = markers.fill(document, ["job.Submission", "JobSubmissionInput"], source, |_| 0);
    let marked =
        with(&full, json!({ "ParameterizedJob": null, "DependsOn": waiting_job("", "last")["DependsOn"] }));
    // A revert of a plugin would need a second right.
    full["TaskGroups"][0]["Tasks"][0]["CSIPluginConfig"] = Value::Null;
    let awaited = waiting_job("", &markers.of("job.ID"))["DependsOn"].clone();
    let web = with(&full, json!({ "ID": "web", "ParameterizedJob": null, "DependsOn": awaited }));
    let cron = with(&web, json!({ "ID": "cron", "Periodic": { "Spec": "0 0 29 2 *" } }));
    let jobs =
        [marked, with(&web, json!({ "Priority": 40 })), web, cron, with(&full, json!({ "ID": "batch" }))];
    jobs.map(|job| stored(job, &source)).into()
}

/// The values without which a block is invalid.
fn required_of_job() -> Value {
    let placing =
        json!({ "Constraints": [{ "Operand": "=" }], "Affinities": [{ "Operand": "=", "Weight": 1 }] });
    let check = json!({ "Type": "http", "Path": "/?", "PortLabel": "port", "Interval": 9_000_000_000_u64, "Timeout": 2_000_000_000 });
    let services = json!([{ "Name": "?", "Provider": "nomad", "PortLabel": "port", "Checks": [check] }]);
    let task = json!({ "Name": "?", "Driver": "?", "Services": services, "VolumeMounts": [{ "Volume": "v" }],
        "CSIPluginConfig": { "Type": "node" }, "Resources": { "Devices": [placing] } });
    let shared =
        with(&placing, json!({ "Spreads": [{ "Weight": 1 }], "DependsOn": [{ "Condition": "complete" }] }));
    let group = json!({ "Name": "g", "Count": 1, "Tasks": [with(&placing, task)], "Services": services,
        "Networks": [{ "DynamicPorts": [{ "Label": "port" }], "ReservedPorts": [{ "Value": 80 }] }],
        "Scaling": { "Max": 9, "Enabled": false }, "Volumes": { "v": { "Type": "host" } } });
    let job = json!({ "ID": "?", "Type": "batch", "Datacenters": ["?"], "TaskGroups": [with(&shared, group)], "Region": null,
        "Namespace": null, "NodePool": null, "ParentID": null, "Multiregion": null, "Periodic": null });
    with(&shared, job)
}

/// A job that runs and prints, one that waits for its volume, and one that the autoscaler tries to change.
pub(super) fn active_jobs(markers: &mut Markers) -> Vec<Object> {
    let id = markers.of("job.ID");
    let script = format!("echo {}; exec sleep 3600", markers.of("job.output"));
    let mut live = raw_exec(&format!("{id}-live"), "service", 1, "/bin/sh", &["-c", &script])["Job"].take();
    let group = &mut live["TaskGroups"][0];
    group["Name"] = json!(markers.of("job.TaskGroups.Name"));
    group["Tasks"][0]["Env"] = json!({ "KEY": markers.of("job.TaskGroups.Tasks.Env") });
    let [name, tag] = ["Name", "Tags"].map(|field| markers.of(&format!("job.TaskGroups.Services.{field}")));
    group["Services"] = json!([{ "Provider": "nomad", "Name": name, "Tags": [tag] }]);
    let mut stuck = with(&live, json!({ "ID": format!("{id}-stuck") }));
    let flags = [markers.of("job.TaskGroups.Volumes.MountOptions.MountFlags")];
    stuck["TaskGroups"][0]["Volumes"] = json!({ "v": { "Type": "csi", "Source": markers.of("volume.ID"), "AccessMode": SHARED,
        "AttachmentMode": "file-system", "MountOptions": { "MountFlags": flags } } });
    let mut scaled = with(&plain_job("scaled"), json!({ "Meta": { "key": markers.of("job.Meta") } }));
    let check = json!([{ "two": [{ "strategy": [{ "fixed-value": [{ "value": 2 }] }] }] }]);
    let policy = json!({ "evaluation_interval": "1s", "cooldown": "0s", "check": check });
    scaled["TaskGroups"][0]["Scaling"] = json!({ "Min": 0, "Max": 9, "Policy": policy });
    scaled["TaskGroups"][0]["Count"] = json!(0);
    (scaled["Type"], scaled["TaskGroups"][0]["Update"]) = (json!("service"), json!({ "MaxParallel": 0 }));
    [live, stuck, scaled].map(|job| stored(job, &Value::Null)).into()
}

fn stored(job: Value, source: &Value) -> Object {
    (format!("/v1/job/{}", job["ID"].as_str().unwrap()), json!({ "Job": job, "Submission": source }))
}
