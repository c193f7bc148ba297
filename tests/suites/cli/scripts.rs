//! Commands and events that scripts rely on: narrow tokens, `job wait`, and the event of a purge.

use serde_json::{Value, json};

use crate::setups::job_file::{NEVER, NO_RESTART, block, of_type, only_on, service, update};
use crate::setups::seen::text;
use crate::setups::site::Site;

/// Creates a token with these keys in its rule for the default namespace, and returns its secret.
async fn token(site: &Site, name: &str, keys: &str) -> String {
    let policy = json!({ "Name": name, "Rules": block("namespace \"default\"", keys) });
    site.put(&format!("/v1/acl/policy/{name}"), policy).await;
    text(
        &site.put("/v1/acl/token", json!({ "Name": name, "Type": "client", "Policies": [name] })).await["SecretID"],
    )
}

#[tokio::test]
async fn the_explanation_of_a_job_without_a_node_names_the_constraint_or_the_volume() {
    let site = Site::start(1).await;
    site.run(&service("db").with(block("volume \"v\"", r#"type = "host", source = "typo""#))).await;
    site.prints("job explain db", 0, r#"host volumes are: "typo""#).await;
    site.run(&of_type("system", "agent").with(only_on(2))).await;
    site.prints("job explain agent", 0, "no node is left after: ${node.unique.name}").await;
}

#[tokio::test]
async fn whatif_places_a_job_in_the_namespace_of_the_command_without_its_dependencies() {
    let site = Site::start(1).await;
    site.prints("namespace apply team", 0, "").await;
    site.write("web", &service("web").with_on_job("depends_on \"never\" {}").text());
    site.prints("operator whatif -namespace team -json -job web", 0, r#""Namespace": "team""#).await;
}

#[tokio::test]
async fn forcing_a_parameterized_periodic_job_says_to_dispatch_it() {
    let site = Site::start(0).await;
    let periodic = block("periodic", r#"crons = ["0 0 1 1 *"]"#);
    site.run(&of_type("batch", "both").with_on_job("parameterized {}\n").with_on_job(periodic)).await;
    site.prints("job periodic force both", 1, "Dispatch it").await;
}

#[tokio::test]
async fn whatif_counts_the_allocations_of_jobs_that_the_token_may_not_read() {
    let mut site = Site::with_acls().await;
    site.add_node("").await;
    site.deploy(&service("web").count(2).with(update(""))).await;
    let rules = block("operator", r#"policy = "read""#);
    site.put("/v1/acl/policy/planner", json!({ "Name": "planner", "Rules": rules })).await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["planner"] })).await;
    let line = format!("operator whatif -token {} -lost-node client1", text(&token["SecretID"]));
    let (_, said) = site.command(&line).await;
    assert!(said.contains("may not read: 2 could not be placed") && !said.contains("web"), "{said}");
}

#[tokio::test]
async fn commands_take_a_whole_id_from_a_token_that_may_not_list_jobs() {
    let site = Site::with_acls().await;
    site.run(&of_type("batch", "report").with_on_job("parameterized {}")).await;
    site.run(&of_type("batch", "tidy").with_on_job(block("periodic", r#"crons = ["0 0 1 1 *"]"#))).await;
    site.run(&service("web").with(update("max_parallel = 0"))).await;
    let dispatcher = token(&site, "dispatcher", r#"capabilities = ["dispatch-job"]"#).await;
    let scaler = token(&site, "scaler", r#"policy = "scale""#).await;
    let reader = token(&site, "reader", r#"capabilities = ["read-job"]"#).await;
    let writer = token(&site, "writer", r#"capabilities = ["submit-job"]"#).await;
    let owner = token(&site, "owner", r#"policy = "write""#).await;
    let modes = r#"access_mode = "single-node-writer", attachment_mode = "file-system""#;
    let volume = block("volume \"v\"", &format!(r#"type = "csi", source = "v", {modes}"#));
    site.write("db", &service("db").with(volume).text());
    for (token, command, arguments, status, part) in [
        (&dispatcher, "dispatch -detach", "report", 0, "Dispatched Job ID"),
        (&dispatcher, "dispatch -attach", "report", 1, "(Permission denied): this needs read-job in"),
        (&dispatcher, "dispatch -wait", "report", 1, "nothing was dispatched"),
        (&scaler, "scale -detach", "web 2", 0, "Job scale successful"),
        (&reader, "status", "web", 0, "Summary"),
        (&reader, "status", "report", 0, "may not list the jobs"),
        (&reader, "status", "we", 1, "No job(s) with prefix or ID \"we\" found"),
        (&reader, "inspect", "web", 0, "\"Count\": 2"),
        (&reader, "history", "web", 0, "Stable"),
        (&reader, "allocs", "web", 0, "No allocations placed"),
        (&reader, "deployments", "web", 0, "No deployments found"),
        (&reader, "stop -detach", "web", 1, "this needs submit-job or"),
        (&writer, "eval -detach", "web", 0, "Created eval ID"),
        (&writer, "revert -detach", "web 0", 0, "Evaluation ID"),
        (&writer, "periodic force -detach", "tidy", 0, "Force periodic successful"),
        (&owner, "logs", "tidy", 1, "name one of its runs"),
        (&writer, "stop -detach", "web", 0, "-"),
        (&writer, "run", "db", 1, "this needs csi-mount-volume in namespace \"default\""),
        (&owner, "run", "db", 1, "this needs plugin:read"),
        (&reader, "history -version 1", "web", 0, "\"scaler\" (scale)"),
        (&reader, "history -version 2", "web", 0, "\"writer\" (revert)"),
        (&reader, "history -version 3", "web", 0, "\"writer\" (stop)"),
    ] {
        site.prints(&format!("job {command} -token {token} {arguments}"), status, part).await;
    }
    assert_eq!(site.children("report").await.len(), 1);
    tests::eventually::eventually("the refusal in the log", async || {
        site.cluster.log(0).contains("plugin:read").then_some(())
    })
    .await;
}

#[tokio::test]
async fn job_wait_counts_only_the_allocations_of_the_present_version() {
    let site = Site::start(1).await;
    let web = service("web").with(update(""));
    site.deploy(&web).await;
    site.prints("job scale -detach web 2", 0, "successful").await;
    site.prints("job wait web", 0, "has reached its desired allocations").await;
    site.stop("web").await;
    site.until("web", "the stop", |web| web.count("complete") == 2).await;
    site.prints("job wait web", 1, "The job is stopped.").await;
    site.run(&web.with(only_on(9))).await;
    site.prints("job wait -timeout 1 web", 1, "did not reach its desired allocations within 1 s").await;
}

#[tokio::test]
async fn job_wait_ends_with_an_error_when_the_job_fails() {
    let site = Site::start(1).await;
    for job in [of_type("batch", "once"), service("bare").with(update("max_parallel = 0"))] {
        site.run(&job.with(NO_RESTART).with(NEVER).runs("exit 3")).await;
        site.until(job.id, "the failure", |job| job.count("failed") == 1).await;
        let why = "Exit Code: 3. No attempt follows, because the reschedule block allows none.";
        site.prints(&format!("job wait {}", job.id), 1, why).await;
    }
    let rules = update(r#"min_healthy_time = "1m""#);
    site.run(&service("web").with(rules).with(NO_RESTART).with(NEVER).runs("sleep 1; exit 3")).await;
    site.prints("job wait web", 1, "The deployment of version 0 failed").await;
    site.prints("job stop web", 0, "Monitoring deployment").await;
}

#[tokio::test]
async fn the_event_of_a_purge_says_deleted_and_that_of_a_stop_does_not() {
    let site = Site::start(0).await;
    site.run(&service("web")).await;
    let url = format!("{}/v1/event/stream?topic=Job", site.cluster.address(0));
    let client = reqwest::Client::builder().timeout(tests::eventually::TIMEOUT).build().unwrap();
    let mut stream = client.get(url).send().await.unwrap();
    site.stop("web").await;
    site.stop("web?purge=true").await;
    let (mut received, mut deleted) = (Vec::new(), Vec::new());
    while deleted.len() < 2 {
        received.extend(stream.chunk().await.unwrap().unwrap());
        let batches =
            serde_json::Deserializer::from_slice(&received).into_iter::<Value>().map_while(Result::ok);
        let events = batches.flat_map(|batch| batch["Events"].as_array().cloned().unwrap_or_default());
        let ends = events.filter(|event| event["Type"] == "JobDeregistered");
        deleted = ends.map(|event| event["Payload"]["Deleted"] == true).collect();
    }
    assert_eq!(deleted, [false, true]);
}

#[test]
fn a_command_fails_when_its_output_cannot_be_written() {
    let full = std::fs::File::create("/dev/full").unwrap();
    let ended = std::process::Command::new(tests::bin()).arg("version").stdout(full).output().unwrap();
    let said = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.code() == Some(1) && said.contains("Error writing the output"), "{ended:?}");
}

#[tokio::test]
async fn whatif_shows_all_steps_of_an_update() {
    let site = Site::start(1).await;
    let web = service("web").count(3).with(update("max_parallel = 1"));
    site.deploy(&web).await;
    site.write("web", &web.changed().text());
    let (_, said) = site.command("operator whatif -job web").await;
    assert_eq!(said.matches("is being updated").count(), 3, "{said}");
}

#[tokio::test]
async fn job_wait_does_not_succeed_for_a_periodic_job_that_fits_no_node() {
    let site = Site::start(0).await;
    site.run(&of_type("sysbatch", "sweep").with_on_job(block("periodic", r#"crons = ["0 0 1 1 *"]"#))).await;
    site.prints("job wait -timeout=5s sweep", 1, "launches other jobs").await;
}
