//! `pre_stop`, and the warning about times that a node cuts.

use crate::nodes::node_bad_days::await_lines;
use crate::setups::job_file::{JobFile, service};
use crate::setups::site::Site;

/// A job that notes its starts and signals in the file `steps`.
fn with_pre_stop(site: &Site, script: &str, timeout: &str) -> JobFile {
    let (steps, dir) = (site.file("steps"), site.file(""));
    let block = format!(
        "pre_stop {{\n command = \"/bin/sh\"\n args = [\"-c\", \"cd {dir}; {script}\"]\n timeout = \"{timeout}\"\n}}"
    );
    let task =
        format!("trap 'echo signal >>{steps}; exit' INT; echo start >>{steps}; while :; do sleep 0.1; done");
    service("db").with_on_task(block).runs(task)
}

#[tokio::test]
async fn a_task_hands_over_once_before_each_signal() {
    let mut site = Site::start(1).await;
    let script = "echo ${node.unique.name} >>steps; until [ -e go ]; do sleep 0.1; done; echo heard; echo done >>steps; exit 3";
    site.write("go", "");
    site.run(&with_pre_stop(&site, script, "15s")).await;
    await_lines(&site, "steps", &["start"]).await;
    let id = site.until("db", "its start", |seen| seen.count("running") == 1).await.allocs[0].id.clone();
    site.prints(&format!("alloc restart {id}"), 0, "").await;
    await_lines(&site, "steps", &["start", "client1", "done", "signal", "start"]).await;

    std::fs::remove_file(site.file("go")).unwrap();
    site.write("steps", "");
    site.stop("db").await;
    await_lines(&site, "steps", &["client1"]).await;
    site.cluster.stop(1).await.unwrap();
    site.write("go", "");
    await_lines(&site, "steps", &["client1", "done"]).await;
    site.cluster.spawn(1).unwrap();
    site.until("db", "its end", |seen| seen.count("complete") == 1).await;
    assert_eq!(site.words("steps"), ["client1", "done", "signal"]);
    site.prints(&format!("alloc fs {id} alloc/logs/t.pre_stop.log"), 0, "heard").await;
}

#[tokio::test]
async fn a_node_cuts_a_handover_that_hangs_and_the_registration_says_so() {
    let mut site = Site::start(0).await;
    site.add_node("max_kill_timeout = \"2s\"").await;
    site.write("db.hcl", &with_pre_stop(&site, "sleep 600", "1h").text());
    site.prints("job run -detach db.hcl", 0, "is 1h0m0s, but client.max_kill_timeout cuts it to 2s").await;
    await_lines(&site, "steps", &["start"]).await;
    site.stop("db").await;
    let seen = site.until("db", "its end", |seen| seen.count("complete") == 1).await;
    site.prints(&format!("alloc status {}", seen.allocs[0].id), 0, "The command was killed after 2s").await;
    let task = |timeout| {
        format!("job \"a\" {{\n task \"t\" {{\n driver = \"raw_exec\"\n kill_timeout = {timeout}\n}}\n}}")
    };
    for (timeout, warning) in
        [("\"1m\"", "kill_timeout of task \"t.t\" is 1m0s"), ("30", "kill_timeout is 30 nanoseconds")]
    {
        site.write("a.hcl", &task(timeout));
        site.prints("job validate a.hcl", 0, warning).await;
    }
}
