//! Loads a task's image from its archive. The image gets no name, because another job may run an image of that name.

use std::io::{self, BufWriter, Write};
use std::path::Path;

use bollard::query_parameters::ImportImageOptions;
use bytes::Bytes;
use driver_options::docker::Options;
use futures::StreamExt;
use tokio::sync::mpsc;
use workdir::Loaded;

use super::Docker;
use super::engine::explain;
use super::image_archive::{ArchiveError, without_names};
use crate::TaskConfig;

/// The task's file with the id of the image that was loaded last.
const ID_FILE: &str = "loaded-image.json";
const CHUNK_BYTES: usize = 256 << 10;
const CHUNKS_AHEAD: usize = 4;

#[derive(Debug, thiserror::Error)]
pub(super) enum LoadError {
    #[error("cannot read the image archive {0:?}: {1}")]
    Archive(String, ArchiveError),
    #[error("cannot load the image archive {:?}: {}", .0, explain(.1))]
    Engine(String, bollard::errors::Error),
    #[error("cannot load the image archive {0:?}: the Docker engine has not said which image it has loaded")]
    NoId(String),
    #[error("cannot record the id of the loaded image: {0}")]
    NotRecorded(io::Error),
}

impl Docker {
    /// The task's options, in which the id of a loaded image has taken the place of its name.
    pub(super) async fn with_loaded_image(
        &self,
        task: &TaskConfig,
        options: Options,
    ) -> Result<Options, LoadError> {
        if options.pull.archive.is_empty() {
            return Ok(options);
        }
        let image = match task.dirs.state_file(ID_FILE).load() {
            Loaded::Found(id) => id,
            Loaded::Missing | Loaded::Unreadable(_) => self.load(task, &options).await?,
        };
        Ok(Options { image, ..options })
    }

    /// Loads the image from the archive in the task's `local` directory, and returns its id.
    pub(super) async fn load(&self, task: &TaskConfig, options: &Options) -> Result<String, LoadError> {
        let archive = &options.pull.archive;
        let unread = |error: io::Error| LoadError::Archive(archive.clone(), error.into());
        let refused = |error| LoadError::Engine(archive.clone(), error);
        let path = Path::new(&task.task).join("local").join(archive);
        let file = task.dirs.alloc.open().and_then(|tree| tree.open_file(path)).map_err(unread)?;
        let client = self.engine.long_poll_client().map_err(refused)?;
        let ((sender, mut chunks), image) = (mpsc::channel(CHUNKS_AHEAD), options.image.clone());
        // The request may outlive a start that is cancelled, so the channel of its body cannot tell of that.
        let (is_awaited, _awaiting) = mpsc::channel::<()>(1);
        let writing = runtime::task::spawn_blocking(move || {
            let output = BufWriter::with_capacity(CHUNK_BYTES, Chunks(sender));
            without_names(&file, &image, &|| !is_awaited.is_closed(), output)
        });
        let body = futures::stream::poll_fn(move |context| chunks.poll_recv(context));
        let steps = client.import_image(ImportImageOptions::default(), bollard::body_stream(body), None);
        let steps: Result<Vec<_>, _> = steps.collect::<Vec<_>>().await.into_iter().collect();
        match writing.await.map_err(|error| unread(error.into()))? {
            // The engine has stopped reading, and says why.
            Err(ArchiveError::Read(error)) if error.kind() == io::ErrorKind::BrokenPipe && steps.is_err() => {
            }
            written => written.map_err(|error| LoadError::Archive(archive.clone(), error))?,
        }
        let said = steps.map_err(refused)?.into_iter().filter_map(|step| step.stream);
        let id = said.rev().find_map(|line| id_in(&line)).ok_or_else(|| LoadError::NoId(archive.clone()))?;
        task.dirs.state_file(ID_FILE).store(&id).map_err(LoadError::NotRecorded)?;
        Ok(id)
    }
}

/// Docker says `Loaded image ID: sha256:…`, and Podman leaves out `ID`.
fn id_in(line: &str) -> Option<String> {
    let id = line.strip_prefix("Loaded image")?.split_whitespace().next_back()?;
    id.starts_with("sha256:").then(|| id.to_owned())
}

struct Chunks(mpsc::Sender<Bytes>);

impl Write for Chunks {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.blocking_send(Bytes::copy_from_slice(bytes)).map_err(|_| io::ErrorKind::BrokenPipe)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
