//! Configuration keys take effect, and `config validate` reports their errors.

use crate::setups::agent::{Agent, Done, drover, eventually, job};
use nix::sys::signal::Signal;

#[test]
fn validate_names_all_errors_at_once() {
    let dir = tempfile::tempdir().unwrap();
    let text = r#"
        data_dir = "relative"
        bind_addr = "127.0.0.1"
        log_levle = "INFO"
        log_rotate_duration = "1d"
        acl { enabled = "x" }
        ports { http = "x" }
        server { enabled = true  raft_multiplier = 11  job_tracked_versions = 0 }
        client { enabled = true  gc_max_alocs = 1  reservable_cores = "x" }
        plugin "raw_exec" { config { enabeld = true } }"#;
    std::fs::write(dir.path().join("a.hcl"), text).unwrap();
    let said =
        Done(drover(dir.path()).args(["config", "validate"]).arg(dir.path()).output().unwrap()).failed(1);
    let keys = "data_dir log_levle log_rotate_duration acl.enabled ports.http raft_multiplier job_tracked_versions \
                gc_max_alocs reservable_cores enabeld";
    assert!(
        said.starts_with("10 errors occurred") && keys.split(' ').all(|key| said.contains(key)),
        "{said}"
    );
}

#[test]
fn a_node_reflects_its_configuration() {
    let config = r#"
        bind_addr = "{{ GetAllInterfaces | include \"network\" \"127.0.0.0/8\" | attr \"address\" }}"
        client {
            network_interface = "{{ GetAllInterfaces | include `flags` `loopback` | attr `name` }}"
            network_speed = 77
            disk_free_mb = 500
            reserveable_cores = "0"
            nomad_service_discovery = false
            disable_remote_exec = true
        }
        plugin "raw_exec" { config { enabeld = true } }"#;
    let agent = Agent::with_node(&["-dev"], config);
    agent.wait_for_log("unknown option \"enabeld\"");
    let node = agent.get(&format!("/v1/node/{}", agent.get("/v1/nodes")[0]["ID"].as_str().unwrap()));
    let (attributes, resources) = (&node["Attributes"], &node["NodeResources"]);
    assert_eq!(attributes["nomad.service_discovery"], "false");
    assert_eq!(attributes["cpu.reservablecores"], "1");
    assert_eq!(attributes["cpu.usablecompute"], attributes["cpu.frequency"]);
    assert_eq!(resources["Disk"]["DiskMB"], 500);
    assert!(
        resources["Networks"]
            .as_array()
            .unwrap()
            .iter()
            .any(|network| network["Device"] == "lo" && network["MBits"] == 77)
    );
    agent.submit(&job("a", "service", "echo $NOMAD_PARENT_CGROUP $(nproc); exec sleep 600", ""));
    assert_eq!(agent.output("a", 1), "nomad.slice 1\n");
    let refused = agent.run(&["alloc", "exec", "-job", "a", "/bin/true"]).failed(1);
    assert!(refused.contains("disable_remote_exec"), "{refused}");
}

#[test]
fn terminal_allocations_are_collected_above_the_limit() {
    for (limit, last_stays) in [("gc_max_allocs = 3", true), ("gc_disk_usage_threshold = 0.000001", false)] {
        let agent = Agent::with_node(&["-dev"], &format!("client {{ gc_interval = \"50ms\"  {limit} }}"));
        agent.submit(&job("runs", "service", "echo up; exec sleep 600", ""));
        for (name, disk) in
            [("sticky", r#""Sticky": true, "SizeMB""#), ("first", r#""SizeMB""#), ("last", r#""SizeMB""#)]
        {
            agent.submit(&job(name, "batch", "true", "").replace(r#""SizeMB""#, disk));
            eventually("its end", || {
                (agent.get(&format!("/v1/job/{name}"))["Status"] == "dead").then_some(())
            });
        }
        let has_files = |name| agent.run(&["alloc", "fs", "-job", name]).exit() == Some(0);
        eventually(limit, || (["first", "last"].map(has_files) == [false, last_stays]).then_some(()));
        assert!(has_files("runs") && has_files("sticky"));
    }
}

#[test]
fn the_sticky_disk_of_a_held_member_outlasts_every_collection() {
    let config = "client { gc_interval = \"50ms\"  gc_disk_usage_threshold = 0.000001 }";
    let agent = Agent::with_node(&["-dev"], config);
    let script = "cat ../alloc/data/rows || echo fresh; echo found >../alloc/data/rows; exec sleep 600";
    agent.submit(&job("db", "service", script, "").replace(r#""SizeMB""#, r#""Sticky": true, "SizeMB""#));
    assert_eq!(agent.output("db", 1), "fresh\n");
    let id = agent.get("/v1/job/db/allocations")[0]["ID"].as_str().unwrap().to_owned();
    eventually("the rows", || agent.run(&["alloc", "fs", &id, "alloc/data/rows"]).exit() == Some(0));
    agent.run(&["alloc", "hold", &id]).ok();
    eventually("the node's warning", || {
        agent
            .run(&["operator", "attention"])
            .text()
            .contains("keeps the sticky disks of ended allocations (1)")
    });
    agent.run(&["operator", "api", "/v1/client/gc"]).ok();
    assert_eq!(agent.run(&["alloc", "fs", &id, "alloc/data/rows"]).ok(), "found\n");
}

#[test]
fn the_log_file_is_rotated() {
    for key in ["log_rotate_bytes = 1", "log_rotate_duration = \"1ns\""] {
        let logs = tempfile::tempdir().unwrap();
        std::fs::write(logs.path().join("nomad-1.log"), "of another agent").unwrap();
        let config = format!("log_file = {:?}\nlog_rotate_max_files = 2\n{key}", logs.path());
        Agent::with_node(&["-dev"], &config).end();
        assert_eq!(std::fs::read_dir(logs.path()).unwrap().count(), 4, "{key}");
        assert!(["nomad.log", "nomad-1.log"].iter().all(|name| logs.path().join(name).exists()));
    }
}

#[test]
fn a_moved_log_file_is_reopened_and_lines_name_their_task() {
    let logs = tempfile::tempdir().unwrap();
    let file = logs.path().join("agent.log");
    let agent = Agent::with_node(&["-dev"], &format!("log_file = {file:?}"));
    std::fs::rename(&file, logs.path().join("moved")).unwrap();
    agent.signal(Signal::SIGHUP);
    agent.wait_for_log("configuration reloaded");
    agent.submit(&job("a", "batch", "true", ""));
    let line = eventually("the task's start in the new file", || {
        std::fs::read_to_string(&file)
            .ok()?
            .lines()
            .find(|line| line.contains("task started"))
            .map(str::to_owned)
    });
    assert!(["job=\"a\"", "alloc=", "task=\"t\""].iter().all(|field| line.contains(field)), "{line}");
}
