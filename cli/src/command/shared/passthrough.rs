//! Commands about what this edition does not have: quotas, Sentinel, recommendations, licences. They ask like every
//! other command, so that what is said is what the servers said.

use super::{Raw, print_raw, raw};
use crate::args::{Format, General};
use crate::console::{Console, Failure, client};
use crate::http::path_segment;
use serde_json::Value;

/// What is asked.
pub(crate) enum Ask {
    Get,
    Put(Value),
    Delete,
}

/// Ask, and show what comes back as JSON or through a template. `doing` begins the sentence of an error.
pub(crate) async fn ask(
    general: &General,
    format: &Format,
    ask: Ask,
    path: &str,
    doing: &str,
) -> Result<u8, Failure> {
    let raw = raw(format)?;
    let client = client(general)?;
    let answer = match ask {
        Ask::Get => client.get::<Value>(path, &[]).await,
        Ask::Put(body) => client.put::<_, Value>(path, &[], &body).await,
        Ask::Delete => client.delete::<Value>(path, &[]).await,
    };
    let (answer, _) = answer.map_err(|e| Failure::because(doing, &e))?;
    print_raw(Console::of(general), &raw.unwrap_or(Raw::Json), &answer)
}

/// The same for commands without a format of their own.
pub(crate) async fn plainly(general: &General, how: Ask, path: &str, doing: &str) -> Result<u8, Failure> {
    ask(general, &Format::default(), how, path, doing).await
}

/// The path of one thing.
pub(crate) fn at(base: &str, name: &str) -> String {
    format!("{base}/{}", path_segment(name))
}
