//! `top`: a live view of the cluster, its jobs and its allocations, refreshed until the user quits.
//!
//! Without a terminal it prints the view once.

mod keys;
mod overview;
mod screen;

use crate::command::top::TopArgs;
use crate::console::{Console, Failure, client};
use crate::http::ApiClient;
use crate::session::terminal::{self, Raw};
use keys::{Key, Keys};
use overview::Overview;
use screen::Screen;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

/// Escape codes that enter and leave the alternate screen with a hidden cursor.
const ENTER: &str = "\u{1b}[?1049h\u{1b}[?25l";
const LEAVE: &str = "\u{1b}[?25h\u{1b}[?1049l";

pub(crate) async fn run(args: &TopArgs, console: Console) -> Result<u8, Failure> {
    let mut general = args.general.clone();
    if client(&general)?.connection().namespace.is_empty() {
        // Default to all namespaces.
        general.namespace = Some("*".to_owned());
    }
    let client = client(&general)?;
    let first = overview::fetch(&client).await?;
    if args.once || !terminal::is_interactive() {
        console.write(Screen::new(args.verbose).whole(&first).as_bytes());
        return Ok(0);
    }
    let pause = Duration::from_secs(args.interval.unwrap_or(1).clamp(1, 3_600));
    let Some(raw) = Raw::enter() else {
        return Err(Failure::new("Cannot switch the terminal to raw mode; try -once"));
    };
    console.write(ENTER.as_bytes());
    let done = draw(&client, console, first, pause, args.verbose).await;
    console.write(LEAVE.as_bytes());
    drop(raw);
    done.map(|()| 0)
}

async fn draw(
    client: &ApiClient,
    console: Console,
    first: Overview,
    pause: Duration,
    verbose: bool,
) -> Result<(), Failure> {
    let failed =
        |error: std::io::Error| Failure::new(format!("Error listening for terminal signals: {error}"));
    let mut resized = signal(SignalKind::window_change()).map_err(failed)?;
    let mut ended = signal(SignalKind::terminate()).map_err(failed)?;
    let mut keys = Keys::listen();
    let mut screen = Screen::new(verbose);
    let mut overview = first;
    let mut clock = tokio::time::interval(pause);
    clock.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        let size = terminal::size().unwrap_or(terminal::SIZE_DEFAULT);
        console.write(screen.render_frame(&overview, size).as_bytes());
        tokio::select! {
            _ = clock.tick() => match overview::fetch(client).await {
                Ok(now) => overview = now,
                // Keep the previous data and display the error.
                Err(failure) => overview.refresh_error = failure.message,
            },
            key = keys.next() => match key {
                Some(Key::Quit) | None => return Ok(()),
                Some(key) => screen.press(key),
            },
            _ = resized.recv() => {}
            _ = ended.recv() => return Ok(()),
        }
    }
}
