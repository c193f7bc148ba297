//! Kills either side at each step of a join, and repeats the join.

use std::fs;
use std::process::Stdio;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::fleet::Fleet;
use super::machine::Machine;

/// The machine's hello, the server's certificate, the machine's certificate with its request, and the response.
const FLIGHTS: usize = 4;
/// What a server's join writes after the response, in this order.
const FILES: [&str; 5] = [
    "data/cluster/backup.key",
    "data/cluster/ca.pem",
    "data/cluster/cert.pem",
    "data/cluster/grant.json",
    "etc/agent.hcl",
];

/// Passes one connection on to `server`, and withholds the flight with this number. Returns both ends, still open.
async fn relay_until(listener: TcpListener, server: &str, withheld: usize) -> [TcpStream; 2] {
    let (mut machine, mut server) =
        (listener.accept().await.unwrap().0, TcpStream::connect(server).await.unwrap());
    let (mut flight, mut up, mut down) = (0, vec![0; 1 << 16], vec![0; 1 << 16]);
    loop {
        let (sender, bytes, receiver) = tokio::select! {
            read = machine.read(&mut up) => (0, &up[..read.unwrap()], &mut server),
            read = server.read(&mut down) => (1, &down[..read.unwrap()], &mut machine),
        };
        assert!(!bytes.is_empty(), "the connection has ended in flight {flight}");
        flight += usize::from(flight % 2 != sender);
        if flight == withheld {
            return [machine, server];
        }
        receiver.write_all(bytes).await.unwrap();
    }
}

fn members_named(fleet: &Fleet, machine: &Machine) -> usize {
    fleet.members().iter().filter(|member| member["Name"] == machine.name).count()
}

#[tokio::test]
async fn a_join_that_is_cut_at_any_message_ends_with_one_member() {
    let mut fleet = Fleet::of(&[]);
    let server = fleet.machines[0].rpc();
    for (flight, kills_server) in (0..FLIGHTS).flat_map(|flight| [(flight, false), (flight, true)]) {
        let (mut new, token) = (Machine::new(&format!("at-{flight}-{kills_server}")), fleet.token(""));
        let relay = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut join = new.set_up("join");
        let mut join = join
            .args([&relay.local_addr().unwrap().to_string(), &token])
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let connections = relay_until(relay, &server, flight).await;
        if kills_server {
            fleet.machines[0].start();
        } else {
            join.kill().unwrap();
        }
        drop(connections);
        assert!(!join.wait().unwrap().success());
        assert_eq!(members_named(&fleet, &new), usize::from(flight == FLIGHTS - 1), "{}", new.name);
        // The token still pins the former CA.
        fleet.run("cluster ca rotate");
        fleet.write("ca.pem", &fleet.machines[0].grant().ca_pem);
        new.join(&server, &token).unwrap();
        if flight == FLIGHTS - 1 {
            new.start();
            new.await_log("session established");
        }
        assert_eq!(members_named(&fleet, &new), 1, "{}", new.name);
    }
}

#[test]
fn a_join_that_is_cut_at_any_file_or_in_raft_ends_with_one_member() {
    let mut fleet = Fleet::of(&["server"]);
    let (mut new, token, server) = (Machine::new("new"), fleet.token("-role=both"), fleet.machines[0].rpc());
    new.join(&server, &token).unwrap();
    // Each write is atomic, so a kill leaves the first files and lacks the others.
    for written in 0..=FILES.len() {
        FILES[written..].iter().for_each(|file| fs::remove_file(new.path(file)).unwrap());
        new.join(&server, &token).unwrap();
        assert!(FILES.iter().all(|file| new.path(file).exists()), "{written} files were written");
    }
    for step in ["agent started", "found the cluster", "the leader accepted this server"] {
        new.start();
        // A step may have been done without its line, if the last kill came between them.
        tests::eventually::blocking::eventually(step, || {
            new.log().contains(step) || new.log().contains("session established")
        });
        new.kill();
        new.join(&server, &token).unwrap();
    }
    new.start();
    fleet.machines[0].start();
    fleet.machines.push(new);
    fleet.await_whole();
    assert_eq!(fleet.members().len(), 3);
    assert_eq!(fleet.run("operator raft list-peers").lines().skip(1).count(), 3);
}
