//! The directory that all instances share, and what every call about a volume passes: faults, the lock and the log.
//!
//! | path | holds |
//! |---|---|
//! | `data/ID` | the files of a volume or a snapshot |
//! | `state/ID` | its size, and where it is attached, staged and published |
//! | `faults/CALL.ID` | `fail CODE`, `hang` before the work, or `stall` after it, for as long as the file is there |
//! | `calls/ID` | a line of JSON for each call that has ended, hangs or stalls |

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tonic::{Code, Request, Response, Status};

use super::Answer;

pub(super) struct Store {
    dir: PathBuf,
    node: String,
    /// The volumes for which this instance has a call under way.
    busy: Mutex<BTreeMap<String, Weak<()>>>,
}

/// A volume or a snapshot. One of size 0 does not exist.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Volume {
    pub(super) size: i64,
    /// The volume of which this is a snapshot.
    pub(super) source: String,
    pub(super) attached: BTreeSet<String>,
    /// How it was last attached to each node.
    pub(super) read_only: BTreeMap<String, bool>,
    /// The path on each node.
    pub(super) staged: BTreeMap<String, String>,
    /// The paths on each node.
    pub(super) published: BTreeMap<String, BTreeSet<String>>,
    /// The rules that the present call has broken.
    #[serde(skip)]
    broken: Vec<String>,
}

impl Volume {
    /// Notes a broken rule, and goes on as a careless plugin would.
    pub(super) fn expect(&mut self, holds: bool, otherwise: &str) {
        self.broken.extend((!holds).then(|| otherwise.to_owned()));
    }

    pub(super) fn must_exist(&self) -> Result<(), Status> {
        if self.size > 0 { Ok(()) } else { Err(Status::not_found("there is no such volume")) }
    }

    pub(super) fn is_published_on(&self, node: &str) -> bool {
        self.published.get(node).is_some_and(|paths| !paths.is_empty())
    }
}

impl Store {
    pub(super) fn open(dir: &str, node: &str) -> io::Result<Self> {
        let dir = PathBuf::from(dir);
        ["data", "state", "faults", "calls"]
            .iter()
            .try_for_each(|part| fs::create_dir_all(dir.join(part)))?;
        Ok(Store { dir, node: node.to_owned(), busy: Mutex::default() })
    }

    pub(super) fn data(&self, id: &str) -> PathBuf {
        self.dir.join("data").join(id)
    }

    /// Empty if there is none.
    pub(super) fn fault(&self, call: &str, id: &str) -> String {
        fs::read_to_string(self.dir.join(format!("faults/{call}.{id}"))).unwrap_or_default()
    }

    /// Everything that exists, by id.
    pub(super) fn all(&self) -> io::Result<BTreeMap<String, Volume>> {
        let _lock = self.lock()?;
        let ids = fs::read_dir(self.dir.join("state"))?
            .flatten()
            .filter_map(|entry| entry.file_name().into_string().ok());
        Ok(ids.map(|id| (id.clone(), self.read(&id))).filter(|(_, volume)| volume.size > 0).collect())
    }

    /// Runs one call. `names` gives the id of its volume, and the node that it concerns if that is not this one.
    pub(super) async fn serve<Asked: Debug, Answered>(
        &self,
        call: &str,
        request: Request<Asked>,
        names: impl FnOnce(&Asked) -> (&String, Option<&String>),
        work: impl FnOnce(&Asked, &mut Volume) -> Result<Answered, Status>,
    ) -> Answer<Answered> {
        let (began_us, asked, (id, node)) = (now_us(), request.get_ref(), names(request.get_ref()));
        let log = |outcome: &str, broken: &[String]| {
            let line = json!({ "call": call, "node": node.unwrap_or(&self.node), "outcome": outcome, "broken": broken,
                "request": format!("{asked:?}"), "began_us": began_us, "ended_us": now_us() });
            let file = File::options().create(true).append(true).open(self.dir.join("calls").join(id));
            file?.write_all(format!("{line}\n").as_bytes())
        };
        let under_way = Arc::new(());
        let earlier = self.busy.lock().insert(id.clone(), Arc::downgrade(&under_way));
        let overlaps = earlier.is_some_and(|earlier| earlier.strong_count() > 0);
        // One reading decides, or a call could pass between two faults while it waits for the lock.
        let mut fault = self.fault(call, id);
        if fault == "hang" {
            log("hang", &[])?;
            fault = self.wait_while(call, id, "hang").await;
        }
        let (result, broken) = self.change(id, |volume| {
            volume.expect(!overlaps, "a second call while one is under way");
            volume.expect(request.metadata().contains_key("grpc-timeout"), "a call without a deadline");
            match fault.strip_prefix("fail ").and_then(|code| code.parse().ok()) {
                Some(code) => {
                    Err(Status::new(Code::from_i32(code), format!("the storage says no to {asked:?}")))
                }
                None => work(asked, volume),
            }
        })?;
        log(if result.is_ok() { "ok" } else { "fail" }, &broken)?;
        if self.fault(call, id) == "stall" {
            log("stall", &[])?;
            self.wait_while(call, id, "stall").await;
        }
        result.map(Response::new)
    }

    /// Returns the fault that has replaced it.
    async fn wait_while(&self, call: &str, id: &str, fault: &str) -> String {
        loop {
            let now = self.fault(call, id);
            if now != fault {
                return now;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    fn change<T>(&self, id: &str, change: impl FnOnce(&mut Volume) -> T) -> io::Result<(T, Vec<String>)> {
        let _lock = self.lock()?;
        let mut volume = self.read(id);
        let result = change(&mut volume);
        self.write(id, &volume)?;
        Ok((result, volume.broken))
    }

    /// Call it only in the work of [`Self::serve`], which holds the lock.
    pub(super) fn write(&self, id: &str, volume: &Volume) -> io::Result<()> {
        fs::write(self.dir.join("new"), serde_json::to_vec(volume)?)?;
        fs::rename(self.dir.join("new"), self.dir.join("state").join(id))
    }

    fn read(&self, id: &str) -> Volume {
        let bytes = fs::read(self.dir.join("state").join(id)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    fn lock(&self) -> io::Result<File> {
        let file = File::create(self.dir.join("lock"))?;
        file.lock().map(|()| file)
    }
}

fn now_us() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_micros() as u64)
}
