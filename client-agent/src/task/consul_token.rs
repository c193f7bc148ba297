//! Decides with which token a task's templates read Consul, and keeps the one that the task gets valid.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt};
use model::job::WorkloadIdentity;
use proto::CONSUL_TASK_IDENTITY;
use sorting::Inserted;

use super::config::{ConfigInputs, TaskSite};
use super::context::TaskContext;
use super::templates::remote::RemoteSources;
use crate::peers::consul::ledger::Holder;
use crate::peers::consul::login::Login;
use crate::peers::consul::{Api, Bearer, Consul};

const FILE: &str = "consul_token";
/// How often a running task's token is looked at. Consul's shortest lasts a minute.
const EVERY: Duration = Duration::from_secs(5);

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
            Some(false) => Bearer::Anonymous,
            None => Bearer::AgentUnlessTasksLogIn,
        });
        SharedSources { usual, before_logins: of(Bearer::Agent), secrets_from_variables }
    }
}

/// Where the task's templates read.
pub(super) fn sources(context: &TaskContext, site: &TaskSite) -> Arc<RemoteSources> {
    let shared = &context.remotes;
    match own(&context.inputs, site) {
        Some(_) => {
            let bearer = Bearer::LoggedIn(
                Arc::clone(&context.inputs.consul),
                site.alloc.id,
                Holder::Task(site.task.name.clone()),
            );
            let (consul, settings) = (context.consul.used_by(bearer), (*context.templates).clone());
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

pub(super) fn login(context: &TaskContext, site: &TaskSite, api: Arc<Api>) -> Login {
    Login {
        api,
        ledger: Arc::clone(&context.inputs.consul),
        alloc: site.alloc.id,
        holder: Holder::Task(site.task.name.clone()),
    }
}

pub(super) async fn sign_and_send(
    context: &TaskContext,
    site: &TaskSite,
    login: &Login,
) -> Result<(), String> {
    let signed = context.signing.sign(login.alloc, &site.task.name).await?;
    let identity = signed.into_iter().find(|identity| identity.name == CONSUL_TASK_IDENTITY);
    login.with(&identity.ok_or("the server signed no such identity")?.token).await.map_err(|why| why.message)
}

pub(super) fn write_file(context: &TaskContext, site: &TaskSite) -> Result<(), String> {
    let Some(token) = own(&context.inputs, site) else { return Ok(()) };
    site.dirs
        .write("secrets", FILE, token.as_bytes())
        .map_err(|error| format!("cannot write the token: {error}"))
}

/// Logs a running task in again whenever its token is lost or about to expire, and then yields its identity.
pub(super) fn renewals<'a>(
    context: Arc<TaskContext>,
    site: &'a TaskSite,
) -> BoxStream<'a, &'a WorkloadIdentity> {
    let identity = site.task.identities.iter().find(|identity| identity.name == CONSUL_TASK_IDENTITY);
    let Some(identity) = identity else { return stream::empty().boxed() };
    let next = move |context: Arc<TaskContext>| async move {
        loop {
            tokio::time::sleep(EVERY).await;
            let token = own(&context.inputs, site)?;
            let Some(api) = context.consul.api() else { continue };
            if !api.needs_new_login(&context.inputs.consul, &token).await {
                continue;
            }
            match sign_and_send(&context, site, &login(&context, site, api))
                .await
                .and_then(|()| write_file(&context, site))
            {
                // A Consul whose ACLs were turned off gives no new token.
                Ok(()) => return (own(&context.inputs, site)? != token).then_some((identity, context)),
                Err(error) => {
                    tracing::warn!(alloc = %site.alloc.id, task = site.task.name, error, "cannot renew a task's token for Consul")
                }
            }
        }
    };
    stream::unfold(context, next).fuse().boxed()
}
