//! The S3 bucket of scheduled backups.

use std::{fmt, io};

use cloud::aws::{self, Keys, Metadata};
use config::SnapshotSchedule;
use snapshot_file::SavedSnapshot;

use crate::backups::names::PREFIX;
use crate::backups::{Names, Place, Retention};

pub(super) struct Bucket {
    name: String,
    is_in_host: bool,
    /// Empty, or with a final slash.
    folder: String,
    region: String,
    endpoint: String,
    keys: Keys,
    names: Names,
}

impl Bucket {
    /// `None` if the schedule names no bucket.
    pub(super) fn of(schedule: &SnapshotSchedule, names: &Names) -> Option<Bucket> {
        let s3 = schedule.s3.clone()?;
        let folder = s3.prefix.trim_matches('/');
        Some(Bucket {
            name: s3.bucket,
            is_in_host: s3.bucket_in_host,
            folder: if folder.is_empty() { String::new() } else { format!("{folder}/") },
            region: s3.region,
            endpoint: s3.endpoint,
            keys: Keys { id: s3.access_key_id, secret: s3.secret_access_key, ..Keys::default() },
            names: names.clone(),
        })
    }

    /// Each step gets the keys anew, because those of a role expire.
    fn open(&self) -> io::Result<aws::Bucket> {
        let endpoint = Some(self.endpoint.as_str()).filter(|text| !text.is_empty()).map(cloud::endpoint);
        let endpoint = endpoint.transpose().map_err(io::Error::other)?;
        let region = match endpoint {
            Some(_) => aws::region_of_store(&self.region),
            None => Metadata::region_unless(&self.region),
        };
        let region = region.map_err(io::Error::other)?;
        let keys = self.keys.or_the_agents().map_err(io::Error::other)?;
        aws::Bucket::new(endpoint.as_ref(), &self.name, self.is_in_host, &region, Some(keys))
            .map_err(io::Error::other)
    }

    fn list(&self, bucket: &aws::Bucket) -> io::Result<Vec<String>> {
        let keys = bucket.list(&self.key(PREFIX)).map_err(io::Error::other)?;
        Ok(keys.iter().filter_map(|key| key.strip_prefix(&self.folder)).map(str::to_owned).collect())
    }

    fn key(&self, name: &str) -> String {
        format!("{}{name}", self.folder)
    }
}

impl Place for Bucket {
    fn newest_until(&self, now_ns: i64) -> Option<i64> {
        self.names.newest_until(&self.list(&self.open().ok()?).ok()?, now_ns)
    }

    fn write(&self, saved: &mut SavedSnapshot, at_ns: i64) -> io::Result<String> {
        let name = self.names.at(at_ns);
        self.open()?.put(&self.key(&name), &saved.file, &saved.sha256).map_err(io::Error::other)?;
        Ok(format!("{self}{name}"))
    }

    /// It stops at the first failure, because each further attempt could wait for its own timeout.
    fn delete_old(&self, written_ns: i64, retain: Retention) -> io::Result<()> {
        let bucket = self.open()?;
        let listed = self.list(&bucket)?;
        let mut surplus = self.names.surplus(&listed, written_ns, retain).into_iter();
        surplus.try_for_each(|name| bucket.delete(&self.key(name))).map_err(io::Error::other)
    }
}

impl fmt::Display for Bucket {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "s3://{}/{}", self.name, self.folder)
    }
}
