//! Running jobs behave as their job files specify.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::raw_exec;

use crate::setups::cluster::{allocs, cluster};
use crate::setups::shell::{prints, run};

async fn file_holds(cluster: &Cluster, alloc: &Value, path: &str, part: &str) {
    let url =
        format!("{}/v1/client/fs/cat/{}?path={path}", cluster.address(0), alloc["ID"].as_str().unwrap());
    eventually(&format!("{part:?} in {path}"), || async {
        let text = reqwest::get(&url).await.unwrap().text().await.unwrap();
        if text.contains(part) { Ok(()) } else { Err(text) }
    })
    .await;
}

async fn has_eval(cluster: &Cluster, job: &str, wanted: impl Fn(&Value) -> bool) {
    eventually(&format!("an evaluation of {job}"), || async {
        let evals = cluster.get(0, &format!("/v1/job/{job}/evaluations")).await.unwrap();
        if evals.as_array().unwrap().iter().any(&wanted) { Ok(()) } else { Err(evals.to_string()) }
    })
    .await;
}

#[tokio::test]
async fn a_service_or_system_task_that_ends_has_failed() {
    let cluster = cluster(1, 1).await;
    for (id, kind, command) in [
        ("ends", "system", json!("/bin/true")),
        ("invalid", "system", json!(null)),
        ("leads", "service", json!("/bin/true")),
    ] {
        let mut body = raw_exec(id, kind, 1, "", &[]);
        let task = &mut body["Job"]["TaskGroups"][0]["Tasks"][0];
        task["Config"]["command"] = command;
        task["Leader"] = json!(id == "leads");
        task["RestartPolicy"] = json!({ "Attempts": 0, "Mode": "fail" });
        cluster.put(0, "/v1/jobs", &body).await.unwrap();
    }
    run(&cluster, "job run -detach service-exits-0.nomad.hcl", 0).await;
    run(&cluster, "job run -detach service-exits-0-no-restarts.nomad.hcl", 0).await;
    has_eval(&cluster, "noretry", |eval| eval["WaitUntil"].is_string()).await;
    // The first of these takes three seconds to fail, in which the others would have been replaced many times.
    for job in ["wellbehaved", "ends", "invalid", "leads"] {
        eventually(&format!("{job} has failed, and was replaced once at most"), || async {
            let all = cluster.get(0, &format!("/v1/job/{job}/allocations")).await.unwrap();
            let states: Vec<_> =
                all.as_array().unwrap().iter().map(|alloc| alloc["ClientStatus"].clone()).collect();
            if states == ["failed"] || states == ["failed", "failed"] { Ok(()) } else { Err(states) }
        })
        .await;
    }
}

#[tokio::test]
async fn meta_is_interpolated_and_names_in_env_stay() {
    let cluster = cluster(1, 1).await;
    run(&cluster, "job run -detach meta-interpolated.nomad.hcl", 0).await;
    run(&cluster, "job run -detach env-with-dots.nomad.hcl", 0).await;
    let alloc = &allocs(&cluster, "chained", "complete", 1).await[0];
    file_holds(&cluster, alloc, "alloc/logs/args.stdout.0", "where=dc-dc1 home=/opt/thing-7.2").await;
    file_holds(&cluster, alloc, "alloc/logs/env.stdout.0", "SEEN_SEEN=</opt/thing-7.2/bin>").await;
    let alloc = &allocs(&cluster, "dotted", "complete", 1).await[0];
    file_holds(&cluster, alloc, "alloc/logs/t.stdout.0", "cluster.name=north").await;
}

#[tokio::test]
async fn a_sticky_disk_goes_to_the_successor() {
    let cluster = cluster(1, 1).await;
    run(&cluster, "job run -detach sticky-disk.nomad.hcl", 0).await;
    file_holds(&cluster, &allocs(&cluster, "sticky", "running", 1).await[0], "t/local/seen", "a\n").await;
    run(&cluster, "job run -detach -var rev=b sticky-disk.nomad.hcl", 0).await;
    allocs(&cluster, "sticky", "complete", 1).await;
    let successor = &allocs(&cluster, "sticky", "running", 1).await[0];
    for path in ["alloc/data/seen", "t/local/seen"] {
        file_holds(&cluster, successor, path, "a\nb\n").await;
    }
}

#[tokio::test]
async fn the_plan_of_an_unchanged_system_job_changes_nothing() {
    let cluster = cluster(1, 1).await;
    run(&cluster, "job run -detach system-unchanged.nomad.hcl", 0).await;
    allocs(&cluster, "everywhere", "running", 1).await;
    prints(&cluster, "job plan system-unchanged.nomad.hcl", 0, "(1 ignore)").await;
}

#[tokio::test]
async fn addresses_of_the_host_are_shown_without_a_mode() {
    let cluster = cluster(1, 1).await;
    let mut body = raw_exec("port", "batch", 1, "/bin/true", &[]);
    body["Job"]["TaskGroups"][0]["Networks"] =
        json!([{ "Mode": "host", "DynamicPorts": [{ "Label": "http" }] }]);
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
    let id = allocs(&cluster, "port", "complete", 1).await[0]["ID"].as_str().unwrap().to_owned();
    prints(&cluster, &format!("alloc status {id}"), 0, "Allocation Addresses:\n").await;
}

#[tokio::test]
async fn commands_wait_for_capacity_and_the_job_keeps_its_source() {
    let cluster = cluster(1, 1).await;
    let node = cluster.get(0, "/v1/nodes").await.unwrap()[0]["ID"].as_str().unwrap().to_owned();
    let once_capacity_is_free = async |line: &str| {
        run(&cluster, &format!("node eligibility -disable {node}"), 0).await;
        tokio::join!(run(&cluster, line, 0), async {
            has_eval(&cluster, "faces", |eval| eval["Status"] == "blocked").await;
            run(&cluster, &format!("node eligibility -enable {node}"), 0).await;
        });
    };
    once_capacity_is_free("job run -var face=b room-comes-later.nomad.hcl").await;
    once_capacity_is_free("job scale faces 2").await;
    run(&cluster, "job stop -detach faces", 0).await;
    allocs(&cluster, "faces", "complete", 2).await;
    once_capacity_is_free("job revert faces 1").await;
    run(&cluster, "job stop -detach faces", 0).await;
    run(&cluster, "job start -detach faces", 0).await;
    prints(&cluster, "job inspect -hcl -with-vars faces", 0, "face = \"b\"").await;
}
