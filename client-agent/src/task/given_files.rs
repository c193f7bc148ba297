//! Notes which files on a sticky or migrating disk the agent has put there, because those are no data of the task.
//!
//! An artifact can be an archive of any files, so the time of its download stands for their names.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use workdir::TaskDirs;

use super::config::TaskSite;
use super::kept;
use super::templates::Site;
use crate::clock::{correction_ns, now_ns};

const FILE: &str = "given_files.json";
/// A file's times come from a clock that lags by up to one tick of the kernel.
const TICK: Duration = Duration::from_millis(10);

/// Times are those of the machine's own clock, as a file's are, in ns since 1970.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct GivenFiles {
    /// When the task was first prepared. An older file has come from a predecessor.
    pub(crate) since_ns: i64,
    pub(crate) downloads: Option<RangeInclusive<i64>>,
    /// The places in the allocation of its templates, tokens and payload.
    pub(crate) places: BTreeSet<PathBuf>,
}

impl GivenFiles {
    pub(crate) fn read(dirs: &TaskDirs) -> Option<GivenFiles> {
        kept::read(dirs, FILE)
    }

    /// Call this before a task gets its first file.
    pub(super) fn begin(site: &TaskSite, place: &Site) {
        let earlier = GivenFiles::read(&site.dirs).map(|earlier| earlier.since_ns);
        let since_ns = earlier.unwrap_or_else(|| machine_time_ns() - TICK.as_nanos() as i64);
        let downloads = (!site.task.artifacts.is_empty()).then_some(since_ns..=i64::MAX);
        kept::write_or_warn(
            &site.dirs,
            FILE,
            &GivenFiles { since_ns, downloads, places: places(site, place) },
        );
    }

    /// Call this when its artifacts have arrived.
    pub(super) async fn end_downloads(dirs: &TaskDirs) {
        let Some(mut given) = GivenFiles::read(dirs).filter(|given| given.downloads.is_some()) else {
            return;
        };
        given.downloads = Some(given.since_ns..=machine_time_ns());
        kept::write_or_warn(dirs, FILE, &given);
        tokio::time::sleep(TICK).await;
    }

    /// For a task that has started without such a note. Every file counts that is not known to be the agent's.
    pub(super) fn make_up(site: &TaskSite, place: &Site) {
        let is_first_run = site.generation == 1 && !site.task.artifacts.is_empty();
        let downloads = site.alloc.create_time_ns - correction_ns()..=site.started_at_ns - correction_ns();
        let given = GivenFiles {
            since_ns: 0,
            downloads: is_first_run.then_some(downloads),
            places: places(site, place),
        };
        kept::write_or_warn(&site.dirs, FILE, &given);
    }
}

fn places(site: &TaskSite, place: &Site) -> BTreeSet<PathBuf> {
    let mut places = place.token_files.clone();
    places.extend(site.task.templates.iter().filter_map(|template| place.locate(&template.dest_path).ok()));
    let payload = site.task.dispatch_payload.iter();
    places.extend(payload.filter_map(|payload| site.dirs.place("local", &payload.file).ok()));
    places
}

fn machine_time_ns() -> i64 {
    now_ns() - correction_ns()
}
