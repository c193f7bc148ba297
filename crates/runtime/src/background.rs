//! Low-priority threads for work that no client waits for.

use std::io;

use rustix::process::{getpriority_process, setpriority_process};
use tokio::runtime::{Builder, Handle, Runtime};

const NICE: i32 = 5;

/// Lowers the priority of the calling thread and of the threads that it starts.
pub fn lower_priority() {
    if getpriority_process(None).is_ok_and(|now| now < NICE) {
        // If the system refuses, the thread keeps its priority.
        let _ = setpriority_process(None, NICE);
    }
}

/// A low-priority runtime with one thread for two processors. Dropping it ends its tasks.
#[derive(Debug)]
pub struct Background {
    tasks: Handle,
    runtime: Option<Runtime>,
}

impl Background {
    /// Starts the threads.
    ///
    /// # Errors
    /// The system cannot create a thread.
    pub fn start() -> io::Result<Background> {
        // Fewer threads: each wakes others to share work, which costs more than it gains.
        let threads = std::thread::available_parallelism().map_or(1, |all| all.get().div_ceil(2));
        let runtime = Builder::new_multi_thread()
            .worker_threads(threads)
            .thread_name("background")
            .on_thread_start(lower_priority)
            .enable_all()
            .build()?;
        Ok(Background { tasks: runtime.handle().clone(), runtime: Some(runtime) })
    }

    /// Where tasks are spawned.
    pub fn tasks(&self) -> &Handle {
        &self.tasks
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            // A plain drop would wait for the threads, which is not allowed inside another runtime.
            runtime.shutdown_background();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_its_own_threads_get_a_lower_priority() {
        let before = getpriority_process(None).unwrap();
        let background = Background::start().unwrap();
        let theirs = background.tasks().spawn(async { getpriority_process(None).unwrap() }).await.unwrap();
        assert_eq!(theirs, before.max(NICE), "a thread with a lower priority keeps it");
        assert_eq!(getpriority_process(None).unwrap(), before);
    }
}
