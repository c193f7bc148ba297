//! `change_mode = "rolling"`.

use serde_json::json;
use tests::eventually::eventually;

use crate::setups::job_file::{CHECK, JobFile, NEVER, NO_RESTART, block, service, update};
use crate::setups::site::Site;

/// A service whose tasks note the value with which they start, and then run `script`.
fn reader(site: &Site, script: &str) -> JobFile {
    let data = r#"data = "V={{ with nomadVar `nomad/jobs/web` }}{{ .v }}{{ end }}""#;
    let template = format!(r#"{data}, destination = "local/env", env = true, change_mode = "rolling""#);
    let web = service("web").with_on_task(block("template", &template));
    web.runs(format!("echo $V >> {}; {script}", site.file("starts")))
}

async fn set(site: &Site, value: &str) {
    site.put("/v1/var/nomad/jobs/web", json!({ "Items": { "v": value } })).await;
}

/// Waits for this many events with the text, and returns the times of all that there are.
async fn await_events(site: &Site, text: &str, count: usize) -> Vec<i64> {
    eventually(&format!("{count} events with {text:?}"), || async {
        let allocs = site.list("/v1/job/web/allocations").await;
        let events = allocs.iter().flat_map(|alloc| alloc["TaskStates"]["t"]["Events"].as_array()).flatten();
        let found = events.clone().filter(|event| event["DisplayMessage"].as_str().unwrap().contains(text));
        let mut times: Vec<_> = found.map(|event| event["Time"].as_i64().unwrap()).collect();
        times.sort_unstable();
        if times.len() >= count { Ok(times) } else { Err(events.cloned().collect::<Vec<_>>()) }
    })
    .await
}

#[tokio::test]
async fn allocations_restart_one_at_a_time_also_through_a_restart_of_their_agent() {
    let mut site = Site::start(1).await;
    set(&site, "old").await;
    let rules = update(r#"max_parallel = 1, min_healthy_time = "400ms""#);
    site.deploy(&reader(&site, "exec sleep 3600").count(3).with(rules)).await;
    set(&site, "new").await;
    site.await_words("starts", 4).await;
    site.cluster.kill(1).unwrap();
    site.cluster.spawn(1).unwrap();
    let healthy = await_events(&site, "is healthy after its rolling restart", 3).await;
    let restarted = await_events(&site, "change_mode rolling", 3).await;
    assert!(healthy[0] < restarted[1] && healthy[1] < restarted[2], "{restarted:?}, {healthy:?}");
    assert_eq!(site.words("starts"), ["old", "old", "old", "new", "new", "new"]);
    assert_eq!(site.see("web").await.allocs.len(), 3);
}

#[tokio::test]
async fn job_wait_waits_for_a_node_that_is_slow_to_render() {
    let mut site = Site::start(0).await;
    site.add_node(&format!("template {{\n{}}}\n", block("wait", r#"min = "8s", max = "8s""#))).await;
    set(&site, "old").await;
    site.deploy(&reader(&site, "exec sleep 3600").with(update(""))).await;
    set(&site, "new").await;
    site.prints("job wait web", 0, "has reached").await;
    assert_eq!(site.list("/v1/job/web/allocations").await[0]["TaskStates"]["t"]["Restarts"], 1);
}

#[tokio::test]
async fn a_round_goes_on_when_an_allocation_is_replaced_during_a_good_turn() {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let web = reader(&site, "exec sleep 3600");
    site.deploy(&web.with(update(""))).await;
    let slow = update(r#"min_healthy_time = "4s""#);
    let seen = site.deploy(&web.with(slow)).await;
    set(&site, "new").await;
    site.await_words("starts", 2).await;
    site.stop_alloc(seen.live()[0]).await;
    site.await_words("starts", 3).await;
    let (_, said) = site.command("job explain web").await;
    assert!(!said.contains("has stopped"), "{said}");
}

#[tokio::test]
async fn a_crash_stops_the_round_until_the_value_is_mended() {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let patient = block("restart", r#"attempts = 100, delay = "300ms", interval = "1h""#);
    let web = reader(&site, "[ $V = bad ] && exit 1; exec sleep 3600");
    site.deploy(&web.count(2).with(update(r#"min_healthy_time = "3s""#)).with(patient)).await;
    set(&site, "bad").await;
    // The first one has crashed and started twice more, and the second one has not been touched.
    site.await_words("starts", 5).await;
    site.await_attention(true).await;
    let allocs = site.list("/v1/job/web/allocations").await;
    assert_eq!(allocs.iter().filter(|alloc| alloc["TaskStates"]["t"]["Restarts"] == 0).count(), 1);
    set(&site, "good").await;
    site.prints("job wait web", 0, "has reached").await;
    assert_eq!(site.words("starts").iter().filter(|value| *value == "good").count(), 2);
    // The crash loop is listed for some minutes more, but no longer the round.
    assert_eq!(site.gauge("nomad.attention.job", "restart").await, None);
}

#[tokio::test]
async fn a_value_that_the_template_cannot_render_stops_no_task() {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let data = r#"data = "V={{ with nomadVar `nomad/jobs/web` }}{{ .v.Value }}{{ end }}""#;
    let template = format!(r#"{data}, destination = "local/env", env = true, change_mode = "rolling""#);
    let web = service("web").count(2).with(update("")).with_on_task(block("template", &template));
    site.deploy(&web.runs(format!("echo $V >> {}; exec sleep 3600", site.file("starts")))).await;
    site.put("/v1/var/nomad/jobs/web", json!({ "Items": { "other": "x" } })).await;
    site.prints("job wait web", 1, "cannot be rendered with the present data").await;
    await_events(&site, "<.v.Value>", 2).await;
    let web = site.see("web").await;
    assert_eq!((web.allocs.len(), web.live().len()), (2, 2));

    set(&site, "new").await;
    await_events(&site, "is healthy after its rolling restart", 2).await;
    assert_eq!(site.words("starts"), ["old", "old", "new", "new"]);
}

/// `job wait` fails for a value that crashes the task, and succeeds right after the value is fixed.
async fn wait_after_a_crash(rules: &str) {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let web = reader(&site, "[ $V = bad ] && exit 1; exec sleep 3600");
    site.deploy(&web.with(update(r#"min_healthy_time = "3s""#)).with(rules)).await;
    set(&site, "bad").await;
    let (exit, text) = site.command("job wait web").await;
    // On a slow machine the replacement begins meanwhile, which is another reason. None is told twice.
    let mut reasons =
        text.lines().filter_map(|line| line.split_once("has stopped")).map(|(_, why)| why).peekable();
    assert!(exit == 1 && reasons.peek().is_some(), "{text}");
    assert!(reasons.all(|why| text.matches(why).count() == 1), "{text}");
    assert!(!text.contains("waits for the data of a template"), "{text}");
    set(&site, "good").await;
    let (exit, text) = site.command("job wait web").await;
    assert!(exit == 0 && !text.contains("was unhealthy after its restart"), "{text}");
    assert_eq!(site.words("starts").last().unwrap(), "good");
}

#[tokio::test]
async fn job_wait_waits_for_a_fix_during_a_restart_delay() {
    wait_after_a_crash(&block("restart", r#"attempts = 100, delay = "6s", interval = "1h""#)).await;
}

#[tokio::test]
async fn job_wait_waits_for_a_fix_during_a_reschedule_delay() {
    let soon = block("reschedule", r#"delay = "7s", delay_function = "constant", unlimited = true"#);
    wait_after_a_crash(&format!("{NO_RESTART}{soon}")).await;
}

#[tokio::test]
async fn a_lower_count_that_would_keep_the_crashing_allocation_is_refused() {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let patient = block("restart", r#"attempts = 100, delay = "300ms", interval = "1h""#);
    // Either allocation can get the first turn, so only the one that the count keeps may crash.
    let web = reader(&site, "[ $V$NOMAD_ALLOC_INDEX = bad0 ] && exit 1; exec sleep 3600");
    site.deploy(&web.count(2).with(update(r#"min_healthy_time = "3s""#)).with(patient)).await;
    set(&site, "bad").await;
    site.until_explained("web", "has stopped").await;
    site.prints("job scale web 1", 1, "keeps web.g[0], which has stopped a rolling restart").await;
}

#[tokio::test]
async fn a_check_that_fails_after_the_restart_stops_the_round() {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let web = reader(
        &site,
        &format!(
            "[ $V = deaf ] && exec sleep 3600; exec {} demo -serve $NOMAD_PORT_p",
            tests::bin().display()
        ),
    );
    // The deployment has all the time it needs. The short deadline comes with an update in place.
    site.deploy(&web.with(CHECK).with(update(r#"health_check = "checks""#))).await;
    site.deploy(&web.with(CHECK).with(update(r#"health_check = "checks", healthy_deadline = "1s""#))).await;
    set(&site, "deaf").await;
    await_events(&site, "healthy_deadline of 1s has passed", 1).await;
    site.await_attention(true).await;
    site.prints("job wait web", 1, "was unhealthy after its restart").await;
}

#[tokio::test]
async fn the_replacement_of_an_unhealthy_allocation_is_judged_as_that_one_was() {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let web = reader(&site, "[ $V = bad ] && sleep 1 && exit 1; exec sleep 3600").count(2);
    let web = web.with(block("migrate", r#"health_check = "task_states", min_healthy_time = "100ms""#));
    let web = web.with(NO_RESTART).with(NEVER);
    site.deploy(&web.with(update(r#"max_parallel = 2, min_healthy_time = "100ms""#))).await;
    site.deploy(&web.with(update(r#"max_parallel = 1, min_healthy_time = "3s""#))).await;
    set(&site, "bad").await;
    site.until("web", "the crash", |web| web.count("failed") == 1).await;
    site.prints("job eval -force-reschedule -detach web", 0, "").await;
    let after = site.until("web", "the second crash", |web| web.count("failed") == 2).await;
    assert_eq!((after.allocs.len(), after.live().len()), (3, 1), "{after:?}");
    assert_eq!(site.words("starts"), ["old", "old", "bad", "bad"]);
}

#[tokio::test]
async fn a_lower_count_does_not_let_a_bad_value_reach_the_rest() {
    let site = Site::start(1).await;
    set(&site, "old").await;
    let web = reader(&site, "[ $V = bad ] && exit 1; exec sleep 3600").with(NO_RESTART).with(NEVER);
    site.deploy(&web.count(3).with(update(r#"min_healthy_time = "1s""#))).await;
    set(&site, "bad").await;
    site.until("web", "the crash", |web| web.count("failed") == 1).await;
    await_events(&site, "waits for its turn", 3).await;
    site.prints("job scale -detach web 2", 0, "").await;
    site.await_evaluations().await;
    site.prints("job explain web", 0, "was given up").await;
    assert_eq!(await_events(&site, "change_mode rolling", 1).await.len(), 1);
    set(&site, "good").await;
    await_events(&site, "is healthy after its rolling restart", 1).await;
}

#[tokio::test]
async fn a_node_asks_for_no_policy_when_the_servers_have_given_its_task_up() {
    let mut site = Site::with_acls().await;
    site.add_node("").await;
    set(&site, "old").await;
    let web = reader(&site, "exec sleep 3600").with(r#"shutdown_delay = "1m""#);
    site.deploy(&web.with(update(""))).await;
    site.on_node(1, "purge", json!({})).await;
    site.until("web", "the loss", |web| web.count("lost") == 1).await;
    set(&site, "new").await;
    eventually("the refusal", || async { site.cluster.log(0).contains("permission denied to a template") })
        .await;
    // The data for this task follows the refusal on the same connection.
    site.run(&web.count(2).with(update(""))).await;
    site.await_words("starts", 2).await;
    assert!(!site.cluster.log(1).contains("attach a policy"), "{}", site.cluster.log(1));
}
