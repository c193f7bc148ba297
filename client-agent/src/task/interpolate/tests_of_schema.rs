//! Puts a reference into each text of a group, one at a time, and looks for its value in what the task gets.
//!
//! The texts are found by asking the model what each field takes, so a new one is tried without being listed.

use std::collections::BTreeSet;
use std::sync::Arc;

use drivers::{Abilities, Root};
use model::node::HostVolume;
use model::{Allocation, Job, Node, TaskGroup};
use serde_json::{Value, json};

use super::Budget;
use crate::task::config::{ConfigInputs, TaskSite, task_config};
use crate::task::scope::Scope;
use crate::task::services::{Up, active_services};
use crate::task::templates::Site;
use crate::task::{resolv_conf, secret_blocks};

const REFERENCE: &str = "${meta.probe}";
const VALUE: &str = "PROBED";

/// The texts of a group, a task and a service that are interpolated. `#key` stands for the keys of a map.
const GROUP: &str = "meta meta#key networks/hostname networks/dns/Options networks/dns/Searches networks/dns/Servers \
    networks/cni/Args networks/cni/Args#key";
const TASK: &str = "user config config#inner env env#key meta meta#key actions/Command actions/Args \
    artifacts/GetterSource artifacts/GetterOptions artifacts/GetterOptions#key artifacts/GetterHeaders \
    artifacts/GetterHeaders#key artifacts/RelativeDest templates/SourcePath templates/DestPath \
    templates/ChangeScript/Command secrets/Path volume_mounts/Volume volume_mounts/Destination \
    volume_mounts/PropagationMode";
const SERVICE: &str = "Name PortLabel Address Tags CanaryTags Meta Meta#key CanaryMeta CanaryMeta#key TaggedAddresses \
    TaggedAddresses#key Checks/Name Checks/Type Checks/Command Checks/Args Checks/Path Checks/Method Checks/Body \
    Checks/Protocol Checks/PortLabel Checks/InitialStatus Checks/TLSServerName Checks/GRPCService Checks/Header \
    Checks/Header#key Connect/SidecarService/Meta Connect/SidecarService/Meta#key Connect/SidecarService/Port \
    Connect/SidecarService/Tags";

/// The group with this value at a place and with all its fields, if the model takes it.
fn with(group: &Value, pointer: &str, value: Value) -> Option<(TaskGroup, Value)> {
    let mut group = group.clone();
    *group.pointer_mut(pointer)? = value;
    let read: TaskGroup = serde_json::from_value(group).ok()?;
    serde_json::to_value(&read).ok().map(|whole| (read, whole))
}

/// Adds a group for each text at or below a place, with the text's name.
fn walk(group: &Value, pointer: &str, found: &mut Vec<(String, TaskGroup)>) {
    let before = found.len();
    for (suffix, shape) in [
        ("", json!(REFERENCE)),
        ("", json!([REFERENCE])),
        ("", json!({"k": REFERENCE})),
        ("", json!({"k": [REFERENCE]})),
        ("#key", json!({REFERENCE: "v"})),
        ("#key", json!({REFERENCE: ["v"]})),
        ("#inner", json!({"k": [{REFERENCE: "v"}]})),
    ] {
        let holds = |(_, whole): &(_, Value)| whole.pointer(pointer) == Some(&shape);
        let name = pointer.replace("/0", "") + suffix;
        found.extend(with(group, pointer, shape.clone()).filter(holds).map(|(read, _)| (name, read)));
    }
    if found.len() > before {
        return;
    }
    for (shape, inner) in [(json!([{}]), "/0"), (json!({"k": {}}), "/k"), (json!({}), "")] {
        let (Some((_, whole)), block) = (with(group, pointer, shape), format!("{pointer}{inner}")) else {
            continue;
        };
        if let Some(Value::Object(fields)) = whole.pointer(&block) {
            return fields.keys().for_each(|key| walk(&whole, &format!("{block}/{key}"), found));
        }
    }
}

/// Everything that the agent makes of a group, as one text.
fn outcome(inputs: &ConfigInputs, mut group: TaskGroup) -> String {
    group.tasks.resize_with(1, Default::default);
    group.tasks[0].name.insert(0, 't');
    for name in ["", VALUE] {
        group
            .volumes
            .0
            .insert(name.into(), model::job::VolumeRequest { source: name.into(), ..Default::default() });
    }
    let (task, task_group) = (group.tasks[0].clone(), group.name.clone());
    let job = Arc::new(Job { task_groups: vec![group].into(), ..Job::default() });
    let mut alloc = Allocation { job, task_group, ..Allocation::default() };
    let dirs = workdir::AllocDir::default().task(&task.name);
    let network = Default::default();
    let site =
        TaskSite { alloc: Arc::new(alloc.clone()), task, dirs, network, generation: 0, started_at_ns: 0 };
    let (task, node, budget) = (&site.task, inputs.node.now(), Budget::default());
    let place = Site::of(&site, Scope::whole(inputs, &site, Root::Image, &budget), &inputs.node);
    let variables = place.variables(&budget);
    let command =
        |command: &str, args: &[String]| format!("{:?}", place.scope.command(&inputs.node, command, args));
    let mut all = vec![
        format!("{:?}", task_config(inputs, &site, Abilities { root: Root::Image, mounts: true })),
        format!("{:?}", resolv_conf::network_names(&alloc, &Default::default(), &node, "")),
    ];
    for canary in [false, true] {
        alloc.deployment_status.get_or_insert_default().canary = canary;
        let up = Up { group: true, tasks: [task.name.clone()].into(), ..Up::default() };
        let active = active_services(&alloc, &node, "", &place.root, &site.network, &up, &budget);
        all.extend(active.checks.values().map(|spec| command(&spec.check.command, &spec.check.args)));
        all.push(format!("{active:?}"));
    }
    all.extend(task.actions.iter().map(|action| command(&action.command, &action.args)));
    all.extend(task.secrets.iter().map(|block| secret_blocks::query(block, &variables).embedded_tmpl));
    for artifact in &task.artifacts {
        let destination = place.locate(artifact.relative_dest.as_deref().unwrap_or_default());
        all.push(format!("{:?} {destination:?}", variables.artifact(artifact)));
    }
    for template in &task.templates {
        let script = template.change_script.clone().map(|script| variables.change_script(script));
        all.push(format!(
            "{:?} {script:?}",
            [&template.source_path, &template.dest_path].map(|path| place.locate(path))
        ));
    }
    all.concat()
}

#[test]
fn exactly_the_listed_texts_are_interpolated() {
    let mut node = Node::default();
    node.meta.insert("probe".into(), VALUE.into());
    for name in ["", VALUE] {
        node.host_volumes.insert(name.into(), HostVolume { path: format!("/{name}"), ..Default::default() });
    }
    let inputs = ConfigInputs::of(node);
    let mut texts = Vec::new();
    walk(&json!({}), "", &mut texts);
    assert!(texts.len() > 300, "{}", texts.len());
    texts.retain(|(_, group)| outcome(&inputs, group.clone()).contains(VALUE));
    let found: BTreeSet<String> = texts.into_iter().map(|(name, _)| name).collect();
    let lists = [("", GROUP), ("/tasks", TASK), ("/services", SERVICE), ("/tasks/services", SERVICE)];
    let below = |(block, list): (&'static str, &'static str)| {
        list.split(' ').map(move |name| format!("{block}/{name}"))
    };
    let listed: BTreeSet<String> = lists.into_iter().flat_map(below).collect();
    let different: Vec<_> = found.symmetric_difference(&listed).collect();
    assert!(different.is_empty(), "{different:#?}");
}
