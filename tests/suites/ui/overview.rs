//! What the pages say about a site at a glance: a job's last deployment, its past failure, and who uses a volume.

use serde_json::json;

use super::site::{self, job};
use super::visitor::Visitor;

#[tokio::test]
async fn a_job_shows_its_last_deployment_and_a_button_acknowledges_its_failure() {
    let cluster = site::cluster(1, 1).await;
    let visitor = Visitor::at(cluster.address(0));
    let gives_up = json!({ "group.RestartPolicy.Attempts": 0, "group.ReschedulePolicy.Attempts": 0 });
    let too_big = json!({ "task.Resources.MemoryMB": 1 << 22 });
    for body in [
        site::shop(1, "1.4"),
        job("a/billing", "batch", 1, "exit 3", gives_up),
        job("index", "service", 1, "sleep 900", too_big),
    ] {
        cluster.put(0, "/v1/jobs", &body).await.unwrap();
    }
    visitor.sees("jobs/shop", r#"Last deployment</dt><dd><span class="mark complete">successful"#).await;

    let (page, form) = ("jobs/a%2Fbilling", [("do", "job-acknowledge")]);
    visitor.sees(page, "Acknowledge: failed").await;
    visitor
        .send(visitor.form(page, &form).header("sec-fetch-site", "cross-site"))
        .await
        .is(403, "another site");
    visitor.get(page).await.is(200, "Acknowledge: failed");
    visitor.post(page, &form).await.is(303, "");
    assert!(!visitor.get(page).await.text.contains("Acknowledge: "));
    assert!(!cluster.get(0, "/v1/operator/attention").await.unwrap().to_string().contains("billing"));

    visitor.sees("jobs/index", "The nearest node").await;
    assert!(!visitor.get("jobs/index").await.text.contains("Acknowledge: "));
    visitor.post("jobs/index", &form).await.is(409, "Nothing was acknowledged");
}

#[tokio::test]
async fn a_volume_names_the_jobs_that_use_it_and_that_the_token_may_read() {
    let mut cluster = site::cluster(1, 0).await;
    let dir = cluster.dir().join("photos");
    std::fs::create_dir(&dir).unwrap();
    cluster.add_client(&format!("host_volume \"photos\" {{ path = {dir:?} }}\n")).unwrap();
    cluster.await_ready_nodes(1).await.unwrap();
    let uploads = json!({ "Volume": { "Name": "uploads", "PluginID": "mkdir" } });
    cluster.put(0, "/v1/volume/host/create", &uploads).await.unwrap();
    let mut visitor = Visitor::at(cluster.address(0));
    visitor.sees("storage", "no running job").await;
    for (id, source) in [("gallery", "photos"), ("inbox", "uploads")] {
        let volumes = json!({ "group.Volumes": { "v": { "Name": "v", "Type": "host", "Source": source } } });
        cluster.put(0, "/v1/jobs", &job(id, "service", 1, "exec sleep 900", volumes)).await.unwrap();
        visitor.sees("storage", &format!(">{id}</a>")).await;
    }

    cluster.restart_with(0, "acl { enabled = true }").await.unwrap();
    cluster.bootstrap_acls().await.unwrap();
    let rules = r#"node { policy = "read" } namespace "default" { capabilities = ["host-volume-read"] }"#;
    cluster.put(0, "/v1/acl/policy/disks", &json!({ "Name": "disks", "Rules": rules })).await.unwrap();
    let token =
        cluster.put(0, "/v1/acl/token", &json!({ "Type": "client", "Policies": ["disks"] })).await.unwrap();
    let signed_in =
        visitor.post("jobs", &[("do", "sign-in"), ("secret", token["SecretID"].as_str().unwrap())]).await;
    visitor.cookie = signed_in.header("set-cookie").split_once(';').unwrap().0.to_owned();
    let text = visitor.get("storage").await.text;
    assert_eq!(text.matches("jobs that your token may not read").count(), 2, "{text}");
    assert!(!text.contains("gallery") && !text.contains("inbox"), "{text}");
}
