//! Answers under way stay within the server's budget, and what many ask for is built once.

mod calls;
mod crowd;
mod every_route;
mod forwarded;
mod large;
mod peak;

use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use tests::eventually::eventually;

use calls::Call;
use crowd::Reader;
use large::{CLIENT, Large, Size, wide_job};

#[tokio::test(flavor = "multi_thread")]
async fn a_long_list_is_the_same_in_every_form() {
    let large = Large::start(Size::SMALL).await;
    let get = async |query: &str, encoding| {
        let request = large.request("a", &format!("/v1/allocations?namespace=a{query}"));
        let answer = request.header("accept-encoding", encoding).send().await.unwrap();
        assert!(answer.status() == 200 && answer.content_length().is_none(), "the list is not streamed");
        answer.bytes().await.unwrap()
    };
    eventually("three forms of one state", async || {
        let (plain, pretty, mut unpacked) =
            (get("", "identity").await, get("&pretty", "identity").await, Vec::new());
        flate2::read::GzDecoder::new(&get("", "gzip").await[..]).read_to_end(&mut unpacked).unwrap();
        assert!(serde_json::from_slice::<Vec<Value>>(&plain).unwrap().len() > Size::SMALL.allocs);
        plain == unpacked && pretty == api::json::indent(&plain)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_is_the_same_in_every_answer_that_has_it() {
    let large = Large::start(Size { allocs: 10, ..Size::SMALL }).await;
    let get = async |path: &str| large.cluster.get(0, &format!("/v1/{path}?namespace=a")).await.unwrap();
    let (job, listed) = (get("job/wide").await, &get("job/wide/allocations").await[0]);
    let alloc = format!("allocation/{}", listed["ID"].as_str().unwrap());
    assert_eq!(get(&alloc).await["Job"]["TaskGroups"], job["TaskGroups"]);
    // A client agent gets so large an answer in pieces.
    assert_eq!(
        large.cluster.get(1, &format!("/v1/{alloc}")).await.unwrap()["Job"]["TaskGroups"],
        job["TaskGroups"]
    );
    let of_node = get(&format!("node/{}/allocations", listed["NodeID"].as_str().unwrap())).await;
    assert!(of_node.as_array().unwrap().iter().all(|alloc| alloc["Job"]["ID"] == alloc["JobID"]));

    // The server replaces this text in an answer with the job's, but not within a user's string.
    let blank = serde_json::to_string(&api::job::Job::default()).unwrap();
    let mut changed = wide_job("wide", "service", 1);
    changed["Job"]["Meta"] = json!({ "text": blank });
    assert_eq!(large.put("a", "/v1/jobs?namespace=a", &changed).await.0, 200);
    let history = large.cluster.get(0, "/v1/job/wide/versions?namespace=a&diffs=true").await.unwrap();
    assert_eq!(history["Versions"][0]["Meta"]["text"], blank);
    assert_eq!(history["Diffs"][0]["Fields"][0]["New"], blank);
    assert_eq!(history["Versions"][1]["TaskGroups"], job["TaskGroups"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn readers_that_have_stopped_take_only_their_teams_share() {
    let large = Large::start(Size { allocs: 10, budget_mb: 350, client_budget_mb: 0, ..Size::SMALL }).await;
    let path = format!("/v1/client/fs/cat/{}?path=alloc/logs/main.stdout.0", large.writer);
    // A node serves 64 readers of a namespace.
    let mut stopped = Vec::new();
    for _ in 0..60 {
        let mut reader = Reader::get(&large, "a", &path).await;
        assert_eq!(reader.head().await.0, 200);
        stopped.push(reader);
    }
    assert_eq!(
        large.request("b", &path).send().await.unwrap().bytes().await.unwrap().len(),
        large::LOG_BYTES
    );
    let refusal = loop {
        let mut reader = Reader::get(&large, "a", "/v1/event/stream?topic=Node:none").await;
        match reader.head().await {
            (200, _) => stopped.push(reader),
            refusal => break refusal,
        }
    };
    assert!(refusal.0 == 429 && refusal.1.contains("retry-after"), "{refusal:?}");
    // The refusal must not look like the file's content.
    assert_eq!(large.request("a", &path).send().await.unwrap().status(), 429);
    let start =
        format!("/v1/client/fs/readat/{}?path=alloc/logs/main.stdout.0&offset=0&limit=4", large.writer);
    assert_eq!(large.request("a", &start).send().await.unwrap().text().await.unwrap(), "y\ny\n");
    assert_eq!(Reader::get(&large, "b", &path).await.head().await.0, 200);
    assert!(large.put("a", "/v1/jobs?namespace=a", &wide_job("later", "batch", 1)).await.0 == 200);
    // Nor must a refusal that the server passes on, such as the node's of a 65th reader.
    let mut statuses = Vec::new();
    for _ in 0..5 {
        let mut reader = Reader::get(&large, "b", &path).await;
        statuses.push(reader.head().await.0);
        stopped.push(reader);
    }
    assert!(statuses.contains(&429), "{statuses:?}");
    drop(stopped);
    large.await_no_answers().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_readers_of_a_file_hold_no_threads_of_its_node() {
    const READERS: usize = 40;
    let large = Large::start(Size { allocs: 10, budget_mb: 350, client_budget_mb: 0, ..Size::SMALL }).await;
    let path = format!("/v1/client/fs/cat/{}?path=alloc/logs/main.stdout.0", large.writer);
    let threads = format!("/proc/{}/task", large.cluster.pid(CLIENT).unwrap());
    let count_threads = || std::fs::read_dir(&threads).unwrap().count();
    let before = count_threads();
    let mut stopped = Vec::new();
    for _ in 0..READERS {
        let mut reader = Reader::get(&large, "a", &path).await;
        assert_eq!(reader.head().await.0, 200);
        stopped.push(reader);
    }
    eventually("the end of the readers' threads", async || count_threads() < before + READERS / 2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_is_encoded_once_for_all_streams() {
    let large = Large::start(Size { allocs: 10, ..Size::SMALL }).await;
    let mut streams = Vec::new();
    for team in ["a", "b"].repeat(10) {
        streams.push(large.request(team, "/v1/event/stream?namespace=a&topic=Job:new").send().await.unwrap());
    }
    large.put("a", "/v1/jobs?namespace=a", &wide_job("new", "batch", 60)).await;
    for stream in &mut streams {
        let mut text = Vec::new();
        while !(text.len() > 100 && text.ends_with(b"\n")) {
            text.extend(stream.chunk().await.unwrap().unwrap());
        }
        let line = text.split(|byte| *byte == b'\n').find(|line| line.len() > 2).unwrap();
        let batch: api::events::Batch = serde_json::from_slice(line).unwrap();
        assert_eq!(batch.events[0].payload["Job"]["TaskGroups"][59]["Name"], "g59");
    }
    assert!((1.0..=2.0).contains(&large.metric("nomad_http_events_encoded").await));
}

#[tokio::test(flavor = "multi_thread")]
async fn filters_simulations_and_backups_have_their_limits() {
    let large = Large::start(Size { allocs: 10, ..Size::SMALL }).await;
    for number in 0..8 {
        let mut job = wide_job(&format!("meta-{number}"), "batch", 1);
        job["Job"]["Meta"] = json!({ "text": "x".repeat(400_000) });
        assert_eq!(large.put("a", "/v1/jobs?namespace=a", &job).await.0, 200);
    }
    let filter = api::query::percent_encode(&vec!["Meta.text contains y"; 100].join(" or "));
    let answer =
        large.request("a", &format!("/v1/jobs?namespace=a&prefix=meta&filter={filter}")).send().await;
    let text = answer.unwrap().text().await.unwrap();
    assert!(text.contains("steps for this list"), "{text}");

    let mut asked = wide_job("everywhere", "system", 100);
    asked["NewNode"] = json!({ "Like": large.node, "Count": 1_000 });
    // The parameter means nothing here, and must not take the turn that the simulation needs.
    let (_, text) = large.put("a", "/v1/operator/whatif?filter=x", &asked).await;
    assert!(text.contains("simulation too large: it could place 10"), "{text}");

    for (caller, status) in [("operator", 403), ("backup", 200), ("management", 200)] {
        assert_eq!(
            large.request(caller, "/v1/operator/snapshot").send().await.unwrap().status(),
            status,
            "{caller}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_match_of_intentions_ends_at_its_limit_of_names_and_at_the_budget() {
    let large = Large::start(Size { allocs: 10, budget_mb: 32, ..Size::SMALL }).await;
    large.fill_the_catalog(Size::SMALL).await;
    for (names, status, words) in [(3, 200, "s99"), (60, 400, "more than 12 MiB"), (500, 400, "64 names")] {
        let names: String = (0..names).map(|number| format!("&name=d{number}")).collect();
        let path = format!("/v1/consul/v1/connect/intentions/match?by=destination{names}");
        let response = large.request("b", &path).send().await.unwrap();
        assert_eq!(response.status(), status);
        assert!(response.text().await.unwrap().contains(words), "no {words:?}");
    }
    large.await_no_answers().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_readers_of_a_response_above_their_share_hold_up_no_other_caller() {
    let large = Large::start(Size { allocs: 10, budget_mb: 32, ..Size::SMALL }).await;
    for version in 0..6 {
        let mut job = wide_job("long", "batch", 1);
        job["Job"]["Meta"] = json!({ "text": version.to_string().repeat(950_000) });
        assert_eq!(large.put("a", "/v1/jobs?namespace=a", &job).await.0, 200);
    }
    let path = "/v1/job/long/versions?namespace=a&diffs=true";
    let mut stopped = Vec::new();
    for caller in ["a", "a", "b"] {
        let mut reader = Reader::get(&large, caller, path).await;
        assert_eq!(reader.head().await.0, 200);
        stopped.push(reader);
    }
    let text = large.request("a", path).send().await.unwrap().bytes().await.unwrap();
    assert!(text.len() > 14 << 20);
    assert_eq!(serde_json::from_slice::<Value>(&text).unwrap()["Versions"][5]["Version"], 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_agent_gives_each_token_a_share_of_its_own_budget() {
    let large =
        Large::start(Size { allocs: 10, budget_mb: 1_024, client_budget_mb: 32, ..Size::SMALL }).await;
    let mut open = Vec::new();
    let mut status = async |caller, target| {
        let mut reader = Reader::ask(&large, CLIENT, caller, &Call::get(target)).await;
        let status = reader.head().await.0;
        open.push(reader);
        status
    };
    let events = "/v1/event/stream?topic=Node:none";
    for _ in 0..6 {
        assert_eq!(status("a", events).await, 200);
    }
    assert_eq!(status("a", events).await, 429);
    // A large job counts by its length, and streams leave room for it.
    for _ in 0..10 {
        assert_eq!(status("a", "/v1/job/wide?namespace=a").await, 200);
    }
    assert_eq!(status("b", events).await, 200);
    assert_eq!(status("a", "/v1/agent/health").await, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_read_of_consuls_api_waits_for_a_change_although_its_share_is_full() {
    let large = Large::start(Size { allocs: 10, budget_mb: 32, ..Size::SMALL }).await;
    large.fill_the_catalog(Size::SMALL).await;
    let names: String = (0..35).map(|number| format!("&name=d{number}")).collect();
    let path = format!("/v1/consul/v1/connect/intentions/match?by=destination{names}");
    let mut stopped = Reader::get(&large, "a", &path).await;
    assert_eq!(stopped.head().await.0, 200);
    let mut waiting = Reader::get(&large, "a", &format!("{path}&index=1000000&wait=15s")).await;
    assert_eq!(Reader::get(&large, "a", &path).await.head().await.0, 429);
    let entry = |action| json!({ "Kind": "service-intentions", "Name": "*", "Sources": [{ "Name": "s", "Action": action }] });
    // The read may take its first look after the first change.
    let change = async {
        for action in ["deny", "allow"].into_iter().cycle() {
            assert_eq!(large.put("management", "/v1/consul/v1/config", &entry(action)).await.0, 200);
        }
    };
    tokio::select! {
        (status, _) = waiting.head() => assert_eq!(status, 200),
        () = change => {}
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_counts_the_logs_that_a_server_reads_and_a_command_waits_for_room() {
    let large =
        Large::start(Size { allocs: 10, budget_mb: 1_024, client_budget_mb: 32, ..Size::SMALL }).await;
    let path = format!("/v1/client/fs/cat/{}?path=alloc/logs/main.stdout.0", large.writer);
    let mut stopped = Vec::new();
    for status in [200, 200, 200, 200, 200, 429] {
        let mut reader = Reader::get(&large, "a", &path).await;
        assert_eq!(reader.head().await.0, status);
        stopped.push(reader);
    }
    let command = |words: &[&str]| {
        let mut command = Command::new(tests::bin());
        command.args(words).env("NOMAD_NAMESPACE", "a").stdout(Stdio::piped()).stderr(Stdio::piped());
        command.env("NOMAD_ADDR", large.cluster.address(0)).env("NOMAD_TOKEN", &large.tokens["management"]);
        command.stdin(Stdio::null()).spawn().unwrap()
    };
    // A short log is no stream.
    let output = command(&["alloc", "logs", "-tail", "-c=4", &large.writer]).wait_with_output().unwrap();
    assert!(output.stderr.is_empty() && output.stdout == b"y\ny\n", "{output:?}");

    let mut shell = command(&["alloc", "exec", &large.writer, "/bin/echo", "in"]);
    let said = BufReader::new(shell.stderr.as_mut().unwrap()).lines().next().unwrap().unwrap();
    drop(stopped);
    let output = shell.wait_with_output().unwrap();
    assert!(said.contains("trying again") && output.stdout == b"in\n", "{said} {output:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filter_on_many_groups_leaves_room_for_its_own_response() {
    let large = Large::start(Size { allocs: 10, budget_mb: 32, ..Size::SMALL }).await;
    assert_eq!(large.put("a", "/v1/jobs?namespace=a", &wide_job("wider", "batch", 700)).await.0, 200);
    let response =
        large.request("a", "/v1/jobs?namespace=a&filter=TaskGroups+is+not+empty").send().await.unwrap();
    assert!(response.status() == 200 && response.content_length() > Some(64 << 10), "{response:?}");
}
