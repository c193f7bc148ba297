//! Gathers what `${…}` can name for one task: its environment, its tokens, its secrets and what its templates add.

use std::collections::BTreeMap;

use drivers::Root;

use super::config::{ConfigInputs, TaskSite};
use super::csi_plugin::{ENDPOINT, PluginSite};
use super::env::{Place, task_env};
use super::interpolate::{Budget, Variables};
use super::templates::{self, Site};
use super::{consul_token, identities, secret_blocks, vault_token};
use crate::node::devices::grant::visible_cards;
use crate::node::live::LiveNode;

/// The values of a task, as far as its hooks have left them on disk.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Scope {
    pub(crate) env: BTreeMap<String, String>,
    /// The values of `secret` blocks, by `block.key`. They are not part of the environment.
    pub(crate) secrets: BTreeMap<String, String>,
}

impl Scope {
    /// What artifacts and templates see.
    pub(crate) fn before_templates(
        inputs: &ConfigInputs,
        site: &TaskSite,
        root: Root,
        budget: &Budget,
    ) -> Self {
        let TaskSite { alloc, task, dirs, network, .. } = site;
        let (node, secrets) = (inputs.node.now(), secret_blocks::values(site));
        let variables = Variables::of_node(&node, inputs.node.region(), budget).with_secrets(&secrets);
        let place = Place { variables, tokens: &tokens(inputs, site), dirs, root, inner_ip: &network.ip };
        let mut env = task_env(inputs.env.by(&task.driver), alloc, task, &place);
        env.extend(
            alloc.resources.tasks.get(&task.name).and_then(|resources| visible_cards(&resources.devices)),
        );
        if let Some(plugin) =
            PluginSite::of(&inputs.csi.dirs, site, root).filter(|_| !task.env.contains_key(ENDPOINT))
        {
            env.insert(ENDPOINT.to_owned(), plugin.endpoint());
        }
        Scope { env, secrets }
    }

    /// What the task, its configuration and its services see.
    pub(crate) fn whole(inputs: &ConfigInputs, site: &TaskSite, root: Root, budget: &Budget) -> Self {
        let mut scope = Scope::before_templates(inputs, site, root, budget);
        if site.task.templates.iter().any(|template| template.envvars) {
            let place = Site::of(site, scope.clone(), &inputs.node);
            // Files past the limit fail the task's preparation.
            scope.env.extend(templates::environment(&site.task.templates, &place).unwrap_or_default());
            scope.env.extend(identities::environment(&site.dirs, &site.task));
        }
        scope
    }

    /// Adds the values to those of a node.
    pub(crate) fn over<'a>(&'a self, node: Variables<'a>) -> Variables<'a> {
        node.with_env(&self.env).with_secrets(&self.secrets)
    }

    /// Interpolates a command that is to run in the task.
    pub(crate) fn command(
        &self,
        node: &LiveNode,
        command: &str,
        args: &[String],
    ) -> Result<Vec<String>, String> {
        let (now, budget) = (node.now(), Budget::default());
        let words = self.over(Variables::of_node(&now, node.region(), &budget)).words(command, args);
        words.map_err(|error| error.to_string())
    }
}

/// The variables that hold the task's tokens for Vault and Consul, and its identities.
pub(super) fn tokens(inputs: &ConfigInputs, site: &TaskSite) -> BTreeMap<String, String> {
    let mut tokens = vault_token::environment(inputs.vault.as_deref(), site);
    tokens.extend(consul_token::environment(inputs, site));
    tokens.extend(identities::environment(&site.dirs, &site.task));
    tokens
}
