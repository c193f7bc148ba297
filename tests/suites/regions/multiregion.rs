//! A job runs in several regions, which take turns with its updates.

use std::path::Path;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::fault::proxy::Links;
use tests::job::{raw_exec, unplaceable};
use tests::region::{Region, links_between};

use super::{ask, becomes, join, region};
use crate::setups::servers::{attempt, succeeds, succeeds_eventually};
use tests::bin;

/// A service whose task starts in a region once `gates` has a file of that name, and fails unless that says `go`.
fn gated(gates: &Path, release: &str, strategy: Value) -> Value {
    let gate = format!("{}/{release}-$NOMAD_REGION", gates.display());
    let mut job =
        raw_exec("web", "service", 0, "/bin/sh", &["-c", &format!("grep -q go {gate} && exec sleep 600")]);
    let group = &mut job["Job"]["TaskGroups"][0];
    let mut wait = group["Tasks"][0].clone();
    wait["Config"]["args"][1] = format!("until [ -s {gate} ]; do sleep 0.1; done").into();
    (wait["Name"], wait["Lifecycle"]) = ("wait".into(), json!({ "Hook": "prestart" }));
    group["Tasks"].as_array_mut().unwrap().push(wait);
    group["RestartPolicy"] = json!({ "Attempts": 0, "Mode": "fail" });
    group["Update"] = json!({ "MinHealthyTime": 1_000_000_000, "ProgressDeadline": 0, "AutoRevert": true });
    let regions = json!([{ "Name": "west", "Count": 1 }, { "Name": "east", "Count": 1 }]);
    job["Job"]["Multiregion"] = json!({ "Regions": regions, "Strategy": strategy });
    job
}

async fn status(cluster: &Cluster, agent: usize, wanted: &str) {
    becomes(cluster, agent, "/v1/job/web/deployment", "/Status", wanted).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rollout_goes_on_after_a_lost_leader_and_a_cut_and_fails_as_told() {
    let (links, dir) = (Links::default(), std::env::temp_dir());
    let start = async |name, servers, first| {
        let region = Region { name, servers, clients: 1, lines: "", behind: Some((&links, first)) };
        region.start(bin(), &dir).await.unwrap()
    };
    let (mut west, east) = tokio::join!(start("west", 3, 0), start("east", 1, 3));
    join(&west, "west", &east).await;
    let gates = tempfile::tempdir().unwrap();
    let open = |gate: &str, text: &str| std::fs::write(gates.path().join(gate), text).unwrap();
    let job = gated(gates.path(), "one", json!({ "MaxParallel": 1 }));
    eventually("the job", || east.put(0, "/v1/jobs", &job)).await;
    status(&west, 3, "running").await;
    status(&east, 0, "pending").await;
    let id = east.get(0, "/v1/job/web/deployment").await.unwrap()["ID"].as_str().unwrap().to_owned();
    assert!(attempt(&east, 0, &["deployment", "resume", &id]).unwrap_err().contains("that is pending"));
    let shown = succeeds(&east, 0, &["job", "status", "web"]);
    assert!(shown.contains("Multiregion Deployment") && shown.contains("No allocations placed"), "{shown}");

    links.cut(links_between(0..3, 3..4));
    west.kill(west.leader().await.unwrap()).unwrap();
    ["one-west", "one-east"].iter().for_each(|gate| open(gate, "go"));
    status(&west, 3, "blocked").await;
    assert_eq!(ask(&east, 0, "", "GET /v1/jobs?region=west", &Value::Null).await.0, 500);
    assert_eq!(east.get(0, "/v1/job/web/deployment").await.unwrap()["Status"], "pending");
    links.heal();
    status(&west, 3, "successful").await;
    status(&east, 0, "successful").await;
    eventually("the same job again", || east.put(0, "/v1/jobs", &job)).await;
    assert_eq!(east.get(0, "/v1/job/web").await.unwrap()["Version"], 0);

    open("two-west", "go");
    open("two-east", "fail");
    let job = gated(gates.path(), "two", json!({ "MaxParallel": 1, "OnFailure": "fail_all" }));
    eventually("the update", || east.put(0, "/v1/jobs", &job)).await;
    eventually("the failure in west", async || {
        let all = west.get(3, "/v1/job/web/deployments").await?.to_string();
        anyhow::ensure!(all.contains("error in peer region - rolling back to job version 0"), "{all}");
        Ok(())
    })
    .await;
}

#[tokio::test]
async fn copies_are_registered_everywhere_or_nowhere_and_stopped_as_asked() {
    let (west, east, north) =
        tokio::join!(region("west", 1, 0, ""), region("east", 1, 0, ""), region("north", 1, 0, ""));
    join(&west, "west", &east).await;
    join(&north, "north", &east).await;
    for region in [&west, &north] {
        becomes(region, 0, "/v1/regions", "/2", "west").await;
    }
    let file = |regions: &str| {
        let path = west.dir().join("web.nomad.hcl");
        let task = "task \"t\" {\ndriver = \"exec\"\nconfig { command = \"/bin/true\" }\n}";
        let text = format!(
            "job \"web\" {{\nmultiregion {{\n{regions}\n}}\ngroup \"g\" {{\ncount = 0\n{task}\n}}\n}}"
        );
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    };
    let both = "region \"west\" {\ncount = 2\ndatacenters = [\"far\"]\nmeta { tier = \"gold\" }\n}\nregion \"east\" { node_pool = \"gpu\" }";
    eventually("the refusal", async || {
        let refusal = attempt(&north, 0, &["job", "run", &file(both)]).unwrap_err();
        (refusal.contains("region \"east\"") && refusal.contains("nonexistent node pool"))
            .then_some(())
            .ok_or(refusal)
    })
    .await;
    assert_eq!(ask(&west, 0, "", "GET /v1/job/web", &Value::Null).await.0, 404);

    east.put(0, "/v1/node/pool/gpu", &json!({ "Name": "gpu" })).await.unwrap();
    for _ in 0..2 {
        east.put(0, "/v1/jobs", &unplaceable("web")).await.unwrap();
        east.delete(0, "/v1/job/web").await.unwrap();
    }
    let refusal = attempt(&west, 0, &["job", "run", "-check-index=0", &file(both)]).unwrap_err();
    assert!(refusal.contains("job already exists"), "{refusal}");
    succeeds_eventually(&north, 0, &["job", "run", &file(both)]).await;
    let (of_west, of_east) =
        (west.get(0, "/v1/job/web").await.unwrap(), east.get(0, "/v1/job/web").await.unwrap());
    assert_eq!((&of_west["Version"], &of_east["Version"]), (&json!(4), &json!(4)));
    assert_eq!((&of_west["TaskGroups"][0]["Count"], &of_east["NodePool"]), (&json!(2), &json!("gpu")));

    assert_eq!((&of_west["Datacenters"], &of_west["Meta"]), (&json!(["far"]), &json!({ "tier": "gold" })));
    assert_eq!((&of_east["Datacenters"], &of_east["Meta"]), (&json!(["*"]), &Value::Null));

    succeeds(&west, 0, &["job", "stop", "-yes", "-detach", "web"]);
    succeeds(&west, 0, &["job", "start", "-detach", "web"]);
    assert_eq!(east.get(0, "/v1/job/web").await.unwrap()["Version"], 4);

    let moved = file("region \"west\" {}\nregion \"north\" {}");
    let plan = attempt(&east, 0, &["job", "plan", &moved]).unwrap_or_else(|text| text);
    assert!(
        plan.contains("Region: \"north\"") && plan.contains("\"east\" is no longer in the multiregion block"),
        "{plan}"
    );
    succeeds_eventually(&east, 0, &["job", "run", &moved]).await;
    assert_eq!(east.get(0, "/v1/job/web").await.unwrap()["Stop"], true);
    succeeds_eventually(&north, 0, &["job", "stop", "-global", "-detach", "web"]).await;
    assert_eq!(west.get(0, "/v1/job/web").await.unwrap()["Stop"], true);

    succeeds_eventually(&west, 0, &["job", "run", &file("region \"west\" {}")]).await;
    north.delete(0, "/v1/job/web?purge=true").await.unwrap();
    let away = file("region \"north\" {}");
    let plan = attempt(&west, 0, &["job", "plan", &away]).unwrap_err();
    assert!(plan.contains("\"west\" is no longer in the multiregion block"), "{plan}");
    // A client of the API gets the stop too, but only from a region that has the job.
    let body: Value = serde_json::from_str(&succeeds(&west, 0, &["job", "run", "-output", &away])).unwrap();
    for (asked, stops) in [(&east, false), (&west, true)] {
        let answer = asked.put(0, "/v1/jobs", &body).await.unwrap();
        assert_eq!(west.get(0, "/v1/job/web").await.unwrap()["Stop"], stops, "{answer}");
    }
}

#[tokio::test]
async fn each_region_launches_its_own_children() {
    let (west, east) = tokio::join!(region("west", 1, 0, ""), region("east", 1, 0, ""));
    join(&west, "west", &east).await;
    let mut job = raw_exec("tick", "batch", 1, "/bin/true", &[]);
    job["Job"]["Periodic"] = json!({ "Spec": "* * * * * * *" });
    job["Job"]["Multiregion"] = json!({ "Regions": [{ "Name": "west" }, { "Name": "east" }] });
    eventually("the job", || west.put(0, "/v1/jobs", &job)).await;
    for region in [&west, &east] {
        becomes(region, 0, "/v1/jobs?prefix=tick/", "/0/Multiregion", Value::Null).await;
    }
}

#[tokio::test]
async fn a_version_that_failed_before_its_turn_is_not_scaled_but_can_be_run_again() {
    let (west, east) = tokio::join!(region("west", 1, 0, ""), region("east", 1, 0, ""));
    join(&west, "west", &east).await;
    let mut job = gated(west.dir(), "one", json!({ "MaxParallel": 1 }));
    job["Job"]["TaskGroups"][0]["Update"]["AutoRevert"] = false.into();
    eventually("the job", || west.put(0, "/v1/jobs", &job)).await;
    status(&west, 0, "running").await;
    let id = west.get(0, "/v1/job/web/deployment").await.unwrap()["ID"].as_str().unwrap().to_owned();
    succeeds(&west, 0, &["deployment", "fail", "-detach", &id]);
    status(&east, 0, "failed").await;
    assert!(
        attempt(&east, 0, &["job", "scale", "web", "2"]).unwrap_err().contains("scaling would deploy it")
    );
    eventually("the job again", || west.put(0, "/v1/jobs", &job)).await;
    status(&east, 0, "pending").await;
}
