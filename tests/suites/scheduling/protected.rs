//! ProtectedStays, and the rules of a namespace for it.

use serde_json::json;
use tests::eventually::eventually;

use crate::setups::job_file::{JobFile, block, likes, only_on, service, update};
use crate::setups::site::Site;

/// Adds two nodes that have a host volume of the same name.
async fn with_two_volumes(mut site: Site) -> Site {
    let offered = block("host_volume \"data\"", &format!("path = {:?}", site.file("")));
    site.add_node(&offered).await;
    site.add_node(&offered).await;
    site
}

fn writer(id: &'static str, more_keys: &str) -> JobFile {
    service(id).with(block("volume \"v\"", &format!(r#"type = "host", source = "data"{more_keys}"#)))
}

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
async fn a_protected_group_stays_with_its_host_volume_until_it_is_released() {
    let site = with_two_volumes(Site::start(0).await).await;
    let (db, plain) = (writer("db", "").with("protected = true"), writer("plain", ""));
    for job in [&db, &plain, &writer("nfs", ", shared = true").with("protected = true")] {
        site.run(
            &job.with(likes(1))
                .with(block("migrate", r#"min_healthy_time = "0s""#))
                .with(update("max_parallel = 1")),
        )
        .await;
        site.until(job.id, "its start", |seen| seen.nodes() == [1]).await;
    }
    // Both volumes have files, so the servers let `plain` move even when they know of its own.
    eventually("the report of files", || async {
        site.command("volume claim list").await.1.contains("plain")
    })
    .await;
    for (job, warning) in
        [(&db, "runs only on client1"), (&plain, r#"stays behind on client1: host volume "data""#)]
    {
        site.write("job.hcl", &job.with(only_on(2)).text());
        site.prints("job plan job.hcl", 1, warning).await;
    }
    let node = site.until_node(1, "its id", |_| true).await;
    let purge = format!("/v1/node/{}/purge", node["ID"].as_str().unwrap());
    let refusal = site.cluster.put(0, &purge, &json!({})).await.unwrap_err().to_string();
    assert!(refusal.contains("a job needs host volume"), "{refusal}");

    let (_, printed) = site.command("node drain -enable -yes -detach client1").await;
    assert!(
        printed.contains(r#""plain" in namespace "default" moves, this data stays behind"#)
            && !printed.contains("nfs"),
        "{printed}"
    );
    for job in ["plain", "nfs"] {
        site.until(job, "its move", |seen| seen.nodes() == [2]).await;
    }
    site.prints("operator attention", 2, r#"is protected and writes host volume "data""#).await;
    assert_eq!(site.see("db").await.nodes(), [1]);
    let release = printed.split('`').nth(1).unwrap().replace("drover ", "").replace("delete", "delete -y");
    site.prints(&release, 0, "successfully deleted").await;
    site.until("db", "its move", |seen| seen.nodes() == [2]).await;
    site.put(&purge, json!({})).await;
    site.on_node(2, "purge?force=true", json!({})).await;
}

#[tokio::test]
async fn a_restore_pins_a_protected_group_where_it_runs_now() {
    let site = with_two_volumes(Site::start(0).await).await;
    site.deploy(&writer("db", "").with("protected = true").with(likes(1)).with(update("max_parallel = 1")))
        .await;
    site.prints("operator snapshot save -key-file key backup", 0, "").await;
    site.prints("node drain -enable -yes -detach -force client1", 0, "stays behind").await;
    site.until("db", "its move", |seen| seen.count("complete") == 1 && seen.count("running") == 1).await;
    site.prints("operator snapshot restore -key-file key backup", 0, "").await;
    let moved = site.until("db", "its takeover", |seen| seen.nodes() == [2]).await;
    site.stop_alloc(moved.live()[0]).await;
    let replaced = site
        .until("db", "its replacement", |seen| {
            seen.allocs.len() > moved.allocs.len() && !seen.live().is_empty()
        })
        .await;
    assert_eq!(replaced.nodes(), [2]);
}

#[tokio::test]
async fn a_protected_group_waits_for_its_lost_and_collected_allocation_to_end() {
    let site = with_two_volumes(Site::watchful(0).await).await;
    let log = site.file("writers");
    let script =
        format!("trap 'sleep 1; echo end >>{log}; exit' INT TERM; echo start >>{log}; sleep 3600 & wait");
    site.deploy(
        // The servers collect no allocation whose files a member needs.
        &writer("db", ", cache = true")
            .with("protected = true")
            .with(likes(1))
            .with(update("max_parallel = 1"))
            .runs(script),
    )
    .await;
    site.silence(1).await;
    site.until("db", "its loss", |seen| seen.count("lost") == 1).await;
    site.prints("system gc", 0, "").await;
    site.until("db", "the collection", |seen| seen.allocs.is_empty()).await;
    site.resume(1).await;
    let words = eventually("the second start", || async {
        let words = site.words("writers");
        if words.len() < 3 { Err(words) } else { Ok(words) }
    })
    .await;
    assert_eq!(words, ["start", "end", "start"]);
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
    site.run(&crate::setups::job_file::of_type("batch", "work").with_on_job("parameterized {}")).await;
    let refusal = site.cluster.put(0, "/v1/job/work/dispatch", &json!({ "Priority": 90 })).await.unwrap_err();
    assert!(refusal.to_string().contains("max_priority"), "{refusal}");
}
