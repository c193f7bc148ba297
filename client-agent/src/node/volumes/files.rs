//! Finds out which host volumes have regular files, so that no member starts on an empty one in place of its own.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use model::Node;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};
use workdir::{Dir, DirIdentity, Extent};

use super::Volumes;

/// A member may be waiting for the files of an empty volume.
const PAUSE_WHILE_EMPTY: Duration = Duration::from_secs(1);
const PAUSE_WHILE_FILLED: Duration = Duration::from_secs(10);
/// The pause is at least this many times as long as a round.
const IDLE_FACTOR: u32 = 20;
/// Files that no task on this node has written count when they have stopped growing for this long. An operator's copy
/// would otherwise start the member on its first file.
const QUIET: Duration = Duration::from_secs(5);
/// A look that takes longer goes on in the background.
const WAIT: Duration = Duration::from_secs(1);

/// What the looks at one volume have found so far.
#[derive(Default)]
struct Seen {
    was_empty: bool,
    /// The extent of its new files, and since when they have had it.
    growth: Option<(Extent, Instant)>,
    last_look: Option<Instant>,
    /// A thread that hangs cannot be ended, so no second one is sent after it.
    pending: Option<JoinHandle<Option<Extent>>>,
}

impl Volumes {
    /// Keeps [`Node::filled_volumes`] current. Never returns.
    pub(crate) async fn watch_files(&self) {
        let (mut seen, mut changes) = (BTreeMap::new(), self.node.subscribe());
        loop {
            let began = Instant::now();
            self.look_for_files(&mut seen).await;
            if seen.is_empty() && changes.changed().await.is_ok() {
                continue;
            }
            let pause = (began.elapsed() * IDLE_FACTOR).clamp(PAUSE_WHILE_EMPTY, PAUSE_WHILE_FILLED);
            tokio::time::sleep(pause).await;
        }
    }

    /// The look before the node's first registration.
    pub(super) async fn look_for_files_once(&self) {
        self.look_for_files(&mut BTreeMap::new()).await;
    }

    /// For an allocation whose task has run with the volume. `None` if the directory that it has had is not there.
    pub(crate) async fn has_files_of_writer(&self, name: &str) -> Option<bool> {
        let path = PathBuf::from(&self.node.now().host_volumes.get(name)?.path);
        let look = move || Ok::<_, io::Error>((DirIdentity::of(&path)?, has_files(&path)));
        let (identity, has_files) = runtime::task::spawn_blocking(look).await.ok()?.ok()?;
        let is_its = self.directories.lock().note_files(name, identity, has_files);
        if has_files {
            self.set_filled(name, true);
        }
        (has_files || is_its).then_some(has_files)
    }

    async fn look_for_files(&self, seen: &mut BTreeMap<String, Seen>) {
        let node = self.node.now();
        seen.retain(|name, _| is_watched(&node, name));
        for name in node.filled_volumes.iter().filter(|name| !is_watched(&node, name)) {
            self.set_filled(name, false);
        }
        for (name, volume) in node.host_volumes.iter().filter(|(name, _)| is_watched(&node, name)) {
            let (seen, is_filled) =
                (seen.entry(name.clone()).or_default(), node.filled_volumes.contains(name));
            if let Some(is_filled) = seen.look(volume.path.clone().into(), is_filled).await {
                self.set_filled(name, is_filled);
            }
        }
    }

    fn set_filled(&self, name: &str, is_filled: bool) {
        let node = self.node.now();
        let is_filled = is_filled && is_watched(&node, name);
        if node.filled_volumes.contains(name) != is_filled {
            self.node.change(|node| match is_filled {
                true => drop(node.filled_volumes.insert(name.to_owned())),
                false => drop(node.filled_volumes.remove(name)),
            });
        }
    }
}

impl Seen {
    /// Whether the volume has files that count. `None` if that is not known any better than before.
    async fn look(&mut self, path: PathBuf, is_filled: bool) -> Option<bool> {
        let is_recent = self.last_look.is_some_and(|at| at.elapsed() < PAUSE_WHILE_FILLED);
        if is_filled && is_recent || self.pending.as_ref().is_some_and(|look| !look.is_finished()) {
            return None;
        }
        let awaits_quiet = self.was_empty && !is_filled;
        let measure = move || {
            let extent = || Dir::open_trusted(&path).ok().filter(|_| awaits_quiet).map(|dir| dir.extent());
            has_files(&path).then(|| extent().unwrap_or_default())
        };
        let mut look = self.pending.take().unwrap_or_else(|| runtime::task::spawn_blocking(measure));
        let Ok(found) = timeout(WAIT, &mut look).await else {
            self.pending = Some(look);
            return None;
        };
        self.last_look = Some(Instant::now());
        let Some(extent) = found.ok()? else {
            (self.was_empty, self.growth) = (true, None);
            return is_filled.then_some(false);
        };
        self.growth.take_if(|(known, _)| *known != extent);
        let (_, since) = self.growth.get_or_insert((extent, Instant::now()));
        (!awaits_quiet || since.elapsed() >= QUIET).then_some(true)
    }
}

/// A job's own volume binds by its claim, wherever else one of its name may be.
fn is_watched(node: &Node, name: &str) -> bool {
    node.host_volumes.get(name).is_some_and(|volume| !volume.read_only)
        && node.dynamic_volumes.get(name).is_none_or(|volume| volume.job_id.is_empty())
}

/// A placeholder such as `.keep` does not count. A volume can also be a single file, or a socket. This blocks while the disk hangs.
pub(super) fn has_files(path: &Path) -> bool {
    let is_placeholder = |path: &Path, metadata: &fs::Metadata| {
        metadata.len() == 0 && path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
    };
    match Dir::open_trusted(path) {
        Ok(dir) => dir.has_files(Path::new(""), |path, metadata| !is_placeholder(path, metadata)),
        Err(_) => fs::metadata(path).is_ok_and(|metadata| metadata.is_file()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn files_that_are_being_copied_count_when_they_have_stopped_growing() {
        let (dir, mut seen) = (tempfile::tempdir().unwrap(), Seen::default());
        assert_eq!(seen.look(dir.path().to_owned(), false).await, None);
        for part in ["1", "12", "123"] {
            fs::write(dir.path().join("rows"), part).unwrap();
            assert_eq!(seen.look(dir.path().to_owned(), false).await, None);
            tokio::time::advance(QUIET).await;
        }
        assert_eq!(seen.look(dir.path().to_owned(), false).await, Some(true));
        assert_eq!(Seen::default().look(dir.path().to_owned(), false).await, Some(true));
    }
}
