//! A job's history: releases stay in it, and each version has its own source and tag.

use serde_json::Value;
use tests::eventually::eventually;

use super::counts::scale;
use crate::setups::job_file::{NEVER, NO_RESTART, service, update};
use crate::setups::site::Site;

async fn versions(site: &Site, job: &str) -> Vec<Value> {
    serde_json::from_value(site.get(&format!("/v1/job/{job}/versions")).await["Versions"].take()).unwrap()
}

#[tokio::test]
async fn counts_push_no_release_out_and_a_revert_goes_back_one_release_with_the_present_counts() {
    let site = Site::start(0).await;
    let web = service("web").with(update("max_parallel = 0"));
    site.run(&web).await;
    site.prints("job revert -detach web", 1, "no earlier release").await;
    site.run(&web.changed()).await;
    for count in 2..6 {
        scale(&site, "web", count).await;
        site.run(&web.changed().count(count + 10)).await;
    }
    let kept: Vec<_> = versions(&site, "web").await.iter().map(|job| job["Version"].clone()).collect();
    assert_eq!(kept, [9, 8, 7, 6, 5, 4, 1, 0]);
    site.prints("job revert -detach web", 0, "").await;
    let group = &site.get("/v1/job/web").await["TaskGroups"][0];
    assert_eq!((&group["Count"], &group["Tasks"][0]["Env"]["RELEASE"]), (&15.into(), &"0".into()));
}

#[tokio::test]
async fn stops_and_starts_push_no_release_out() {
    let site = Site::start(0).await;
    let web = service("web").with(update("max_parallel = 0"));
    site.run(&web).await;
    site.run(&web.changed()).await;
    for _ in 0..4 {
        site.stop("web").await;
        site.prints("job start -detach web", 0, "").await;
    }
    let kept: Vec<_> = versions(&site, "web").await.iter().map(|job| job["Version"].clone()).collect();
    assert_eq!(kept, [9, 8, 7, 6, 5, 4, 1, 0]);
}

#[tokio::test]
async fn a_revert_keeps_the_count_within_the_limits_of_the_earlier_release() {
    let site = Site::start(0).await;
    let web = service("web").with(update("max_parallel = 0"));
    site.run(&web.with("scaling {\n max = 3\n }")).await;
    site.run(&web.changed().count(8)).await;
    site.prints("job revert -detach web", 0, "").await;
    assert_eq!(site.get("/v1/job/web").await["TaskGroups"][0]["Count"], 3);
}

#[tokio::test]
async fn a_revert_skips_a_failed_release_whose_deployment_is_collected() {
    let site = Site::start(1).await;
    let web = service("web").with(update("max_parallel = 1")).with(NO_RESTART).with(NEVER);
    site.deploy(&web).await;
    site.run(&web.runs("exit 1")).await;
    site.until("web", "the failure", |web| web.deployment(1) == "failed").await;
    site.deploy(&web.changed()).await;
    eventually("the collection", async || {
        site.prints("system gc", 0, "").await;
        let left = site.get("/v1/job/web/deployments").await;
        if left.as_array().unwrap().iter().any(|deployment| deployment["JobVersion"] == 1) {
            Err(left)
        } else {
            Ok(())
        }
    })
    .await;
    site.prints("job revert -detach web", 0, "").await;
    let task = |job: &Value| job["TaskGroups"][0]["Tasks"][0].clone();
    let all = versions(&site, "web").await;
    assert_eq!(task(&all[0]), task(&all[3]));
}

#[tokio::test]
async fn derived_versions_have_the_right_source_and_no_tag() {
    let site = Site::start(1).await;
    let web = service("web").with(update("auto_revert = true")).with(NO_RESTART).with(NEVER);
    site.write("good.hcl", &web.text());
    site.write("bad.hcl", &web.runs("exit 1").text());
    site.prints("job run good.hcl", 0, "successful").await;
    site.prints("job tag apply -name good web", 0, "").await;
    site.prints("job run -detach bad.hcl", 0, "").await;
    site.until("web", "the revert", |web| web.deployment(2) == "successful").await;
    site.prints("job inspect -hcl web", 0, "sleep 3600").await;
    site.prints("job revert -detach web", 1, "no earlier release in its history that has been healthy").await;
    site.prints("job tag apply -name back web", 0, "").await;
    site.stop("web").await;
    site.prints("job inspect -hcl web", 0, "sleep 3600").await;
    let tags: Vec<_> =
        versions(&site, "web").await.iter().map(|job| job["VersionTag"]["Name"].clone()).collect();
    assert_eq!(tags, [Value::Null, "back".into(), Value::Null, "good".into()]);
    site.prints("job revert -detach web back", 0, "").await;

    site.run(&web.changed()).await;
    site.prints("job inspect -hcl web", 1, "was not kept").await;
}
