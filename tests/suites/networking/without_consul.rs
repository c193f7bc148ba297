//! Jobs written for Consul: their services work without it, and Consul-only features are rejected.

use serde_json::json;
use tests::job::raw_exec;

use crate::setups::cluster::{allocs, cluster};

#[tokio::test]
async fn services_need_no_consul_and_the_mesh_does() {
    let cluster = cluster(1, 1).await;
    let mut job = raw_exec("web", "service", 1, "/bin/sleep", &["600"]);
    let group = &mut job["Job"]["TaskGroups"][0];
    group["Services"] = json!([{ "Name": "web", "PortLabel": "8080" }]);
    group["Constraints"] =
        json!([{ "LTarget": "${attr.consul.version}", "Operand": "semver", "RTarget": ">= 1.8.0" }]);
    cluster.put(0, "/v1/jobs", &job).await.unwrap();
    allocs(&cluster, "web", "running", 1).await;

    let group = &mut job["Job"]["TaskGroups"][0];
    group["Networks"] = json!([{ "Mode": "bridge" }]);
    group["Services"][0]["Connect"] = json!({ "SidecarService": { "Proxy": { "TransparentProxy": {} } } });
    let wanted = "group \"g\": service \"web\": transparent_proxy is not supported";
    for (path, body) in [("/v1/jobs", &job), ("/v1/job/web/plan", &job)] {
        let refused = cluster.put(0, path, body).await.unwrap_err().to_string();
        assert!(refused.contains(wanted), "{path}: {refused}");
    }
    let response = cluster.put(0, "/v1/validate/job", &job).await.unwrap();
    assert!(response["Error"].as_str().unwrap().contains(wanted), "{response}");
}
