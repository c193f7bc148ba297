//! A client agent for process tests: `agent-under-test <state dir> <alloc dir> <server> [<settings>]` or `… supervisor
//! <spec>`. Not shipped.
//!
//! A number on standard input makes the process kill itself after that many steps. It replies with the steps that
//! remained of the previous number.

use std::collections::BTreeMap;
use std::io::{BufRead, Write};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use client_agent::{
    DockerSettings, ExecSettings, JavaOptions, Options, QemuOptions, QemuSettings, start, supervisor_main,
};
use model::node::HostVolume;
use nix::sys::signal::{Signal, kill};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use tracing_subscriber::filter::{EnvFilter, Targets};
use tracing_subscriber::layer::{Context, SubscriberExt};
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, fmt};

/// The crates that make up the client agent.
const CRATES: [&str; 3] = ["client_agent", "drivers", "workdir"];

/// Steps until this process kills itself; values below 1 disable the countdown.
type Left = Arc<AtomicI64>;

/// Counts every log event of the client agent, including trace level, as one step.
struct Steps(Left);

impl<S: tracing::Subscriber> Layer<S> for Steps {
    fn on_event(&self, _: &tracing::Event<'_>, _: Context<'_, S>) {
        if self.0.load(Ordering::SeqCst) > 0 && self.0.fetch_sub(1, Ordering::SeqCst) == 1 {
            let _ = kill(nix::unistd::getpid(), Signal::SIGKILL);
        }
    }
}

fn listen(left: &Left) {
    for line in std::io::stdin().lock().lines() {
        let Some(steps) = line.ok().and_then(|line| line.parse().ok()) else { return };
        let before = left.swap(steps, Ordering::SeqCst);
        if writeln!(std::io::stdout(), "{before}").is_err() {
            return;
        }
    }
}

fn observe() {
    let left = Left::default();
    let log = fmt::layer()
        .with_ansi(false)
        .with_writer(std::io::stderr)
        .with_filter(EnvFilter::new("info,sled=warn"));
    let steps = Steps(Arc::clone(&left))
        .with_filter(Targets::new().with_targets(CRATES.map(|name| (name, tracing::Level::TRACE))));
    tracing_subscriber::registry().with(log).with(steps).init();
    std::thread::spawn(move || listen(&left));
}

/// Settings: `java` enables that driver, `images` enables qemu with that image directory, `docker` is the plugin's
/// `config` block, `vault` is the address of a Vault, `chroot_env` is that block, and `volume` is the path of the host
/// volume `data`. `DROVER_PODMAN` names the socket for the `podman` driver.
fn apply(settings: &Value, options: &mut Options) -> Option<()> {
    options.java =
        JavaOptions { enabled: settings["java"].as_bool().unwrap_or(false), ..JavaOptions::default() };
    if settings["chroot_env"].is_object() {
        let parts = serde_json::from_value(settings["chroot_env"].clone()).ok()?;
        options.exec = ExecSettings::read("exec", &BTreeMap::new(), &parts).ok()?;
        options.java.isolation = options.exec.clone();
    }
    if let Some(path) = settings["volume"].as_str() {
        let volume = HostVolume { name: "data".into(), path: path.into(), read_only: false };
        options.host_volumes.insert("data".into(), volume);
    }
    if let Some(images) = settings["images"].as_str() {
        let config = BTreeMap::from([("image_paths".to_owned(), json!([images]))]);
        options.qemu = QemuOptions { enabled: true, settings: QemuSettings::read(&config).0 };
    }
    if settings["docker"].is_object() {
        let config = serde_json::from_value(settings["docker"].clone()).ok()?;
        options.docker = DockerSettings::read(&config).ok()?;
    }
    if let Ok(socket) = std::env::var("DROVER_PODMAN") {
        let plugins = json!({"podman": {"config": {"socket_path": socket, "volumes": {"enabled": true}}}});
        options.podman = DockerSettings::of_podman(&serde_json::from_value(plugins).ok()?).ok()?;
    }
    if let Some(address) = settings["vault"].as_str() {
        (options.vault.enabled, options.vault.address) = (true, address.to_owned());
    }
    Some(())
}

fn main() -> ExitCode {
    let args: Vec<std::ffi::OsString> = std::env::args_os().skip(1).collect();
    if args.first().is_some_and(|first| first == "supervisor") {
        return ExitCode::from(u8::try_from(supervisor_main(args)).unwrap_or(1));
    }
    let [state_dir, alloc_dir, server, settings @ ..] = args.as_slice() else {
        return ExitCode::from(64);
    };
    let mut options = Options {
        state_dir: state_dir.into(),
        alloc_dir: alloc_dir.into(),
        servers: vec![server.to_string_lossy().into_owned()],
        raw_exec_enabled: true,
        mock_driver_enabled: true,
        network_interface: Some("lo".to_owned()),
        reconnect_min_ms: 10,
        reconnect_max_ms: 100,
        ..Options::default()
    };
    let settings =
        settings.first().map_or(Ok(Value::Null), |text| serde_json::from_str(&text.to_string_lossy()));
    if settings.ok().and_then(|settings| apply(&settings, &mut options)).is_none() {
        return ExitCode::from(64);
    }
    observe();
    let Ok(tokio) = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build() else {
        return ExitCode::FAILURE;
    };
    tokio.block_on(async {
        match start(options, CancellationToken::new()).await {
            Ok(agent) => {
                // Run until a test sends a signal.
                if tokio::signal::ctrl_c().await.is_ok() {
                    agent.shutdown().await;
                }
                ExitCode::SUCCESS
            }
            Err(error) => {
                tracing::error!(%error, "cannot start the agent");
                ExitCode::FAILURE
            }
        }
    })
}
