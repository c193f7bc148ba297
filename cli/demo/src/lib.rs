//! `demo`: runs a local cluster to explore and to break.
//!
//! Three servers and two client agents run as child processes with durable state in a temporary directory. The demo
//! registers a service and a batch job through a follower, shows a crashing update of the service being reverted,
//! prints what to try, and removes everything on exit. It uses only what a real cluster uses: configuration
//! files, signals and the HTTP API.

mod cluster;
mod command;
mod jobs;
mod overview;
mod printer;
mod process;
mod screen;
mod service;
mod tables;
mod update;

pub use command::command;

use crate::command::DemoArgs;
use cluster::Cluster;
use commands::console::{Console, Failure};
use commands::http::ApiClient;
use overview::Overview;
use printer::Printer;
use runtime::shutdown::{self, Reason};
use runtime::{Clock, Shutdown};
use screen::Screen;
use serde_json::Value;
use std::convert::Infallible;
use std::time::Duration;

/// Startup timeout.
const LIMIT: Duration = Duration::from_secs(60);
/// Polling interval.
const PAUSE: Duration = Duration::from_millis(400);

/// Runs the demo until it is interrupted or, with `-exit`, until the update is reverted. Returns the exit status.
pub(crate) async fn run(args: &DemoArgs) -> u8 {
    let console = Console::of(&commands::args::General::default());
    let shutdown = Shutdown::new();
    let hangups = shutdown::reloads();
    if let Err(error) = shutdown.end_on_signals() {
        console.error(format!("Error listening for signals: {error}"));
        return 1;
    }
    if let Ok(mut hangups) = hangups {
        // Closing the terminal must not leave a cluster running.
        let shutdown = shutdown.clone();
        runtime::task::spawn(async move {
            hangups.next().await;
            shutdown.trigger(Reason::Terminate);
        });
    }
    let mut cluster = match Cluster::start() {
        Ok(cluster) => cluster,
        Err(error) => {
            console.error(format!("Error starting the cluster: {error}"));
            return 1;
        }
    };
    let printer = Printer::new(console, shutdown.clone());
    let shown = tokio::select! {
        shown = show(&mut cluster, Screen::new(printer.clone(), args.verbose), args.exit) => shown,
        // An interrupt is the normal end of the demo, except with `-exit`.
        reason = shutdown.triggered() => match args.exit {
            true => Err(Failure::new(format!("Interrupted ({reason:?}) before the demo had ended."))),
            false => Ok(()),
        },
    };
    let status = match shown {
        _ if printer.has_failed() => 1,
        Ok(()) => 0,
        Err(failure) => {
            console.error(&failure.message);
            console.error(cluster.log_tail());
            failure.exit
        }
    };
    printer.line("\nEnding the cluster: tasks, agents, directories.");
    cluster.stop().await;
    status
}

/// Registers the jobs, shows the update and keeps displaying the cluster. Returns successfully only with `exit`.
async fn show(cluster: &mut Cluster, mut screen: Screen, exit: bool) -> Result<(), Failure> {
    let clock = Clock::system();
    let began = clock.ticks();
    screen.say(&format!(
        "Starting {} servers and {} client agents in {}",
        cluster::SERVERS,
        cluster::CLIENTS,
        cluster.dir().display()
    ));
    // Suggestions are useless if the cluster is about to stop.
    let mut display = Display { cluster, screen, hints: !exit };
    let ready = tokio::time::timeout(LIMIT, display.until(Overview::is_ready)).await.map_err(|_| late())?;
    display.screen.say(&format!("{} leads, and both nodes are ready.", ready.leader().unwrap_or_default()));
    let client = register(&ready, &mut display.screen, exit).await?;
    let updated = match tokio::time::timeout(LIMIT, display.until(Overview::is_done)).await {
        Ok(_) => {
            let seconds = clock.ticks().since(began).as_secs_f64();
            let service = jobs::SERVICE;
            display
                .screen
                .say(&format!("{service} is healthy and {} is complete, after {seconds:.1} s.", jobs::BATCH));
            show_update(&mut display, &client).await
        }
        Err(_) => Err(late()),
    };
    match updated {
        _ if exit => return updated,
        // The user may have broken the cluster on purpose, and may want to look at it.
        Err(failure) => display.screen.say(&failure.message),
        Ok(()) => {}
    }
    display.screen.end_story();
    match display.for_ever().await {}
}

/// Shows a crashing update being stopped and reverted. Fails if that does not happen, or if the service goes silent.
async fn show_update(display: &mut Display<'_>, client: &ApiClient) -> Result<(), Failure> {
    display
        .screen
        .say(&format!("Updating {} to a version that crashes, and sending it requests.", jobs::SERVICE));
    let (sentences, requests) = tokio::select! {
        updated = update::crash_and_revert(client) => updated?,
        never = display.for_ever() => match never {},
    };
    for sentence in &sentences {
        display.screen.say(sentence);
    }
    display.screen.say(&requests.verdict()?);
    Ok(())
}

/// The cluster and the screen that shows it.
struct Display<'a> {
    cluster: &'a mut Cluster,
    screen: Screen,
    /// Whether to suggest commands.
    hints: bool,
}

impl Display<'_> {
    /// Keeps the screen up to date until the cluster has `reached` a state.
    async fn until(&mut self, reached: fn(&Overview) -> bool) -> Overview {
        loop {
            let overview = Overview::fetch(self.cluster).await;
            let hints = self.cluster.hints(&overview).filter(|_| self.hints);
            self.screen.show(&overview, hints.as_ref());
            if reached(&overview) {
                return overview;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn for_ever(&mut self) -> Infallible {
        loop {
            self.until(|_| false).await;
        }
    }
}

fn late() -> Failure {
    Failure::new(format!("The cluster did not become ready within {} s.", LIMIT.as_secs()))
}

/// Registers the example jobs through a follower, which forwards them to the leader. Returns its client.
async fn register(overview: &Overview, screen: &mut Screen, exit: bool) -> Result<ApiClient, Failure> {
    let (name, address) = overview.follower().ok_or_else(|| Failure::new("no follower is available"))?;
    let client = ApiClient::at(&address).map_err(|e| Failure::because("Error initializing client", &e))?;
    let program =
        std::env::current_exe().map_err(|e| Failure::new(format!("Error finding this program: {e}")))?;
    // These two wait for the user, so a demo that ends by itself has no use for them.
    let to_explore = [jobs::parameterized(), jobs::unplaced()].into_iter().filter(|_| !exit);
    for job in [jobs::service(&program), jobs::batch()].into_iter().chain(to_explore) {
        let id = job["ID"].as_str().unwrap_or_default().to_owned();
        let body = serde_json::json!({ "Job": job });
        client
            .put::<_, Value>("/v1/jobs", &[], &body)
            .await
            .map_err(|e| Failure::because(&format!("Error registering {id} through {name}"), &e))?;
        screen.say(&format!("Registered job {id} through {name}, a follower."));
    }
    Ok(client)
}
