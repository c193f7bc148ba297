//! Sends a crowd to each route of the OpenAPI document. `DROVER_CROWDED` names an optimized program, for the full size.

use std::fs;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::crowd;
use super::large::{Large, Size, wide_job};

/// A health check that takes longer counts as unanswered.
const PATIENCE: Duration = Duration::from_secs(20);

#[tokio::test(flavor = "multi_thread")]
async fn no_route_takes_more_memory_than_the_budget() {
    let (program, size, count) = match std::env::var_os("DROVER_CROWDED") {
        Some(program) => (program.into(), Size::FULL, 90),
        None => (crate::operations::bin().to_owned(), Size::SMALL, 15),
    };
    let large = Large::of_program(&program, size).await;
    let (process, mut faults) = (format!("/proc/{}", large.cluster.pid(0).unwrap()), Vec::new());
    let requests = requests(&large, size).await;
    assert!(requests.len() > 200);
    if size.allocs == Size::FULL.allocs {
        let groups = fs::read_to_string(format!("{process}/cgroup")).unwrap();
        assert!(groups.contains("drover-capped"), "run this through tests/runs/with-capped-server");
        await_tables(&large).await;
    }
    let state = peak_mib(&process);
    // Printed last, so that the output of a failure begins with its reason.
    let mut lines = vec![format!("{state} MiB before the first crowd")];
    for [method, target, body] in &requests {
        // The callers that may write send only what leaves the state as it is.
        let reads =
            (method == "GET" && !target.contains("/restart?") && !target.contains("/gc?")) || body != "{}";
        let callers = &["b", "c", "stranger", "a", "management"][..if reads { 5 } else { 3 }];
        // This resets the peak.
        fs::write(format!("{process}/clear_refs"), "5").unwrap();
        let (began, mut slowest) = (Instant::now(), Duration::ZERO);
        let statuses = tokio::select! {
            statuses = crowd::send(&large, callers, count, [method, target, body]) => statuses,
            () = check_health(&large, &mut slowest) => panic!("no health check was answered beside {target}"),
        };
        let (peak, refused) = (peak_mib(&process), statuses.iter().filter(|status| **status == 429).count());
        let line = format!(
            "{peak} MiB, {refused} refused, {:.1?}, health {slowest:.0?}: {method} {target}",
            began.elapsed()
        );
        lines.push(line.clone());
        faults.extend((peak > (state + size.budget_mb).min(512)).then_some(line));
    }
    assert!(
        faults.is_empty(),
        "the state takes {state} MiB, and the budget is {}: {faults:#?}",
        size.budget_mb
    );
    let areas = fs::read_to_string(format!("{process}/smaps")).unwrap();
    let asks_for_huge_pages = |line: &str| line.starts_with("VmFlags:") && line.contains(" hg");
    assert!(!areas.lines().any(asks_for_huge_pages), "huge pages can take more than this budget");
    large.await_no_answers().await;
    println!("{}", lines.join("\n"));
}

/// The cache of the tables belongs to the state, and their writer may wait for ten seconds.
async fn await_tables(large: &Large) {
    let mut before = f64::NAN;
    loop {
        let written = large.metric("nomad_raft_tables_rows_written").await;
        if written == std::mem::replace(&mut before, written) {
            return;
        }
        tokio::time::sleep(Duration::from_secs(12)).await;
    }
}

/// Ends when a check fails.
async fn check_health(large: &Large, slowest: &mut Duration) {
    loop {
        let (began, check) =
            (Instant::now(), large.request("stranger", "/v1/agent/health").timeout(PATIENCE));
        if !check.send().await.is_ok_and(|answer| answer.status() == 200) {
            return;
        }
        *slowest = began.elapsed().max(*slowest);
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn peak_mib(process: &str) -> usize {
    let status = fs::read_to_string(format!("{process}/status")).unwrap();
    status.split("VmHWM:").nth(1).unwrap().split_whitespace().next().unwrap().parse::<usize>().unwrap() >> 10
}

/// The method, the target and the body of each request. A path's parameters name the largest objects.
async fn requests(large: &Large, size: Size) -> Vec<[String; 3]> {
    let first = async |job: &str| {
        let filter = api::query::percent_encode(&format!("JobID == {job}"));
        let found =
            large.cluster.get(0, &format!("/v1/allocations?namespace=a&per_page=1&filter={filter}")).await;
        large
            .cluster
            .get(0, &format!("/v1/allocation/{}", found.unwrap()[0]["ID"].as_str().unwrap()))
            .await
            .unwrap()
    };
    let (allocs, mut requests) = ([first("many").await, first("wide").await], Vec::new());
    let document = large.cluster.get(0, "/v1/openapi.json").await.unwrap();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for method in ["get", "put", "delete"].into_iter().filter(|method| methods.get(method).is_some()) {
            for alloc in &allocs {
                let segments: Vec<_> =
                    path.split('/').map(|segment| filled(large, path, segment, alloc)).collect();
                let target = format!("{}?namespace=a&{}", segments.join("/"), query(path));
                requests.push([method.to_uppercase(), target, body(large, size, path, alloc).to_string()]);
            }
        }
    }
    requests.dedup();
    requests
}

fn filled(large: &Large, path: &str, segment: &str, alloc: &Value) -> String {
    let of_alloc = |field| alloc[field].as_str().unwrap().to_owned();
    match segment {
        "{alloc}" if path.starts_with("/v1/client/") || path.ends_with("/checks") => large.writer.clone(),
        "{alloc}" => of_alloc("ID"),
        "{job}" => of_alloc("JobID"),
        "{node}" => of_alloc("NodeID"),
        "{eval}" => of_alloc("EvalID"),
        "{deployment}" => of_alloc("DeploymentID"),
        "{what}" => "cat".to_owned(),
        "{rest}" => format!("jobs/{}@a", of_alloc("JobID")),
        _ if segment.starts_with('{') => "default".to_owned(),
        _ => segment.to_owned(),
    }
}

fn query(path: &str) -> &'static str {
    match path {
        "/v1/event/stream" => "index=1&topic=Job&topic=Allocation&topic=Evaluation&topic=Deployment",
        "/v1/job/{job}/versions" => "diffs=true&diff_version=0",
        "/v1/metrics" => "format=prometheus",
        _ if path.starts_with("/v1/client/fs/") => "task=main&type=stdout&path=alloc/logs/main.stdout.0",
        _ => "resources=true",
    }
}

fn body(large: &Large, size: Size, path: &str, alloc: &Value) -> Value {
    let mut job = wide_job(alloc["JobID"].as_str().unwrap(), "service", size.groups / 25);
    job["Diff"] = json!(true);
    match path {
        "/v1/job/{job}/plan" | "/v1/validate/job" => job,
        "/v1/operator/whatif" => {
            json!({ "Drain": alloc["NodeID"], "NewNode": { "Like": large.node, "Count": 10 } })
        }
        "/v1/search" | "/v1/search/fuzzy" => json!({ "Context": "all", "Text": "man" }),
        "/v1/jobs/statuses" => json!({ "Jobs": [{ "ID": alloc["JobID"] }] }),
        _ => json!({}),
    }
}
