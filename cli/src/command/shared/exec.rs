//! The exec session of `alloc exec` and `job action`.

use crate::console::{Console, Failure};
use crate::http::ApiClient;
use crate::session::{self, Manner};

/// Open the session at that path and hold it to its end.
pub(crate) async fn converse(
    client: &ApiClient,
    console: Console,
    path: &str,
    query: &[(&str, &str)],
    manner: Manner,
) -> Result<u8, Failure> {
    let tty = if manner.tty { "true" } else { "false" };
    let query: Vec<(&str, &str)> = query.iter().chain(&[("tty", tty)]).copied().collect();
    let socket = client.converse(path, &query).await.map_err(|error| failed(&error.to_string()))?;
    session::talk(socket, console, manner).await.map_err(|why| failed(&why))
}

pub(crate) fn failed(why: &str) -> Failure {
    // An ended session has nothing to do with the task.
    match why.strip_prefix('\n') {
        Some(_) => Failure::new(why),
        None => Failure::new(format!("failed to exec into task: {why}")),
    }
}
