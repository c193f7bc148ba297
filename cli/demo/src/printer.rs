//! The demo's standard output. Other commands end at once when it fails, which would leave the cluster running.

use commands::console::Console;
use commands::output::screened;
use runtime::Shutdown;
use runtime::shutdown::Reason;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Begins the orderly end of the demo when a pipe or a terminal is closed, or a disk is full.
#[derive(Clone)]
pub(super) struct Printer {
    pub(super) console: Console,
    shutdown: Shutdown,
    failed: Arc<AtomicBool>,
}

impl Printer {
    pub(super) fn new(console: Console, shutdown: Shutdown) -> Printer {
        Printer { console, shutdown, failed: Arc::default() }
    }

    pub(super) fn line(&self, text: &str) {
        self.write(&format!("{}\n", screened(text, self.console.paint())));
    }

    pub(super) fn write(&self, text: &str) {
        if let Err(error) = self.console.try_write(text.as_bytes()) {
            if error.kind() != std::io::ErrorKind::BrokenPipe && !self.failed.swap(true, Ordering::Relaxed) {
                self.console.error(format!("Error writing the output: {error}"));
            }
            self.shutdown.trigger(Reason::Terminate);
        }
    }

    /// Whether output was lost for another reason than a reader that has left.
    pub(super) fn has_failed(&self) -> bool {
        self.failed.load(Ordering::Relaxed)
    }
}
