//! Checks that every option which a driver accepts is in force, or is warned about by name, and that the
//! reference lists just those options. What a node refuses of a broken option must be named without a node.
//!
//! The lists of options are those that the drivers hand to `ConfigReader`, so a new option fails a test here until it
//! has a case.

use std::collections::BTreeSet;
use std::sync::Arc;

use driver_options::ConfigError;
use model::resources::AllocatedPort;
use serde_json::{Value, json};

use crate::supervised::Program;
use crate::{TaskConfig, exec, java, qemu, raw_exec};

/// The paths of a driver's options, such as `mount.type`. The error about an unknown option lists those of its block.
fn accepted(driver: &str, base: &Value, block: &str) -> Vec<String> {
    let mut config = base.clone();
    if block.starts_with("mount") {
        config[block.split('.').next().unwrap()] = json!({"target": "/t"});
    }
    put(&mut config, &format!("{block}?"), json!(1));
    let errors = driver_options::check(driver, &serde_json::from_value(config).unwrap()).errors;
    let Some(ConfigError::Unknown { known, .. }) = errors.first() else { return Vec::new() };
    known
        .iter()
        .flat_map(|name| {
            accepted(driver, base, &format!("{block}{name}.")).into_iter().chain([format!("{block}{name}")])
        })
        .collect()
}

fn put(config: &mut Value, path: &str, value: Value) {
    let place = path.split('.').fold(config, |block, name| {
        if !block.is_object() {
            *block = json!({});
        }
        &mut block[name]
    });
    *place = value;
}

/// Misspells the option and each block around it, and gives them values of every type. `of` describes what a node does.
fn break_option(driver: &str, config: &Value, path: &str, of: &dyn Fn(&Value) -> String) {
    let named = |config: &Value| {
        let errors = driver_options::check(driver, &serde_json::from_value(config.clone()).unwrap()).errors;
        Vec::from_iter(errors.iter().map(ToString::to_string)).join("\n")
    };
    assert_eq!(named(config), "", "a node takes {config}");
    for path in path.match_indices('.').map(|(dot, _)| &path[..dot]).chain([path]) {
        let (name, mut wrong) = (path.rsplit('.').next().unwrap(), config.clone());
        let misspelled = format!("{}{}{name}", &path[..path.len() - name.len()], &name[..1]);
        put(&mut wrong, &misspelled, json!("a"));
        assert!(of(&wrong).contains("unknown option"), "{wrong}");
        assert!(named(&wrong).contains(&format!("did you mean {name:?}")), "{wrong}: {}", named(&wrong));
        for value in
            json!(["", "a b", 7, true, ["a"], [["a"]], {"a": "b"}, {"a": []}, [{"a": 1}]]).as_array().unwrap()
        {
            let mut wrong = config.clone();
            put(&mut wrong, path, value.clone());
            let (on_node, ahead) = (of(&wrong), named(&wrong));
            let is_refused = !on_node.starts_with('{') && !on_node.starts_with("Ok(");
            if is_refused && !ABOUT_NODE_OR_GROUP.iter().any(|words| on_node.contains(words)) {
                assert!(ahead.contains(name), "only a node refuses {wrong}: {on_node}");
            }
            assert!(
                is_refused || ahead.is_empty() || NOT_ALWAYS_READ.contains(&name),
                "a node takes {wrong}: {ahead}"
            );
        }
    }
}

/// Words of refusals that need more than the options. The crate `mistakes` knows a group's ports.
const ABOUT_NODE_OR_GROUP: [&str; 5] =
    ["not allow", "does not use the socket", "check network block", "has no port \\", "not in the allowed"];
/// The engine refuses a wrong host in a container's own network, and a container in its group's has no MAC address.
const NOT_ALWAYS_READ: [&str; 2] = ["extra_hosts", "mac_address"];

/// An option's path, a value other than its default, a text that the value puts into the description of the task, and
/// the other options that it needs.
pub(crate) type Case = (String, Value, String, Value);

/// Reads lines of the form `path | value | text`, with `| other options` where there are any.
pub(crate) fn cases(table: &str) -> Vec<Case> {
    let json = |text: &str| serde_json::from_str(text).unwrap_or_else(|error| panic!("{text}: {error}"));
    let case = |line: &str| {
        let cells: Vec<&str> = line.split(" | ").map(str::trim).collect();
        (cells[0].to_owned(), json(cells[1]), cells[2].to_owned(), json(cells.get(3).unwrap_or(&"{}")))
    };
    table.trim().lines().map(case).collect()
}

/// `describe` returns all that a task with this configuration gets, or the error. `base` has the required options.
pub(crate) fn walk(driver: &str, base: &Value, cases: &[Case], describe: impl Fn(&TaskConfig) -> String) {
    let of = |config: &Value| {
        let port = AllocatedPort { label: "http".into(), value: 20_001, ..AllocatedPort::default() };
        let config = serde_json::from_value(config.clone()).unwrap();
        let mut task = TaskConfig { config, ports: vec![port], ..TaskConfig::default() };
        (task.resources.memory_mb, task.resources.cpu_shares) = (256, 500);
        task.env.insert("KEY".into(), "value".into());
        describe(&task)
    };
    for (path, value, text, others) in cases {
        let mut config = base.clone();
        config.as_object_mut().unwrap().extend(others.as_object().unwrap().clone());
        let without = of(&config);
        put(&mut config, path, value.clone());
        break_option(driver, &config, path, &of);
        let with = of(&config);
        assert!(with.contains(text), "{path} = {value} does not give {text}: {with}");
        assert!(!without.contains(text), "{text} is there without {path}: {without}");
    }
    let tried = |option: &String| {
        cases.iter().any(|(path, ..)| path == option || path.starts_with(&format!("{option}.")))
    };
    let (known, untried): (Vec<_>, Vec<_>) = accepted(driver, base, "").into_iter().partition(tried);
    assert!(!known.is_empty() && untried.is_empty(), "no case shows that these are in force: {untried:?}");
    let is_block = |option: &str| known.iter().any(|other| other.starts_with(&format!("{option}.")));
    // The reference says in one sentence that `mounts` is the older name of `mount`.
    let keys =
        known.iter().map(String::as_str).filter(|option| !is_block(option) && !option.starts_with("mounts."));
    assert_eq!(in_reference(driver), keys.collect(), "the options of {driver} in docs/reference/drivers.md");
}

fn in_reference(driver: &str) -> BTreeSet<&'static str> {
    let mut sections = include_str!("../../../docs/reference/drivers.md").split("\n## ");
    let section = sections.find(|section| section.lines().next() == Some(driver)).unwrap_or_default();
    section.lines().filter_map(|row| row.strip_prefix("| `")?.split('`').next()).collect()
}

fn walk_program(program: &dyn Program, base: &Value, tables: &[&str]) {
    let cases: Vec<Case> = tables.iter().copied().flat_map(cases).collect();
    walk(program.name(), base, &cases, |task| format!("{:?}", program.plan(task)));
}

fn open_isolation() -> exec::plugin_config::Settings {
    let config = [("allow_host_namespaces".to_owned(), json!(true))].into();
    exec::plugin_config::Settings::read("exec", &config, &Default::default()).unwrap()
}

const COMMAND: &str = r#"
command | "other" | command: "other"
args | ["a", 1] | args: ["a", "1"]"#;

const ISOLATION: &str = r#"
pid_mode | "host" | own_pids: false
ipc_mode | "host" | own_ipc: false
cap_add | ["chown"] | capabilities: 1 } | {"cap_drop": ["all"]}
cap_drop | ["all"] | capabilities: 0 }
work_dir | "/srv" | work_dir: "/srv""#;

#[test]
fn every_option_of_raw_exec_is_in_force() {
    let own = r#"
work_dir | "/srv" | work_dir: "/srv"
denied_envvars | ["K*"] | env: {}
oom_score_adj | 7 | oom_score_adj: 7
no_cgroups | true | foreign_groups: Some(Cgroups([]))
cgroup_v1_override | {"pids": "mine"} | /pids/mine"
cgroup_v2_override | "mine" | /mine""#;
    walk_program(&raw_exec::RawExec(Default::default()), &json!({"command": "x"}), &[COMMAND, own]);
}

#[test]
fn every_option_of_exec_is_in_force() {
    walk_program(&exec::Exec(Arc::new(open_isolation())), &json!({"command": "x"}), &[COMMAND, ISOLATION]);
}

#[test]
fn a_broken_option_of_the_mock_driver_is_named() {
    let on_node = |config: &Value| {
        crate::Driver::validate(&crate::mock::MockDriver, &serde_json::from_value(config.clone()).unwrap())
            .map_or_else(|error| error.to_string(), |()| "Ok()".to_owned())
    };
    let options = accepted("mock_driver", &json!({}), "");
    assert!(!options.is_empty());
    options.iter().for_each(|option| break_option("mock_driver", &json!({}), option, &on_node));
}

#[test]
fn every_option_of_java_is_in_force() {
    let own = r#"
class | "Other" | ["Other"]
class_path | "/local" | "-cp", "/local"
jar_path | "a.jar" | "-jar", "a.jar"
jvm_options | ["-Xmx1m"] | ["-Xmx1m", "Main"]
args | ["a"] | ["Main", "a"]"#;
    walk_program(&java::Java::new(&open_isolation()), &json!({"class": "Main"}), &[own, ISOLATION]);
}

#[test]
fn every_option_of_qemu_is_in_force() {
    let own = r#"
image_path | "other.img" | file=other.img
drive_interface | "virtio" | if=virtio
accelerator | "kvm" | accel=kvm
graceful_shutdown | true | monitor: Some(
guest_agent | true | org.qemu.guest_agent.0
port_map | {"http": 80} | hostfwd=tcp::20001-:80
port_map | {"http": 80} | "NOMAD_PORT_http": "80"
args | ["-snapshot"] | "-snapshot"
machine_type | "q35" | type=q35
emulator | "aarch64" | /qemu-system-aarch64
emulator | "aarch64" | type=virt
emulator | "qemu-system-arm" | /qemu-system-arm"#;
    walk_program(&qemu::Qemu::new(&Default::default()), &json!({"image_path": "x.img"}), &[own]);
}
