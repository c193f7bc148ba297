//! The leader scales groups by Prometheus and by their usage, and says why when it does not.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::job::raw_exec;

use crate::setups::servers::succeeds;
use crate::setups::tasks::until;
use tests::bin;

/// Serves one value, or no series while it is 0. It never answers the query `slow`, nor a stranger.
fn prometheus(value: Arc<AtomicU32>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://u:p%40ss@{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        let mut unanswered = Vec::new();
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: String = lines.take_while(|line| !line.is_empty()).collect();
            let is_known = head.contains("Basic dTpwQHNz") && head.contains("x-scope-orgid: shop");
            if !is_known || !head.starts_with("GET /api/v1/query_range?query=load&") {
                unanswered.push(stream);
                continue;
            }
            let result = match value.load(Ordering::SeqCst) {
                0 => json!([]),
                value => json!([{ "values": [[1, value.to_string()]] }]),
            };
            let body = json!({ "status": "success", "data": { "resultType": "matrix", "result": result } });
            let _ = write!(stream, "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{body}");
        }
    });
    address
}

/// A service without a count that has one check.
fn job(id: &str, cooldown: &str, check: &Value) -> Value {
    let mut body = raw_exec(id, "service", 1, "/bin/sleep", &["600"]);
    let policy = json!({ "evaluation_interval": "1s", "cooldown": cooldown, "check": [{ "c": [check] }] });
    body["Job"]["TaskGroups"][0]["Count"] = Value::Null;
    body["Job"]["TaskGroups"][0]["Scaling"] = json!({ "Min": 1, "Max": 4, "Policy": policy });
    body
}

async fn start(servers: usize, clients: usize, keys: &str) -> Cluster {
    let server_lines = format!("autoscaling {{\nenabled = true\n{keys}\n}}\n");
    let setup = Setup { server_lines, ..Setup::default() };
    Cluster::start_with(bin(), &std::env::temp_dir(), servers, clients, &setup).await.unwrap()
}

/// Waits until the newest scaling event has this text. Returns the group's count.
async fn says(cluster: &Cluster, job: &str, text: &str) -> Value {
    let newest = |status: &Value| status["TaskGroups"]["g"]["Events"][0]["Message"].to_string();
    let status =
        until(cluster, &format!("/v1/job/{job}/scale"), |status| newest(status).contains(text)).await;
    status["TaskGroups"]["g"]["Desired"].clone()
}

#[tokio::test]
async fn a_group_follows_prometheus_through_a_new_version_and_a_new_leader() {
    let load = Arc::new(AtomicU32::new(3));
    let headers = r#"prometheus_headers { "X-Scope-OrgID" = "shop" }"#;
    let mut cluster =
        start(3, 1, &format!("{headers}\nprometheus_address = {:?}", prometheus(load.clone()))).await;
    let check =
        |query| json!({ "source": "prometheus", "query": query, "strategy": [{ "pass-through": [{}] }] });
    let mut web = job("web", "1h", &check("load"));
    for body in [&job("slow", "1h", &check("slow")), &web] {
        eventually("a registration", || cluster.put(0, "/v1/jobs", body)).await;
    }
    assert_eq!(says(&cluster, "web", "scaling up because metric is 3").await, 3);
    load.store(0, Ordering::SeqCst);
    assert_eq!(says(&cluster, "web", "gave no points").await, 3);
    assert!(succeeds(&cluster, 0, &["job", "explain", "web"]).contains("check \"c\" failed"));
    let page = reqwest::get(format!("{}/ui/jobs/web@default", cluster.address(1))).await.unwrap();
    assert!(page.text().await.unwrap().contains("gave no points"));

    web["Diff"] = json!(true);
    let plan = eventually("a plan", || cluster.put(0, "/v1/job/web/plan", &web)).await;
    assert_eq!(plan["Diff"]["Type"], "None", "{plan}");
    for (max, count) in [(9, 3), (2, 2)] {
        web["Job"]["TaskGroups"][0]["Scaling"]["Max"] = json!(max);
        eventually("a registration", || cluster.put(0, "/v1/jobs", &web)).await;
        assert_eq!(cluster.get(0, "/v1/job/web").await.unwrap()["TaskGroups"][0]["Count"], count);
    }

    cluster.kill(cluster.leader().await.unwrap()).unwrap();
    load.store(1, Ordering::SeqCst);
    assert_eq!(says(&cluster, "web", "not scaling down: the cooldown of 1h").await, 2);
}

#[tokio::test]
async fn usage_is_read_through_the_server_that_holds_the_session() {
    let mut cluster = start(3, 0, "").await;
    for server in 0..3 {
        cluster.restart_with(server, "acl { enabled = true }").await.unwrap();
    }
    cluster.bootstrap_acls().await.unwrap();
    let follower = (cluster.leader().await.unwrap() + 1) % 3;
    let client = cluster.add_client("").unwrap();
    let only_the_follower = format!("client {{ servers = [\"{}\"] }}", cluster.rpc_listens(follower));
    cluster.kill(client).unwrap();
    let path = cluster.dir().join(format!("client{client}.hcl"));
    let config = std::fs::read_to_string(&path).unwrap();
    let lines: Vec<_> = config
        .lines()
        .filter(|line| !line.contains("servers = ["))
        .chain([only_the_follower.as_str()])
        .collect();
    std::fs::write(&path, lines.join("\n")).unwrap();
    cluster.spawn(client).unwrap();
    let strategy = json!([{ "threshold": [{ "lower_bound": 1, "value": 2, "within_bounds_trigger": 1 }] }]);
    let web = job("web", "0s", &json!({ "query": "avg_memory", "strategy": strategy }));
    eventually("a registration", || cluster.put(0, "/v1/jobs", &web)).await;
    until(&cluster, "/v1/job/web/scale", |status| status["TaskGroups"]["g"]["Running"] == 2).await;
}

#[tokio::test]
async fn the_usage_of_a_group_is_unknown_while_one_of_its_nodes_is_disconnected() {
    let server_lines = "autoscaling {\nenabled = true\n}\n".into();
    let setup = Setup { server_lines, times: Times::WATCHFUL, ..Setup::default() };
    let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 1, &setup).await.unwrap();
    let strategy = json!([{ "threshold": [{ "lower_bound": 0, "value": 1, "within_bounds_trigger": 1 }] }]);
    let mut web = job("web", "0s", &json!({ "query": "sum_memory", "strategy": strategy }));
    web["Job"]["TaskGroups"][0]["Disconnect"] = json!({ "LostAfter": 3_600_000_000_000_i64 });
    eventually("a registration", || cluster.put(0, "/v1/jobs", &web)).await;
    until(&cluster, "/v1/job/web/deployment", |deployment| deployment["Status"] == "successful").await;
    cluster.kill(1).unwrap();
    assert_eq!(says(&cluster, "web", "its node is disconnected").await, 1);
}

#[tokio::test]
async fn the_groups_of_a_job_are_scaled_in_one_version_and_a_refused_one_stops_no_other() {
    let cluster = start(1, 0, "").await;
    let register = async |id, wanted: Vec<u32>| {
        let group = |(number, value)| {
            let check = json!({ "c": [{ "strategy": [{ "fixed-value": [{ "value": value }] }] }] });
            let scaling = json!({ "Min": 1, "Max": value, "Policy": { "evaluation_interval": "1s", "check": [check] } });
            json!({ "Name": format!("g{number}"), "Scaling": scaling, "Tasks": [{ "Name": "t", "Driver": "exec" }] })
        };
        let groups: Vec<_> = wanted.into_iter().enumerate().map(group).collect();
        let body = json!({ "Job": { "ID": id, "Type": "batch", "TaskGroups": groups } });
        eventually("a registration", || cluster.put(0, "/v1/jobs", &body)).await;
    };
    register("many", vec![2; 100]).await;
    register("mixed", vec![60_000, 2]).await;
    let is_scaled =
        |job: &Value| job["TaskGroups"].as_array().unwrap().iter().all(|group| group["Count"] == 2);
    let version = until(&cluster, "/v1/job/many", is_scaled).await["Version"].as_u64().unwrap();
    assert!(version <= 5, "{version}");
    until(&cluster, "/v1/job/mixed/scale", |status| {
        let groups = &status["TaskGroups"];
        groups["g1"]["Desired"] == 2 && groups["g0"]["Events"].to_string().contains("job_max_count")
    })
    .await;
}
