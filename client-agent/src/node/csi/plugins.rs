//! The instances of plugins that run on this node: which one gets the calls, and what the node reports about them.
//!
//! An instance counts from its first complete description until its task is dead. While a job is updated, two may have
//! the same id. Calls then go to a healthy one that stays, and among equals to the later one.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use model::AllocId;
use model::csi::{PluginInfo, Trouble};
use parking_lot::Mutex;
use sorting::{Inserted, SliceOrder};
use tokio::sync::watch;

use super::connection::Socket;
use super::opening::Description;
use crate::node::live::LiveNode;

/// One start of a plugin's task that has described itself.
#[derive(Debug)]
pub(crate) struct Plugin {
    pub(crate) id: String,
    pub(crate) socket: Socket,
    /// The base directory as the plugin sees it.
    pub(crate) base: PathBuf,
    pub(crate) about: Description,
}

pub(crate) struct Plugins {
    node: Arc<LiveNode>,
    instances: Mutex<Instances>,
    changed: watch::Sender<()>,
}

#[derive(Default)]
struct Instances {
    by_number: BTreeMap<u64, Instance>,
    count: u64,
}

#[derive(Default)]
struct Instance {
    alloc: AllocId,
    plugin: Option<Arc<Plugin>>,
    /// Why it is not healthy.
    fault: Option<String>,
    leaving: bool,
}

/// A task's place among the instances. Dropping it removes the instance.
pub(crate) struct Membership {
    plugins: Arc<Plugins>,
    number: u64,
}

impl Plugins {
    pub(super) fn new(node: Arc<LiveNode>) -> Self {
        Plugins { node, instances: Mutex::default(), changed: watch::Sender::new(()) }
    }

    pub(crate) fn join(self: &Arc<Self>, alloc: AllocId) -> Membership {
        let mut instances = self.instances.lock();
        instances.count += 1;
        let number = instances.count;
        instances.by_number.insert(number, Instance { alloc, ..Instance::default() });
        Membership { plugins: Arc::clone(self), number }
    }

    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// The healthy controller of that id. The error says why `step` cannot be made.
    pub(super) fn controller(&self, id: &str, step: &str) -> Result<Arc<Plugin>, Trouble> {
        self.healthy(id, step, "controller", |about| about.controller.is_some())
    }

    /// Like [`Self::controller`], for a node plugin.
    pub(crate) fn node(&self, id: &str, step: &str) -> Result<Arc<Plugin>, Trouble> {
        self.healthy(id, step, "node", |about| about.node.is_some())
    }

    fn healthy(&self, id: &str, step: &str, role: &str, serves: Role) -> Result<Arc<Plugin>, Trouble> {
        let why = match self.instances.lock().best(serves).remove(id) {
            Some((Instance { fault: None, .. }, plugin)) => return Ok(Arc::clone(plugin)),
            Some((Instance { fault: Some(fault), .. }, _)) => format!("is not healthy: {fault}"),
            None => "is not ready on this node".to_owned(),
        };
        Err(Trouble::new(step, format!("the {role} plugin {id:?} {why}")))
    }

    fn change(&self, change: impl FnOnce(&mut BTreeMap<u64, Instance>)) {
        let mut instances = self.instances.lock();
        change(&mut instances.by_number);
        let mut controllers = instances.report(|about| about.controller.is_some());
        controllers.values_mut().for_each(|info| info.node = None);
        let mut nodes = instances.report(|about| about.node.is_some());
        nodes.values_mut().for_each(|info| info.controller = None);
        let known = self.node.now();
        if (&known.csi_controllers, &known.csi_nodes) != (&controllers, &nodes) {
            self.node.change(|node| (node.csi_controllers, node.csi_nodes) = (controllers, nodes));
        }
        self.changed.send_replace(());
    }
}

/// True for the plugins that offer a service.
type Role = fn(&Description) -> bool;

impl Instances {
    fn best(&self, serves: Role) -> BTreeMap<&str, (&Instance, &Arc<Plugin>)> {
        let described =
            self.by_number.values().filter_map(|instance| Some((instance, instance.plugin.as_ref()?)));
        let mut serving: Vec<_> = described.filter(|(_, plugin)| serves(&plugin.about)).collect();
        serving.order_by_key(|(instance, _)| (instance.fault.is_none(), !instance.leaving));
        let mut best = BTreeMap::new();
        best.extend(serving.into_iter().map(|(instance, plugin)| (plugin.id.as_str(), (instance, plugin))));
        best
    }

    fn report(&self, serves: Role) -> BTreeMap<String, PluginInfo> {
        let info = |instance: &Instance, Plugin { id, about, .. }: &Plugin| PluginInfo {
            alloc_id: instance.alloc.to_string(),
            controller: about.controller.clone(),
            health_description: instance.fault.clone().unwrap_or_else(|| "healthy".to_owned()),
            healthy: instance.fault.is_none(),
            node: about.node.clone(),
            plugin_id: id.clone(),
            provider: about.provider.clone(),
            provider_version: about.version.clone(),
            requires_controller: about.requires_controller,
            requires_topologies: about.requires_topologies,
        };
        let best = self.best(serves).into_iter();
        best.map(|(id, (instance, plugin))| (id.to_owned(), info(instance, plugin))).inserted()
    }
}

impl Membership {
    pub(crate) fn set_healthy(&self, plugin: Arc<Plugin>) {
        self.change(|instance| (instance.plugin, instance.fault) = (Some(plugin), None));
    }

    pub(crate) fn set_unhealthy(&self, why: String) {
        self.change(|instance| instance.fault = Some(why));
    }

    /// The task has been told to stop.
    pub(crate) fn set_leaving(&self) {
        self.change(|instance| instance.leaving = true);
    }

    /// True if this instance is the one that unmounts its plugin's volumes.
    pub(crate) fn gets_node_calls(&self) -> bool {
        let instances = self.plugins.instances.lock();
        let own = instances.by_number.get(&self.number).filter(|this| this.fault.is_none());
        let best = instances.best(|about| about.node.is_some());
        own.is_some_and(|this| best.values().any(|(instance, _)| std::ptr::eq(*instance, this)))
    }

    fn change(&self, change: impl FnOnce(&mut Instance)) {
        self.plugins.change(|instances| instances.get_mut(&self.number).map_or((), change));
    }
}

impl Drop for Membership {
    fn drop(&mut self) {
        self.plugins.change(|instances| drop(instances.remove(&self.number)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(version: &str) -> Arc<Plugin> {
        let about =
            Description { version: version.into(), node: Some(Default::default()), ..Default::default() };
        Arc::new(Plugin {
            id: "p".into(),
            socket: Socket::InTask(Box::default()),
            base: PathBuf::new(),
            about,
        })
    }

    #[test]
    fn of_two_instances_the_healthy_one_that_stays_is_reported() {
        let node = Arc::new(LiveNode::new(Default::default(), String::new(), Default::default()));
        let plugins = Arc::new(Plugins::new(Arc::clone(&node)));
        let shown = || {
            node.now().csi_nodes.get("p").map(|info| format!("{} {}", info.provider_version, info.healthy))
        };
        let (old, new) = (plugins.join(AllocId::default()), plugins.join(AllocId::default()));
        old.set_healthy(version("1"));
        let mut reports = node.subscribe();
        new.set_unhealthy("starting".into());
        old.set_leaving();
        assert!(!reports.has_changed().unwrap() && old.gets_node_calls());
        new.set_healthy(version("2"));
        assert!(reports.borrow_and_update().has_changed() && !old.gets_node_calls());
        assert_eq!(shown().unwrap(), "2 true");
        new.set_unhealthy("ended".into());
        assert_eq!(plugins.node("p", "Step").unwrap().about.version, "1");
        drop(old);
        assert_eq!(shown().unwrap(), "2 false");
        assert_eq!(
            plugins.node("p", "Step").unwrap_err().error,
            "the node plugin \"p\" is not healthy: ended"
        );
        drop(new);
        assert_eq!((shown(), plugins.controller("p", "Step").is_ok()), (None, false));
    }
}
