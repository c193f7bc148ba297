//! Sends packets through the rules. The machine, its task and its metadata service are network namespaces of the test.

use std::io;
use std::net::{SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::time::Duration;

use require::require;

use super::*;
use crate::firewall::run_in;
use crate::network::probe::namespace::Namespace;

/// Only this time tells that a packet was dropped.
const PATIENCE: Duration = Duration::from_secs(1);

/// A router with two links. `outside` is its gateway, and also has the addresses of visitors and of a mock service.
struct Site {
    machine: Namespace,
    task: Namespace,
    outside: Namespace,
}

impl Site {
    async fn make() -> Option<Site> {
        let machine = Namespace::new();
        if !require("root", machine.is_ok()) || !require("nft", run("nft", &["--version"], "").await.is_ok())
        {
            return None;
        }
        let site = Site {
            machine: machine.unwrap(),
            task: Namespace::new().unwrap(),
            outside: Namespace::new().unwrap(),
        };
        let [task, outside] = [&site.task, &site.outside].map(|one| one.path().display().to_string());
        let links = format!(
            "ip link add eth0 type veth peer name eth0 netns {outside}; ip link add docker0 type veth peer name eth0 netns {task}
             echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding"
        );
        shell(&site.machine, &links).await;
        for (namespace, device, addresses, gateways) in [
            (
                &site.outside,
                "eth0",
                "10.0.0.9/24 fd00::9/64 203.0.113.9 203.0.113.8 2001:db8::9 192.0.2.99 2001:db8::99",
                "10.0.0.1 fd00::1",
            ),
            (&site.machine, "eth0", "10.0.0.1/24 fd00::1/64 198.51.100.1", "10.0.0.9 fd00::9"),
            (&site.machine, "docker0", "172.17.0.1/24 fd01::1/64", ""),
            (&site.task, "eth0", "172.17.0.2/24 fd01::2/64", "172.17.0.1 fd01::1"),
        ] {
            let script = format!(
                "echo 0 >/proc/sys/net/ipv6/conf/{device}/accept_dad; ip link set lo up; ip link set {device} up
                 for one in {addresses}; do ip address add $one dev {device}; done
                 for one in {gateways}; do ip route add default via $one; done"
            );
            shell(namespace, &script).await;
        }
        Some(site)
    }

    async fn apply(&self, rules: &Rules) {
        run_in(Some(&self.machine), "nft", &["--file", "-"], &rules.script("test")).await.unwrap();
    }
}

async fn shell(namespace: &Namespace, script: &str) {
    run_in(Some(namespace), "sh", &["-ec", script], "").await.unwrap();
}

/// Whether TCP and UDP arrive from an address of `caller` at a program in `server` that listens on all addresses.
fn arrives(caller: &Namespace, from: &str, server: &Namespace, to: &str) -> [bool; 2] {
    let (from, to) = (SocketAddr::new(from.parse().unwrap(), 0), to.parse::<SocketAddr>().unwrap());
    let any = format!("[::]:{}", to.port());
    let (_listener, receiver) =
        server.inside(|| Ok((TcpListener::bind(&any)?, UdpSocket::bind(&any)?))).unwrap();
    receiver.set_read_timeout(Some(PATIENCE)).unwrap();
    let call = || -> io::Result<TcpStream> {
        UdpSocket::bind(from)?.send_to(b"x", to)?;
        let socket = socket2::Socket::new(socket2::Domain::for_address(to), socket2::Type::STREAM, None)?;
        socket.bind(&from.into())?;
        socket.connect_timeout(&to.into(), PATIENCE * 2).map(|()| socket.into())
    };
    [caller.inside(call).is_ok(), receiver.recv(&mut [0]).is_ok()]
}

#[tokio::test]
async fn a_task_reaches_only_the_resolver_of_the_metadata_service() {
    let Some(site) = Site::make().await else { return };
    let of_task = |from, to| arrives(&site.task, from, &site.outside, to);
    let mocks = [("172.17.0.2", "192.0.2.99:80"), ("fd01::2", "[2001:db8::99]:80")];
    assert_eq!(mocks.map(|(from, to)| of_task(from, to)), [[true; 2]; 2]);
    let metadata = ["192.0.2.99", "2001:db8::99"].map(|ip| ip.parse().unwrap()).into();
    site.apply(&Rules { metadata, private: None }).await;
    assert_eq!(mocks.map(|(from, to)| of_task(from, to)), [[false; 2]; 2]);
    for open in ["192.0.2.99:53", "203.0.113.9:80"] {
        assert_eq!(of_task("172.17.0.2", open), [true; 2], "{open}");
    }
    assert_eq!(arrives(&site.machine, "10.0.0.1", &site.outside, "192.0.2.99:80"), [true; 2]);
}

#[tokio::test]
async fn the_callers_address_decides_about_a_private_port() {
    let Some(site) = Site::make().await else { return };
    let private = PrivatePorts {
        ports: [5432, 8080].into(),
        openings: [Opening { address: "198.51.100.1:8080".parse().unwrap(), protocol: Protocol::Udp }].into(),
        bridges: ["docker0".to_owned()].into(),
        machines: ["203.0.113.8".parse().unwrap()].into(),
        trusted_networks: vec!["2001:db8::99/124".parse().unwrap()],
        ..PrivatePorts::default()
    };
    site.apply(&Rules { private: Some(private), ..Rules::default() }).await;
    for (from, to, expected) in [
        ("203.0.113.9", "10.0.0.1:5432", [false; 2]),
        ("2001:db8::9", "[fd00::1]:5432", [false; 2]),
        ("203.0.113.9", "198.51.100.1:8080", [false, true]),
        ("203.0.113.9", "10.0.0.1:22", [true; 2]),
        ("10.0.0.9", "10.0.0.1:5432", [true; 2]),
        ("fd00::9", "[fd00::1]:5432", [true; 2]),
        ("203.0.113.8", "10.0.0.1:5432", [true; 2]),
        ("2001:db8::99", "[fd00::1]:5432", [true; 2]),
    ] {
        assert_eq!(arrives(&site.outside, from, &site.machine, to), expected, "{from} to {to}");
    }
    assert_eq!(arrives(&site.outside, "203.0.113.9", &site.task, "172.17.0.2:80"), [false; 2]);
    assert_eq!(arrives(&site.task, "172.17.0.2", &site.outside, "203.0.113.9:5432"), [true; 2]);
}
