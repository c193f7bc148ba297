//! Finds out in which of its host volumes and its sticky disk an allocation has files. The servers keep its member from
//! empty directories by that. See `docs/internals/data.md`.

use std::collections::BTreeSet;
use std::fs::Metadata;
use std::future;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use model::job::Directory;
use model::{Allocation, DesiredStatus};
use tokio::time::{Instant, timeout};
use tokio_util::task::AbortOnDropHandle;
use workdir::AllocDir;

use super::context::AllocContext;
use super::record::AllocRecord;
use super::task_set::TaskSet;
use crate::task::given_files::GivenFiles;

/// Most tasks write their first file right after their start, so the pause grows with the allocation's age.
const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);
const AGE_PER_PAUSE: u32 = 10;
/// The pause is at least this many times as long as the search, which may have to pass many files of artifacts.
const IDLE_FACTOR: u32 = 20;
/// The allocation's end waits this long for a disk that hangs.
const LAST_LOOK_LIMIT: Duration = Duration::from_secs(5);

type Found = BTreeSet<Directory>;

enum Phase {
    /// No task has started, or this agent has not looked yet.
    Unbegun,
    Waiting {
        until: Instant,
    },
    Looking {
        since: Instant,
        look: AbortOnDropHandle<Found>,
    },
    Looked {
        since: Instant,
        found: Option<Found>,
    },
    Over,
}

pub(super) struct FilesWatch {
    phase: Phase,
    began: Instant,
}

impl FilesWatch {
    pub(super) fn new() -> Self {
        FilesWatch { phase: Phase::Unbegun, began: Instant::now() }
    }

    /// Spares an allocation that had ended before this agent began. One that the servers have stopped gets a look if it
    /// has had none, because its job may start again.
    pub(super) fn skip_if_over(&mut self, record: &AllocRecord, tasks: &TaskSet) {
        let alloc = &record.row().alloc;
        let is_known = alloc.found_files().is_some() || alloc.desired_status == DesiredStatus::Run;
        let has_no_directory = alloc.written_directories().next().is_none();
        if has_no_directory || record.row().collected || tasks.all_dead() && is_known {
            self.phase = Phase::Over;
        }
    }

    /// Call this before each report, so that the report of the end says what the tasks have written last. Returns the
    /// time until the next look.
    pub(super) async fn update(
        &mut self,
        context: &Arc<AllocContext>,
        record: &mut AllocRecord,
        tasks: &TaskSet,
    ) -> Option<Duration> {
        if matches!(self.phase, Phase::Unbegun) {
            (tasks.any_started() && tasks.are_recovered()).then_some(())?;
            self.begin(context, record).await;
        }
        match &mut self.phase {
            Phase::Unbegun | Phase::Over => {}
            _ if tasks.all_dead() => {
                self.phase = Phase::Over;
                let found = timeout(LAST_LOOK_LIMIT, look(context, record)).await.ok()?;
                record.set_found_files(found).await;
            }
            Phase::Waiting { until } if *until <= Instant::now() => {
                let look = AbortOnDropHandle::new(runtime::task::spawn(look(context, record)));
                self.phase = Phase::Looking { since: Instant::now(), look };
            }
            Phase::Looked { since, found } => {
                let (took, found) = (since.elapsed(), found.take());
                if let Some(found) = found {
                    record.set_found_files(found).await;
                }
                self.phase = Phase::Waiting { until: Instant::now() + self.pause(&record.alloc(), took) };
            }
            Phase::Waiting { .. } | Phase::Looking { .. } => {}
        }
        let Phase::Waiting { until } = self.phase else { return None };
        Some(until.saturating_duration_since(Instant::now()))
    }

    /// Waits for the end of a look; never returns if none is under way. Cancel-safe.
    pub(super) async fn looked(&mut self) {
        let Phase::Looking { since, look } = &mut self.phase else { return future::pending().await };
        self.phase = Phase::Looked { since: *since, found: look.await.ok() };
    }

    async fn begin(&mut self, context: &AllocContext, record: &mut AllocRecord) {
        let alloc = record.alloc();
        (self.began, self.phase) = (Instant::now(), Phase::Waiting { until: Instant::now() + PAUSE_MIN });
        if alloc.found_files().is_none() {
            // A predecessor on this node may have written its first files after the servers placed this allocation.
            let previous = context.registry.get(alloc.previous_allocation);
            let may_have_left_files = previous.is_some_and(|previous| {
                previous
                    .update
                    .borrow()
                    .found_files
                    .as_ref()
                    .is_none_or(|found| found.contains(&Directory::Disk))
            });
            record.set_inherits_files(may_have_left_files || alloc.expects_files_in(&Directory::Disk));
            let expected = alloc.files.as_ref().map(|files| files.expected.clone());
            record.set_found_files(expected.unwrap_or_default()).await;
        }
    }

    fn pause(&self, alloc: &Allocation, took: Duration) -> Duration {
        let has_all = alloc.written_directories().all(|directory| alloc.has_files_in(&directory));
        let usual = if has_all { PAUSE_MAX } else { self.began.elapsed() / AGE_PER_PAUSE };
        usual.max(took * IDLE_FACTOR).clamp(PAUSE_MIN, PAUSE_MAX)
    }
}

fn look(context: &Arc<AllocContext>, record: &AllocRecord) -> impl Future<Output = Found> + use<> {
    let (context, alloc, inherits_files) = (Arc::clone(context), record.alloc(), record.row().inherits_files);
    async move {
        let mut found = Found::new();
        for directory in Vec::from_iter(alloc.written_directories()) {
            let has_files = match &directory {
                Directory::Volume(name) => context.tasks.volumes.has_files_of_writer(name).await,
                Directory::Disk => {
                    let (root, alloc) = (AllocDir::of(&context.alloc_dir, alloc.id), Arc::clone(&alloc));
                    runtime::task::spawn_blocking(move || disk_has_files(&root, &alloc, inherits_files))
                        .await
                        .ok()
                }
            };
            let had_files = || alloc.found_files().is_some_and(|known| known.contains(&directory));
            found.extend(has_files.unwrap_or_else(had_files).then_some(directory));
        }
        found
    }
}

/// Unless the allocation `inherits_files`, what its predecessors have left are their templates and artifacts.
fn disk_has_files(root: &AllocDir, alloc: &Allocation, inherits_files: bool) -> bool {
    let names = alloc.group().into_iter().flat_map(|group| &group.tasks).map(|task| task.name.as_str());
    let tasks = Vec::from_iter(names.map(|name| (name, GivenFiles::read(&root.task(name)))));
    let all = || tasks.iter().filter_map(|(_, given)| given.as_ref());
    let since_ns = all().map(|given| given.since_ns).min().filter(|_| !inherits_files).unwrap_or(0);
    let has_files = |place: &str, downloaders: &[&GivenFiles]| {
        let is_written = |path: &Path, metadata: &Metadata| {
            let changed_ns =
                metadata.ctime().saturating_mul(1_000_000_000).saturating_add(metadata.ctime_nsec());
            changed_ns >= since_ns
                && !downloaders
                    .iter()
                    .flat_map(|given| &given.downloads)
                    .any(|time| time.contains(&changed_ns))
                && !all().any(|given| given.places.contains(path))
        };
        root.open_fixed(place).is_ok_and(|dir| dir.has_files(Path::new(place), is_written))
    };
    has_files("alloc/data", &Vec::from_iter(all()))
        || tasks.iter().any(|(name, given)| has_files(&format!("{name}/local"), &Vec::from_iter(given)))
}
