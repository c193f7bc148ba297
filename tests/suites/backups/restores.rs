//! RestoreKeepsServing for jobs that have changed since the backup, and what the commands say about a restore.

use serde_json::{Value, json};
use tests::eventually::eventually;

use crate::setups::job_file::{block, of_type, service, update};
use crate::setups::seen::text;
use crate::setups::site::Site;

#[tokio::test]
async fn a_newer_version_is_replaced_at_its_pace_unless_it_has_data() {
    let mut site = Site::start(0).await;
    site.add_node(&block("host_volume \"v\"", &format!("path = {:?}", site.cluster.dir()))).await;
    let web = service("web").count(2).with(update("max_parallel = 1"));
    let volume = block("volume \"v\"", r#"type = "host", source = "v""#);
    let db = service("db").with(update("max_parallel = 1")).with(volume);
    tokio::join!(site.deploy(&web), site.deploy(&db));
    // A backup has a root key only once the leader has made one.
    eventually("a root key", || site.cluster.get(0, "/.well-known/jwks.json")).await;
    site.prints("operator snapshot save -key-file key backup", 0, "").await;
    let newer = [web.changed(), db.changed(), service("later").with(update("max_parallel = 1"))];
    let seen = futures::future::join_all(newer.iter().map(|job| site.deploy(job))).await;
    let database = &seen[1].live()[0].id;

    site.write("other", &"x".repeat(40));
    site.prints("operator snapshot inspect -key-file key backup", 0, "key opens it").await;
    site.prints("operator snapshot inspect -key-file other backup", 1, "other does not open it").await;
    site.prints("operator snapshot inspect -no-key backup", 0, "Time    = 20").await;
    for part in ["web    changes  version 1 -> version 0", "later  goes", "runs on until you decide"] {
        site.prints("operator snapshot restore -dry-run -key-file key backup", 0, part).await;
    }
    site.prints("operator snapshot restore -dry-run -key-file other backup", 0, "does not open this backup")
        .await;
    site.prints("operator snapshot status", 0, "No backup has been restored").await;

    site.suspend(1);
    site.prints("operator snapshot restore -key-file key backup", 0, "= client1").await;
    site.prints("job explain web", 0, "wait for the nodes").await;
    // A new count is no decision for the older release.
    site.prints("job scale -detach db 1", 0, "").await;
    site.resume(1).await;
    site.until("web", "the backup's version", |seen| {
        assert!(!seen.live().is_empty(), "{seen:?}");
        seen.deployment(2) == "successful"
    })
    .await;
    site.prints("operator snapshot status", 0, "later.g[0]").await;
    site.prints("job history web", 0, "the servers (restore)").await;
    site.prints("job wait db", 1, "Version 2 is newer than the restored backup").await;
    site.prints("job scale db 2", 1, "the count cannot change yet").await;
    site.prints("job revert db 2", 0, "").await;
    assert_eq!(&site.see("db").await.live_of(4)[0].id, database);
}

#[tokio::test]
async fn a_restore_that_only_undoes_a_count_pushes_no_release_out() {
    let site = Site::start(1).await;
    let web = |release: u32| {
        service("web").with(update("max_parallel = 0")).with_on_job(format!("priority = {}", 50 + release))
    };
    for release in 0..6 {
        site.run(&web(release)).await;
    }
    site.until("web", "the last release", |web| web.live_of(5).len() == 1).await;
    eventually("a root key", || site.cluster.get(0, "/.well-known/jwks.json")).await;
    site.prints("operator snapshot save -key-file key backup", 0, "").await;
    site.run(&web(5).count(2)).await;
    site.until("web", "the new count", |web| web.count("running") == 2).await;
    site.prints("operator snapshot restore -key-file key backup", 0, "").await;
    site.until("web", "the backup's count", |web| web.live_of(7).len() == 1).await;
    assert_eq!(site.get("/v1/job/web/versions").await["Versions"][7]["Version"], 0);
}

#[tokio::test]
async fn promotions_dispatches_and_stops_since_the_backup_are_not_undone() {
    let mut site = Site::start(0).await;
    site.add_node(&block("host_volume \"v\"", &format!("path = {:?}", site.cluster.dir()))).await;
    let web = service("web").with(update("canary = 1"));
    let db = service("db")
        .with(update("max_parallel = 1"))
        .with(block("volume \"v\"", r#"type = "host", source = "v""#));
    tokio::join!(site.deploy(&web), site.deploy(&db));
    site.run(&of_type("batch", "bill").with_on_job("parameterized {}\n").runs("true")).await;
    site.run(&of_type("batch", "cancelled")).await;
    site.until("cancelled", "its start", |seen| seen.live().len() == 1).await;
    site.run(&web.changed()).await;
    site.until("web", "a healthy canary", |seen| seen.healthy(1).len() == 1).await;
    site.prints("operator snapshot save -no-key backup", 0, "").await;

    site.promote("web").await.unwrap();
    let dispatch = async || {
        site.put("/v1/job/bill/dispatch?idempotency_token=k", json!({})).await["DispatchedJobID"].clone()
    };
    let child = dispatch().await;
    site.deploy(&db.changed()).await;
    site.stop("db").await;
    site.until("db", "its end", |seen| seen.count("complete") == 2).await;
    site.until("web", "the promotion", |seen| seen.count("complete") == 1).await;
    site.stop("cancelled").await;
    site.until("cancelled", "its end", |seen| seen.count("complete") == 1).await;

    site.suspend(1);
    site.prints("operator snapshot restore -no-key backup", 0, "does not run again").await;
    let early =
        site.cluster.client().put(site.cluster.address(0) + "/v1/job/bill/dispatch?idempotency_token=k");
    assert_eq!(early.body("{}").send().await.unwrap().status(), 429);
    site.resume(1).await;
    let seen = site.until("web", "the end of its rollout", |seen| seen.deployment(2) == "successful").await;
    assert_eq!(seen.allocs.len(), 2, "{seen:?}");
    assert_eq!(dispatch().await, child);
    assert_eq!(site.evaluated("cancelled").await.allocs.len(), 1);
    site.until("db", "a start of the newer version", |seen| seen.live_of(1).len() == 1).await;
    site.stop("db").await;
    site.prints("job start db", 0, "").await;
    assert_eq!(site.get("/v1/job/db").await["TaskGroups"][0]["Tasks"][0]["Env"]["RELEASE"], "1");
}

#[tokio::test]
async fn batch_work_goes_on_although_one_of_its_allocations_was_not_needed() {
    let mut site = Site::start(2).await;
    site.run(
        &of_type("sysbatch", "scan").with_on_job("datacenters = [\"dc1\"]").with_on_job("parameterized {}\n"),
    )
    .await;
    let child = text(&site.put("/v1/job/scan/dispatch", json!({})).await["DispatchedJobID"]);
    site.until(&child, "its start", |seen| seen.live().len() == 2).await;
    site.prints("operator snapshot save -no-key backup", 0, "").await;
    site.cluster.restart_with(2, "datacenter = \"dc2\"").await.unwrap();
    site.until(&child, "the end of one", |seen| seen.count("complete") == 1).await;
    site.prints("operator snapshot restore -no-key backup", 0, "").await;
    assert_eq!(site.evaluated(&child).await.live().len(), 1);
}

#[tokio::test]
async fn a_group_that_only_the_kept_version_has_is_replaced() {
    let site = Site::start(1).await;
    let web = service("web").with(update("max_parallel = 1"));
    site.deploy(&web).await;
    site.prints("operator snapshot save -no-key backup", 0, "").await;
    let task = r#"task "t" {
        driver = "raw_exec"
        config {
            command = "/bin/sleep"
            args    = ["3600"]
        }
    }"#;
    let (rules, disk) = (update("max_parallel = 1"), block("ephemeral_disk", "sticky = true"));
    let seen = site.deploy(&web.with_on_job(format!("group \"db\" {{\n{rules}{disk}{task}\n}}"))).await;
    assert_eq!(seen.live().len(), 2, "{seen:?}");
    site.prints("operator snapshot restore -no-key backup", 0, "").await;
    site.prints("job wait web", 1, "is newer than the restored backup").await;
    let allocs = site.list("/v1/job/web/allocations").await;
    let db = allocs.iter().find(|alloc| alloc["TaskGroup"] == "db").unwrap();
    site.prints(&format!("alloc stop -detach {}", db["ID"].as_str().unwrap()), 0, "").await;
    site.until("web", "a successor", |seen| seen.count("complete") == 1 && seen.live_of(1).len() == 2).await;
}

#[tokio::test]
async fn a_restore_gives_no_access_back_unless_it_is_asked_to() {
    let site = Site::with_acls().await;
    let policy = |rules: &str| json!({ "Name": "team", "Rules": format!("node {{ policy = {rules:?} }}") });
    let leaked = site.put("/v1/acl/token", json!({ "Name": "leaked", "Type": "management" })).await;
    site.put("/v1/acl/policy/team", policy("write")).await;
    let (client, url) = (site.cluster.client(), site.cluster.address(0) + "/v1/operator/snapshot");
    let backup = client.get(&url).send().await.unwrap().bytes().await.unwrap();
    let restore = async |suffix: &str, file: Vec<u8>| -> Value {
        client.put(url.clone() + suffix).body(file).send().await.unwrap().json().await.unwrap()
    };
    let access = async || {
        let rules = site.get("/v1/acl/policy/team").await["Rules"].to_string();
        (site.list("/v1/acl/tokens").await.len(), rules.contains("write"))
    };
    site.put("/v1/acl/policy/team", policy("read")).await;
    let before_the_revocation = restore("?report=true", backup.to_vec()).await["UndoFile"].take();
    let path = format!("/v1/acl/token/{}", leaked["AccessorID"].as_str().unwrap());
    site.cluster.delete(0, &path).await.unwrap();

    // The second file is of a past that a restore has undone.
    for file in [backup.to_vec(), std::fs::read(before_the_revocation.as_str().unwrap()).unwrap()] {
        let report = restore("?report=true", file).await;
        assert_eq!((&report["KeepsAccess"], access().await), (&json!(true), (1, false)), "{report}");
    }
    for (suffix, expected) in [("/dry-run?", (1, false)), ("?report=true&", (2, true))] {
        let report = restore(&format!("{suffix}restore_access=true"), backup.to_vec()).await;
        let change = &report["Changes"][0];
        assert_eq!((&change["Note"], &change["Revoked"]), (&json!("leaked"), &json!(true)), "{report}");
        assert_eq!(access().await, expected);
    }
}

#[tokio::test]
async fn a_removed_root_key_comes_back_only_to_decrypt() {
    let site = Site::start(0).await;
    save(&site).await;
    site.prints("var put db password=swordfish", 0, "").await;
    let stolen = site.get("/.well-known/jwks.json").await["keys"][0]["kid"].as_str().unwrap().to_owned();
    site.prints("operator snapshot save -key-file key with-variable", 0, "").await;
    site.prints("var purge db", 0, "").await;
    site.prints("operator root keyring rotate -now", 0, "").await;
    site.prints(&format!("operator root keyring remove {stolen}"), 0, "").await;

    for (flag, is_believed) in [("", false), ("", false), ("-restore-access ", true)] {
        site.prints(&format!("operator snapshot restore {flag}-key-file key with-variable"), 0, "").await;
        site.prints("var get -item password db", 0, "swordfish").await;
        assert_eq!(site.get("/.well-known/jwks.json").await.to_string().contains(&stolen), is_believed);
    }
}

#[tokio::test]
async fn a_job_that_runs_on_keeps_its_variables_and_a_restore_can_be_undone() {
    let mut site = Site::start(0).await;
    site.add_node(&block("host_volume \"v\"", &format!("path = {:?}", site.cluster.dir()))).await;
    site.prints("namespace apply other", 0, "").await;
    site.prints("var put rotated word=old", 0, "").await;
    site.prints("operator snapshot save -no-key backup", 0, "").await;
    site.prints("namespace apply shop", 0, "").await;
    for place in ["-namespace shop nomad/jobs/db", "-namespace other unused", "-force rotated"] {
        site.prints(&format!("var put {place} word=new"), 0, "").await;
    }
    let volume = block("volume \"v\"", r#"type = "host", source = "v""#);
    site.write("db.hcl", &service("db").with(update("max_parallel = 1")).with(volume).text());
    site.prints("job run -namespace shop db.hcl", 0, "").await;

    let (_, listed) = site.command("operator snapshot restore -dry-run -no-key backup").await;
    for (path, effect) in [("nomad/jobs/db", "stays"), ("unused", "goes"), ("rotated", "changes")] {
        assert!(listed.lines().any(|line| line.contains(path) && line.contains(effect)), "{path}: {listed}");
    }
    let (status, said) = site.command("operator snapshot restore -no-key backup").await;
    assert_eq!(status, 0, "{said}");
    site.prints("var get -item word -namespace shop nomad/jobs/db", 0, "new").await;
    site.prints("var get -item word -namespace other unused", 1, "not found").await;
    site.prints("var get -item word rotated", 0, "old").await;

    let undo = said.split_whitespace().find(|word| word.contains("/before-restore/")).expect(&said);
    site.prints(&format!("operator snapshot restore -no-key {undo}"), 0, "").await;
    site.prints("var get -item word -namespace other unused", 0, "new").await;
    site.prints("var get -item word rotated", 0, "new").await;
}

#[tokio::test]
async fn a_job_with_a_volume_that_the_backup_lacks_runs_on() {
    let mut site = Site::start(0).await;
    site.add_node(&block("host_volume \"v\"", &format!("path = {:?}", site.cluster.dir()))).await;
    site.prints("operator snapshot save -no-key backup", 0, "").await;
    let volume = block("volume \"v\"", r#"type = "host", source = "v""#);
    let db = service("db").with(update("max_parallel = 1")).with(&volume);
    site.put("/v1/namespace", json!({ "Name": "new" })).await;
    site.write("other.hcl", &db.text());
    tokio::join!(site.prints("job run -namespace new other.hcl", 0, ""), site.deploy(&db));
    site.run(&of_type("batch", "dump").with(&volume)).await;
    let database = site.deploy(&db.changed()).await.live()[0].id.clone();
    site.until("dump", "its start", |seen| seen.live().len() == 1).await;
    site.prints("operator snapshot restore -dry-run -no-key backup", 0, "it has data, and runs on").await;

    site.cluster.kill(0).unwrap();
    site.cluster.wipe(0).unwrap();
    site.cluster.spawn(0).unwrap();
    site.cluster.leader().await.unwrap();
    site.prints("operator snapshot restore -dry-run -no-key backup", 0, "cannot list the jobs").await;
    site.prints("operator snapshot restore -no-key backup", 0, "").await;
    let status =
        site.cluster.until(0, "/v1/operator/snapshot/status", |status| status["Waiting"] == false).await;
    assert_eq!((&status["TakenOver"], &status["StoppedCount"]), (&json!(3), &json!(0)), "{status}");
    let dump = site.evaluated("dump").await;
    assert_eq!((dump.live().len(), dump.allocs.len()), (1, 1), "{dump:?}");
    site.prints("job wait db", 1, "Version 1 is newer than the restored backup").await;
    site.prints("job revert db 1", 0, "").await;
    assert_eq!(site.see("db").await.live_of(3)[0].id, database);
    site.prints("job stop -namespace new db", 0, "").await;
    site.cluster.until(0, "/v1/job/db?namespace=new", |job| job["Status"] == "dead").await;
}

#[tokio::test]
async fn a_group_with_data_waits_for_a_node_that_reports_late() {
    let mut site = Site::watchful(0).await;
    let disk = block("host_volume \"v\"", &format!("path = {:?}", site.cluster.dir()));
    site.add_node(&disk).await;
    let db = service("db")
        .with(update("max_parallel = 1"))
        .with(block("volume \"v\"", r#"type = "host", source = "v""#));
    site.deploy(&db).await;
    eventually("a root key", || site.cluster.get(0, "/.well-known/jwks.json")).await;
    site.prints("operator snapshot save -key-file key backup", 0, "").await;
    let newer = site.deploy(&db.changed()).await.live()[0].id.clone();
    site.add_node(&disk).await;

    site.suspend(1);
    site.prints("operator snapshot restore -key-file key backup", 0, "").await;
    let seen = site.until("db", "the loss of the backup's allocation", |seen| seen.count("lost") == 1).await;
    assert_eq!(seen.allocs.len(), 1, "{seen:?}");
    site.prints("job wait db", 1, "has not reported: client1").await;
    site.prints("operator snapshot status", 0, "wait for a node that has not reported").await;
    site.resume(1).await;
    let seen = site.until("db", "the newer version", |seen| seen.live().len() == 1).await;
    assert_eq!(seen.live()[0].id, newer);
    site.prints("job wait db", 1, "is newer than the restored backup").await;
}

/// Saves the file `backup` with the key in the file `key`.
async fn save(site: &Site) {
    eventually("a root key", || site.cluster.get(0, "/.well-known/jwks.json")).await;
    site.prints("operator snapshot save -key-file key backup", 0, "").await;
}

async fn lose_the_server(site: &mut Site) {
    site.cluster.kill(0).unwrap();
    site.cluster.wipe(0).unwrap();
    site.cluster.spawn(0).unwrap();
    site.cluster.leader().await.unwrap();
}

#[tokio::test]
async fn identities_whose_key_the_backup_lacks_are_renewed() {
    let mut site = Site::start(1).await;
    let mut allocs = Vec::new();
    for (job, place, read) in [
        ("file", "file = true", "cat $NOMAD_SECRETS_DIR/nomad_token"),
        ("env", r#"env = true, change_mode = "restart""#, "echo $NOMAD_TOKEN"),
        ("older", r#"env = true, change_mode = "restart""#, "echo $NOMAD_TOKEN"),
    ] {
        // A token's first part names its key.
        let note = format!("[ $new = \"$old\" ] || echo $new >> {}", site.file(job));
        let script = format!("while sleep 0.2; do new=$({read} | cut -d. -f1); {note}; old=$new; done");
        let file = service(job).with(update("")).with_on_task(block("identity", place)).runs(script);
        allocs.push((job, site.deploy(&file).await.live()[0].id.clone()));
        site.await_words(job, 1).await;
    }
    save(&site).await;
    site.prints("operator root keyring rotate -now", 0, "").await;
    for (job, alloc) in &allocs[..2] {
        site.prints(&format!("alloc restart {alloc}"), 0, "").await;
        site.await_words(job, 2).await;
    }
    lose_the_server(&mut site).await;
    site.prints("operator snapshot restore -key-file key backup", 0, "").await;
    for job in ["file", "env"] {
        site.await_words(job, 3).await;
        let keys = site.words(job);
        assert!(keys[0] != keys[1] && keys[1] != keys[2], "{keys:?}");
    }
    assert_eq!(site.words("older").len(), 1);
}

#[tokio::test]
async fn a_server_that_awaits_a_restore_does_not_say_that_there_are_no_services() {
    let mut site = Site::start_with(1, "await_restore = true\n").await;
    let web = service("web").with(update("")).with(block("service", r#"name = "web", provider = "nomad""#));
    site.deploy(&web).await;
    eventually("the first service", || site.cluster.get(0, "/v1/services")).await;
    save(&site).await;
    lose_the_server(&mut site).await;
    for path in ["/v1/services", "/v1/service/web?stale", "/v1/consul/v1/catalog/services"] {
        let answer = reqwest::get(format!("{}{path}", site.cluster.address(0))).await.unwrap();
        assert_eq!(answer.status(), 500, "{path}");
        assert!(answer.text().await.unwrap().contains("await_restore"), "{path}");
    }
    site.prints("operator snapshot restore -key-file key backup", 0, "").await;
    assert_eq!(site.list("/v1/service/web").await.len(), 1);
}
