//! Asks a server whose jobs a caller may read, so that a client agent can limit its own metrics to those.

use std::time::Duration;

use http::StatusCode;
use runtime::metrics::{Audience, Readable};
use sorting::Inserted;

use super::{ProxyState, from_server, guarded};
use app::requests::message::Request;

/// The line that stands for all namespaces.
const ALL: &str = "*";
/// How long a scrape waits for a server. It then gets the series that need no token.
const ANSWER_LIMIT: Duration = Duration::from_secs(2);

/// A server's answer: the namespaces whose jobs the audience sees, one in each line.
pub(crate) fn namespace_lines(audience: &Audience) -> String {
    match audience {
        Audience::Unlimited => format!("{ALL}\n"),
        Audience::Limited(readable) => {
            readable.jobs_in.iter().flat_map(|name| [name.as_str(), "\n"]).collect()
        }
    }
}

pub(super) async fn audience(state: &ProxyState, request: &Request) -> Audience {
    if state.proxy.has_public_job_metrics() || !guarded::acls_enabled(state).await {
        return Audience::Unlimited;
    }
    let lines =
        tokio::time::timeout(ANSWER_LIMIT, ask(state, request)).await.ok().flatten().unwrap_or_default();
    if lines.trim_end() == ALL {
        return Audience::Unlimited;
    }
    Audience::Limited(Readable {
        jobs_in: lines.lines().map(str::to_owned).inserted(),
        ..Readable::default()
    })
}

async fn ask(state: &ProxyState, request: &Request) -> Option<String> {
    let mut probe = request.clone();
    probe.query = "list_namespaces=true".to_owned();
    probe.headers.remove(http::header::ACCEPT_ENCODING);
    let answer = from_server(state, &probe).await.ok().filter(|answer| answer.status == StatusCode::OK)?;
    String::from_utf8(answer.body.whole().await.ok()?.into()).ok()
}
