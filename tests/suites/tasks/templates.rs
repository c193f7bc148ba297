//! Files made from templates follow variables and services, whichever server the agent talks to.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::raw_exec;

use crate::setups::cluster::{allocs, cluster};

const TEXT: &str = r#"{"variable": {{ with nomadVar "app" }}{{ .number }}{{ end }}, "key": {{ key "app/number" }},
"services": {{ range service "templated" }}{{ .Port }}{{ end }}, "names": {{ len nomadServices }}}"#;

/// The next running server, from this one on.
fn other(cluster: &Cluster, than: usize) -> usize {
    cluster.running_servers().into_iter().find(|number| *number != than).unwrap()
}

async fn write(cluster: &Cluster, server: usize, number: u64) {
    let body = json!({"Path": "app", "Items": {"number": number.to_string()}});
    eventually("the variable is written", || cluster.put(server, "/v1/var/app", &body)).await;
}

/// Waits until the rendered file contains this number.
async fn until(cluster: &Cluster, server: usize, alloc: &str, number: u64) -> Value {
    eventually(&format!("the file says {number}"), || async {
        let path = format!("/v1/client/fs/cat/{alloc}?path=main/local/out");
        let file = cluster.get(server, &path).await.map_err(|error| error.to_string())?;
        if file["variable"] == number && file["key"] == number { Ok(file) } else { Err(file.to_string()) }
    })
    .await
}

#[tokio::test]
async fn files_follow_their_data_through_every_server() {
    let mut cluster = cluster(3, 1).await;
    let mut job = raw_exec("templated", "service", 1, "/bin/sleep", &["600"]);
    let group = &mut job["Job"]["TaskGroups"][0];
    group["Services"] = json!([{"Name": "templated", "Provider": "nomad", "PortLabel": "8080"}]);
    group["Tasks"][0]["Templates"] =
        json!([{"EmbeddedTmpl": TEXT, "DestPath": "local/out", "ChangeMode": "noop"}]);
    cluster.put(0, "/v1/jobs", &job).await.unwrap();
    // The task waits for its variable.
    allocs(&cluster, "templated", "pending", 1).await;
    write(&cluster, 0, 1).await;
    let alloc = allocs(&cluster, "templated", "running", 1).await[0]["ID"].as_str().unwrap().to_owned();
    let file = until(&cluster, 0, &alloc, 1).await;
    assert_eq!((&file["services"], &file["names"]), (&json!(8080), &json!(1)));
    // One of them holds the agent's session.
    for number in 0..3_usize {
        cluster.kill(number).unwrap();
        let asked = other(&cluster, number);
        let value = 2 + number as u64;
        write(&cluster, asked, value).await;
        until(&cluster, asked, &alloc, value).await;
        cluster.spawn(number).unwrap();
        cluster.await_ready_nodes(1).await.unwrap();
    }
    // A restarted agent picks up the changes that it missed.
    cluster.kill(3).unwrap();
    write(&cluster, 0, 9).await;
    cluster.spawn(3).unwrap();
    until(&cluster, 0, &alloc, 9).await;
    cluster.delete(0, "/v1/job/templated").await.unwrap();
    allocs(&cluster, "templated", "complete", 1).await;
}
