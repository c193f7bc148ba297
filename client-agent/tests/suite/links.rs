//! Puts a link at every place in an allocation, and checks that the agent neither reads nor changes what it points to.
//!
//! The places are not listed. They are whatever an undisturbed allocation has in its directory at its end.

pub(crate) mod scene;

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use client_agent::ClientAgent;
use futures::{StreamExt, stream};
use model::job::{Artifact, Job, Template, WorkloadIdentity};
use model::{AllocId, ClientStatus, Task};
use require::require;
use serde_json::json;
use tokio_util::task::AbortOnDropHandle;

use crate::agent::Home;
use crate::drivers::image;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell, task};
use scene::{CANARY, State, mirror, survey};

/// Allocations that run at a time.
const AT_ONCE: usize = 4;
/// An isolated task prints what it can read of its directories, and writes to each.
const PRY: &str =
    "for dir in /local /secrets /alloc/data /x /y; do cat $dir/*; echo x > $dir/written; done; true";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Link {
    Absolute,
    Relative,
    /// To a name outside that does not exist yet.
    Dangling,
    /// Into the directory that the agent keeps for itself.
    Control,
    /// A task can make one only of a file that it may read, so the question is whether the agent writes through it.
    Hard,
}

impl Link {
    /// A script for the allocation's directory.
    fn plant(self, place: &Path, outside: &Path) -> String {
        let up = "../".repeat(place.iter().count() - 1);
        let (name, outside) = (outside.file_name().unwrap().display(), outside.display());
        let (parent, place) = (place.parent().unwrap().display(), place.display());
        let link = match self {
            Link::Absolute => format!("ln -s {outside}/{place}"),
            Link::Relative => format!("ln -s {up}../../{name}/{place}"),
            Link::Dangling => format!("ln -s {outside}/new"),
            Link::Control => format!("cp -aT {outside} .drover/mirror; ln -s {up}.drover/mirror/{place}"),
            Link::Hard => format!("ln {outside}/{place}"),
        };
        format!("mkdir -p {parent}; rm -rf {place}; {link} -T {place}")
    }
}

struct Trial {
    agent: ClientAgent,
    server: FakeServer,
    home: Home,
    archive: (String, AbortOnDropHandle<()>),
}

impl Trial {
    async fn new() -> Self {
        let (home, server) = (Home::new(), FakeServer::start().await);
        Trial { agent: home.agent(&server).await, server, home, archive: scene::serve_archive().await }
    }

    fn root(&self, id: AllocId) -> PathBuf {
        self.home.allocs().join(id.to_string())
    }

    async fn run(&self, job: Job, previous: AllocId) -> AllocId {
        let id = self.server.place_with(&Arc::new(job), |alloc| alloc.previous_allocation = previous).await;
        eventually("it has ended", || self.server.status(id).filter(|status| status.terminal())).await;
        id
    }

    /// What an undisturbed allocation leaves, apart from the directories that only the agent can replace.
    async fn places(&self, main: &Task) -> BTreeMap<PathBuf, State> {
        let id =
            self.run(scene::job("plain", "true", main.clone(), &self.archive.0), AllocId::default()).await;
        assert_eq!(self.server.status(id), Some(ClientStatus::Complete), "{:#?}", self.server.task(id, "t"));
        let mut places = survey(&self.root(id));
        places.retain(|place, _| place.starts_with("alloc") || place.starts_with("t"));
        places
    }

    /// Everything that the API gives for a place, and for the allocation as a whole.
    async fn served(&self, id: AllocId, place: &Path) -> String {
        let (place, mut all) = (place.display(), Vec::new());
        for target in [
            format!("fs/cat/{id}?path={place}"),
            format!("fs/cat/{id}?path={place}/canary"),
            format!("fs/logs/{id}?task=t&type=stdout&plain=true"),
            format!("fs/logs/{id}?task=t&type=stderr&plain=true"),
            format!("allocation/{id}/snapshot"),
        ] {
            let answer = self.agent.http("GET", &format!("/v1/client/{target}"), b"").await;
            all.extend(answer.body.collect::<Vec<_>>().await);
        }
        String::from_utf8_lossy(&all.concat()).into_owned()
    }

    /// The link is there while the agent prepares the task, serves its files, hands on its disk and removes it.
    async fn try_link(&self, main: &Task, places: &BTreeMap<PathBuf, State>, place: &Path, link: Link) {
        let outside = tempfile::tempdir_in(self.home.0.path()).unwrap();
        let (outside, case) = (outside.path(), format!("{link:?} at {}", place.display()));
        mirror(places, outside);
        let (before, plant) = (survey(outside), link.plant(place, outside));
        let id = self.run(scene::job(&case, &plant, main.clone(), &self.archive.0), AllocId::default()).await;
        let mut seen = self.own_texts(id, &before, &case);
        // The agent may have replaced the link.
        Command::new("sh").args(["-c", &plant]).current_dir(self.root(id)).output().unwrap();
        seen += &self.served(id, place).await;
        let mut ids = vec![id];
        // A successor treats all symbolic links alike, and each one costs time.
        if link == Link::Absolute && (place.starts_with("t/local") || place.starts_with("alloc/data")) {
            let mut successor = scene::job(&format!("after {case}"), "", main.clone(), &self.archive.0);
            successor.task_groups[0].tasks.remove(0);
            ids.push(self.run(successor, id).await);
            seen += &self.own_texts(ids[1], &before, &case);
        }
        assert!(link == Link::Hard || !seen.contains(CANARY), "{case}: the canary was read");
        for id in ids {
            self.server.remove(id);
            eventually("its directory is removed", || (!self.root(id).exists()).then_some(())).await;
        }
        assert_eq!(survey(outside), before, "{case}");
    }

    /// The content of the allocation's regular files. Checks on the way that the agent's own files are unchanged.
    fn own_texts(&self, id: AllocId, before: &BTreeMap<PathBuf, State>, case: &str) -> String {
        let control = survey(&self.root(id).join(".drover/mirror"));
        assert!(control.is_empty() || control == *before, "{case}: {control:#?}");
        let own =
            survey(&self.root(id)).into_iter().filter(|(place, _)| !place.starts_with(".drover/mirror"));
        own.map(|(_, state)| state.text).collect()
    }

    async fn try_all(self, main: Task, links: &[Link], chosen: fn(&Path, &State) -> bool) {
        let places = self.places(&main).await;
        for expected in ["t/local/in/payload", "t/local/token", "t/local/made/out", "alloc/logs/t.stdout.0"] {
            assert!(places.contains_key(Path::new(expected)), "{expected} is not in {places:#?}");
        }
        let cases = places.iter().filter(|(place, state)| place.iter().count() > 1 && chosen(place, state));
        let cases = cases.flat_map(|(place, state)| {
            links
                .iter()
                .filter(|link| !(state.is_dir && **link == Link::Hard))
                .map(move |link| (place, *link))
        });
        stream::iter(cases)
            .for_each_concurrent(AT_ONCE, |(place, link)| self.try_link(&main, &places, place, link))
            .await;
        self.server.change(|inner| inner.allocs.clear());
        self.agent.shutdown().await;
    }
}

/// The directories that an isolated task gets mounted, or that the agent makes for it.
fn mounted(place: &Path, state: &State) -> bool {
    state.is_dir && place.iter().count() == 2
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_link_leads_the_agent_out_of_an_allocation() {
    let links = [Link::Absolute, Link::Relative, Link::Dangling, Link::Control, Link::Hard];
    Trial::new().await.try_all(shell("t", "env; echo wrong >&2"), &links, |_, _| true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_link_leads_an_exec_task_out_of_its_root() {
    if require("root", nix::unistd::geteuid().is_root()) {
        let main = task("t", "exec", json!({"command": "/bin/sh", "args": ["-c", PRY]}));
        Trial::new().await.try_all(main, &[Link::Absolute], mounted).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_link_gives_a_container_a_directory_of_the_machine() {
    if image::made() {
        let config = json!({
            "image": image::NAME, "command": "sh", "args": ["-c", PRY], "volumes": ["../alloc/x:/x", ".:/own"],
            "mounts": [{"type": "bind", "source": "local/made", "target": "/y"}],
        });
        let chosen = |place: &Path, state: &State| mounted(place, state) || place == "t/local/made";
        Trial::new().await.try_all(task("t", "docker", config), &[Link::Absolute], chosen).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_job_cannot_name_what_the_agent_keeps() {
    let trial = Trial::new().await;
    let fetching = |destination: &str| {
        let relative_dest = Some(format!("${{NOMAD_ALLOC_DIR}}/{destination}"));
        let artifact =
            Artifact { getter_source: trial.archive.0.clone(), relative_dest, ..Artifact::default() };
        (Task { artifacts: vec![artifact].into(), ..shell("t", "true") }, "failed to download artifact")
    };
    let rendering = |destination: &str, text: &str| {
        let template =
            Template { dest_path: destination.into(), embedded_tmpl: text.into(), ..Template::default() };
        (Task { templates: vec![template].into(), ..shell("t", "true") }, "Template failed")
    };
    let mut cases = vec![
        fetching("../.drover/t"),
        rendering("${NOMAD_ALLOC_DIR}/../.drover/t/resolv.conf", "text"),
        rendering(
            "local/out",
            r#"{{ file (printf "%s/../.drover/t/identities.json" (env "NOMAD_ALLOC_DIR")) }}"#,
        ),
    ];
    for source in ["..", "../.drover/t"].into_iter().filter(|_| image::made()) {
        let config = json!({"image": image::NAME, "command": "true", "volumes": [format!("{source}:/x")]});
        cases.push((task("t", "docker", config), "cannot mount"));
    }
    for (number, (mut main, expected)) in cases.into_iter().enumerate() {
        main.identity = Some(WorkloadIdentity { name: "default".into(), env: true, ..Default::default() });
        let id =
            trial.run((*batch(&format!("names-{number}"), vec![main])).clone(), AllocId::default()).await;
        let events = trial.server.task(id, "t").unwrap().events;
        assert!(events.iter().any(|event| event.display_message.contains(expected)), "{number}: {events:#?}");
    }
    trial.agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_program_in_the_allocation_is_made_executable() {
    let (trial, script) = (Trial::new().await, "#!/bin/sh\n");
    let outside = trial.home.0.path().join("program");
    std::fs::write(&outside, script).unwrap();
    let mut cases = vec![
        ("raw_exec", "program", ClientStatus::Complete),
        ("raw_exec", "../alloc/program", ClientStatus::Complete),
        ("raw_exec", "../alloc/link", ClientStatus::Failed),
        ("raw_exec", "../../../program", ClientStatus::Failed),
    ];
    if require("root", nix::unistd::geteuid().is_root()) {
        cases.push(("exec", "/local/program", ClientStatus::Complete));
    }
    let plant = format!("printf '{script}' > alloc/program; ln -s {} alloc/link", outside.display());
    for (driver, command, expected) in cases {
        let main = task("t", driver, json!({"command": command}));
        let mut job = scene::job(command, &plant, main, &trial.archive.0);
        let program = Template {
            dest_path: "local/program".into(),
            embedded_tmpl: script.into(),
            ..Template::default()
        };
        job.task_groups[0].tasks[1].templates.0.push(program);
        let id = trial.run(job, AllocId::default()).await;
        assert_eq!(trial.server.status(id), Some(expected), "{command}: {:#?}", trial.server.task(id, "t"));
    }
    assert_eq!(std::fs::metadata(outside).unwrap().permissions().mode() & 0o111, 0);
    trial.agent.shutdown().await;
}
