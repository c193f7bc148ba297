//! What tasks and client agents may do: templates, identities, the task's socket, volumes and disks.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::raw_exec;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::{CLIENT, World};

const TEMPLATE: &str = r#"{{ with nomadVar "nomad/jobs/payroll" }}{{ .k }}{{ end }}|{{ range nomadVarList }}{{ .Path }};{{ end }}|"#;

pub(super) fn job(id: &str, template: &str) -> Value {
    let mut job = raw_exec(id, "service", 1, "/bin/sh", &["-c", "echo payroll; exec sleep 600"]);
    let group = &mut job["Job"]["TaskGroups"][0];
    group["EphemeralDisk"]["Migrate"] = true.into();
    group["Scaling"] = json!({ "Min": 0, "Max": 2 });
    group["Services"] = json!([{ "Name": id, "Provider": "nomad" }]);
    let task = &mut group["Tasks"][0];
    task["Identity"] = json!({ "File": true });
    task["Identities"] = json!([{ "Name": "other", "Audience": ["example.com"], "File": true }]);
    let wait = json!({ "Min": 0, "Max": 0 });
    task["Templates"] =
        json!([{ "EmbeddedTmpl": template, "DestPath": "local/out", "ChangeMode": "noop", "Wait": wait }]);
    job
}

pub(super) async fn start(cluster: &Cluster) -> Value {
    for path in ["nomad/jobs/payroll", "payroll"] {
        eventually("a variable", async || {
            cluster.put(0, &format!("/v1/var/{path}"), &json!({ "Items": { "k": "one" } })).await
        })
        .await;
    }
    eventually("a job", async || cluster.put(0, "/v1/jobs", &job("payroll", TEMPLATE)).await).await;
    running(cluster, "payroll", |_| true).await
}

pub(super) async fn running(cluster: &Cluster, job: &str, wanted: impl Fn(&Value) -> bool) -> Value {
    eventually(&format!("{job} runs"), async || {
        let all = cluster.get(0, &format!("/v1/job/{job}/allocations")).await.unwrap_or_default();
        all.as_array()
            .into_iter()
            .flatten()
            .find(|alloc| alloc["ClientStatus"] == "running" && wanted(alloc))
            .cloned()
            .ok_or(all)
    })
    .await
}

pub(super) fn identity(world: &World, alloc: &Value, file: &str) -> String {
    std::fs::read_to_string(world.task_dir(alloc).join("secrets").join(file)).unwrap()
}

pub(super) async fn templates_follow_the_rights_of_their_task(world: &World) {
    world.put("/v1/var/nomad/jobs/payroll", json!({ "Items": { "k": "two" } })).await;
    let rendered = format!("GET /v1/client/fs/cat/{}?path=main/local/out", world.id("ID"));
    world.answers(CLIENT, &world.root, &rendered, 200, "two|nomad/jobs/payroll;|").await;

    // A job whose id is a prefix of the other's, on the node that already holds the variable.
    world.put("/v1/jobs", job("pay", TEMPLATE)).await;
    let waiting = world.answers(0, &world.root, "GET /v1/job/pay/allocations", 200, "Missing").await;
    assert!(waiting.contains(r#""ClientStatus":"pending""#), "{waiting}");
    let file = world.cluster.dir().join("policy");
    std::fs::write(&file, r#"namespace "default" { variables { path "*" { capabilities = ["read"] } } }"#)
        .unwrap();
    world.run(&format!("acl policy apply -namespace default -job pay attached {}", file.display()));
    running(&world.cluster, "pay", |_| true).await;
    // From here on it is attached to the longer id, which must not reach the shorter.
    world.run(&format!("acl policy apply -namespace default -job payroll attached {}", file.display()));
    world.answers(0, &world.root, &rendered, 200, ";payroll;|").await;
}

pub(super) async fn identities_and_the_socket(world: &World) {
    let own = "GET /v1/var/nomad/jobs/payroll";
    world.answers(0, &identity(world, &world.alloc, "nomad_other.jwt"), own, 403, "Permission denied").await;
    assert!(world.logged("another audience"));
    let link = world.cluster.dir().join("socket");
    std::os::unix::fs::symlink(world.task_dir(&world.alloc).join("secrets/api.sock"), &link).unwrap();
    let (workload, public) = (identity(world, &world.alloc, "nomad_token"), "GET /v1/status/peers");
    for (asked, token, status) in [
        (own, workload.as_str(), 200),
        (own, &world.root, 200),
        (own, "", 401),
        (own, "wrong", 403),
        (public, "wrong", 403),
        (public, "a.b.c", 403),
        (public, "00000000-0000-4000-8000-000000000000", 403),
    ] {
        let (mut socket, mut answer) = (tokio::net::UnixStream::connect(&link).await.unwrap(), String::new());
        let request = format!(
            "{asked} HTTP/1.1\r\nHost: a\r\nConnection: close\r\nAuthorization: Bearer {token}\r\n\r\n"
        );
        socket.write_all(request.as_bytes()).await.unwrap();
        socket.read_to_string(&mut answer).await.unwrap();
        assert!(answer.starts_with(&format!("HTTP/1.1 {status}")), "{answer}");
    }
}

pub(super) async fn volumes_and_disks_reach_the_nodes(world: &mut World) {
    world.cluster.add_client("").unwrap();
    let rules =
        r#"namespace "default" { policy = "write" variables { path "*" { capabilities = ["write"] } } }"#;
    let writer = world.holder("writer", rules, "").await;
    let volume = json!({ "Volume": { "Name": "data", "NodeID": world.id("NodeID") } });
    assert_eq!(world.ask(CLIENT, &writer, "PUT /v1/volume/host/create", &volume).await.0, 200);
    let mut mounting = tests::job::unplaceable("mounting");
    mounting["Job"]["TaskGroups"][0]["Volumes"] =
        json!({ "v": { "Name": "v", "Type": "host", "Source": "data" } });
    assert_eq!(world.ask(0, &writer, "PUT /v1/jobs", &mounting).await.0, 403);
    let (status, conflict) =
        world.ask(0, &writer, "PUT /v1/var/payroll?cas=1", &json!({ "Items": { "k": "v" } })).await;
    assert!(status == 409 && !conflict.contains("Items"), "a writer has read {conflict}");

    world.cluster.await_ready_nodes(2).await.unwrap();
    world
        .put(&format!("/v1/node/{}/drain", world.id("NodeID")), json!({ "DrainSpec": { "Deadline": -1 } }))
        .await;
    world.alloc = running(&world.cluster, "payroll", |alloc| alloc["ID"] != world.alloc["ID"]).await;
    assert!(world.alloc.to_string().contains("was fetched from node"), "{}", world.alloc);
}
