//! Each start of a task sees the files and mounts that its first start saw, also under a new agent.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use model::job::{Artifact, DispatchPayload, Dns, NetworkAsk, Template, VolumeMount, VolumeRequest};
use model::{AllocId, ClientStatus, Job, Task};
use serde_json::{Value, json};

use super::{DOCKER, EXEC, RAW_EXEC, Remains, TestDriver, image, isolates, output};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::batch;
use crate::links::scene::serve_archive;
use crate::templates::template;

/// A task, and what it must find.
struct Case {
    home: Home,
    kit: TestDriver,
    task: Task,
    /// For `agent-under-test`.
    settings: Value,
    /// Paths as the task's shell reads them, and the first line of each file.
    files: Vec<(&'static str, &'static str)>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_raw_exec() {
    Case::new(RAW_EXEC).check().await;
}

/// The `java` driver builds its root with the same code.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_exec() {
    if !isolates() {
        return;
    }
    let mut case = Case::with_mounts(EXEC);
    for path in ["/bin", "/etc", "/lib", "/lib64", "/usr"] {
        case.settings["chroot_env"][path] = json!(path);
    }
    case.host_file("root/top", "host");
    case.host_file("dir/plain", "directory");
    case.host_file("dir/replaced", "directory");
    std::os::unix::fs::symlink("/absent/file", case.host_path("dir/link")).unwrap();
    for (name, target) in [("root", "/"), ("dir", "/dir")] {
        let source = case.host_path(name);
        case.settings["chroot_env"][source] = json!(target);
    }
    case.files.extend([("/top", "host"), ("/dir/plain", "directory")]);
    case.render("single/rendered", "template");
    case.render("single/blank", "");
    // The sources sort before and after that of their directory.
    for (name, target, text) in [
        ("alone", "/single/alone", "host"),
        ("before", "/dir/before", "host"),
        ("later", "/dir/later", "host"),
        ("replaced", "/dir/replaced", "host"),
        ("link", "/dir/link", "host"),
        ("rendered", "/single/rendered", "template"),
        ("blank", "/single/blank", ""),
    ] {
        let source = case.host_file(name, "host");
        case.settings["chroot_env"][source] = json!(target);
        case.files.push((target, text));
    }
    case.check().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_docker() {
    if image::made() {
        of_a_container(DOCKER).await;
    }
}

pub(super) async fn of_a_container(kit: TestDriver) {
    let mut case = Case::with_mounts(kit);
    let file = case.host_file("dir/file", "host");
    let volumes = json!([
        format!("{file}:/bound/file"),
        format!("{}:/bound/dir:ro", case.host_path("dir")),
        "local/rendered:/bound/rendered",
        "secrets/rendered:/bound/secret",
    ]);
    case.task.config.insert("volumes".into(), volumes);
    case.files.extend([
        ("/bound/file", "host"),
        ("/bound/dir/file", "host"),
        ("/bound/rendered", "local"),
        ("/bound/secret", "secret"),
    ]);
    if kit.driver == "docker" {
        case.settings["docker"] = json!({"volumes": [{"enabled": true}], "gc": [{"image": false}]});
        let mounts = json!([
            {"type": "bind", "source": file, "target": "/mounted/file"},
            {"type": "bind", "source": "local", "target": "/mounted/local"},
            {"type": "tmpfs", "target": "/mounted/memory"},
        ]);
        case.task.config.insert("mount".into(), mounts);
        case.files.extend([("/mounted/file", "host"), ("/mounted/local/rendered", "local")]);
    }
    case.check().await;
}

impl Case {
    /// With the files that a task of any driver can have.
    fn new(kit: TestDriver) -> Case {
        let files = vec![
            ("$NOMAD_TASK_DIR/rendered", "local"),
            ("$NOMAD_SECRETS_DIR/rendered", "secret"),
            ("$NOMAD_ALLOC_DIR/rendered", "shared"),
            ("$NOMAD_TASK_DIR/payload", "payload"),
            ("$NOMAD_TASK_DIR/fetched/source", "text"),
            ("$NOMAD_SECRETS_DIR/fetched/source", "text"),
        ];
        let mut case = Case { home: Home::new(), kit, task: kit.task(""), settings: json!({}), files };
        case.render("local/rendered", "local");
        case.render("secrets/rendered", "secret");
        case.render("../alloc/rendered", "shared");
        case.task.dispatch_payload = Some(DispatchPayload { file: "payload".into() });
        case
    }

    /// Also with a host volume, and with the group's resolvers.
    fn with_mounts(kit: TestDriver) -> Case {
        let mut case = Case::new(kit);
        case.host_file("volume/file", "volume");
        case.settings["volume"] = json!(case.host_path("volume"));
        for (destination, read_only) in [("/data", false), ("/local/data", true)] {
            let destination = destination.into();
            let mount =
                VolumeMount { volume: "data".into(), destination, read_only, ..VolumeMount::default() };
            case.task.volume_mounts.push(mount);
        }
        case.files.extend([("/data/file", "volume"), ("/local/data/file", "volume")]);
        case
    }

    fn host_path(&self, name: &str) -> String {
        format!("{}/host/{name}", self.home.0.path().display())
    }

    fn host_file(&self, name: &str, text: &str) -> String {
        let path = self.host_path(name);
        fs::create_dir_all(path.rsplit_once('/').unwrap().0).unwrap();
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        path
    }

    fn render(&mut self, destination: &str, text: &str) {
        let rendered = template("", &format!("{{{{ `{text}` }}}}"), "noop");
        self.task.templates.push(Template { dest_path: destination.into(), ..rendered });
    }

    /// Its task prints the files, and in a root of its own also its resolvers and its mounts with their flags.
    fn job(&self, archive_url: &str) -> Job {
        let has_mounts = !self.task.volume_mounts.is_empty();
        let reads = self.files.iter().map(|(path, _)| format!("echo '{path}'=$(head -n 1 {path} 2>&1);"));
        let mut script = reads.collect::<Vec<_>>().concat();
        if has_mounts {
            script += "grep ^nameserver /etc/resolv.conf; cut -d ' ' -f 5,6 /proc/self/mountinfo | sort;";
        }
        script += "trap 'exit 0' INT TERM; echo END; sleep 600 & wait";
        let mut task = self.task.clone();
        task.config.extend(self.kit.task(&script).config.0.clone());
        for destination in ["local", "secrets"] {
            let relative_dest = Some(destination.into());
            task.artifacts.push(Artifact {
                getter_source: archive_url.into(),
                relative_dest,
                ..Artifact::default()
            });
        }
        let mut job = (*batch("again", vec![task])).clone();
        job.payload.0 = b"payload".to_vec();
        if has_mounts {
            let group = &mut job.task_groups[0];
            group
                .volumes
                .insert("data".into(), VolumeRequest { source: "data".into(), ..Default::default() });
            let dns = Dns { servers: vec!["192.0.2.53".into()].into(), ..Dns::default() };
            group.networks = vec![NetworkAsk { dns: Some(dns), ..NetworkAsk::default() }];
        }
        job
    }

    async fn check(self) {
        let server = FakeServer::start().await;
        let (archive_url, _serving) = serve_archive().await;
        let agent = self.home.process_with(&server, &self.settings);
        let id = server.place(&self.job(&archive_url).into()).await;
        let first = self.view(&server, id, 0).await;
        assert_eq!(self.view(&server, id, 1).await, first, "after a restart of the task");

        agent.kill();
        let sessions = server.inspect(|inner| inner.sessions);
        let _agent = self.home.process_with(&server, &self.settings);
        eventually("the new agent", || server.inspect(|inner| inner.sessions > sessions).then_some(())).await;
        assert_eq!(self.view(&server, id, 2).await, first, "after a restart of the agent");

        for (path, text) in &self.files {
            assert!(first.lines().any(|line| line == format!("{path}={text}")), "{path} in\n{first}");
        }
        server.change(|inner| inner.allocs.clear());
        Remains::of(&self.home, &[id]).until_none().await;
    }

    /// What the task prints after so many restarts. This asks for the last of them.
    async fn view(&self, server: &FakeServer, id: AllocId, restarts: u64) -> String {
        if restarts > 0 {
            let answer =
                server.http(restarts, "PUT", &format!("/v1/client/allocation/{id}/restart"), "{}").await;
            assert_eq!(answer.0, 200, "{answer:?}");
        }
        let printed = || {
            assert_ne!(server.status(id), Some(ClientStatus::Failed), "{:?}", server.task(id, "t"));
            let all = output(&self.home, id, "stdout");
            let view = all.split_inclusive("END\n").nth(usize::try_from(restarts).unwrap())?;
            view.strip_suffix("END\n").map(str::to_owned)
        };
        let view = eventually("the task's output", printed).await;
        let runs = |state: &model::TaskState| {
            state.restarts == restarts && state.state == model::TaskRunState::Running
        };
        eventually("the report of the start", || server.task(id, "t").filter(runs)).await;
        view
    }
}
