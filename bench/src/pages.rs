//! Pagination: the cost of one list page as the number of jobs grows tenfold. Also works against Nomad.

use std::time::Instant;

use serde_json::{Value, json};

use crate::reading::{fill, settle};
use crate::report::Figure;
use crate::statistics::Times;

/// How often each request is timed.
const TIMES: usize = 31;

/// Fills the cluster up to each number of jobs in turn, and times the requests there.
pub(crate) async fn run(address: &str, sizes: &[usize]) -> anyhow::Result<Vec<Figure>> {
    let (mut figures, mut there) = (Vec::new(), 0);
    for (round, &size) in sizes.iter().enumerate() {
        fill(address, &format!("page{round}"), size.saturating_sub(there)).await?;
        there = size;
        settle(address).await?;
        let http = reqwest::Client::new();
        let least = median_ms(|| http.get(format!("{address}/v1/regions"))).await?;
        for (name, path, body) in requests(address, round).await? {
            let ms = median_ms(|| match &body {
                Some(body) => http.put(format!("{address}{path}")).json(body),
                None => http.get(format!("{address}{path}")),
            })
            .await?;
            figures.push(
                Figure::cost(format!("{size} jobs: {name}"), ms, "ms")
                    .beside(format!("an empty request {least:.2} ms")),
            );
        }
    }
    Ok(figures)
}

async fn requests(address: &str, round: usize) -> anyhow::Result<Vec<(&'static str, String, Option<Value>)>> {
    let newest: Value =
        reqwest::get(format!("{address}/v1/evaluations?per_page=50&reverse=true")).await?.json().await?;
    let eval = format!("{}.{}", newest[49]["CreateIndex"], newest[49]["ID"].as_str().unwrap_or_default());
    let page = |name, list: &str| (name, format!("/v1/{list}&per_page=50"), None);
    Ok(vec![
        page("first page of jobs", "jobs?"),
        page("a page near the end", &format!("jobs?next_token=default.page{round}-9")),
        page("first page in reverse", "jobs?reverse=true"),
        page("last page of evaluations", &format!("evaluations?next_token={eval}")),
        page("a page of deployments", "deployments?"),
        page("a page of statuses", "jobs/statuses?"),
        page("scaling policies", "scaling/policies?"),
        page("a filter that no job passes", "jobs?filter=Name%3D%3Dnone"),
        ("fuzzy search", "/v1/search/fuzzy".to_owned(), Some(json!({ "Text": "-77", "Context": "all" }))),
    ])
}

async fn median_ms(request: impl Fn() -> reqwest::RequestBuilder) -> anyhow::Result<f64> {
    let mut times = Vec::new();
    for _ in 0..TIMES {
        let began = Instant::now();
        request().send().await?.error_for_status()?.bytes().await?;
        times.push(began.elapsed());
    }
    Ok(Times::new(times).quantile(0.5).as_secs_f64() * 1e3)
}
