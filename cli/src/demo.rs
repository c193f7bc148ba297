//! `demo`: runs a local cluster to explore and to break.
//!
//! Three servers and two client agents run as child processes with durable state in a temporary directory. The demo
//! registers a service and a batch job through a follower, displays what runs where, and removes everything on exit. It
//! uses only what a real cluster uses: configuration files, signals and the HTTP API.

mod cluster;
mod jobs;
mod overview;
mod process;
mod screen;

use crate::command::demo::DemoArgs;
use crate::console::{Console, Failure};
use crate::http::ApiClient;
use cluster::Cluster;
use overview::Overview;
use runtime::shutdown::{self, Reason};
use runtime::{Clock, Shutdown, Ticks};
use screen::Screen;
use serde_json::Value;
use std::time::Duration;

/// Startup timeout.
const LIMIT: Duration = Duration::from_secs(60);
/// Polling interval.
const PAUSE: Duration = Duration::from_millis(400);

/// Runs the demo until it is interrupted or, with `-exit`, until the jobs run. Returns the exit status.
pub(crate) async fn run(args: &DemoArgs) -> u8 {
    let console = Console::of(&crate::args::General::default());
    let shutdown = Shutdown::new();
    let hangups = shutdown::reloads();
    if let Err(error) = shutdown.end_on_signals() {
        console.error(format!("Error listening for signals: {error}"));
        return 1;
    }
    if let Ok(mut hangups) = hangups {
        // Closing the terminal must not leave a cluster running.
        let shutdown = shutdown.clone();
        tokio::spawn(async move {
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
    let shown = tokio::select! {
        shown = show(&mut cluster, console, args.exit) => shown,
        // An interrupt is the normal end of the demo, except with `-exit`.
        reason = shutdown.triggered() => match args.exit {
            true => Err(Failure::new(format!("Interrupted ({reason:?}) before all jobs were running."))),
            false => Ok(()),
        },
    };
    let status = match shown {
        Ok(()) => 0,
        Err(failure) => {
            console.error(&failure.message);
            console.error(cluster.log_tail());
            failure.exit
        }
    };
    console.line("\nEnding the cluster: tasks, agents, directories.");
    cluster.stop().await;
    status
}

/// Registers the jobs and keeps displaying the cluster. Returns successfully only with `exit`.
async fn show(cluster: &mut Cluster, console: Console, exit: bool) -> Result<(), Failure> {
    let clock = Clock::system();
    let began = clock.ticks();
    let mut screen = Screen::new(console);
    screen.say(&format!(
        "Starting {} servers and {} client agents in {}",
        cluster::SERVERS,
        cluster::CLIENTS,
        cluster.dir().display()
    ));
    let mut registered = false;
    loop {
        let overview = Overview::fetch(cluster).await;
        // Suggestions are useless if the cluster is about to stop.
        let hints = if exit { Vec::new() } else { cluster.hints(&overview) };
        screen.show(&overview, &hints);
        if !registered && overview.is_ready() {
            register(&overview, &mut screen, exit).await?;
            registered = true;
        }
        if registered && overview.is_done() && exit {
            screen.say(&format!(
                "All jobs have started, after {:.1} s.",
                clock.ticks().since(began).as_secs_f64()
            ));
            return Ok(());
        }
        overdue(&clock, began, registered && (!exit || overview.is_done()))?;
        tokio::time::sleep(PAUSE).await;
    }
}

fn overdue(clock: &Clock, began: Ticks, achieved: bool) -> Result<(), Failure> {
    if achieved || clock.ticks().since(began) < LIMIT {
        return Ok(());
    }
    Err(Failure::new(format!("The cluster did not become ready within {} s.", LIMIT.as_secs())))
}

/// Registers the example jobs through a follower, which forwards them to the leader.
async fn register(overview: &Overview, screen: &mut Screen, exit: bool) -> Result<(), Failure> {
    let (name, address) = overview.follower().ok_or_else(|| Failure::new("no follower is available"))?;
    let client = ApiClient::at(&address).map_err(|e| Failure::because("Error initializing client", &e))?;
    // These two wait for the user, so a demo that ends by itself has no use for them.
    let to_explore = [jobs::parameterized(), jobs::unplaced()].into_iter().filter(|_| !exit);
    for job in [jobs::service(), jobs::batch()].into_iter().chain(to_explore) {
        let id = job["ID"].as_str().unwrap_or_default().to_owned();
        let body = serde_json::json!({ "Job": job });
        client
            .put::<_, Value>("/v1/jobs", &[], &body)
            .await
            .map_err(|e| Failure::because(&format!("Error registering {id} through {name}"), &e))?;
        screen.say(&format!("Registered job {id} through {name}, a follower."));
    }
    Ok(())
}
