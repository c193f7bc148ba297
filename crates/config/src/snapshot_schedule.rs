//! The `server.snapshot_schedule` block.

use super::{ValidateError, duration};
use cloud::aws::{Bucket, REGION_DEFAULT};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const PATH: &str = "server.snapshot_schedule.path";

/// `snapshot_schedule { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct SnapshotSchedule {
    /// Time between two backups, at least a second. Default: `"1h"`.
    #[serde(with = "duration")]
    pub interval: Duration,
    /// How many of this cluster's newest backups stay, at least 1. Default: `24`.
    pub retain: u32,
    /// For how many days, in UTC, the last backup of a day stays too. Default: `7`.
    pub retain_days: u32,
    /// The directory of the backups, which the server makes. Give either this or `s3`.
    pub path: String,
    /// The [bucket](clouds.md#backups) of the backups, in place of `path`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<BackupBucket>,
}

/// `s3 { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct BackupBucket {
    /// The name of a bucket that exists. Required.
    pub bucket: String,
    /// The folder of the backups in the bucket, such as `drover/east`.
    pub prefix: String,
    /// The bucket's region. Default: `AWS_REGION`, else the machine's, or `us-east-1` with an `endpoint`.
    pub region: String,
    /// The URL of a store that is not AWS's.
    pub endpoint: String,
    /// Send requests to `BUCKET.HOST` instead of `HOST/BUCKET`, as some stores demand.
    pub bucket_in_host: bool,
    /// The id of a key. Default: that of the environment or of the machine's role.
    #[serde(skip_serializing)]
    pub access_key_id: String,
    /// The secret of that key.
    #[serde(skip_serializing)]
    pub secret_access_key: String,
}

impl Default for SnapshotSchedule {
    fn default() -> Self {
        SnapshotSchedule {
            interval: Duration::from_hours(1),
            retain: 24,
            retain_days: 7,
            path: String::new(),
            s3: None,
        }
    }
}

impl SnapshotSchedule {
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        for (is_wrong, key, problem) in [
            (
                self.interval < Duration::from_secs(1),
                "server.snapshot_schedule.interval",
                "must be at least 1s",
            ),
            (self.retain == 0, "server.snapshot_schedule.retain", "must be at least 1"),
            (
                self.path.is_empty() && self.s3.is_none(),
                PATH,
                "must name a directory, unless there is an s3 block",
            ),
            (!self.path.is_empty() && self.s3.is_some(), PATH, "cannot be set beside an s3 block"),
            (
                self.path.contains("://"),
                PATH,
                "is a URL; name a bucket in the block s3 { bucket = \"NAME\" }",
            ),
        ]
        .into_iter()
        .chain(self.s3.iter().flat_map(BackupBucket::checks))
        {
            if is_wrong {
                faults.push(ValidateError::Range { key, problem: problem.to_owned() });
            }
        }
    }
}

impl BackupBucket {
    /// Whether a key is wrong, the key, and what is wrong with it.
    fn checks(&self) -> [(bool, &'static str, &'static str); 6] {
        let is_name = self.bucket.starts_with(|c: char| c.is_ascii_alphanumeric())
            && self.bucket.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c));
        let endpoint = cloud::endpoint(&self.endpoint).ok();
        let in_host = || Bucket::new(endpoint.as_ref(), &self.bucket, true, REGION_DEFAULT, None);
        [
            (
                !is_name,
                "server.snapshot_schedule.s3.bucket",
                "must be a bucket's name, without s3:// or a folder",
            ),
            (
                self.prefix.split('/').any(|part| part == "." || part == ".."),
                "server.snapshot_schedule.s3.prefix",
                "must not have the folders . and ..",
            ),
            (
                !self.region.is_empty() && !cloud::aws::is_region(&self.region),
                "server.snapshot_schedule.s3.region",
                "must be a name such as eu-west-1",
            ),
            (
                !self.endpoint.is_empty() && endpoint.is_none(),
                "server.snapshot_schedule.s3.endpoint",
                "must be an http or https URL without a user or a query",
            ),
            (
                self.bucket_in_host && in_host().is_err(),
                "server.snapshot_schedule.s3.bucket_in_host",
                "needs a bucket in lower case, and an endpoint that is no IP address",
            ),
            (
                self.access_key_id.is_empty() != self.secret_access_key.is_empty(),
                "server.snapshot_schedule.s3.access_key_id",
                "and secret_access_key must both be set, or neither",
            ),
        ]
    }
}
