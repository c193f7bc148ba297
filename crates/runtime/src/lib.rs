//! What every process of Drover starts with: logs, traces, metrics, shutdown, backoff, the clock, random ids and the
//! addresses of the machine.
//!
//! It knows no job, node or protocol.

pub mod background;
pub mod backoff;
pub mod blocking;
pub mod cause;
pub mod clock;
pub mod machine;
pub mod metrics;
pub mod mint;
pub mod network;
pub mod shutdown;
pub mod task;
pub mod text;
pub mod trace;
pub mod version;

pub use background::Background;
pub use backoff::Backoff;
pub use clock::{Clock, Ticks};
pub use metrics::Metrics;
pub use mint::Mint;
pub use shutdown::Shutdown;
pub use version::{COMPAT_VERSION, DROVER_VERSION, PROCESSOR};

/// True in the build of the tests and the demo. Most crates have no debug assertions even there, so they ask this.
pub const IS_QUICK_BUILD: bool = cfg!(debug_assertions);
