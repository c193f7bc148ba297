//! A cluster with jobs in every state, and the URL of every page on it.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::job::raw_exec;
use tests::region::Region;

use super::visitor::Visitor;

/// Text that would end an attribute and open an element if it were not escaped.
pub(crate) const HOSTILE: &str = "\"'><x-evil>";
const SERVE: &str = r#"n=0; while :; do n=$((n+1)); printf '%s \033[32m200\033[0m GET /orders/%s\n' $(date -u +%FT%TZ) $n
    [ $((n % 4)) = 0 ] && echo "$(date -u +%FT%TZ) slow query for order $n" >&2; sleep 1; done"#;

pub(crate) async fn cluster(servers: usize, clients: usize) -> Cluster {
    Cluster::start(tests::bin(), &std::env::temp_dir(), servers, clients).await.unwrap()
}

/// A region of one server, with further lines in its configuration.
pub(crate) async fn region(name: &str, clients: usize, lines: &str) -> Cluster {
    let region = Region { name, servers: 1, clients, lines, behind: None };
    region.start(tests::bin(), &std::env::temp_dir()).await.unwrap()
}

/// A job that runs a script, with some fields replaced. Their paths are relative to the job, its group or its task.
pub(crate) fn job(id: &str, kind: &str, count: u64, script: &str, fields: Value) -> Value {
    let mut body = raw_exec(id, kind, count, "/bin/sh", &["-c", script]);
    body["Job"]["TaskGroups"][0]["Name"] = json!("app");
    for (path, value) in fields.as_object().unwrap() {
        let place = path.split('.').fold(&mut body["Job"], |outer, name| match name {
            "group" => &mut outer["TaskGroups"][0],
            "task" => &mut outer["TaskGroups"][0]["Tasks"][0],
            name => &mut outer[name],
        });
        *place = value.clone();
    }
    body
}

pub(crate) fn shop(count: u64, release: &str) -> Value {
    let fields = json!({
        "group.Update.Canary": 1,
        "group.Services": [{ "Name": "shop", "Provider": "nomad", "Tags": ["public"] }],
        "task.Env.RELEASE": release,
        "task.Resources": { "CPU": 200, "MemoryMB": 64 },
    });
    job("shop", "service", count, SERVE, fields)
}

pub(crate) fn report() -> Value {
    job(
        "report",
        "batch",
        1,
        "echo report for $NOMAD_META_month",
        json!({ "ParameterizedJob.MetaRequired": ["month"] }),
    )
}

/// Registers the jobs, and waits until each has reached its state. `count` is the size of the larger ones.
pub(crate) async fn seed(cluster: &Cluster, count: u64) {
    let gives_up = json!({ "group.RestartPolicy.Attempts": 0, "group.ReschedulePolicy.Attempts": 0 });
    let nightly = json!({ "Periodic": { "Enabled": true, "SpecType": "cron", "Spec": "0 3 1 1 *" } });
    let too_big = json!({ "task.Resources.MemoryMB": 1 << 22 });
    for body in [
        shop(count, "1.4"),
        report(),
        job("billing", "batch", 1, "echo no database >&2; exit 3", gives_up),
        job("search-index", "service", 2, "sleep 900", too_big),
        job("backup", "batch", 1, "true", nightly),
        job("metrics", "system", 1, "exec sleep 900", json!({})),
        job("thumbnails", "batch", count, "true", json!({})),
    ] {
        cluster.put(0, "/v1/jobs", &body).await.unwrap();
    }
    cluster
        .put(0, "/v1/var/nomad/jobs/shop", &json!({ "Items": { "user": "shop", "password": "swordfish" } }))
        .await
        .unwrap();
    cluster
        .put(0, "/v1/var/nomad/job-templates/worker", &json!({ "Items": { "template": "job \"w\" {}" } }))
        .await
        .unwrap();
    cluster
        .put(0, "/v1/volume/host/create", &json!({ "Volume": { "Name": "uploads", "PluginID": "mkdir" } }))
        .await
        .unwrap();
    let visitor = Visitor::at(cluster.address(0));
    visitor.sees("jobs/shop/deployments", "successful").await;
    cluster.put(0, "/v1/jobs", &shop(count, "1.5")).await.unwrap();
    for reason in ["Exit Code: 3", "memory is exhausted", "wait for promotion", "3 need attention"] {
        visitor.sees("jobs", reason).await;
    }
}

/// Adds a job, a variable, a namespace and node metadata with [`HOSTILE`] wherever they take free text.
pub(crate) async fn seed_hostile(cluster: &Cluster) {
    let (text, long) = (HOSTILE, format!("{HOSTILE}{}", "w".repeat(90)));
    let fields = json!({
        "Name": long, "Meta": { text: long }, "Datacenters": ["dc1", text],
        "UI": { "Description": text, "Links": [{ "Label": text, "URL": "javascript:evil()" }, { "Label": "a", "URL": format!("http://{text}") }] },
        "group.Name": text, "group.Meta": { text: text },
        "group.Services": [{ "Name": "odd", "Provider": "nomad", "Tags": [text] }],
        "task.Name": text, "task.Env.TEXT": text,
    });
    let running =
        job(&format!("a/b@{long}"), "service", 1, "echo \"$TEXT\" | tee \"$TEXT\"; exec sleep 900", fields);
    let unplaced = json!({ "Constraints": [{ "LTarget": "${meta.x}", "Operand": "=", "RTarget": text }] });
    let failing = json!({ "task.Config.command": text, "group.RestartPolicy.Attempts": 0, "group.ReschedulePolicy.Attempts": 0 });
    let node = first(cluster, "nodes").await["ID"].take();
    for (path, body) in [
        ("jobs", running),
        ("jobs", job("odd-rule", "batch", 1, "true", json!({ "ParameterizedJob.MetaOptional": [text] }))),
        ("jobs", job("odd-place", "batch", 1, "true", unplaced)),
        ("jobs", job("odd-command", "batch", 1, "true", failing)),
        ("var/odd", json!({ "Items": { text: format!("</textarea>{text}") } })),
        ("namespace", json!({ "Name": "odd", "Description": text })),
        ("client/metadata", json!({ "NodeID": node, "Meta": { "odd": text } })),
    ] {
        cluster.put(0, &format!("/v1/{path}"), &body).await.unwrap();
    }
    let visitor = Visitor::at(cluster.address(0));
    visitor.sees("jobs?search=a/b", "1 running").await;
    visitor.sees("jobs?search=odd-", "2 need attention").await;
}

/// The first object of a list.
pub(crate) async fn first(cluster: &Cluster, list: &str) -> Value {
    cluster.until(0, &format!("/v1/{list}"), |list| list.get(0).is_some()).await[0].take()
}

/// Every page as a name, a path and a text that it must show. `alloc` is an allocation of the job `shop`.
pub(crate) fn pages(alloc: &Value, volume: &Value) -> Vec<[String; 3]> {
    let ids = [
        ("{alloc}", &alloc["ID"]),
        ("{node}", &alloc["NodeID"]),
        ("{eval}", &alloc["EvalID"]),
        ("{volume}", &volume["ID"]),
    ];
    let list = ids.iter().fold(include_str!("pages.txt").to_owned(), |list, (name, id)| {
        list.replace(name, id.as_str().unwrap())
    });
    let columns = |line: &str| {
        line.split('|').map(|column| column.trim().to_owned()).collect::<Vec<_>>().try_into().unwrap()
    };
    list.lines().map(columns).collect()
}

pub(crate) async fn seeded_pages(cluster: &Cluster) -> Vec<[String; 3]> {
    pages(&first(cluster, "job/shop/allocations").await, &first(cluster, "volumes?type=host").await)
}
