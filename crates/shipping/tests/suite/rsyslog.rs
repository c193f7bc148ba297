//! A real rsyslog behind a real HAProxy.

use std::io::Write;
use std::os::unix::net::UnixStream;
use std::process::{Command, Stdio};

use eventually::eventually;
use tokio::process::Child;

pub(crate) struct Rsyslog {
    pub(crate) address: String,
    _processes: [Child; 2],
    ports: Ports,
    dir: tempfile::TempDir,
}

struct Ports {
    receiver: u16,
    /// Bound, but it does not listen.
    refusing: tokio::net::TcpSocket,
}

pub(crate) fn is_installed() -> bool {
    let runs = |program: &str| Command::new(program).arg("-v").output().is_ok();
    ["haproxy", "rsyslogd"].into_iter().all(|program| require::require(program, runs(program)))
}

impl Rsyslog {
    pub(crate) async fn start() -> Rsyslog {
        let dir = tempfile::tempdir().unwrap();
        let home = dir.path().display();
        let spawn = |words: &[&str], config: String, input: Stdio| {
            let file = dir.path().join(words[0]);
            std::fs::write(&file, config).unwrap();
            let mut command = tokio::process::Command::new(words[0]);
            command.args(&words[1..]).arg("-f").arg(file).stdin(input).kill_on_drop(true).spawn().unwrap()
        };
        let config = format!(
            r#"module(load="imtcp") main_queue(queue.type="Direct")
            input(type="imtcp" address="127.0.0.1" port="0" listenPortFileName="{home}/port")
            template(name="line" type="string" string="%msg%\n")
            if $app-name == "job" then action(type="omfile" file="{home}/lines" template="line")"#
        );
        let rsyslog = spawn(&["rsyslogd", "-n", "-iNONE"], config, Stdio::null());
        let port = async || std::fs::read_to_string(dir.path().join("port")).ok()?.trim().parse::<u16>().ok();
        let receiver = eventually("rsyslog's port", port).await;

        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("tcp://{}", listener.local_addr().unwrap());
        let config = format!(
            "global\n maxconn 50\n stats socket {home}/admin level admin\n\
             listen logs\n mode tcp\n bind fd@0\n timeout connect 5s\n timeout client 50s\n timeout server 50s\n\
             server one 127.0.0.1:{receiver}\n"
        );
        let haproxy = spawn(&["haproxy", "-db"], config, std::os::fd::OwnedFd::from(listener).into());
        eventually("HAProxy", async || UnixStream::connect(dir.path().join("admin")).is_ok()).await;
        let refusing = tokio::net::TcpSocket::new_v4().unwrap();
        refusing.bind(([127, 0, 0, 1], 0).into()).unwrap();
        Rsyslog { address, _processes: [rsyslog, haproxy], ports: Ports { receiver, refusing }, dir }
    }

    /// While it is away, HAProxy's connections to it are refused.
    pub(crate) fn set_away(&self, is_away: bool) {
        let port =
            if is_away { self.ports.refusing.local_addr().unwrap().port() } else { self.ports.receiver };
        let cut = if is_away { "; shutdown sessions server logs/one" } else { "" };
        let mut admin = UnixStream::connect(self.dir.path().join("admin")).unwrap();
        admin.write_all(format!("set server logs/one addr 127.0.0.1 port {port}{cut}\n").as_bytes()).unwrap();
        let response = std::io::read_to_string(admin).unwrap();
        assert!(response.contains("port changed") || response.contains("no need"), "{response}");
    }

    pub(crate) fn texts(&self) -> Vec<String> {
        let lines = std::fs::read_to_string(self.dir.path().join("lines")).unwrap_or_default();
        lines.lines().map(str::to_owned).collect()
    }
}
