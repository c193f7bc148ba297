//! `depends_on`.

use tests::eventually::eventually;

use super::once;
use crate::setups::job_file::{CHECK, block, service, update};
use crate::setups::site::Site;

#[tokio::test]
async fn a_service_waits_for_a_batch_job_that_does_not_exist_yet() {
    let site = Site::start(1).await;
    let needs_schema = block("depends_on \"schema\"", r#"condition = "complete""#);
    site.save(&service("api").with(update("")).with_on_job(needs_schema));
    site.prints("job run api", 0, "schema").await;
    site.run(&service("web").with(update("")).with("depends_on \"api\" {}")).await;
    site.prints("job status api", 0, "schema").await;
    site.prints("job explain web", 0, "api").await;
    site.prints("job wait -timeout=300ms api", 1, "did not reach").await;
    assert!(site.page("/ui/jobs/api@default").await.contains("schema (complete)"));

    site.save(&once("schema", "true").with_on_job("depends_on \"web\" {}"));
    site.prints("job run schema", 1, "cycle").await;

    site.save(&once("schema", format!("[ -e {} ]", site.file("mended"))));
    site.prints("job run -attach schema", 1, "has failed").await;
    site.prints("job explain api", 0, "failed").await;
    site.prints("job wait web", 1, "until job \"schema\" is complete. That job has failed.").await;
    let report = once("report", "true").with_on_job("parameterized {}");
    site.run(&report.with_on_job(block("depends_on \"schema\"", r#"condition = "complete""#))).await;
    site.prints("job dispatch -detach report", 0, "That job has failed.").await;
    site.prints("job dispatch -attach report", 1, "It stays registered").await;
    assert!(site.page("/ui/jobs?search=api").await.contains("Needs attention"));
    assert!(site.evaluated("api").await.allocs.is_empty());

    site.write("mended", "");
    site.prints("job run -attach -force schema", 0, "").await;
    site.until("web", "its start", |web| web.live().len() == 1).await;
    assert_eq!(site.see("api").await.deployment(0), "successful");
    site.await_attention(false).await;
}

#[tokio::test]
async fn a_service_that_has_restarted_is_not_healthy_until_it_is_judged_again() {
    let site = Site::start(1).await;
    let db = |time: &str| {
        let rules = format!(r#"health_check = "task_states", min_healthy_time = "{time}""#);
        service("db").with(update("max_parallel = 0")).with(block("migrate", &rules))
    };
    site.run(&db("100ms")).await;
    site.until("db", "the verdict", |db| db.healthy(0).len() == 1).await;
    // The long time comes with an update in place, and counts only for the next verdict.
    site.run(&db("1m")).await;
    let before = site.until("db", "the update", |db| db.healthy(1).len() == 1).await;
    site.prints(&format!("alloc restart {}", before.live()[0].id), 0, "").await;
    let path = format!("/v1/allocation/{}", before.live()[0].id);
    eventually("the restart", || async {
        let task = site.get(&path).await["TaskStates"]["t"].take();
        (task["Restarts"] == 1 && task["State"] == "running").then_some(())
    })
    .await;
    site.run(&service("web").with(update("")).with("depends_on \"db\" {}")).await;
    site.prints("job scale -detach web 2", 0, "db").await;
    assert!(site.evaluated("web").await.allocs.is_empty());
}

#[tokio::test]
async fn a_dependency_that_stays_unhealthy_or_empty_is_named() {
    let site = Site::start(1).await;
    site.run(&service("db").with(update("max_parallel = 0")).with(CHECK)).await;
    site.run(&service("web").with("depends_on \"db\" {}")).await;
    eventually("the reason", || async {
        let (_, said) = site.command("job explain web").await;
        if said.contains("has an unhealthy allocation") { Ok(()) } else { Err(said) }
    })
    .await;
    site.prints("job scale -detach db 0", 0, "").await;
    site.prints("job explain web", 0, "has a count of 0").await;
}

#[tokio::test]
async fn a_release_waits_for_its_own_migration_and_a_revert_for_none() {
    let site = Site::start(1).await;
    let meta = |release: u8| format!("meta {{ release = {release} }}");
    let web = |release| {
        let needs = block("depends_on \"schema\"", &format!(r#"condition = "complete", {}"#, meta(release)));
        service("web").with(update("")).with_on_job(needs)
    };
    site.run(&once("schema", "true").with_on_job(meta(1))).await;
    site.deploy(&web(1)).await;
    site.save(&web(2));
    site.prints("job plan web", 0, "Meta[release]").await;
    site.prints("job run web", 0, "is complete with release = \"2\". That job has not been").await;
    assert_eq!(site.gauge("nomad.attention.job", "dependency").await, Some(1.0));
    assert!(site.gauge("nomad.held.seconds", "web").await.is_some());
    site.run(&once("schema", "true").with_on_job(meta(2))).await;
    site.prints("job wait web", 0, "has reached").await;

    // The old file waits, and a revert to the same specification does not.
    site.save(&web(1));
    site.prints("job run web", 0, "The job waits").await;
    site.prints("job revert -detach web 0", 0, "Version 3 is a revert, so it does not wait").await;
    site.prints("job wait web", 0, "has reached").await;
    site.save(&web(3));
    site.prints("job run web", 0, "The job waits").await;
    site.stop("web").await;
    let (_, said) = site.command("job start -detach web").await;
    assert!(said.contains("The job waits") && !said.contains("scaling"), "{said}");
}
