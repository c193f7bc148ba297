//! A day's work in the browser alone. No page is reloaded, so every wait also tests the live updates.

use serde_json::Value;
use tests::cluster::Cluster;
use tests::eventually::eventually;

use super::site::{self, first};
use tests::browser::{Browser, ENTER};

const SOURCE: &str = r#"job "hello" {
  update {
    canary           = 1
    min_healthy_time = "50ms"
  }
  task "greeter" {
    driver = "raw_exec"
    config {
      command = "/bin/sh"
      args    = ["-c", "echo '<x-evil>' first; : > said; exec tail -f said"]
    }
  }
}"#;

#[tokio::test]
async fn a_job_is_run_changed_examined_and_stopped() {
    let mut cluster = site::cluster(1, 1).await;
    let Some(browser) = Browser::start(cluster.address(0)).await else { return };
    run_and_find(&browser).await;
    examine(&browser, &cluster).await;
    promote_scale_and_revert(&browser, &cluster).await;
    dispatch_and_maintain(&browser, &cluster).await;
    cluster.kill(0).unwrap();
    browser.sees("The connection to the server is lost").await;
}

/// Clicks, waits for a text, and checks the page that shows it.
async fn step(browser: &Browser, controls: &[&str], text: &str) {
    for control in controls {
        browser.click(control).await;
    }
    browser.sees(text).await;
    assert_eq!(browser.faults().await, [""; 0], "after {controls:?}");
}

async fn run_and_find(browser: &Browser) {
    browser.open("").await;
    browser.click("Run job").await;
    plan_with_mistakes(browser).await;
    browser.fill("Job definition (HCL or JSON)", SOURCE).await;
    step(browser, &["Plan"], "1 create").await;
    step(browser, &["Run", "Deployments"], "successful").await;
    browser.press("/hel").await;
    browser.sees("job in default").await;
    browser.press(ENTER).await;
    browser.sees("Task groups").await;
}

async fn plan_with_mistakes(browser: &Browser) {
    let variables = "Values, as in a variables file";
    numbered_lines(browser).await;
    browser.fill("Job definition (HCL or JSON)", &SOURCE.replace("driver =", "drvier =")).await;
    step(browser, &["Plan"], "Line 7: ").await;
    is(browser, "document.querySelector('.fault').textContent", r#"    drvier = "raw_exec""#).await;
    browser.click("Line 7").await;
    browser.press("driver = \"raw_exec\"").await;
    is(browser, "document.querySelector('.code > div').children[6].outerText", r#"driver = "raw_exec""#)
        .await;
    assert_eq!(browser.evaluate("document.querySelector('.fault')").await.unwrap(), Value::Null);
    browser.evaluate("document.querySelector('#editor details').open = true").await.unwrap();
    browser.fill(variables, "a = 1\nb = = 2").await;
    step(browser, &["Plan"], "Line 2 of the variables: ").await;
    is(browser, "document.querySelector('.fault').textContent", "b = = 2").await;
    browser.open("jobs/run").await;
    numbered_lines(browser).await;
}

/// Waits for the editor's script, which moves the text areas.
async fn numbered_lines(browser: &Browser) {
    is(browser, "String(document.querySelectorAll('.code').length)", "2").await;
}

/// Waits until a script's expression has this value.
async fn is(browser: &Browser, expression: &str, wanted: &str) {
    eventually(expression, || async {
        let value = browser.evaluate(expression).await?;
        if value == wanted { Ok(()) } else { Err(value.to_string()) }
    })
    .await;
}

async fn examine(browser: &Browser, cluster: &Cluster) {
    let alloc = first(cluster, "job/hello/allocations").await;
    let id = &alloc["ID"].as_str().unwrap()[..8];
    step(browser, &["Exec"], "Connected.").await;
    browser.press(&format!("echo '<b>'$((6*7)) | tee -a said{ENTER}")).await;
    browser.sees("<b>42").await;
    browser.press(&format!("exit 7{ENTER}")).await;
    browser.sees("exit code 7").await;
    step(browser, &[id, "Restart allocation", "Yes, restart allocation"], "Restart Signaled").await;
    step(browser, &["Logs"], "Following.").await;
    browser.sees("<x-evil> first\n<b>42\n<x-evil> first").await;
    browser.fill("Filter lines", "f.rst").await;
    browser.sees("<x-evil> first\n<x-evil> first").await;
    browser.click("hello").await;
}

async fn promote_scale_and_revert(browser: &Browser, cluster: &Cluster) {
    browser.emulate(390, "dark").await;
    browser.click("Edit job").await;
    numbered_lines(browser).await;
    browser.fill("Job definition (HCL or JSON)", &SOURCE.replace("first", "second")).await;
    step(browser, &["Plan"], "1 canary").await;
    step(browser, &["Run"], "1/1\n1 old, 1 canary").await;
    step(browser, &["Promote canaries"], "hello\nrunning").await;
    browser.fill("Count of greeter", "2").await;
    step(browser, &["Scale"], "2 running").await;
    step(browser, &["Versions", "Revert to version 0"], "Deployment of version 3").await;
    step(browser, &["Stop job", "Yes, stop job"], "Start job").await;
    let job = cluster.get(0, "/v1/job/hello").await.unwrap();
    assert!(job["Stop"] == true && job.to_string().contains("first"), "{job}");
}

async fn dispatch_and_maintain(browser: &Browser, cluster: &Cluster) {
    step(browser, &["Menu", "Activity"], "The job was stopped").await;
    step(browser, &["Menu", "Variables", "Create variable"], "Save variable").await;
    for (field, text) in [("Path", "team/mail"), ("Key", "password"), ("Value", "swordfish")] {
        browser.fill(field, text).await;
    }
    step(browser, &["Save variable", "Show values"], "swordfish").await;
    browser.press("gj").await;
    browser.sees("1 job").await;
    cluster.put(0, "/v1/jobs", &site::report()).await.unwrap();
    step(browser, &["report", "Dispatch job"], "Payload").await;
    browser.fill("month (required)", "May").await;
    step(browser, &["Dispatch", "Logs"], "report for May").await;
    browser.press("gc").await;
    step(browser, &["client1", "Mark ineligible"], "takes no new allocations").await;
    assert_eq!(first(cluster, "nodes").await["SchedulingEligibility"], "ineligible");
}
