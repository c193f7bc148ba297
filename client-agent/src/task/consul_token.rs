//! Decides with which token a task's templates read Consul, and which one the task gets.

use std::collections::BTreeMap;
use std::sync::Arc;

use sorting::Inserted;

use super::config::{ConfigInputs, TaskSite};
use super::context::TaskContext;
use super::templates::remote::RemoteSources;
use crate::peers::consul::ledger::Holder;
use crate::peers::consul::{Bearer, Consul};

/// The sources of the tasks that have no token of their own. Only tasks with the same token may share an answer.
pub(crate) struct SharedSources {
    usual: Arc<RemoteSources>,
    before_logins: Arc<RemoteSources>,
    /// There is no Vault, and variables answer in its place.
    pub(crate) secrets_from_variables: bool,
}

impl SharedSources {
    pub(crate) fn new(consul: &Consul, secrets_from_variables: bool, settings: &config::Template) -> Self {
        let of = |bearer| {
            Arc::new(RemoteSources::new(consul.used_by(bearer), secrets_from_variables, settings.clone()))
        };
        let usual = of(match settings.use_client_consul_token {
            Some(true) => Bearer::Agent,
            Some(false) => Bearer::Token(String::new()),
            None => Bearer::AgentUnlessTasksLogIn,
        });
        SharedSources { usual, before_logins: of(Bearer::Agent), secrets_from_variables }
    }
}

/// Where the task's templates read.
pub(super) fn sources(context: &TaskContext, site: &TaskSite) -> Arc<RemoteSources> {
    let shared = &context.remotes;
    match own(&context.inputs, site) {
        Some(token) => {
            let (consul, settings) =
                (context.consul.used_by(Bearer::Token(token)), (*context.templates).clone());
            Arc::new(RemoteSources::new(consul, shared.secrets_from_variables, settings))
        }
        None if context.inputs.consul.is_before_logins(site.alloc.id) => Arc::clone(&shared.before_logins),
        None => Arc::clone(&shared.usual),
    }
}

/// The variables of a task that has logged in. Consul's own programs read the second.
pub(super) fn environment(inputs: &ConfigInputs, site: &TaskSite) -> BTreeMap<String, String> {
    let variables =
        |token: String| ["CONSUL_TOKEN", "CONSUL_HTTP_TOKEN"].map(|name| (name.to_owned(), token.clone()));
    own(inputs, site).into_iter().flat_map(variables).inserted()
}

/// The token from the task's login.
pub(super) fn own(inputs: &ConfigInputs, site: &TaskSite) -> Option<String> {
    inputs.consul.token(site.alloc.id, &Holder::Task(site.task.name.clone()))
}
