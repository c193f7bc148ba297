//! A job that uses every way in which the agent touches an allocation's files, and the files outside of it.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use model::job::{
    Artifact, DispatchPayload, Dns, Job, NetworkAsk, Task, TaskLifecycle, Template, WorkloadIdentity,
};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

use crate::jobs::{batch, shell};

/// The content of every file outside. It is valid as a template and as an env file.
pub(super) const CANARY: &str = "CANARY=outside";

/// A job whose first task runs `script` in the allocation's directory, before the agent prepares `main`.
pub(super) fn job(id: &str, script: &str, mut main: Task, archive_url: &str) -> Job {
    let mut first = shell("first", &format!("cd .. && echo plain > alloc/data/read; {script}; true"));
    first.lifecycle = Some(TaskLifecycle { hook: "prestart".into(), sidecar: false });
    let template = |destination: &str, text: &str| Template {
        dest_path: destination.into(),
        embedded_tmpl: text.into(),
        ..Template::default()
    };
    main.templates = vec![
        Template { source_path: "local/fetched/source".into(), ..template("local/made/out", "") },
        Template { envvars: true, ..template("secrets/env", "A=b") },
        template("local/read", r#"{{ file (printf "%s/data/read" (env "NOMAD_ALLOC_DIR")) }}"#),
    ]
    .into();
    main.artifacts =
        vec![Artifact { getter_source: archive_url.into(), chown: true, ..Artifact::default() }].into();
    main.dispatch_payload = Some(DispatchPayload { file: "in/payload".into() });
    main.identity = Some(WorkloadIdentity {
        name: "default".into(),
        file: true,
        filepath: "local/token".into(),
        ..Default::default()
    });
    let mut job = (*batch(id, vec![first, main])).clone();
    job.payload.0 = b"payload".to_vec();
    let dns = Dns { searches: vec!["example.test".into()].into(), ..Dns::default() };
    job.task_groups[0].networks = vec![NetworkAsk { dns: Some(dns), ..NetworkAsk::default() }];
    job.task_groups[0].ephemeral_disk.sticky = true;
    job
}

/// Serves an archive with the file `fetched/source` until the handle is dropped. Returns its address.
pub(crate) async fn serve_archive() -> (String, AbortOnDropHandle<()>) {
    let (mut archive, mut header) = (tar::Builder::new(Vec::new()), tar::Header::new_gnu());
    header.set_mode(0o644);
    header.set_size(4);
    archive.append_data(&mut header, "fetched/source", &b"text"[..]).unwrap();
    let body = archive.into_inner().unwrap();
    let head = format!("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", body.len());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/files.tar", listener.local_addr().unwrap());
    let serving = tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut lines = BufReader::new(&mut stream).lines();
            while lines.next_line().await.is_ok_and(|line| line.is_some_and(|line| !line.is_empty())) {}
            stream.write_all(&[head.as_bytes(), &body].concat()).await.ok();
        }
    });
    (url, AbortOnDropHandle::new(serving))
}

/// What a test can see of one file.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct State {
    pub(super) is_dir: bool,
    /// Empty unless it is a regular file.
    pub(super) text: String,
    mode_and_owner: (u32, u32, u32),
}

/// Everything below a directory, by relative path. No link is followed.
pub(super) fn survey(root: &Path) -> BTreeMap<PathBuf, State> {
    let (mut found, mut open) = (BTreeMap::new(), vec![root.to_owned()]);
    while let Some(dir) = open.pop() {
        // The agent may still be removing what it has kept about a task.
        for path in fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()) {
            let Ok(known) = fs::symlink_metadata(&path) else { continue };
            let bytes = if known.is_file() { fs::read(&path).unwrap_or_default() } else { Vec::new() };
            let state = State {
                is_dir: known.is_dir(),
                text: String::from_utf8_lossy(&bytes).into_owned(),
                mode_and_owner: (known.mode(), known.uid(), known.gid()),
            };
            open.extend(state.is_dir.then(|| path.clone()));
            found.insert(path.strip_prefix(root).unwrap().to_owned(), state);
        }
    }
    found
}

/// Makes a tree with the same names as `places`, in which every file holds the canary.
pub(super) fn mirror(places: &BTreeMap<PathBuf, State>, at: &Path) {
    for (place, state) in places {
        let path = at.join(place);
        if state.is_dir {
            fs::create_dir_all(&path).unwrap();
        }
        fs::write(if state.is_dir { path.join("canary") } else { path }, CANARY).unwrap();
    }
}
