//! Long synchronous work within an async task.

use tokio::runtime::{Handle, RuntimeFlavor};

/// Runs `work` on this thread. The thread's other tasks move to another one meanwhile, if the runtime has several.
pub fn in_place<T>(work: impl FnOnce() -> T) -> T {
    match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
        Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(work),
        _ => work(),
    }
}
