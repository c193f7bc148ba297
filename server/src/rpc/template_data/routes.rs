//! The result of a template's `httpsRoutes`, for the namespaces whose services the task may read.

use std::hash::{Hash, Hasher};

use acl::Rights;
use api::ingress::AllowList;
use catalog::Routes;
use model::Node;
use proto::v1::Told;
use state::State;

pub(super) fn digest(state: &State, proxy: &Node, rights: &Rights, list: &str, hasher: &mut impl Hasher) {
    if let Ok(allowed) = list.parse::<AllowList>() {
        Routes::of(state, proxy, &allowed, &|namespace| rights.services(namespace)).hash(hasher);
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
            let routes = Routes::of(state, proxy, &allowed, &|namespace| rights.services(namespace));
            return Told { json: routes.to_json().to_string(), ..Told::default() };
        }
    };
    super::failed(error)
}
