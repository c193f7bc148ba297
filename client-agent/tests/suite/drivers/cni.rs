//! Networks that real CNI plugins make. The test has a network namespace of its own, which keeps the machine's bridges
//! and firewall out of it.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use client_agent::{BridgeNetwork, CniSettings, DockerSettings, Options, start};
use model::job::NetworkAsk;
use model::resources::AllocatedPort;
use model::{AllocId, ClientStatus, Task};
use nix::sched::{CloneFlags, unshare};
use require::require;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use super::{DOCKER, EXEC, image, isolates, output, told, until_says};
use crate::agent::Home;
use crate::fake_server::FakeServer;
use crate::jobs::batch;
use crate::{TIMEOUT, eventually};

/// The node's address. Only the test's namespace has it.
const NODE: &str = "192.0.2.1";
const PORT: u16 = 22_080;
/// Serves a page, shows the names that the task has, and fetches the page through the node's port.
const SCRIPT: &str = "trap 'exit 0' INT TERM; echo page > /local/index.html; busybox httpd -p 80 -h /local; \
                      busybox hostname; cat /etc/hostname /etc/resolv.conf /etc/hosts; \
                      echo hairpin $(busybox wget -Y off -q -O - http://$NOMAD_HOST_ADDR_web); sleep 600 & wait";

/// Runs a test in a thread with a new network namespace. Its threads and processes inherit that.
fn in_own_network(test: impl AsyncFnOnce() + Send + 'static) {
    let has = |program: &str| Command::new(program).arg("--help").output().is_ok();
    let plugins = require("containernetworking-plugins", Path::new("/usr/lib/cni/bridge").is_file());
    if !(plugins && isolates() && ["ip", "iptables", "busybox"].iter().all(|name| require(name, has(name)))) {
        return;
    }
    let thread = std::thread::spawn(move || {
        unshare(CloneFlags::CLONE_NEWNET).unwrap();
        for words in [vec!["link", "set", "lo", "up"], vec!["address", "add", NODE, "dev", "lo"]] {
            assert!(Command::new("ip").args(words).status().unwrap().success());
        }
        tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()
            .unwrap()
            .block_on(test());
    });
    thread.join().unwrap();
}

async fn place(server: &FakeServer, mode: &str, task: Task) -> AllocId {
    let mut job = (*batch("cni", vec![task])).clone();
    let port = model::job::PortAsk { label: "web".into(), ..Default::default() };
    let (mode, hostname) = (mode.to_owned(), "box-${NOMAD_ALLOC_INDEX}".to_owned());
    job.task_groups[0].networks =
        vec![NetworkAsk { mode, hostname, dynamic_ports: vec![port], ..NetworkAsk::default() }];
    let port =
        AllocatedPort { label: "web".into(), value: PORT, to: 80, host_ip: NODE.into(), shared: false };
    server.place_with(&Arc::new(job), |alloc| alloc.resources.ports = vec![port].into()).await
}

fn serves(address: &str) -> bool {
    let fetch = || -> std::io::Result<String> {
        let (mut stream, mut answer) = (TcpStream::connect((address, PORT))?, String::new());
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
        stream.read_to_string(&mut answer).map(|_| answer)
    };
    fetch().is_ok_and(|answer| answer.ends_with("page\n"))
}

/// Asks from a second namespace, while the firewall of the test's own drops what no rule forwards.
fn serves_another_machine() -> bool {
    let inside = format!(
        "ip link add far0 type veth peer name near0 netns $0 && ip address add 203.0.113.2/24 dev far0 && \
         ip link set far0 up && ip route add default via 203.0.113.1 && \
         nsenter -t $0 -n sh -c \"ip address add 203.0.113.1/24 dev near0 && ip link set near0 up\" && \
         timeout {} busybox wget -Y off -q -O - http://{NODE}:{PORT}",
        TIMEOUT.as_secs()
    );
    shell(&format!("iptables -P FORWARD DROP && unshare --net sh -c '{inside}' $$; true")) == "page\n"
}

fn shell(script: &str) -> String {
    String::from_utf8(Command::new("sh").args(["-c", script]).output().unwrap().stdout).unwrap()
}

/// Stops the allocation, and waits until the plugins have released its network.
async fn end(home: &Home, server: &FakeServer, id: AllocId) {
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    let attachment = home.allocs().join(format!("{id}/.drover/network.json"));
    eventually("the network is released", || (!attachment.exists()).then_some(())).await;
    let rules = Command::new("iptables").args(["-t", "nat", "-S"]).output().unwrap().stdout;
    assert!(!String::from_utf8(rules).unwrap().contains(&format!(" {PORT} ")));
}

#[test]
fn a_bridge_without_docker_has_ports_and_is_made_again() {
    in_own_network(async || {
        let (home, server) = (Home::new(), FakeServer::start().await);
        let bridge = format!("drover{}", std::process::id());
        let options = Options {
            docker: DockerSettings::read(&[("enabled".to_owned(), json!(false))].into()).unwrap(),
            cni: CniSettings { bridge: bridge.clone(), hairpin: true, ..CniSettings::default() },
            bridge_network: BridgeNetwork { ports_on_every_address: true, ..BridgeNetwork::default() },
            ..home.options(&server)
        };
        let agent = start(options, CancellationToken::new()).await.unwrap();
        let id = place(&server, "bridge", EXEC.task(SCRIPT)).await;
        until_says(&home, id, "stdout", "hairpin").await;
        let said = output(&home, id, "stdout");
        assert!(said.starts_with("box-0\nbox-0\n") && said.ends_with("\tbox-0\nhairpin page\n"), "{said}");
        assert!(serves(NODE) && serves("127.0.0.1"));
        assert_eq!(told(&server, id, "no effect"), [""; 0]);
        assert!(serves_another_machine());

        // This is what `ip netns delete` does.
        let file = format!("/run/netns/{id}");
        nix::mount::umount2(file.as_str(), nix::mount::MntFlags::MNT_DETACH).unwrap();
        std::fs::remove_file(file).unwrap();
        let again = || (output(&home, id, "stdout").matches("hairpin page").count() == 2).then_some(());
        eventually("it runs in a new network", again).await;
        assert!(serves(NODE));
        assert_eq!(shell("iptables -S CNI-FORWARD").matches(&format!("-o {bridge} -j ACCEPT")).count(), 1);
        end(&home, &server, id).await;
        let file = Path::new("/run/netns").join(id.to_string());
        eventually("the namespace is removed", || (!file.exists()).then_some(())).await;
        agent.shutdown().await;
        std::fs::remove_dir_all(format!("/var/lib/cni/networks/{bridge}")).unwrap();
    });
}

#[test]
fn a_container_gets_the_ports_and_resolvers_of_a_cni_network() {
    if !image::made() {
        return;
    }
    in_own_network(async || {
        let (home, server) = (Home::new(), FakeServer::start().await);
        let ipam = json!({
            "type": "host-local", "subnet": "198.51.100.0/24", "routes": [{"dst": "0.0.0.0/0"}],
            "dataDir": home.0.path().join("leases"),
        });
        let network = json!({"name": "own", "plugins": [
            {"type": "bridge", "isGateway": true, "hairpinMode": true, "ipam": ipam,
             "dns": {"nameservers": ["198.51.100.53"], "search": ["own.test"]}},
            {"type": "portmap", "capabilities": {"portMappings": true}},
        ]});
        std::fs::write(home.0.path().join("own.conflist"), network.to_string()).unwrap();
        let cni = CniSettings { configurations: home.0.path().to_owned(), ..CniSettings::default() };
        let agent = start(Options { cni, ..home.options(&server) }, CancellationToken::new()).await.unwrap();
        let mut task = DOCKER.task(SCRIPT);
        task.config.insert("extra_hosts".into(), json!(["db.test:198.51.100.7"]));
        let id = place(&server, "cni/own", task).await;
        until_says(&home, id, "stdout", "hairpin").await;
        let said = output(&home, id, "stdout");
        assert!(said.starts_with("box-0\nbox-0\nsearch own.test\nnameserver 198.51.100.53\n"), "{said}");
        assert!(said.ends_with("198.51.100.2\tbox-0\n198.51.100.7 db.test\nhairpin page\n"), "{said}");
        assert!(serves(NODE) && !serves("127.0.0.1"));
        end(&home, &server, id).await;
        super::Remains::of(&home, &[id]).until_idle().await;
        agent.shutdown().await;
    });
}
