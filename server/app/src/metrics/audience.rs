//! Decides which of the series that name a team's things a caller gets.

use std::time::Duration;

use acl::{Capability, Rights};
use runtime::metrics::{Audience, Readable};
use sorting::Inserted;

use crate::App;
use crate::access::may_read_quota;

/// How long a scrape waits for a leader to confirm its token.
const CONFIRMATION_LIMIT: Duration = Duration::from_secs(1);

/// What the holder of this secret may see. A token that is refused or cannot be confirmed fails no scrape and only
/// opens nothing, because the other series matter most while a cluster has no leader.
pub async fn audience_of(app: &App, secret: &str) -> Audience {
    let caller = tokio::time::timeout(CONFIRMATION_LIMIT, app.access().authenticate(secret)).await;
    let rights = caller.ok().and_then(Result::ok).map_or_else(Rights::default, |caller| caller.rights);
    if rights.is_management() {
        return Audience::Unlimited;
    }
    let state = app.state();
    let namespaces_with = |capability| {
        let names = state.namespaces("").map(|namespace| &namespace.name);
        names.filter(|name| rights.namespace(name, &[capability])).cloned().inserted()
    };
    let quotas = state.quotas("").map(|quota| &quota.name);
    Audience::Limited(Readable {
        jobs_in: namespaces_with(Capability::ReadJob),
        volumes_in: namespaces_with(Capability::CsiReadVolume),
        quotas: quotas.filter(|name| may_read_quota(&rights, &state, name)).cloned().inserted(),
    })
}
