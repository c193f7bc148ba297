//! Builds a task's environment from the host's variables, the `NOMAD_*` variables and the job's `env` block.

pub(crate) mod inherited;
mod settle;

use std::collections::BTreeMap;
use std::path::Path;

use drivers::Root;
use model::{Allocation, Node, Task};
use sorting::Inserted;
use workdir::TaskDirs;

use super::interpolate::{Budget, Variables};
use super::ports::with_owners;
use settle::{Waiting, settle};

/// A part of a generated name: everything but letters, digits, `_` and `.` becomes `_`.
fn clean(name: &str) -> String {
    name.chars().map(|c| if c.is_ascii_alphanumeric() || "_.".contains(c) { c } else { '_' }).collect()
}

/// Directories of a task as it sees them itself.
struct VisibleDirs {
    shared: String,
    local: String,
    secrets: String,
}

impl VisibleDirs {
    fn of(dirs: &TaskDirs, root: Root) -> Self {
        let path = |path: &Path, inside: &str| match root {
            Root::Host => path.display().to_string(),
            Root::Own | Root::Image => inside.to_owned(),
        };
        VisibleDirs {
            shared: path(&dirs.shared, "/alloc"),
            local: path(&dirs.local, "/local"),
            secrets: path(&dirs.secrets, "/secrets"),
        }
    }
}

/// The variables available for interpolation at group level.
pub(crate) fn alloc_env(
    alloc: &Allocation,
    node: &Node,
    region: &str,
    budget: &Budget,
) -> BTreeMap<String, String> {
    let nowhere = VisibleDirs { shared: String::new(), local: String::new(), secrets: String::new() };
    let (task, variables) = (Task::default(), Variables::of_node(node, region, budget));
    let mut env = known(alloc, &task, variables, &nowhere, "");
    meta(&mut env, alloc, &task, variables);
    env
}

/// Where a task runs and what it sees there.
pub(crate) struct Place<'a> {
    /// The node's values and the task's secrets.
    pub(crate) variables: Variables<'a>,
    /// The variables with the task's tokens and identities.
    pub(crate) tokens: &'a BTreeMap<String, String>,
    pub(crate) dirs: &'a TaskDirs,
    pub(crate) root: Root,
    /// The allocation's own address; empty on the host network.
    pub(crate) inner_ip: &'a str,
}

/// The whole environment of a task, interpolated. `host`: what it inherits from the agent, unless it is a container.
pub(crate) fn task_env(
    host: &BTreeMap<String, String>,
    alloc: &Allocation,
    task: &Task,
    place: &Place<'_>,
) -> BTreeMap<String, String> {
    let Place { variables, tokens, dirs, root, inner_ip } = *place;
    let mut env = if root == Root::Image { BTreeMap::new() } else { host.clone() };
    if root == Root::Host
        && !task.user.is_empty()
        && let Ok(Some(user)) = nix::unistd::User::from_name(&task.user)
    {
        // Override the agent's values; the job's `env` still wins. For isolated tasks the launcher sets these.
        env.insert("HOME".to_owned(), user.dir.display().to_string());
        env.extend(["USER", "LOGNAME"].map(|name| (name.to_owned(), user.name.clone())));
    }
    let visible = VisibleDirs::of(dirs, root);
    let mut own = known(alloc, task, variables, &visible, inner_ip);
    own.extend(tokens.clone());
    own.extend(super::mesh::ports::upstream_variables(alloc));
    if task.native_for().is_some() {
        own.insert(
            "CONSUL_HTTP_ADDR".to_owned(),
            format!("unix://{}/tmp/{}", visible.shared, super::mesh::native::SOCKET),
        );
        own.insert("CONSUL_HTTP_SSL".to_owned(), "false".to_owned());
        // A token from a login to Consul replaces this one below.
        own.extend(
            tokens.get("NOMAD_TOKEN").map(|identity| ("CONSUL_HTTP_TOKEN".to_owned(), identity.clone())),
        );
    }
    if tokens.contains_key("NOMAD_TOKEN") {
        own.insert("NOMAD_UNIX_ADDR".to_owned(), format!("unix://{}/api.sock", visible.secrets));
    }
    meta(&mut own, alloc, task, variables);
    env.extend(own);
    // Names from the `env` block are not sanitized.
    let named = variables.with_env(&env);
    let given = task.env.iter().map(|(name, text)| Waiting { names: vec![named.text(name)], text }).collect();
    settle(&mut env, given, variables);
    // The `env` block may name a token, but not replace it.
    env.extend(tokens.clone());
    env
}

fn known(
    alloc: &Allocation,
    task: &Task,
    variables: Variables<'_>,
    dirs: &VisibleDirs,
    inner_ip: &str,
) -> BTreeMap<String, String> {
    let Variables { node, region, .. } = variables;
    let job = &alloc.job;
    let region = if job.region.is_empty() { region } else { &job.region };
    let mut env: BTreeMap<String, String> = [
        ("NOMAD_ALLOC_DIR", dirs.shared.clone()),
        ("NOMAD_TASK_DIR", dirs.local.clone()),
        ("NOMAD_SECRETS_DIR", dirs.secrets.clone()),
        ("NOMAD_ALLOC_ID", alloc.id.to_string()),
        ("NOMAD_SHORT_ALLOC_ID", alloc.id.short()),
        ("NOMAD_ALLOC_NAME", alloc.name.clone()),
        ("NOMAD_ALLOC_INDEX", alloc.index().map(|index| index.to_string()).unwrap_or_default()),
        ("NOMAD_TASK_NAME", task.name.clone()),
        ("NOMAD_GROUP_NAME", alloc.task_group.clone()),
        ("NOMAD_JOB_ID", job.id.clone()),
        ("NOMAD_JOB_NAME", job.name.clone()),
        ("NOMAD_DC", node.datacenter.clone()),
        ("NOMAD_NAMESPACE", alloc.namespace.clone()),
        ("NOMAD_REGION", region.to_owned()),
    ]
    .into_iter()
    .map(|(name, value)| (name.to_owned(), value))
    .inserted();
    // Task-specific variables do not exist at group level.
    if task.name.is_empty() {
        for name in ["NOMAD_TASK_NAME", "NOMAD_TASK_DIR", "NOMAD_SECRETS_DIR", "NOMAD_ALLOC_DIR"] {
            env.remove(name);
        }
    }
    if !job.parent_id.is_empty() {
        env.insert("NOMAD_JOB_PARENT_ID".into(), job.parent_id.clone());
    }
    if !node.cgroup_parent.is_empty() {
        env.insert("NOMAD_PARENT_CGROUP".into(), node.cgroup_parent.clone());
    }
    let resources = alloc.resources.tasks.get(&task.name).cloned().unwrap_or_default();
    let mut limit = |name: &str, value: i64| {
        if value > 0 {
            env.insert(name.to_owned(), value.to_string());
        }
    };
    limit("NOMAD_CPU_LIMIT", resources.cpu_shares);
    limit("NOMAD_MEMORY_LIMIT", resources.memory_mb);
    limit("NOMAD_MEMORY_MAX_LIMIT", resources.memory_max_mb);
    // Nomad uses a single space if the task has no reserved cores.
    let cores = supervisor::cores::list(&resources.cores);
    env.insert("NOMAD_CPU_CORES".to_owned(), if cores.is_empty() { " ".to_owned() } else { cores });
    ports(&mut env, alloc, &task.name, inner_ip);
    env
}

/// Adds the metadata, which may reference the variables that are there.
fn meta(env: &mut BTreeMap<String, String>, alloc: &Allocation, task: &Task, variables: Variables<'_>) {
    let group = alloc.group().map(|group| &group.meta);
    // Task metadata overrides the group's, which overrides the job's.
    // An optional key that a dispatch has left out is empty.
    let empty = String::new();
    let optional =
        alloc.job.parameterized_job.iter().flat_map(|block| &block.meta_optional).map(|key| (key, &empty));
    let all: BTreeMap<&String, &String> =
        optional.chain(&alloc.job.meta).chain(group.into_iter().flatten()).chain(&task.meta).inserted();
    let named = variables.with_env(env);
    let waiting = all.into_iter().map(|(key, text)| {
        let key = named.text(key);
        Waiting {
            names: [key.clone(), key.to_uppercase()].map(|key| format!("NOMAD_META_{}", clean(&key))).into(),
            text,
        }
    });
    let waiting = waiting.collect();
    settle(env, waiting, variables);
}

/// `inner_ip` is the allocation's own address; empty on the host network.
fn ports(env: &mut BTreeMap<String, String>, alloc: &Allocation, task: &str, inner_ip: &str) {
    for (port, owner) in with_owners(alloc) {
        let label = clean(&port.label);
        // In the host's network a task listens on the host's port unless it is mapped, which needs a bridge.
        let inside = if port.to > 0 { port.to } else { i64::from(port.value) };
        let address = |number: i64| gotext::host_port(&port.host_ip, number);
        let host = i64::from(port.value);
        if let Some(other) = owner.filter(|owner| *owner != task) {
            let label = format!("{}_{label}", clean(other));
            env.insert(format!("NOMAD_IP_{label}"), port.host_ip.clone());
            env.insert(format!("NOMAD_PORT_{label}"), host.to_string());
            env.insert(format!("NOMAD_ADDR_{label}"), address(host));
            continue;
        }
        let variables = [
            ("NOMAD_IP_", port.host_ip.clone()),
            ("NOMAD_PORT_", inside.to_string()),
            ("NOMAD_ADDR_", address(host)),
            ("NOMAD_HOST_PORT_", host.to_string()),
        ];
        for (prefix, value) in variables {
            env.insert(format!("{prefix}{label}"), value);
        }
        let mut twice = vec![
            ("NOMAD_HOST_IP_", port.host_ip.clone()),
            ("NOMAD_HOST_ADDR_", address(host)),
            ("NOMAD_ALLOC_PORT_", inside.to_string()),
        ];
        if !inner_ip.is_empty() {
            twice.extend([
                ("NOMAD_ALLOC_INTERFACE_", drivers::cni::INTERFACE.to_owned()),
                ("NOMAD_ALLOC_IP_", inner_ip.to_owned()),
                ("NOMAD_ALLOC_ADDR_", format!("{inner_ip}:{inside}")),
            ]);
        }
        // Nomad keeps the label's spelling in these names. A shell reads only the other spelling.
        for (prefix, value) in twice {
            env.insert(format!("{prefix}{}", port.label), value.clone());
            env.insert(format!("{prefix}{label}"), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::resources::AllocatedPort;
    use std::sync::Arc;

    #[test]
    fn task_environment_has_the_expected_variables() {
        let job = model::Job {
            id: "web".into(),
            name: "Web".into(),
            region: "global".into(),
            ..Default::default()
        };
        let mut alloc =
            Allocation { name: "web.g[3]".into(), task_group: "g".into(), ..Allocation::default() };
        alloc.job = Arc::new(model::Job {
            task_groups: vec![model::TaskGroup { name: "g".into(), ..Default::default() }].into(),
            ..job
        });
        alloc.resources.ports = vec![AllocatedPort {
            label: "http-x".into(),
            value: 20_001,
            to: 0,
            host_ip: "10.0.0.1".into(),
            shared: false,
        }]
        .into();
        let mut task = Task { name: "t".into(), ..Task::default() };
        task.meta.insert("own-er".into(), "me".into());
        task.env.insert("node.role".into(), "data".into());
        task.env.insert("URL".into(), "http://${NOMAD_ADDR_http_x}/${NOMAD_META_own_er}".into());
        let node = Node { datacenter: "dc9".into(), ..Node::default() };
        let dirs = workdir::AllocDir::at("/a".into()).task("t");
        let budget = Budget::default();
        let place = Place {
            variables: Variables::of_node(&node, "global", &budget),
            tokens: &BTreeMap::new(),
            dirs: &dirs,
            root: Root::Host,
            inner_ip: "",
        };
        let env = task_env(&BTreeMap::new(), &alloc, &task, &place);
        assert_eq!(env["URL"], "http://10.0.0.1:20001/me");
        assert_eq!(env["NOMAD_ALLOC_INDEX"], "3");
        assert_eq!(env["NOMAD_META_OWN_ER"], "me");
        assert_eq!(env["NOMAD_DC"], "dc9");
        assert_eq!(env["node.role"], "data");
        assert_eq!(env["NOMAD_TASK_DIR"], "/a/t/local");
        assert_eq!(env["NOMAD_PORT_http_x"], "20001");
    }
}
