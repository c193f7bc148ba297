//! The result of a template's `httpsRoutes`, for the namespaces whose services the task may read.

use std::hash::{Hash, Hasher};

use acl::{Capability, Rights};
use api::ingress::AllowList;
use catalog::routes::{Routes, Rules};
use model::Node;
use model::ingress::{ALLOW, NAMESPACE, ROUTES_MAX};
use proto::v1::Told;
use serde_json::Value;
use state::State;

pub(super) fn digest(state: &State, proxy: &Node, rights: &Rights, list: &str, hasher: &mut impl Hasher) {
    if let Ok(allowed) = list.parse::<AllowList>() {
        routes(state, proxy, rights, &allowed).hash(hasher);
    }
}

pub(super) fn answer(state: &State, proxy: &Node, rights: &Rights, list: &str) -> Told {
    let error = match list.parse::<AllowList>() {
        Err(error) => error.to_string(),
        // An empty result would take all routes from a running proxy.
        Ok(_) if *rights == Rights::default() => {
            "this server does not know the task as a running one".to_owned()
        }
        Ok(allowed) => {
            return Told { json: routes(state, proxy, rights, &allowed).to_string(), ..Told::default() };
        }
    };
    super::failed(error)
}

fn routes(state: &State, proxy: &Node, rights: &Rights, allowed: &AllowList) -> Value {
    // A route with a password has no backends here, so it needs no users.
    let rules = Rules {
        allowed,
        limit: ROUTES_MAX,
        sees_namespace: &|namespace| rights.services(namespace),
        logins: &|_, _| Ok(Vec::new()),
    };
    let is_ingress = rights.variable(NAMESPACE, ALLOW, Capability::Read);
    let reads_jobs = |namespace: &str| {
        is_ingress || rights.is_task_in(namespace) || rights.namespace(namespace, &[Capability::ReadJob])
    };
    Routes::of(state, &rules).for_template(proxy, &reads_jobs)
}
