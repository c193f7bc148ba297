//! Fetches an artifact (a file, archive, repository or objects of a bucket) from a source in Nomad's syntax.
//!
//! The fetch process (`fetch`) has the agent's rights and decodes no content. It starts the downloader (`download`),
//! which has no privileges, and moves what that leaves into the allocation (`place`). See docs/internals/artifacts.md.

mod bucket;
mod checksum;
mod copy;
mod download;
mod error;
mod fetch;
mod gcs;
mod git;
mod hidden;
mod http;
mod isolation;
mod place;
mod request;
mod s3;
mod source;
mod staging;
mod unpack;

use std::io::{Read, Write};

use error::FetchError;
pub use isolation::{ExtraPath, InvalidExtraPath, Isolation};
pub use request::{Limits, Mode, Order, Request};
use rustix::process::umask;
pub use unpack::decompressed;

/// Longest order, bytes.
const ORDER_MAX: u64 = 16 << 20;
/// Replaces the agent's umask, so that a task can read its artifacts on every node. The downloader and git inherit it.
const UMASK: u32 = 0o022;

/// The whole process: reads an [`Order`] as JSON from standard input and carries it out. The exit status is 0, or 1 with
/// the reason on standard output.
///
/// Call it before any thread has started. It runs the same program again with the same arguments, and these must lead
/// to this function again.
pub fn main() -> i32 {
    if std::env::var_os(download::MARK).is_some() {
        return download::main();
    }
    umask(rustix::fs::Mode::from_raw_mode(UMASK));
    let mut text = String::new();
    let read = std::io::stdin().take(ORDER_MAX).read_to_string(&mut text);
    let order = match read {
        Ok(_) => serde_json::from_str::<Order>(&text).map_err(|error| error.to_string()),
        Err(error) => Err(error.to_string()),
    };
    match order.map(|order| fetch::fetch(&order)) {
        Ok(Ok(())) => 0,
        Ok(Err(error)) => fail(&error.to_string()),
        Err(error) => fail(&format!("the request cannot be read: {error}")),
    }
}

fn fail(why: &str) -> i32 {
    let mut output = std::io::stdout();
    // If the agent has closed the pipe, the error cannot be reported.
    let _ = output.write_all(why.as_bytes()).and_then(|()| output.flush());
    1
}
