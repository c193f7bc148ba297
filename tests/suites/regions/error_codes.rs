//! The code of an error reaches the caller on every way that a request can take.

use model::ErrorCode;
use serde_json::json;
use tests::eventually::eventually;
use tests::job::unplaceable;

use super::{join, region};

#[tokio::test]
async fn a_code_passes_followers_client_agents_and_regions() {
    let (east, west) = tokio::join!(region("east", 1, 1, ""), region("west", 3, 0, ""));
    join(&east, "east", &west).await;
    let mut job = unplaceable("web");
    job["Job"]["Type"] = "batch".into();
    job["Job"]["TaskGroups"][0]["Update"] = json!(null);
    job["Job"]["Periodic"] = json!({ "Enabled": false, "Spec": "0 0 * * *", "SpecType": "cron" });
    eventually("the job", || west.put(0, "/v1/jobs", &job)).await;
    job["EnforceIndex"] = true.into();
    let cases = [
        ("jobs", job, "job-index-conflict"),
        ("job/web/revert", json!({ "JobID": "web", "JobVersion": 7 }), "unknown-job-version"),
        ("job/web/periodic/force", json!({}), "periodic-inactive"),
    ];
    let http = reqwest::Client::new();
    for agent in [west.address(0), west.address(1), west.address(2), east.address(0), east.address(1)] {
        for (path, body, code) in &cases {
            eventually(&format!("{code} through {agent}"), async || {
                let answer = http.put(format!("{agent}/v1/{path}?region=west")).json(body).send().await?;
                let has_code = answer.headers().get(ErrorCode::HEADER).is_some_and(|sent| sent == code);
                anyhow::ensure!(has_code, "{}", answer.text().await?);
                Ok(())
            })
            .await;
        }
    }
}
