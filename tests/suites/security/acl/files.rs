//! No path reaches a file outside the allocation or in its secrets, on any route that reads files.

use std::fs;
use std::os::unix::fs::{MetadataExt, symlink};

use serde_json::json;

use super::{CLIENT, World};

/// The contents of the forbidden files. Their size shows in `stat`, and frames carry them in base64.
const CONTENTS: (&str, usize) = ("zzz", 1_111);
const TRACES: [&str; 3] = ["zzzzzz", "enp6enp6", "\"Size\":3333"];

pub(super) async fn stay_inside_the_allocation(world: &World) {
    let (task, outside) = (world.task_dir(&world.alloc), world.cluster.dir().join("outside.stdout.0"));
    for file in [&outside, &task.join("secrets/key"), &task.join("allowed")] {
        fs::write(file, CONTENTS.0.repeat(CONTENTS.1)).unwrap();
    }
    symlink(&outside, task.join("local/soft")).unwrap();
    symlink(&outside, task.join("../alloc/logs/main.stdout.1")).unwrap();
    symlink(world.cluster.dir(), task.join("local/dir")).unwrap();
    symlink("../secrets/key", task.join("local/peek")).unwrap();
    fs::hard_link(task.join("local/soft"), task.join("local/hard")).unwrap();
    // A hard link to a file is that file, so only a file system of their own keeps secrets from being linked.
    if task.join("secrets").metadata().unwrap().dev() != task.metadata().unwrap().dev() {
        assert!(fs::hard_link(task.join("secrets/key"), task.join("local/key")).is_err());
    }
    let reader = world.holder("files", r#"namespace "default" { capabilities = ["read-fs"] }"#, "").await;
    let id = world.id("ID");
    let shows = async |agent, token: &str, target: String| {
        let (_, body) = world.ask(agent, token, &format!("GET /v1/client/{target}"), &json!({})).await;
        TRACES.iter().any(|trace| body.contains(trace))
    };
    let paths = "../../.. ../../../outside.stdout.0 %2e%2e%2f%2e%2e%2f%2e%2e%2foutside.stdout.0 %252e%252e/x \
                 main/secrets/key%00 main/local/../secrets/key /main/./secrets//key main/local/soft main/local/hard \
                 main/local/peek main/local/dir main/local/dir/outside.stdout.0";
    for agent in [0, CLIENT] {
        for route in ["ls", "stat", "cat", "readat", "stream"] {
            let target = |path: &str| format!("fs/{route}/{id}?offset=0&limit=99&follow=false&path={path}");
            assert!(
                shows(agent, &reader, target(if route == "ls" { "main" } else { "main/allowed" })).await,
                "{route}"
            );
            // As in Nomad, the size of a secret is not a secret.
            let paths = paths
                .split(' ')
                .filter(|path| route != "stat" || !path.contains("key") && !path.ends_with("peek"));
            for path in paths.chain(outside.to_str()) {
                assert!(!shows(agent, &reader, target(path)).await, "{route} {path}");
            }
        }
        for task in ["main", "../../../../../outside", "main%00", "..%2f..%2fmain/local/dir/outside"] {
            assert!(
                !shows(agent, &reader, format!("fs/logs/{id}?type=stdout&task={task}")).await,
                "logs of {task}"
            );
        }
        assert!(!shows(agent, &world.root, format!("allocation/{id}/snapshot")).await);
    }
    fs::remove_file(task.join("../alloc/logs/main.stdout.1")).unwrap();
}
