//! Shows CSI volumes and plugins with what follows from allocations and nodes.

use std::collections::BTreeMap;

use api::allocations::AllocStub;
use api::csi::{Plugin, PluginJob, Volume, VolumeWait};
use sorting::Inserted;
use state::{Instances, State, Table};

/// A volume with its claims and its plugin's counts, but without its allocations and waits.
pub(crate) fn volume_in_brief(state: &State, volume: &model::csi::Volume, plugin: &Plugin) -> Volume {
    let mut shown = Volume {
        controller_required: plugin.controller_required,
        controllers_expected: plugin.controllers_expected,
        controllers_healthy: plugin.controllers_healthy,
        nodes_expected: plugin.nodes_expected,
        nodes_healthy: plugin.nodes_healthy,
        provider: plugin.provider.clone(),
        provider_version: plugin.version.clone(),
        schedulable: plugin.nodes_healthy > 0 && state.can_attach(volume),
        ..Volume::from(volume)
    };
    for (alloc, claim) in state.claims_on(&volume.key()) {
        if shown.access_mode.is_empty() || !claim.request.read_only {
            shown.access_mode.clone_from(&claim.request.access_mode);
            shown.attachment_mode.clone_from(&claim.request.attachment_mode);
        }
        let holders = if claim.request.read_only { &mut shown.read_allocs } else { &mut shown.write_allocs };
        holders.get_or_insert_default().insert(alloc.id.text(), None);
    }
    shown
}

/// A volume with everything.
pub(crate) fn volume(state: &State, volume: &model::csi::Volume) -> Volume {
    let key = volume.key();
    let allocs: BTreeMap<_, _> = state.claims_on(&key).map(|(alloc, _)| (alloc.id, alloc)).inserted();
    let waits = state.waits_of(&key).map(|(node, alloc, reason)| VolumeWait {
        alloc_id: alloc.map(|id| id.text()).unwrap_or_default(),
        node_id: node.text(),
        reason,
    });
    let reason = || format!("It {}.", model::csi::BEING_DELETED);
    let deletion = volume.deleting.then(|| VolumeWait { reason: reason(), ..VolumeWait::default() });
    Volume {
        allocations: allocs.values().map(|alloc| AllocStub::new(alloc, false, false)).collect(),
        waits: deletion.into_iter().chain(waits).collect(),
        ..volume_in_brief(state, volume, &plugin(state, &volume.plugin_id, |_| false))
    }
}

/// A plugin with its jobs and allocations in the namespaces that `shows` accepts.
pub(crate) fn plugin(state: &State, id: &str, shows: impl Fn(&str) -> bool) -> Plugin {
    let plugin = state.plugin(id);
    let by_node = |instances: &Instances| {
        instances.by_node.iter().map(|(node, info)| (node.text(), info.clone())).inserted()
    };
    let by_job = |instances: &Instances| {
        let mut jobs: BTreeMap<String, BTreeMap<_, _>> = BTreeMap::new();
        for (key, expected) in instances.by_job.iter().filter(|(key, _)| shows(key.namespace())) {
            let (id, namespace) = (key.id().to_owned(), key.namespace().to_owned());
            let job = PluginJob { expected: *expected, id: id.clone(), namespace: namespace.clone() };
            jobs.entry(namespace).or_default().insert(id, job);
        }
        jobs
    };
    let allocs = plugin.allocs.iter().filter(|alloc| shows(&alloc.namespace));
    Plugin {
        allocations: allocs.map(|alloc| AllocStub::new(alloc, false, false)).collect(),
        controller_jobs: by_job(&plugin.controllers),
        controller_required: plugin.needs_controller,
        controllers: by_node(&plugin.controllers),
        controllers_expected: plugin.controllers.expected(),
        controllers_healthy: plugin.controllers.healthy(),
        create_index: plugin.create_index,
        modify_index: state.table_index(Table::Volumes),
        node_jobs: by_job(&plugin.nodes),
        nodes: by_node(&plugin.nodes),
        nodes_expected: plugin.nodes.expected(),
        nodes_healthy: plugin.nodes.healthy(),
        id: plugin.id,
        provider: plugin.provider,
        version: plugin.version,
    }
}
