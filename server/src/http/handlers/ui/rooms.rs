//! Live updates. Viewers with the same URL and token share a room, which renders once for all of them.
//!
//! Rooms take turns and rest between them, so that under load updates come later and scheduling keeps its processor.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use state::Table;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use ui::Context;
use ui::changes::Parts;

use super::sockets::Output;
use super::visit::Visit;
use crate::http::HttpApp;
use crate::http::pipeline::catch_panic::catch_panic;
use crate::open_pages::{Rendering, RoomKey};

/// Rooms rest this many times as long as they worked. With the sending, they stay within a tenth of a core.
const REST_FACTOR: u64 = 15;
/// The least time between two renderings of a room.
const PAUSE: Duration = Duration::from_millis(400);
/// How often a room looks at what the tables do not announce: agents' answers, the leader, backups, a token's expiry.
const POLL: Duration = Duration::from_secs(2);

type Room = watch::Sender<Arc<Rendering>>;

/// Sends a page and then its changes. A slow viewer skips renderings.
pub(super) async fn watch(visit: Visit, output: Output) -> Option<()> {
    let mut room = enter(visit);
    let mut shown = Arc::<Rendering>::default();
    loop {
        let newest = room.wait_for(|newest| newest.number > shown.number).await.ok()?.clone();
        let patch = match newest.number == shown.number + 1 {
            true => newest.patch.clone(),
            false => newest.parts.patch_from(&shown.parts).into(),
        };
        shown = newest;
        output.send(patch).await.ok()?;
    }
}

fn enter(mut visit: Visit) -> watch::Receiver<Arc<Rendering>> {
    let app = visit.viewer.app.clone();
    let key = (visit.url.with(&[]), visit.viewer.secret.clone());
    // Only what is in the key may shape the page that others will see.
    visit.url = ui::Url::parse(&key.0);
    let mut rooms = app.pages.rooms.lock();
    if let Some(room) = rooms.get(&key) {
        return room.subscribe();
    }
    let (room, viewer) = watch::channel(Arc::default());
    rooms.insert(key.clone(), room.clone());
    runtime::task::spawn(keep(visit, key, room));
    viewer
}

/// Keeps a room until its last viewer has left, or its page cannot be rendered.
async fn keep(visit: Visit, key: RoomKey, room: Room) {
    let app = &visit.viewer.app;
    loop {
        let is_empty = tokio::select! {
            () = room.closed() => true,
            _ = catch_panic(app.metrics, &key.0, async { Ok(update(&visit, &room).await) }) => false,
        };
        let mut rooms = app.pages.rooms.lock();
        // A viewer may have entered before the lock was taken.
        if !is_empty || room.is_closed() {
            rooms.remove(&key);
            return;
        }
    }
}

async fn update(visit: &Visit, room: &Room) -> Option<()> {
    let app = &visit.viewer.app;
    let circumstances = async || {
        let has_leader = app.servers().known_leader().is_some();
        (
            app.state().last_index(&Table::ALL),
            has_leader,
            app.attention().backup_warnings(),
            app.attention().warnings_about_machines(),
            visit.viewer.rights().await.session,
        )
    };
    let mut before = circumstances().await;
    // The first rendering is a request like any other and does not queue: a viewer who types a search waits for it.
    let mut asks_api = render(visit, room).await?;
    loop {
        sleep(PAUSE).await;
        loop {
            app.tables.changed(&Table::ALL, before.0, Instant::now() + POLL - PAUSE).await;
            if asks_api || circumstances().await != before {
                break;
            }
        }
        let turn = app.pages.turn.lock().await;
        sleep(Duration::from_nanos(app.pages.worked_ns.swap(0, Ordering::Relaxed) * REST_FACTOR)).await;
        drop(turn);
        before = circumstances().await;
        asks_api = metered(app, render(visit, room)).await?;
    }
}

/// Publishes the page if it has changed. Returns whether it depends on answers of the API.
async fn render(visit: &Visit, room: &Room) -> Option<bool> {
    let content = |cx: &Context| Ok((ui::render(cx)?.update(cx), !cx.answers.is_empty()));
    let (markup, asks_api) = visit.run(&content).await.ok()?;
    let (parts, old) = (Parts::of(&markup), room.borrow().clone());
    if parts != old.parts {
        let patch = parts.patch_from(&old.parts).into();
        room.send_replace(Arc::new(Rendering { number: old.number + 1, parts, patch }));
    }
    Some(asks_api)
}

/// Counts the time that a future computes, but not the time that it waits for an agent.
async fn metered<T>(app: &HttpApp, work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    std::future::poll_fn(|context| {
        let began = Instant::now();
        let polled = work.as_mut().poll(context);
        app.pages.worked_ns.fetch_add(began.elapsed().as_nanos() as u64, Ordering::Relaxed);
        polled
    })
    .await
}
