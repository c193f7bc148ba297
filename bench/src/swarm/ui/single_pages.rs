//! The time from a request to the end of its compressed page. A change comes before each, as on a cluster in use.

use std::time::{Duration, Instant};

use serde_json::json;

use super::change_a_job;
use crate::reading::settle;
use crate::report::Figure;
use crate::statistics::Times;
use crate::swarm::fleet::Fleet;

const REQUESTS: usize = 21;
/// Time for the scheduler and the agents to finish a change, so that they do not compete with the page.
const PAUSE: Duration = Duration::from_millis(30);

pub(super) async fn measure(fleet: &Fleet, paths: &[&str]) -> anyhow::Result<Vec<Figure>> {
    let http = reqwest::Client::new();
    let get = async |path: &str| {
        let (url, began) = (format!("{}/ui/{path}", fleet.cluster.address(0)), Instant::now());
        let page =
            http.get(url).header("accept-encoding", "gzip").send().await?.error_for_status()?.bytes().await?;
        anyhow::Ok((began.elapsed(), page.len() as f64 / 1e3))
    };
    let (memory, first) = (fleet.cluster.largest_memory_mib(), get("jobs").await?.0);
    let kept = format!("it takes {:.0} MiB", fleet.cluster.largest_memory_mib() - memory);
    let mut figures = vec![
        Figure::cost("the first page, which builds the overview", first.as_secs_f64() * 1e3, "ms")
            .beside(kept),
    ];
    let mut cases: Vec<_> = paths.iter().map(|path| (*path, false)).collect();
    cases.push(("jobs/everywhere", true));
    for (path, itself_changed) in cases {
        let (mut times, mut empty) = (Vec::new(), Vec::new());
        for _ in 0..REQUESTS {
            if itself_changed {
                fleet
                    .cluster
                    .put(0, "/v1/job/everywhere/evaluate", &json!({ "JobID": "everywhere" }))
                    .await?;
                settle(&fleet.cluster.address(0)).await?;
            }
            change_a_job(fleet).await?;
            tokio::time::sleep(PAUSE).await;
            empty.push(get("assets/0/icon.svg").await?.0);
            times.push(get(path).await?.0);
        }
        let [ms, empty] = [times, empty].map(|times| Times::new(times).quantile(0.5).as_secs_f64() * 1e3);
        let what = format!("/ui/{path}{}", if itself_changed { " after its own change" } else { "" });
        let beside = format!("{:.1} KB; an empty request {empty:.2} ms", get(path).await?.1);
        figures.push(Figure::cost(what, ms, "ms").beside(beside));
    }
    Ok(figures)
}
