//! Regions find each other, carry each other's requests, and outlive each other.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::fault::process::{self, Signal};
use tests::job::{raw_exec, unplaceable};

use super::{ask, becomes, join, region};
use crate::setups::servers::{succeeds, succeeds_eventually};
use tests::bin;

async fn member(cluster: &Cluster, name: &str, status: Option<&str>) {
    eventually(&format!("{name} is {status:?}"), async || {
        let all = cluster.get(0, "/v1/agent/members").await?;
        let found = all["Members"].as_array().unwrap().iter().find(|member| member["Name"] == name);
        anyhow::ensure!(found.and_then(|member| member["Status"].as_str()) == status, "{all}");
        Ok(())
    })
    .await;
}

#[tokio::test]
async fn requests_reach_the_region_that_they_name_through_any_agent() {
    let (east, west) = tokio::join!(region("east", 1, 1, ""), region("west", 1, 1, ""));
    join(&east, "east", &west).await;
    let mut job =
        raw_exec("talker", "service", 1, "/bin/sh", &["-c", "echo in $NOMAD_REGION; exec sleep 600"]);
    job["Job"]["Region"] = "west".into();
    eventually("the job", || east.put(1, "/v1/jobs", &job)).await;
    becomes(&east, 1, "/v1/job/talker/allocations?region=west", "/0/ClientStatus", "running").await;
    assert_eq!(ask(&east, 0, "", "GET /v1/job/talker", &Value::Null).await.0, 404);
    let id = west.get(0, "/v1/job/talker/allocations").await.unwrap()[0]["ID"].as_str().unwrap().to_owned();
    eventually("the log", async || {
        let log = succeeds_eventually(&east, 1, &["alloc", "logs", "-region=west", &id]).await;
        log.contains("in west").then_some(()).ok_or(log)
    })
    .await;
    // Nomad's command line asks so when its user has named no region.
    let as_nomad = format!("GET /v1/client/fs/logs/{id}?task=main&type=stdout&plain=true&region=global");
    assert_eq!(ask(&west, 0, "", &as_nomad, &Value::Null).await, (200, "in west\n".to_owned()));
    let exec = ["alloc", "exec", "-region=west", "-i=false", "-t=false", &id, "/bin/echo", "across"];
    assert_eq!(succeeds_eventually(&east, 1, &exec).await.trim(), "across");

    let stream = reqwest::get(format!("{}/v1/event/stream?region=west&topic=Job:late", east.address(0)));
    let mut events = stream.await.unwrap().error_for_status().unwrap();
    let index = &west.get(0, "/v1/job/talker").await.unwrap()["ModifyIndex"];
    let waiting = format!("/v1/job/late?region=west&index={}", index.as_u64().unwrap() + 1_000);
    assert_eq!(ask(&east, 0, "", &format!("GET {waiting}&wait=10ms"), &Value::Null).await.0, 404);
    east.put(0, "/v1/jobs?region=west", &unplaceable("late")).await.unwrap();
    while !String::from_utf8_lossy(&events.chunk().await.unwrap().unwrap()).contains("JobRegistered") {}

    for request in ["GET /v1/event/stream?region=mars", "PUT /v1/jobs?region=mars"] {
        assert_eq!(ask(&east, 1, "", request, &job).await, (500, "No path to region".to_owned()));
    }
    let members = succeeds(&east, 0, &["server", "members"]);
    assert_eq!(members.lines().filter(|line| line.contains("alive   true")).count(), 2, "{members}");
}

#[tokio::test]
async fn a_silent_region_fails_its_own_requests_and_can_be_forced_out_and_return() {
    let (mut east, west, north) =
        tokio::join!(region("east", 1, 0, ""), region("west", 1, 0, ""), region("north", 1, 0, ""));
    join(&east, "east", &west).await;
    join(&north, "north", &west).await;
    becomes(&east, 0, "/v1/regions", "", json!(["east", "north", "west"])).await;
    eventually("a read of north", || east.get(0, "/v1/jobs?region=north")).await;

    process::send(north.pid(0).unwrap(), Signal::Stop).unwrap();
    let (status, text) = ask(&east, 0, "", "GET /v1/jobs?region=north&index=99999", &Value::Null).await;
    assert_eq!((status, text.as_str()), (500, "rpc error: no server of region \"north\" answers"));
    eventually("a read of west", || east.get(0, "/v1/jobs?region=west")).await;
    succeeds(&east, 0, &["server", "force-leave", "server0.north"]);
    member(&west, "server0.north", Some("left")).await;
    assert_eq!(east.get(0, "/v1/regions").await.unwrap(), json!(["east", "west"]));
    succeeds(&east, 0, &["server", "force-leave", "-prune", "server0.north"]);
    member(&west, "server0.north", None).await;

    // With the others stopped, only its own state can tell it of them.
    process::send(west.pid(0).unwrap(), Signal::Stop).unwrap();
    east.kill(0).unwrap();
    east.spawn(0).unwrap();
    becomes(&east, 0, "/v1/agent/members", "/Members/1/Name", "server0.west").await;
    for other in [&west, &north] {
        process::send(other.pid(0).unwrap(), Signal::Continue).unwrap();
    }
    member(&east, "server0.north", Some("alive")).await;
}

#[tokio::test]
async fn a_client_agent_finds_its_own_region_through_another() {
    let (mut east, west) = tokio::join!(region("east", 1, 0, ""), region("west", 1, 0, ""));
    // The agent's first attempt fails, so that it cannot register before it has its region.
    east.stop(0).await.unwrap();
    let agent = east.add_client("").unwrap();
    east.restart_with(agent, "region = \"west\"").await.unwrap();
    east.spawn(0).unwrap();
    join(&east, "east", &west).await;
    west.await_ready_nodes(1).await.unwrap();
    assert_eq!(east.get(0, "/v1/nodes").await.unwrap(), json!([]));
}

#[tokio::test]
async fn a_region_must_prove_its_name() {
    let keys = tempfile::tempdir().unwrap();
    for words in ["ca create", "cert create -server -region east", "cert create -server -region west"] {
        let mut command = std::process::Command::new(bin());
        crate::setups::servers::text_of(
            &command.arg("tls").args(words.split(' ')).current_dir(keys.path()).output().unwrap(),
        )
        .unwrap();
    }
    let tls = |region: &str| {
        let (dir, stem) = (keys.path().display(), format!("{region}-server-nomad"));
        format!(
            "tls {{\nrpc = true\nverify_server_hostname = true\nca_file = \"{dir}/nomad-agent-ca.pem\"\n\
             cert_file = \"{dir}/{stem}.pem\"\nkey_file = \"{dir}/{stem}-key.pem\"\n}}"
        )
    };
    let (of_east, of_west) = (tls("east"), tls("west"));
    let (east, west, north) = tokio::join!(
        region("east", 1, 0, &of_east),
        region("west", 1, 0, &of_west),
        region("north", 1, 0, &of_west)
    );
    join(&east, "east", &west).await;
    eventually("a write in west", async || east.put(0, "/v1/jobs?region=west", &unplaceable("sealed")).await)
        .await;
    let path = format!("/v1/agent/join?address={}", north.reached_at()[0]);
    eventually("the refusal", async || {
        let answer = east.put(0, &path, &Value::Null).await.unwrap();
        assert_eq!(answer["num_joined"], 0);
        answer["error"].as_str().unwrap().contains("server.north.nomad").then_some(()).ok_or(answer)
    })
    .await;
    assert_eq!(east.get(0, "/v1/regions").await.unwrap(), json!(["east", "west"]));
}

#[tokio::test]
async fn global_is_a_name_where_a_request_means_it() {
    let (global, west) = tokio::join!(region("global", 1, 0, ""), region("west", 1, 0, ""));
    join(&global, "global", &west).await;
    for (id, query, key, value, home) in [
        ("default", "", "Region", json!("global"), &west),
        ("asked", "?region=global", "Region", json!("west"), &global),
        ("listed", "", "MULTIREGION", json!({ "regions": [{ "name": "global" }] }), &global),
    ] {
        let (mut job, path) = (unplaceable(id), format!("/v1/jobs{query}"));
        job["Job"][key] = value;
        eventually(id, || west.put(0, &path, &job)).await;
        home.get(0, &format!("/v1/job/{id}")).await.unwrap();
    }
}
