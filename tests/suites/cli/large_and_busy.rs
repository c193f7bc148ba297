//! What commands do about an agent that is busy, a response that is lost, and a job file as large as one may be.

use std::io::{BufRead, BufReader};
use std::net::{Shutdown, TcpListener};
use std::process::{Command, Stdio};

use tests::eventually::eventually;

use crate::setups::job_file::service;
use crate::setups::site::Site;

const FILE_BYTES_MAX: usize = 1 << 20;

#[tokio::test]
async fn a_plan_and_a_write_wait_for_a_busy_agent() {
    let mut site = Site::start(0).await;
    site.cluster.restart_with(0, "limits { http_max_requests_per_second = 1 }").await.unwrap();
    site.cluster.leader().await.unwrap();
    site.write("job.hcl", &service("web").text());
    site.write("body.json", r#"{"Name":"team"}"#);
    for (line, ending) in [
        ("job plan job.hcl", "Job Modify Index"),
        ("operator api -X PUT /v1/system/gc", ""),
        ("namespace apply -json body.json", "Successfully"),
    ] {
        // The limit may have ended by the time that the command asks.
        eventually(line, async || {
            while site.cluster.get(0, "/v1/regions").await.is_ok() {}
            let (_, text) = site.command(line).await;
            assert!(text.contains(ending) && !text.contains("429"), "{line}: {text}");
            text.matches("The agent is busy").count() == 1
        })
        .await;
    }
}

#[tokio::test]
async fn a_job_file_at_its_limit_is_validated_and_registered() {
    let site = Site::start(0).await;
    let data = "key = \"value\"\n".repeat(FILE_BYTES_MAX / 14 - 100);
    let template = format!("template {{\ndestination = \"local/a\"\ndata = <<END\n{data}END\n}}");
    let with_template = service("long").with_on_task(template).text();
    let task = "task \"t\" {\ndriver = \"raw_exec\"\nconfig { command = \"/bin/true\" }\n}";
    let groups = (0..2_500).map(|number| format!("group \"g{number}\" {{\ncount = 0\n{task}\n}}\n"));
    let with_groups = format!("job \"wide\" {{\n{}}}\n", String::from_iter(groups));
    for (text, said) in [(with_template, "do not keep it"), (with_groups, "registration successful")] {
        assert!(text.len() <= FILE_BYTES_MAX);
        site.write("job.hcl", &text);
        site.prints("job validate job.hcl", 0, "successful").await;
        site.prints("job run -detach job.hcl", 0, said).await;
    }
    assert_eq!(
        site.get("/v1/job/long").await["TaskGroups"][0]["Tasks"][0]["Templates"][0]["EmbeddedTmpl"],
        data
    );
    assert!(site.get("/v1/job/wide/submission?version=0").await["Source"].is_string());
}

#[test]
fn a_write_whose_response_is_lost_may_have_happened() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut command = Command::new(tests::bin());
    command.args(["system", "gc"]).env("NOMAD_ADDR", format!("http://{}", listener.local_addr().unwrap()));
    let child = command.stderr(Stdio::piped()).spawn().unwrap();
    let (connection, _) = listener.accept().unwrap();
    assert!(BufReader::new(&connection).lines().any(|line| line.unwrap().is_empty()));
    connection.shutdown(Shutdown::Write).unwrap();
    let said = String::from_utf8(child.wait_with_output().unwrap().stderr).unwrap();
    assert!(said.contains("the outcome is unknown"), "{said}");
}
