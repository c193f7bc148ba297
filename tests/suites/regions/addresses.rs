//! A write acts in the namespace and the region that its body names, through whichever agent it comes.

use serde_json::{Value, json};
use tests::eventually::eventually;
use tests::job::unplaceable;

use super::{ask, join, region};
use crate::setups::site::Site;

fn web(namespace: &str, release: u64) -> Value {
    let mut body = unplaceable("web");
    (body["Job"]["Namespace"], body["Job"]["Meta"]) =
        (json!(namespace), json!({ "release": release.to_string() }));
    body
}

#[tokio::test]
async fn the_body_names_the_namespace_the_region_and_the_token_unless_the_query_does() {
    let (east, west) = tokio::join!(region("east", 1, 1, ""), region("west", 1, 0, ""));
    join(&east, "east", &west).await;
    let mut report =
        json!({ "Job": { "ID": "report", "Type": "batch", "ParameterizedJob": {}, "Namespace": "team" } });
    report["Job"]["TaskGroups"] = unplaceable("report")["Job"]["TaskGroups"].clone();
    report["Job"]["TaskGroups"][0]["Update"] = Value::Null;
    for cluster in [&east, &west] {
        eventually("the namespace", async || {
            cluster.put(0, "/v1/namespace/team", &json!({ "Name": "team" })).await
        })
        .await;
        for body in [web("default", 0), web("default", 1), web("team", 0), web("team", 1), report.clone()] {
            eventually("the job", || cluster.put(0, "/v1/jobs", &body)).await;
        }
    }
    let versions = async || {
        let mut all = Vec::new();
        for (cluster, namespace) in [(&east, "default"), (&east, "team"), (&west, "default"), (&west, "team")]
        {
            all.push(
                cluster.get(0, &format!("/v1/job/web?namespace={namespace}")).await.unwrap()["Version"]
                    .clone(),
            );
        }
        json!(all)
    };
    let send = async |path: &str, mut body: Value| {
        (body["Namespace"], body["Region"]) = (json!("team"), json!("west"));
        let (status, text) = ask(&east, 1, "", &format!("PUT /v1/job/{path}"), &body).await;
        assert_eq!(status, 200, "{path}: {text}");
        serde_json::from_str::<Value>(&text).unwrap()
    };
    eventually("the way to the other region", || east.get(1, "/v1/jobs?region=west")).await;

    let revert = json!({ "JobID": "web", "JobVersion": 0 });
    send("web/revert", revert.clone()).await;
    assert_eq!(versions().await, json!([1, 1, 1, 2]));
    send("web/revert?namespace=default", revert.clone()).await;
    send("web/revert?region=east", revert).await;
    assert_eq!(versions().await, json!([1, 2, 2, 2]));

    send("web/stable", json!({ "JobID": "web", "JobVersion": 2, "Stable": true })).await;
    assert_eq!(west.get(0, "/v1/job/web?namespace=team").await.unwrap()["Stable"], true);
    let eval = send("web/evaluate", json!({ "JobID": "web" })).await;
    let eval = west.get(0, &format!("/v1/evaluation/{}", eval["EvalID"].as_str().unwrap())).await.unwrap();
    assert_eq!(eval["Namespace"], "team");
    let group = report["Job"]["TaskGroups"][0]["Name"].as_str().unwrap();
    send("web/scale", json!({ "Message": "an event", "Target": { "Group": group } })).await;
    let scaled = west.get(0, "/v1/job/web/scale?namespace=team").await.unwrap();
    assert_eq!(scaled["TaskGroups"][group]["Events"][0]["Message"], "an event");

    for path in ["report/dispatch", "report/dispatch", "report/dispatch?idempotency_token=june"] {
        send(path, json!({ "IdempotencyToken": "may" })).await;
    }
    let children = west.get(0, "/v1/jobs?namespace=team&prefix=report/").await.unwrap();
    assert_eq!(children.as_array().unwrap().len(), 2);
    let node = east.get(0, "/v1/nodes").await.unwrap()[0]["ID"].clone();
    let meta = json!({ "NodeID": node, "Meta": { "rack": "7" }, "Region": "east" });
    eventually("the other region's node", || west.put(0, "/v1/client/metadata", &meta)).await;
    let (status, text) = ask(&east, 1, "", "PUT /v1/job/report/dispatch", &json!({ "Namespace": 7 })).await;
    assert!(status == 400 && text.contains("Namespace"), "{status} {text}");
}

#[tokio::test]
async fn the_permission_and_the_audit_log_see_the_namespace_of_the_body() {
    let mut site = Site::with_acls().await;
    site.cluster.restart_with(0, "audit { enabled = true }").await.unwrap();
    eventually("the namespace", async || {
        site.cluster.put(0, "/v1/namespace/team", &json!({ "Name": "team" })).await
    })
    .await;
    for namespace in ["default", "team"] {
        site.put("/v1/jobs", web(namespace, 0)).await;
    }
    let rules = r#"namespace "team" { policy = "write" }"#;
    site.put("/v1/acl/policy/team", json!({ "Name": "team", "Rules": rules })).await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["team"] })).await;
    let secret = token["SecretID"].as_str().unwrap();
    let volume = json!({ "Volume": { "Name": "data", "PluginID": "mkdir", "Namespace": "default" } });
    let cases = [
        ("/v1/volume/host/create?namespace=team", volume, 403, "default"),
        (
            "/v1/job/web/evaluate",
            json!({ "JobID": "web", "Namespace": "team", "Region": "global" }),
            200,
            "team",
        ),
        (
            "/v1/job/web/evaluate?namespace=default",
            json!({ "JobID": "web", "Namespace": "team" }),
            403,
            "default",
        ),
        (
            "/v1/var/a?namespace=team",
            json!({ "Items": { "a": "b" }, "Namespace": "default" }),
            403,
            "default",
        ),
    ];
    for (target, body, status, namespace) in cases {
        assert_eq!(
            ask(&site.cluster, 0, secret, &format!("PUT {target}"), &body).await.0,
            status,
            "{target}"
        );
        let log = std::fs::read_to_string(site.cluster.data_dir(0).join("audit/audit.log")).unwrap();
        let line = log.lines().rfind(|line| line.contains(&format!("\"{target}\""))).unwrap();
        assert_eq!(line.contains(r#""region":{"id":"global"}"#), body["Region"] == "global", "{line}");
        assert!(line.contains(&format!(r#""namespace":{{"id":"{namespace}"}}"#)), "{line}");
    }
}
