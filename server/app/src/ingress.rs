//! The servers' part of the ingress: the routes, what each proxy's node gets, and the state of the hosts.
//! See `docs/internals/ingress.md`.

mod answers;
mod dropped;
mod hosts;
mod status;
mod stored;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use catalog::routes::{Routes, Rules};
use model::ingress::{ACME_JOB, DEFAULT_HOST_LIMIT, NAMESPACE, PROXY_JOB};
use model::{AllocId, Allocation, ClientStatus, Job, JobKey, NodeId};
use parking_lot::Mutex;
use sha1::{Digest, Sha1};
use sorting::SliceOrder;
use state::{State, Table};

use crate::Ingress;
pub use answers::NoAnswer;
use stored::Stored;

/// The most users in the variable of one tag's `password`, and the most bytes of a user's name.
const USERS_MAX: usize = 1_000;
const USER_BYTES_MAX: usize = 100;

/// What was last computed, for all sessions and readers.
#[derive(Default)]
pub(crate) struct Cache {
    stored: Mutex<Arc<Stored>>,
    site: Mutex<Option<Arc<Site>>>,
}

/// The ingress in one state of the cluster.
struct Site {
    index: u64,
    follows_allocations: bool,
    stored: Arc<Stored>,
    routes: Routes,
    routes_digest: u64,
}

/// A proxy that runs on a node with a session.
#[derive(Hash)]
struct Proxy {
    alloc: AllocId,
    node: NodeId,
}

impl Ingress<'_> {
    /// Seconds since 1970.
    fn now(self) -> i64 {
        self.app.clock.now_ns() / 1_000_000_000
    }

    /// `None` unless the ingress runs and follows the jobs.
    fn running_site(self, state: &State) -> Option<Arc<Site>> {
        running_proxy_job(state).and_then(|_| self.site(state).ok())
    }

    /// Fails if the cluster has no ingress, or this server cannot read its variables.
    fn site(self, state: &State) -> Result<Arc<Site>, NoAnswer> {
        let tables = [Table::Jobs, Table::Services, Table::Nodes, Table::Variables];
        let of_routes = state.last_index(&tables).max(state.restored_index());
        let index_for = |follows_allocations: bool| {
            if follows_allocations { of_routes.max(state.last_index(&[Table::Allocs])) } else { of_routes }
        };
        let mut last = self.app.ingress.site.lock();
        if let Some(last) = last.as_ref().filter(|last| last.index == index_for(last.follows_allocations)) {
            return Ok(Arc::clone(last));
        }
        let stored = self.stored(state)?;
        let lacks_key = std::cell::Cell::new(false);
        let logins = |namespace: &str, path: &str| {
            let variable = state
                .variable(namespace, path)
                .ok_or_else(|| format!("the variable {path} does not exist"))?;
            let items = self.app.variables().open(variable).inspect_err(|_| lacks_key.set(true));
            users(path, &items.map_err(|_| format!("the variable {path} cannot be decrypted"))?)
        };
        let limit = stored.settings.as_ref().map_or(DEFAULT_HOST_LIMIT, |settings| settings.host_limit);
        let routes = Routes::of(
            state,
            &Rules { allowed: &stored.allowed, limit, sees_namespace: &|_| true, logins: &logins },
        );
        let (follows_allocations, routes_digest) = (routes.follows_allocations(), digest(&routes));
        let (index, state_index) = (index_for(follows_allocations), index_for(true));
        let site = Arc::new(Site { index, follows_allocations, stored, routes_digest, routes });
        // The key may arrive without a change of the state.
        if !lacks_key.get() && last.as_ref().is_none_or(|last| last.index < state_index) {
            *last = Some(Arc::clone(&site));
        }
        Ok(site)
    }
}

fn digest(value: impl std::hash::Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}

/// The lines of `htpasswd` for a variable's items.
///
/// The proxy hashes the password of every request. With a slow hash any visitor could use up its CPU, and the file lies
/// in memory beside the sites' keys.
fn users(path: &str, items: &crate::keys::variables::Items) -> Result<Vec<String>, String> {
    let is_name = |name: &str| {
        (1..=USER_BYTES_MAX).contains(&name.len())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.@+".contains(&byte))
    };
    if !(1..=USERS_MAX).contains(&items.len()) {
        return Err(format!("the variable {path} needs 1 to {USERS_MAX} items, each a user with a password"));
    }
    let lines = items.iter().map(|(name, password)| {
        let password = password.trim_end_matches(['\r', '\n']);
        if !is_name(name) || password.is_empty() {
            return Err(format!(
                "each item of {path} needs a password, and a name of letters, digits and \"-_.@+\""
            ));
        }
        Ok(format!("{name}:{{SHA}}{}", BASE64_STANDARD.encode(Sha1::digest(password))))
    });
    lines.collect()
}

/// The oldest comes first, so that the same node orders for as long as possible.
fn proxies(state: &State) -> Vec<Proxy> {
    let runs = |alloc: &&Arc<Allocation>| {
        alloc.client_status == ClientStatus::Running
            && !alloc.terminal()
            && state.node(alloc.node_id).is_some_and(|node| !node.is_unreachable())
    };
    let mut allocs = Vec::from_iter(state.allocs_of_job(&JobKey::new(NAMESPACE, PROXY_JOB)).filter(runs));
    allocs.order_by_key(|alloc| (alloc.create_index, alloc.id));
    let proxy = |alloc: &Arc<Allocation>| Proxy { alloc: alloc.id, node: alloc.node_id };
    allocs.into_iter().map(proxy).collect()
}

/// `None` for an ingress that is stopped or of release 0.5.0.
fn running_proxy_job(state: &State) -> Option<&Job> {
    let job = state.job(&JobKey::new(NAMESPACE, PROXY_JOB))?;
    (!job.stop && model::ingress::has_keeper(job)).then_some(job)
}

/// True while the ACME client of release 0.5.0 may order.
fn has_old_client(state: &State) -> bool {
    state.job(&JobKey::new(NAMESPACE, ACME_JOB)).is_some_and(|job| !job.stop)
}
