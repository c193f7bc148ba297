//! The exec session of `alloc exec` and `job action`.

use crate::console::{Console, Failure};
use crate::http::ApiClient;
use crate::session::{self, SessionOptions};

/// Opens an exec session at `path` and runs it until it ends.
pub(crate) async fn open_session(
    client: &ApiClient,
    console: Console,
    path: &str,
    query: &[(&str, &str)],
    options: SessionOptions,
) -> Result<u8, Failure> {
    let tty = if options.tty { "true" } else { "false" };
    let query: Vec<(&str, &str)> = query.iter().chain(&[("tty", tty)]).copied().collect();
    let socket = client.open_session(path, &query).await.map_err(|error| failed(&error.to_string()))?;
    session::run_session(socket, console, options).await.map_err(|why| failed(&why))
}

pub(crate) fn failed(why: &str) -> Failure {
    // The message of a session that the user closed gets no error prefix.
    match why.strip_prefix('\n') {
        Some(_) => Failure::new(why),
        None => Failure::new(format!("failed to exec into task: {why}")),
    }
}
