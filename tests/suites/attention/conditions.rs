//! NothingFailsInSilence: all readers tell of a job that does not do its work.

use serde_json::{Value, json};
use tests::eventually::eventually;

use crate::setups::job_file::{block, of_type, service, update};
use crate::setups::site::Site;

/// Waits until the leader has stored this kind for a job, and returns the reason.
pub(super) async fn listed(site: &Site, job: &str, kind: &str) -> String {
    eventually(&format!("{job} as {kind}"), || async {
        let list = site.get("/v1/operator/attention").await;
        let is_it = |item: &&Value| item["ID"] == job && item["Kind"] == kind && item["Since"].is_string();
        let found = list["Items"].as_array().unwrap().iter().find(is_it);
        found.map(|item| item["Reason"].as_str().unwrap().to_owned()).ok_or_else(|| list.to_string())
    })
    .await
}

/// A service whose name only its node knows, with a check of this port.
fn check(port: u16, on_update: &str) -> String {
    let check =
        format!(r#"name = "ping", type = "tcp", interval = "1s", timeout = "1s", on_update = "{on_update}""#);
    let service = "name = \"x-${NOMAD_ALLOC_INDEX}\"\n provider = \"nomad\"\n address = \"127.0.0.1\"";
    format!("service {{\n {service}\n port = \"{port}\"\n {} }}\n", block("check", &check))
}

#[tokio::test]
async fn a_check_that_fails_after_the_deployment_reaches_every_reader() {
    let site = Site::start(1).await;
    let database = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = database.local_addr().unwrap().port();
    let rules = update(r#"health_check = "checks""#);
    site.deploy(&service("standby").with(&rules).with(check(port, "ignore"))).await;
    site.deploy(&service("db").with(&rules).with(check(port, "require_healthy"))).await;
    site.prints("operator attention", 0, "Nothing needs attention").await;
    let address = site.cluster.address(0);
    drop(database);
    let reason = listed(&site, "db", "unhealthy").await;
    assert!(reason.starts_with("db.g[0] on client1 fails its check “ping”"), "{reason}");
    for (line, status) in [("job explain db", 0), ("job status db", 0), ("operator attention", 2)] {
        site.prints(line, status, &reason).await;
    }
    site.prints("job wait -timeout=2s db", 1, "did not reach").await;
    site.prints("job wait standby", 0, "has reached").await;
    let page = reqwest::get(format!("{address}/ui/jobs")).await.unwrap().text().await.unwrap();
    assert!(page.contains("fails its check") && page.contains("1 needs attention"), "{page}");
    let mut stream = reqwest::get(format!("{address}/v1/event/stream?topic=Attention:db")).await.unwrap();
    while !String::from_utf8_lossy(&stream.chunk().await.unwrap().unwrap()).contains("AttentionNeeded") {}
    for name in ["nomad.attention.job", "nomad.job.failing_checks"] {
        assert_eq!([site.gauge(name, "db").await, site.gauge(name, "standby").await], [Some(1.0), None]);
    }
}

#[tokio::test]
async fn a_crash_loop_and_a_skipped_launch_are_listed() {
    let site = Site::start(1).await;
    let restart = block("restart", r#"attempts = 100, interval = "30m", delay = "1s", mode = "delay""#);
    site.run(&service("api").with(&restart).runs("sleep 1; exit 7")).await;
    let hung = check(1, "require_healthy").replace("on_update", "check_restart { limit = 1 }\n on_update");
    site.run(&service("hung").with(&restart).with(hung)).await;
    let schedule = block("periodic", r#"crons = ["*/2 * * * * * *"], prohibit_overlap = true"#);
    site.run(&of_type("batch", "dump").with_on_job(schedule).runs("exec sleep 3600")).await;
    assert!(listed(&site, "api", "crash loop").await.contains("again and again. Exit Code: 7"));
    assert!(listed(&site, "hung", "crash loop").await.contains("ping"));
    assert!(listed(&site, "dump", "launch skipped").await.contains("has not ended"));
    assert!(site.gauge("nomad.job.restarts", "api").await >= Some(3.0));
    assert_eq!(site.gauge("nomad.periodic.last_success_timestamp_seconds", "dump").await, Some(0.0));
}

#[tokio::test]
async fn a_deleted_variable_is_told_before_the_next_start_and_during_it() {
    let site = Site::start(1).await;
    site.put("/v1/var/nomad/jobs/web", json!({ "Items": { "v": "1" } })).await;
    let template =
        r#"data = "{{ with nomadVar `nomad/jobs/web` }}{{ .v }}{{ end }}", destination = "local/v""#;
    let seen = site.deploy(&service("web").with(update("")).with_on_task(block("template", template))).await;
    site.prints("var purge nomad/jobs/web", 0, "").await;
    assert!(listed(&site, "web", "cannot start").await.contains("nomad/jobs/web"));
    site.stop_alloc(seen.live()[0]).await;
    site.until_explained("web", "waits for the data of a template. Missing: ").await;
}

#[tokio::test]
async fn a_deleted_variable_that_only_a_start_reads_is_told() {
    let site = Site::start(1).await;
    let write = || site.put("/v1/var/nomad/jobs", json!({ "Items": { "v": "1" } }));
    write().await;
    let keys = r#"data = "{{ with nomadVar `nomad/jobs` }}{{ .v }}{{ end }}", destination = "local/v""#;
    let brief = |hook: &'static str| {
        let blocks = [
            block("lifecycle", &format!("hook = {hook:?}")),
            block("config", r#"command = "/bin/true""#),
            block("logs", "max_files = 1, max_file_size = 1"),
            block("resources", "cpu = 20, memory = 32"),
            block("template", keys),
        ];
        service(hook).with(format!("task \"brief\" {{\n driver = \"raw_exec\"\n {} }}\n", blocks.concat()))
    };
    let once = service("once").with_on_task(block("template", &format!("{keys}, once = true")));
    let secret =
        service("secret").with_on_task(block("secret \"s\"", r#"provider = "nomad", path = "nomad/jobs""#));
    let jobs = [brief("prestart"), brief("poststop"), once, secret].map(|job| job.with(update("")));
    futures::future::join_all(jobs.iter().map(|job| site.deploy(job))).await;
    site.prints("var purge nomad/jobs", 0, "").await;
    for (job, part) in [
        ("prestart", "for task brief"),
        ("poststop", "for task brief"),
        ("once", "nomad/jobs"),
        ("secret", "nomad/jobs"),
    ] {
        let reason = listed(&site, job, "cannot start").await;
        assert!(reason.contains(part), "{reason}");
    }
    write().await;
    eventually("the variable's return", || async {
        let allocs = site.get("/v1/allocations").await.to_string();
        if allocs.matches("Template Data Found").count() == jobs.len() { Ok(()) } else { Err(allocs) }
    })
    .await;
}

#[tokio::test]
async fn a_job_names_the_node_that_has_its_volume() {
    let mut site = Site::watchful(1).await;
    std::fs::create_dir(site.file("data")).unwrap();
    site.add_node(&block("host_volume \"data\"", &format!("path = {:?}", site.file("data")))).await;
    let volume = block("volume \"data\"", r#"type = "host", source = "data""#);
    site.deploy(&service("db").with(update("")).with(volume)).await;
    site.silence(2).await;
    site.until_explained("db", r#"The host volume "data" is on client2, which is down."#).await;
}

#[tokio::test]
async fn a_backlog_hides_no_job_of_another_team_and_a_team_sees_only_its_own() {
    let site = Site::with_acls().await;
    site.put("/v1/namespace/shop", json!({ "Name": "shop" })).await;
    for batch in Vec::from_iter(0..1_001).chunks(50) {
        let register = |number| site.put("/v1/jobs", tests::job::unplaceable(&format!("backlog-{number}")));
        futures::future::join_all(batch.iter().map(register)).await;
    }
    site.put("/v1/jobs?namespace=shop", tests::job::unplaceable("web")).await;
    eventually("all evaluations", || async {
        let count = site.gauge("nomad.attention.items", "job").await;
        if count == Some(1_002.0) { Ok(()) } else { Err(count) }
    })
    .await;
    assert_eq!(site.gauge("nomad.attention.job", "web").await, Some(1.0));
    site.put(
        "/v1/acl/policy/shop",
        json!({ "Name": "shop", "Rules": r#"namespace "shop" { policy = "read" }"# }),
    )
    .await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["shop"] })).await;
    let line = format!("operator attention -token={}", token["SecretID"].as_str().unwrap());
    let (status, said) = site.command(&line).await;
    assert!(
        status == 2 && said.contains("web") && !said.contains("backlog") && said.contains("may not read"),
        "{said}"
    );
    site.prints(&format!("{line} -namespace=default"), 1, "Permission denied").await;
}

#[tokio::test]
async fn a_monitor_gets_a_result_from_a_server_that_says_nothing() {
    let site = Site::start(0).await;
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    site.prints(
        &format!("operator attention -address=http://{}", silent.local_addr().unwrap()),
        1,
        "no answer",
    )
    .await;
}

#[tokio::test]
async fn a_disk_that_was_not_migrated_is_listed_until_a_restart() {
    let mut site = Site::watchful(1).await;
    site.run(&service("cache").migrating()).await;
    site.until("cache", "its start", |seen| seen.count("running") == 1).await;
    site.add_node("").await;
    site.silence(1).await;
    let reason = listed(&site, "cache", "disk not migrated").await;
    assert!(reason.contains("node client1 is gone"), "{reason}");
    site.prints("job explain cache", 0, &reason).await;
    site.resume(1).await;
    site.prints(&reason.split('`').nth(1).unwrap().replace("drover ", ""), 0, "").await;
    eventually("the condition's end", || async {
        let list = site.get("/v1/operator/attention").await.to_string();
        if list.contains("disk not migrated") { Err(list) } else { Ok(()) }
    })
    .await;
}

#[tokio::test]
async fn only_a_past_failure_is_acknowledged_and_only_until_the_next() {
    let site = Site::start(1).await;
    let once = block("restart", "attempts = 0") + &block("reschedule", "attempts = 0, unlimited = false");
    let schedule = block("periodic", r#"crons = ["0 0 29 2 *"]"#);
    site.run(&of_type("batch", "dump").with(&once).with_on_job(schedule).runs("exit 1")).await;
    for _ in 0..2 {
        // A second launch within the same second would be the same run.
        let before = site.children("dump").await.len();
        eventually("a new run", async || {
            site.command("job periodic force -detach dump").await;
            site.children("dump").await.len() > before
        })
        .await;
        listed(&site, "dump", "last run failed").await;
        let items = site.get("/v1/operator/attention").await["Items"].to_string();
        assert!(items.matches(r#""ID":"dump/"#).count() <= 1, "an acknowledged run is back: {items}");
        site.prints("job acknowledge dump", 0, "last run failed").await;
        site.prints("operator attention", 0, "Nothing needs attention").await;
    }
    site.put("/v1/jobs", tests::job::unplaceable("web")).await;
    site.await_evaluations().await;
    site.prints("job acknowledge web", 1, "cannot be acknowledged").await;
}
