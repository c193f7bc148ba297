//! No object is written into a namespace that does not exist, or left in one that is deleted.

use serde_json::json;
use tests::eventually::eventually;
use tests::job::{raw_exec, unplaceable};

use crate::setups::tasks::{self, until};

#[tokio::test]
async fn a_namespace_and_its_objects_stay_together() {
    let cluster = &tasks::cluster(1).await;
    let put = async |path: &str, body| cluster.put(0, &format!("/v1/{path}?namespace=team"), &body).await;
    let refusal = async || cluster.delete(0, "/v1/namespace/team").await.unwrap_err().to_string();
    let volume = json!({ "Volume": { "Name": "data", "PluginID": "mkdir" } });
    let variable = json!({ "Items": { "key": "value" } });
    for (path, body) in
        [("var/a", variable), ("volume/host/create", volume.clone()), ("jobs", unplaceable("a"))]
    {
        let refused = put(path, body).await.unwrap_err().to_string();
        assert!(refused.contains("namespace \"team\""), "{refused}");
    }

    let pools = json!([{ "NodePool": "default", "Storage": { "HostVolumesMB": -1 } }]);
    let limits = json!([{ "Region": "global", "RegionLimit": { "NodePools": pools } }]);
    put("quota", json!({ "Name": "none", "Limits": limits })).await.unwrap();
    put("namespace", json!({ "Name": "team", "Quota": "none" })).await.unwrap();
    assert!(put("volume/host/create", volume.clone()).await.unwrap_err().to_string().contains("exhausted"));
    put("namespace", json!({ "Name": "team" })).await.unwrap();
    let made = put("volume/host/create", volume).await.unwrap();
    assert!(refusal().await.contains("has host volumes"));
    let id = made["Volume"]["ID"].as_str().unwrap();
    cluster.delete(0, &format!("/v1/volume/host/{id}?namespace=team")).await.unwrap();

    let mark = cluster.dir().join("runs");
    let script = format!("trap '' INT TERM; touch {0}; while [ -e {0} ]; do sleep 0.1; done", mark.display());
    let mut slow = raw_exec("slow", "service", 1, "/bin/sh", &["-c", &script]);
    slow["Job"]["TaskGroups"][0]["Tasks"][0]["KillTimeout"] = json!("30s");
    put("jobs", slow).await.unwrap();
    eventually("the task", async || std::fs::metadata(&mark)).await;
    cluster.delete(0, "/v1/job/slow?namespace=team").await.unwrap();
    until(cluster, "/v1/job/slow?namespace=team", |job| job["Status"] == "dead").await;
    assert!(refusal().await.contains("has non-terminal allocations"));
    std::fs::remove_file(&mark).unwrap();
    eventually("the deletion", || cluster.delete(0, "/v1/namespace/team")).await;
    for list in ["jobs", "allocations", "evaluations", "deployments"] {
        assert_eq!(cluster.get(0, &format!("/v1/{list}?namespace=*")).await.unwrap(), json!([]), "{list}");
    }
}
