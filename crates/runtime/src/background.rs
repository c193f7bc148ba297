//! Keeps long work away from the threads that answer requests.

use std::io;

use rustix::process::{getpriority_process, setpriority_process};
use tokio::runtime::{Builder, Handle, Runtime};

const NICE: i32 = 5;

/// Lowers the priority of the calling thread and of the threads that it starts.
///
/// Beside a busy task, the thread then gets a third of that task's CPU time. So this is only for work that no user waits for.
pub fn lower_priority() {
    if getpriority_process(None).is_ok_and(|now| now < NICE) {
        // If the system refuses, the thread keeps its priority.
        let _ = setpriority_process(None, NICE);
    }
}

/// A runtime with one thread for two processors. Dropping it ends its tasks.
///
/// Its threads keep the priority of the process. Jobs wait for the scheduler, and variables for the first root key.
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

    #[test]
    fn only_the_calling_thread_gets_a_lower_priority() {
        let before = getpriority_process(None).unwrap();
        let lowered = std::thread::spawn(|| {
            lower_priority();
            getpriority_process(None).unwrap()
        });
        assert_eq!(lowered.join().unwrap(), before.max(NICE), "a thread with a lower priority keeps it");
        assert_eq!(getpriority_process(None).unwrap(), before);
    }

    #[tokio::test]
    async fn scheduling_and_the_making_of_keys_get_as_much_cpu_time_as_a_busy_task() {
        let niceness = || getpriority_process(None).unwrap();
        let background = Background::start().unwrap();
        assert_eq!(background.tasks().spawn(async move { niceness() }).await.unwrap(), niceness());
        assert_eq!(background.tasks().spawn_blocking(niceness).await.unwrap(), niceness());
    }
}
