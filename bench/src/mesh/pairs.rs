//! Starts a caller's proxy and a receiver's on loopback.

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use authority::{Key, Signer};
use sidecar::settings::{Credentials, FILE, Ports, Settings};

pub(super) struct Pair {
    /// Where a caller connects.
    pub(super) entry: SocketAddr,
    /// Where the first proxy reaches the second.
    between: SocketAddr,
    /// The proxies come last.
    processes: Vec<Child>,
    dir: tempfile::TempDir,
}

impl Pair {
    pub(super) fn drover(program: &Path, service: SocketAddr) -> Result<Pair> {
        let mut pair = Pair::new()?;
        let caller = Ports { upstreams: [(pair.entry, "api".to_owned())].into(), ..Ports::default() };
        for ports in
            [caller, Ports { inbound: Some(pair.between), local: service.to_string(), ..Ports::default() }]
        {
            let mut settings = Settings {
                service: "api".into(),
                memory_mb: 64,
                ports,
                credentials: credentials()?,
                ..Settings::default()
            };
            settings.callers.others = true;
            settings.instances.insert("api".into(), vec![pair.between.to_string()]);
            pair.start(program, model::mesh::PROXY, &[(FILE, &serde_json::to_string(&settings)?)])?;
        }
        pair.ready()
    }

    pub(super) fn haproxy(program: &Path, service: SocketAddr) -> Result<Pair> {
        let (mut pair, Credentials { roots, chain, key, .. }) = (Pair::new()?, credentials()?);
        let (tls, leaf) = ("ssl crt leaf ca-file roots verify required", chain + &key);
        for (from, to) in [
            (pair.entry.to_string(), format!("{} {tls}", pair.between)),
            (format!("{} {tls}", pair.between), service.to_string()),
        ] {
            let config =
                format!("global\n maxconn 2000\nlisten one\n mode tcp\n bind {from}\n server next {to}\n");
            pair.start(program, "-db -f config", &[("config", &config), ("leaf", &leaf), ("roots", &roots)])?;
        }
        pair.ready()
    }

    pub(super) fn consul(program: &Path, service: SocketAddr) -> Result<Pair> {
        let (mut pair, api) = (Pair::new()?, free()?);
        let (http, server, serf) = (api.port(), free()?.port(), free()?.port());
        let ports = format!(
            "-http-port={http} -server-port={server} -serf-lan-port={serf} -serf-wan-port=-1 -dns-port=-1 -grpc-port=-1"
        );
        pair.start(
            program,
            &format!("agent -dev -log-level=err -hcl=disable_update_check=true {ports}"),
            &[],
        )?;
        let receiver = format!("api -service-addr={service} -listen={} -register", pair.between);
        for role in [receiver, format!("web -upstream=api:{}", pair.entry.port())] {
            pair.start(program, &format!("connect proxy -http-addr={api} -service={role}"), &[])?;
        }
        pair.ready()
    }

    /// The memory that no file backs, of the larger proxy.
    pub(super) fn private_mb(&self) -> f64 {
        let of = |process: &Child| {
            let status = fs::read_to_string(format!("/proc/{}/status", process.id())).ok()?;
            status.split("RssAnon:").nth(1)?.split_whitespace().next()?.parse::<f64>().ok()
        };
        self.processes.iter().rev().take(2).filter_map(of).fold(f64::NAN, f64::max) * 1024.0 / 1e6
    }

    fn new() -> Result<Pair> {
        Ok(Pair { entry: free()?, between: free()?, processes: Vec::new(), dir: tempfile::tempdir()? })
    }

    fn start(&mut self, program: &Path, words: &str, files: &[(&str, &str)]) -> Result<()> {
        let dir = self.dir.path().join(self.processes.len().to_string());
        fs::create_dir(&dir)?;
        files.iter().try_for_each(|(name, text)| fs::write(dir.join(name), text))?;
        let started = Command::new(program)
            .args(words.split(' '))
            .current_dir(dir)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        self.processes.push(started.with_context(|| format!("starting {}", program.display()))?);
        Ok(())
    }

    fn ready(self) -> Result<Pair> {
        let start = Instant::now();
        while let Err(error) = super::load::open(self.entry) {
            ensure!(start.elapsed() < Duration::from_secs(60), "a pair of proxies does not answer: {error}");
            std::thread::sleep(Duration::from_millis(100));
        }
        Ok(self)
    }
}

impl Drop for Pair {
    fn drop(&mut self) {
        self.processes.iter_mut().for_each(|process| drop(process.kill().and_then(|()| process.wait())));
    }
}

fn free() -> Result<SocketAddr> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?)
}

fn credentials() -> Result<Credentials> {
    let (signer, valid) =
        (Signer { key: Key::from_secret(b"benchmark"), trust_domain: "bench.consul".into() }, 0..1 << 32);
    let key = signer.key.derive("leaf");
    Ok(Credentials {
        roots: signer.root(signer.key.public(), valid.clone())?.pem,
        chain: signer
            .leaf("spiffe://bench.consul/ns/default/dc/dc1/svc/api", "default", key.public(), valid)?
            .pem,
        key: key.to_pem(),
        trust_domain: signer.trust_domain,
    })
}
