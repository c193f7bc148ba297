//! No long-lived task dies unseen: its panic is logged by name and counted, and then the task starts again or the
//! process ends.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;

use futures::future::{BoxFuture, FutureExt};
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

use crate::Metrics;

/// Keeps a task that panics at once from filling the log.
const RESTART_PAUSE: Duration = Duration::from_secs(1);
/// sysexits' "internal software error". A service manager starts the process again, and its tasks run on meanwhile.
const EXIT_STATUS: i32 = 70;

static PLANTED: Mutex<Option<String>> = Mutex::new(None);

/// Sends every panic of this process to its log, and counts it in `nomad.runtime.panics`.
pub fn log_panics() {
    std::panic::set_hook(Box::new(|panic| {
        let place = panic.location().map(ToString::to_string).unwrap_or_default();
        let backtrace = std::backtrace::Backtrace::capture();
        // Another thread may notice the end of this one, and end the process, before the task is named.
        let thread = std::thread::current();
        tracing::error!(thread = thread.name(), place, %backtrace, "a panic, which is a bug: {}", panic.payload_as_str().unwrap_or_default());
        Metrics::global().counter("nomad.runtime.panics", &[]).add(1);
    }));
}

/// Makes the next task of that name panic when it starts. Only tests have a use for it.
pub fn plant_panic(name: &str) {
    *PLANTED.lock() = Some(name.to_owned());
}

/// For work that keeps nothing which a new start could not rebuild. It ends when one run ends without a panic.
pub fn restarting<F>(
    name: &'static str,
    mut start: impl FnMut() -> F + Send + 'static,
) -> BoxFuture<'static, ()>
where
    F: Future<Output = ()> + Send + 'static,
{
    restart(name, Box::new(move || start().boxed()))
}

fn restart(
    name: &'static str,
    mut start: Box<dyn FnMut() -> BoxFuture<'static, ()> + Send>,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        while caught(name, start()).await.is_none() {
            tokio::time::sleep(RESTART_PAUSE).await;
            tracing::warn!(task = name, "the task starts again");
        }
    })
}

/// For work that the process cannot do without, and cannot begin again.
pub fn vital<T: Send + 'static>(
    name: &'static str,
    work: impl Future<Output = T> + Send + 'static,
) -> BoxFuture<'static, T> {
    caught(name, work.boxed()).map(move |done| done.unwrap_or_else(|| exit(name))).boxed()
}

/// Starts [`vital`] work, which ends when the handle is dropped.
pub fn spawn_owned<T: Send + 'static>(
    name: &'static str,
    work: impl Future<Output = T> + Send + 'static,
) -> AbortOnDropHandle<T> {
    AbortOnDropHandle::new(tokio::spawn(vital(name, work)))
}

/// Like [`vital`], on a thread of that name.
///
/// # Errors
/// The system cannot create a thread.
pub fn vital_thread<T: Send + 'static>(
    name: &'static str,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<JoinHandle<T>> {
    Builder::new().name(name.to_owned()).spawn(move || {
        let done = catch_unwind(AssertUnwindSafe(|| {
            panic_if_planted(name);
            work()
        }));
        done.unwrap_or_else(|_| {
            note_panic(name);
            exit(name)
        })
    })
}

/// `None` after a panic, for a caller that ends the process in its own way.
pub async fn caught<T>(name: &'static str, work: BoxFuture<'static, T>) -> Option<T> {
    let work = async move {
        panic_if_planted(name);
        work.await
    };
    AssertUnwindSafe(work).catch_unwind().await.inspect_err(|_| note_panic(name)).ok()
}

fn panic_if_planted(name: &str) {
    let planted = PLANTED.lock().take_if(|planted| planted == name);
    assert!(planted.is_none(), "planted");
}

fn note_panic(name: &str) {
    tracing::error!(task = name, "a task has ended with a panic");
    Metrics::global().counter("nomad.runtime.task_panics", &[("task", name)]).add(1);
}

fn exit(name: &str) -> ! {
    tracing::error!(task = name, "exiting, because the agent cannot work without this task");
    std::process::exit(EXIT_STATUS)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_task_starts_again_until_it_ends_without_a_panic() {
        let starts = Arc::new(AtomicU32::new(0));
        let counted = Arc::clone(&starts);
        restarting("shaky", move || {
            let before = counted.fetch_add(1, Ordering::Relaxed);
            async move { assert!(before >= 2) }
        })
        .await;
        assert_eq!(starts.load(Ordering::Relaxed), 3);
        assert!(
            Metrics::global()
                .to_prometheus(&crate::metrics::Audience::Unlimited)
                .contains("nomad_runtime_task_panics{task=\"shaky\"} 2")
        );
    }
}
