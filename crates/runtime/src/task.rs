//! Starts tasks. tokio's own functions are compiled again for each type of future or closure, with the whole machinery
//! of a task, so these box their work first.
//!
//! The work of every long-lived task has a name, and is [`restarting`] or [`vital`].

mod watched;

use futures::future::FutureExt;
use tokio::task::JoinHandle;

pub use self::watched::{caught, log_panics, plant_panic, restarting, spawn_owned, vital, vital_thread};

/// Like `tokio::spawn`.
pub fn spawn<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(work.boxed())
}

/// Like `tokio::task::spawn_blocking`.
pub fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    tokio::task::spawn_blocking(Box::new(work) as Box<dyn FnOnce() -> T + Send>)
}
