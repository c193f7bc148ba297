//! The metrics of a server and of a client agent name only what their reader may read.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::raw_exec;

use super::{ROOT, holder, restart, send, server};

const PROMETHEUS: &str = "telemetry { prometheus_metrics = true }";
const TEAMS: [&str; 2] = ["bakery", "cinema"];

#[tokio::test]
async fn a_reader_gets_the_names_of_its_own_team_and_a_stranger_none() {
    let mut cluster = server("", PROMETHEUS).await;
    let client = cluster.add_client("").unwrap();
    restart(&mut cluster, client, |config| format!("{config}{PROMETHEUS}\n")).await;
    for team in TEAMS {
        let quota =
            json!({ "Name": team, "Limits": [{ "Region": "global", "RegionLimit": { "CPU": 500 } }] });
        let mut job = raw_exec(&format!("{team}-web"), "service", 1, "/bin/sleep", &["900"]);
        job["Job"]["Namespace"] = json!(team);
        let namespace = json!({ "Name": team, "Quota": team });
        for (line, body) in
            [("PUT /v1/quota", quota), ("PUT /v1/namespace", namespace), ("PUT /v1/jobs", job)]
        {
            let (status, text) = send(&cluster, 0, ROOT, line, body).await;
            assert_eq!(status, 200, "{line}: {text}");
        }
    }
    let baker = holder(&cluster, "baker", r#"namespace "bakery" { policy = "read" }"#).await;
    let unknown = "00000000-0000-4000-8000-000000000000";
    for agent in [0, client] {
        shows(&cluster, agent, ROOT, &TEAMS).await;
        for (token, teams) in [("", &[][..]), (unknown, &[]), (&baker, &["bakery"])] {
            for format in ["", "prometheus"] {
                let page = scrape(&cluster, agent, token, format).await;
                assert_eq!(teams_in(&page), teams, "agent {agent}: {page}");
                assert!(page.contains("hidden_series") && page.contains("connections"), "{page}");
            }
        }
    }

    cluster.kill(0).unwrap();
    assert!(
        teams_in(&scrape(&cluster, client, ROOT, "").await).is_empty(),
        "no server has confirmed the token"
    );
    for agent in [0, client] {
        restart(&mut cluster, agent, |config| format!("{config}telemetry {{ public_job_metrics = true }}\n"))
            .await;
        shows(&cluster, agent, "", &TEAMS).await;
    }
}

async fn scrape(cluster: &Cluster, agent: usize, token: &str, format: &str) -> String {
    let (status, page) =
        send(cluster, agent, token, &format!("GET /v1/metrics?format={format}"), Value::Null).await;
    assert_eq!(status, 200, "{page}");
    page
}

fn teams_in(page: &str) -> Vec<&'static str> {
    TEAMS.into_iter().filter(|team| page.contains(team)).collect()
}

async fn shows(cluster: &Cluster, agent: usize, token: &str, teams: &[&str]) {
    eventually("the series of the jobs", async || {
        let page = scrape(cluster, agent, token, "prometheus").await;
        if teams.iter().all(|team| page.contains(&format!("{team}-web"))) { Ok(()) } else { Err(page) }
    })
    .await;
}
