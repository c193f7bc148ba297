//! Agents on difficult hosts: low limits, unusual networks, containers, `kill -9`.

use std::process::Command;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use require::require;

use crate::setups::agent::{Agent, Done, drover_under, eventually, job};

/// Whether a shell command succeeds. If not, records a skip.
#[track_caller]
pub(crate) fn can(script: &str) -> bool {
    let works = Command::new("sh").args(["-c", script]).output().is_ok_and(|done| done.status.success());
    require(&format!("a host where `{script}` works"), works)
}

fn wait_for_end(pid: &str) {
    let runs =
        || std::fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "));
    // The main thread can be a zombie while other threads still hold the process's files and locks.
    let threads = || std::fs::read_dir(format!("/proc/{pid}/task")).map_or(0, Iterator::count);
    eventually("the end of the process", || (!runs() && threads() <= 1).then_some(()));
}

#[test]
fn tasks_get_their_user_and_not_the_limit_that_the_agent_was_given() {
    let agent = Agent::start_under(&["sh", "-c", "ulimit -Sn 256; exec \"$@\"", "sh"], &["-dev"], "");
    let limits = std::fs::read_to_string(format!("/proc/{}/limits", agent.pid())).unwrap();
    let files: Vec<_> = limits.split("Max open files").nth(1).unwrap().split_whitespace().collect();
    assert_eq!(files[0], files[1]);
    agent.submit(&job("limit", "batch", "ulimit -n", ""));
    assert_eq!(agent.output("limit", 1), format!("{}\n", files[1].parse::<u64>().unwrap().min(65_536)));
    if can("[ $(id -u) = 0 ] && id daemon") {
        let script = "echo $USER $LOGNAME $HOME $(grep Groups: /proc/self/status); echo daemon daemon ~daemon Groups: $(id -G daemon)";
        agent.submit(
            &job("user", "batch", script, "").replace(r#""Driver""#, r#""User": "daemon", "Driver""#),
        );
        let output = agent.output("user", 2);
        assert_eq!(output.lines().next(), output.lines().nth(1));
    }
}

#[test]
fn the_agents_umask_keeps_no_file_from_a_task() {
    if !can("[ $(id -u) = 0 ] && id daemon") {
        return;
    }
    let data = tempfile::tempdir().unwrap();
    let stored = format!("data_dir = \"{}/above/data\"", data.path().display());
    for (umask, config) in [("077", ""), ("027", stored.as_str())] {
        let wrapper = format!("umask {umask}; exec \"$@\"");
        let agent = Agent::start_under(&["sh", "-c", &wrapper, "sh"], &["-dev"], config);
        // The supervisor creates the log after it has started the task.
        let script = "umask; log=$NOMAD_ALLOC_DIR/logs/t.stdout.0; until [ -s $log ]; do sleep 0.1; done; stat -c %a $log";
        let of_user =
            |id| job(id, "batch", script, "").replace(r#""Driver""#, r#""User": "daemon", "Driver""#);
        agent.submit(&of_user("raw"));
        agent.submit(&of_user("isolated").replace("raw_exec", "exec"));
        assert_eq!(agent.output("raw", 2), format!("0{umask}\n644\n"));
        assert_eq!(agent.output("isolated", 2), "0022\n644\n");
    }
}

#[test]
fn a_subnet_without_a_bridges_name_is_warned_about() {
    if can("docker info") {
        let agent = Agent::start(&["-dev"], "client { bridge_network_subnet = \"198.51.100.0/24\" }");
        agent.wait_for_log("client.bridge_network_subnet has no effect without client.bridge_network_name");
    }
}

#[test]
fn an_unusable_trace_collector_does_not_stop_the_agent() {
    let collector = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("OTEL_EXPORTER_OTLP_ENDPOINT=https://{}", collector.local_addr().unwrap());
    let wrapper = ["env", &endpoint, "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf"];
    let agent = Agent::start_under(&wrapper, &["-dev", "-client=false"], "");
    agent.wait_for_log("http/protobuf is not supported");
    agent.wait_for_log("no spans are sent");
}

#[test]
fn a_node_takes_the_address_that_its_device_gets_after_the_start() {
    let setup = "ip link set lo up && ip link add eth0 type veth peer name eth1 && ip link set eth1 up";
    if !can(&format!("unshare --net sh -c '{setup}'")) {
        return;
    }
    let script = format!("{setup} && exec \"$@\"");
    let wrapper = ["unshare", "--net", "sh", "-c", &script, "sh"];
    let agent = Agent::start_under(&wrapper, &["-dev"], r#"client { network_interface = "eth0" }"#);
    let inside = ["nsenter", "--net", "--target", &agent.pid().to_string()];
    let mut ask = drover_under(&inside, agent.dir.path());
    let shown = r#"{{.Status}} {{index .Attributes "unique.network.ip-address"}}"#;
    ask.args(["node", "status", "-self", "-t", shown]).env("NOMAD_ADDR", &agent.address);
    eventually("a ready node", || Done(ask.output().unwrap()).text().starts_with("ready"));
    let lease = "ip addr add 192.0.2.7/24 dev eth0 && ip link set eth0 up";
    Done(Command::new(inside[0]).args(&inside[1..]).args(["sh", "-c", lease]).output().unwrap()).ok();
    agent.wait_for_log("the node's addresses have changed");
    eventually("the address", || Done(ask.output().unwrap()).text().trim() == "ready 192.0.2.7");
}

#[test]
fn a_host_with_only_lo_and_no_route_has_a_node() {
    if !can("unshare --net ip link set lo up") {
        return;
    }
    for (setup, ip) in [("true", "127.0.0.1"), ("ip addr add 192.168.7.7/32 dev lo", "192.168.7.7")] {
        let data = tempfile::tempdir().unwrap();
        let script = format!("ip link set lo up && {setup} && exec \"$@\"");
        let (flags, config) =
            (["-server", "-client", "-bootstrap-expect=1"], format!("data_dir = {:?}", data.path()));
        let agent = Agent::start_under(&["unshare", "--net", "sh", "-c", &script, "sh"], &flags, &config);
        assert!(agent.address.starts_with(&format!("http://{ip}:")), "{}", agent.address);
        let mut ask = drover_under(&["nsenter", "--net", "--target", &agent.pid().to_string()], data.path());
        let shown = r#"{{.Status}} {{index .Attributes "unique.network.ip-address"}}"#;
        ask.args(["node", "status", "-self", "-t", shown]).env("NOMAD_ADDR", &agent.address);
        eventually("a node with that address", || {
            (Done(ask.output().unwrap()).text().trim() == format!("ready {ip}")).then_some(())
        });
    }
}

#[test]
fn a_restart_of_the_agents_container_counts_against_no_task() {
    let container = ["unshare", "--pid", "--mount-proc", "--kill-child"];
    if !can(&format!("{} true", container.join(" "))) {
        return;
    }
    let data = tempfile::tempdir().unwrap();
    let config = format!("data_dir = {:?}", data.path());
    let mut first = Agent::start_under(&container, &["-dev"], &config);
    first.submit(&job("a", "service", "echo up; exec sleep 600", ""));
    first.output("a", 1);
    first.wait_for_log("task started");
    let inner = std::fs::read_to_string(format!("/proc/{0}/task/{0}/children", first.pid())).unwrap();
    first.kill();
    wait_for_end(inner.trim());
    let second = Agent::start(&["-dev"], &config);
    second.output("a", 2);
    let task = eventually("the reason of the second start", || {
        let task = second.get("/v1/allocations")[0]["TaskStates"]["t"].take();
        task.to_string().contains("was started again").then_some(task)
    });
    assert_eq!(task["Restarts"], 0);
}

#[test]
fn leftovers_of_a_killed_dev_agent_are_cleared() {
    let mut killed = Agent::with_node(&["-dev"], "");
    let [lasting, ending] = ["lasting", "ending"].map(|name| {
        killed.submit(&job(name, "service", "echo $$ $PPID; exec sleep 600", ""));
        killed.output(name, 1)
    });
    let beside = format!("TMPDIR={}", killed.dir.path().display());
    let _living = Agent::start_under(&["env", &beside], &["-dev", "-client=false"], "");
    killed.kill();
    // A supervisor whose task has ended obeys SIGTERM.
    for pid in ending.split_whitespace() {
        kill(Pid::from_raw(pid.parse().unwrap()), Signal::SIGTERM).unwrap();
        wait_for_end(pid);
    }
    let _next = Agent::start_under(&["env", &beside], &["-dev", "-client=false"], "");
    lasting.split_whitespace().for_each(wait_for_end);
    eventually("only the directories of the two living agents", || {
        let entries = std::fs::read_dir(killed.dir.path()).unwrap().flatten();
        (entries.filter(|entry| entry.path().is_dir()).count() == 2).then_some(())
    });
}
