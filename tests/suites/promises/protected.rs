//! ProtectedStays, and the rules of a namespace for it.

use serde_json::json;

use crate::promises::job_file::{only_on, service};
use crate::promises::site::Site;

#[tokio::test]
async fn a_drain_leaves_a_protected_group_until_it_is_named() {
    let mut site = Site::start(1).await;
    let protected = |id| service(id).with("protected = true");
    for job in [protected("db").with(only_on(1)), protected("free"), service("plain")] {
        site.run(&job).await;
        site.until(job.id, "its start", |seen| seen.count("running") == 1).await;
    }
    let drain = "node drain -enable -yes -detach -deadline=1s";
    site.prints(&format!("{drain} client1"), 0, r#"No other node can run group "g" of job "db""#).await;
    site.until("plain", "its end", |seen| seen.count("complete") == 1).await;
    site.add_node("").await;
    site.until("free", "its move", |seen| seen.nodes() == [2]).await;
    site.prints("job explain db", 0, "leaves db.g[0] running, also past its deadline").await;
    site.prints("operator attention", 2, "the group is protected").await;
    assert_eq!(site.see("db").await.allocs[0].desired, "run");
    site.prints(&format!("{drain} -unprotect=bd client1"), 1, "has no protected allocation").await;
    site.prints(&format!("{drain} -unprotect=db client1"), 0, "").await;
    site.until_node(1, "the drain's end", |node| node["Drain"] == false).await;
}

#[tokio::test]
async fn a_namespace_limits_priorities_and_who_protects() {
    let site = Site::with_acls().await;
    let rules = |who| json!({ "Name": "default", "Capabilities": { "MaxPriority": 60, "ProtectedBy": who } });
    assert!(site.cluster.put(0, "/v1/namespace", &rules("admins")).await.is_err());
    site.put("/v1/namespace", rules("operators")).await;
    site.put(
        "/v1/acl/policy/team",
        json!({ "Name": "team", "Rules": "namespace \"default\" { policy = \"write\" }" }),
    )
    .await;
    let team = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["team"] })).await;
    let run = format!("job run -detach -token={} job.hcl", team["SecretID"].as_str().unwrap());
    site.write("job.hcl", &service("db").with_on_job("priority = 61").text());
    site.prints(&run, 1, "above the max_priority").await;
    let protected = service("db").with("protected = true");
    site.write("job.hcl", &protected.changed().text());
    site.prints(&run, 1, "needs node:write").await;
    site.run(&protected).await;
    site.prints(&run, 0, "").await;
    site.put("/v1/namespace", rules("nobody")).await;
    site.prints(&run, 1, "protected groups are not allowed").await;
    site.run(&super::job_file::of_type("batch", "work").with_on_job("parameterized {}")).await;
    let refusal = site.cluster.put(0, "/v1/job/work/dispatch", &json!({ "Priority": 90 })).await.unwrap_err();
    assert!(refusal.to_string().contains("max_priority"), "{refusal}");
}
