//! `/v1/metrics` reports live values with Nomad's names and labels.

use crate::setups::agent::{Agent, eventually, job};

fn scrape(agent: &Agent) -> String {
    agent.run(&["operator", "metrics", "-format", "prometheus"]).ok()
}

/// The value of the series of that name whose labels contain a text.
fn value(text: &str, name: &str, labels: &str) -> Option<f64> {
    let line =
        text.lines().find(|line| line.split(['{', ' ']).next() == Some(name) && line.contains(labels))?;
    line.rsplit(' ').next()?.parse().ok()
}

#[test]
fn metrics_cover_jobs_nodes_and_tasks() {
    let config = "name = \"n1\"\ntelemetry { use_node_name = true }\nclient { memory_total_mb = 100 }";
    let agent = Agent::with_node(&["-dev"], config);
    agent.submit(&job("web", "service", "echo up; exec sleep 600", ""));
    agent.submit(&job("big", "batch", "true", "").replace(r#""MemoryMB": 16"#, r#""MemoryMB": 500"#));
    agent.output("web", 1);
    agent.run(&["node", "eligibility", "-self", "-disable"]).ok();
    let task = r#"host="n1",job="web",namespace="default",task="t",task_group="g"}"#;
    let node = r#"node_pool="default",node_scheduling_eligibility="ineligible",node_status="ready"}"#;
    let mut text = String::new();
    for (name, labels, expected) in [
        ("nomad_nomad_job_summary_running", r#"{host="n1",job="web",namespace="default",task_group="g"}"#, 1),
        ("nomad_nomad_job_status_running", "n1", 1),
        ("nomad_nomad_blocked_evals_total_blocked", "n1", 1),
        ("nomad_nomad_blocked_evals_job_memory", "big", 500),
        ("nomad_nomad_blocked_evals_memory", "dc1", 500),
        ("nomad_nomad_heartbeat_active", "n1", 1),
        ("nomad_client_allocations_running", node, 1),
        ("nomad_client_unallocated_memory", node, 84),
        ("nomad_client_allocs_running", task, 1),
        ("nomad_client_allocs_memory_allocated", task, 16 << 20),
        ("nomad_state_jobs", "", 2),
    ] {
        text = eventually(name, || {
            Some(scrape(&agent)).filter(|text| value(text, name, labels) == Some(expected.into()))
        });
    }
    for name in [
        "nomad_client_allocs_memory_usage",
        "nomad_client_host_memory_total",
        "nomad_nomad_plan_submit_count",
        "nomad_raft_commitTime_sum",
        "nomad_runtime_alloc_bytes",
    ] {
        assert!(value(&text, name, "n1") > Some(0.0), "{name}: {text}");
    }
}

#[test]
fn the_telemetry_block_selects_the_metrics() {
    let config = r#"telemetry {
        prometheus_metrics = true
        disable_hostname = true
        prefix_filter = ["-nomad.raft", "+nomad.raft.apply"]
    }"#;
    let data = tempfile::tempdir().unwrap();
    let flags = ["-server", "-client", "-bootstrap-expect=1", "-bind=127.0.0.1"];
    let agent = Agent::with_node(&flags, &format!("data_dir = {:?}\n{config}", data.path()));
    let text = scrape(&agent);
    assert!(text.contains("# TYPE nomad_raft_apply counter") && text.contains("nomad_client_allocated_cpu"));
    assert!(
        !["host=", "nomad_client_host_", "nomad_raft_peers"].iter().any(|part| text.contains(part)),
        "{text}"
    );
    // Nomad's Go client expects all three of an agent that has just started.
    let page = agent.get("/v1/metrics");
    assert!(["Counters", "Gauges", "Samples"].iter().all(|kind| page[kind][0]["Name"].is_string()), "{page}");
}

#[test]
fn metrics_are_pushed_to_statsd_statsite_and_dogstatsd() {
    use std::io::{BufRead, BufReader};
    use std::net::{TcpListener, UdpSocket};

    let [statsd, datadog] = [(); 2].map(|()| UdpSocket::bind("127.0.0.1:0").unwrap());
    let statsite = TcpListener::bind("127.0.0.1:0").unwrap();
    let config = format!(
        r#"name = "n1"
           telemetry {{
             use_node_name = true  collection_interval = "100ms"  circonus_check_id = ""  disable_hostname = ""
             statsd_address = "localhost:{}"  statsite_address = "{}"
             datadog_address = "{}"  datadog_tags = ["env:test"]
             filter_default = false  prefix_filter = ["+nomad.nomad.job_summary.running"]
           }}"#,
        statsd.local_addr().unwrap().port(),
        statsite.local_addr().unwrap(),
        datadog.local_addr().unwrap()
    );
    let agent = Agent::with_node(&["-dev"], &config);
    agent.submit(&job("web", "service", "exec sleep 600", ""));
    let flat = "nomad.nomad.job_summary.running.web.default.g.n1:1|g";
    let tagged =
        "nomad.nomad.job_summary.running:1|g|#env:test,host:n1,job:web,namespace:default,task_group:g";
    for (socket, line) in [(statsd, flat), (datadog, tagged)] {
        socket.set_nonblocking(true).unwrap();
        let mut datagram = [0; 2000];
        eventually(line, || {
            socket
                .recv(&mut datagram)
                .is_ok_and(|length| datagram[..length] == *format!("{line}\n").as_bytes())
        });
    }
    let stream = statsite.accept().unwrap().0;
    stream.set_read_timeout(Some(tests::eventually::TIMEOUT)).unwrap();
    assert!(BufReader::new(stream).lines().take(1000).any(|line| line.unwrap() == flat));
}
