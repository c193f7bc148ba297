//! A cache of the JSON encoding of jobs. A job in the state is replaced, never mutated, so its address identifies its
//! contents and serves as the key.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use api::job::{Job, TaskGroup};
use api::jobs::JobStub;
use bytes::Bytes;
use parking_lot::Mutex;
use serde::Serialize;
use state::JobSummary;

use app::jobs::summary::summary_of;
use app::requests::answer_memory::{Account, LazyJson};
use app::requests::error::ApiError;
use app::requests::message::SharedGzip;

/// A job with up to this many groups is converted as a whole, which is faster.
const GROUPS_AT_ONCE: usize = 8;
/// Stale entries are not pruned until the young generation holds this many bytes.
pub const PRUNE_MIN_BYTES: usize = 1 << 20;
/// The size of an entry, not counting its JSON.
const ENTRY_OVERHEAD: usize = size_of::<(CacheKey, Fragment)>();

/// Which form of a job an entry holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Form {
    Job,
    Stub { meta: bool },
}

/// A cached encoding. Its weak references keep the source addresses from being reused. Strong references would keep
/// every listed version of a frequently updated job in memory.
#[derive(Clone)]
struct Fragment {
    job: Weak<model::Job>,
    summary: Option<Weak<JobSummary>>,
    json: Encoded,
}

/// Compact JSON, with a place for its compressed form if many callers get it.
#[derive(Clone)]
pub struct Encoded {
    pub text: Bytes,
    pub gzip: Option<SharedGzip>,
}

impl From<Bytes> for Encoded {
    fn from(text: Bytes) -> Self {
        Encoded { text, gzip: None }
    }
}

impl Fragment {
    fn size(&self) -> usize {
        self.json.text.len() + ENTRY_OVERHEAD
    }

    /// False once the job or summary has been dropped, since the entry can then never be hit.
    fn is_live(&self) -> bool {
        self.job.strong_count() > 0 && self.summary.as_ref().is_none_or(|summary| summary.strong_count() > 0)
    }
}

/// A two-generation cache: when the young generation is full, it replaces the old one. Stale entries are also pruned
/// whenever the young generation has doubled since the last pruning.
pub struct JsonCache(Mutex<Generations>);

#[derive(Default)]
struct Generations {
    young: HashMap<CacheKey, Fragment>,
    old: HashMap<CacheKey, Fragment>,
    /// The bytes that each generation may have. It takes one entry of any size.
    capacity: usize,
    /// Size of the young generation.
    bytes: usize,
    /// The value of `bytes` after the last pruning.
    pruned_bytes: usize,
}

/// How many entries each generation has, and how much memory the young one takes.
pub struct CacheSize {
    pub young: usize,
    pub old: usize,
    pub young_bytes: usize,
}

/// The cache key: the form, and the addresses of the job and its summary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct CacheKey(Form, usize, usize);

impl CacheKey {
    fn of(form: Form, job: &Arc<model::Job>, summary: Option<&Arc<JobSummary>>) -> Self {
        CacheKey(form, Arc::as_ptr(job).addr(), summary.map_or(0, |summary| Arc::as_ptr(summary).addr()))
    }
}

impl JsonCache {
    pub fn new(bytes_max: usize) -> Self {
        JsonCache(Mutex::new(Generations { capacity: bytes_max / 2, ..Generations::default() }))
    }

    /// A job as `GET /v1/job/:id` shows it.
    pub fn job(&self, job: &Arc<model::Job>, account: &Account) -> Result<Encoded, ApiError> {
        self.job_or(job, || {
            let text = match job.task_groups.len() <= GROUPS_AT_ONCE {
                true => account.encode(&Job::from(&**job)),
                false => by_group(&Job::without_groups(job), job, account)?.whole(account),
            };
            Ok(text?.bytes)
        })
    }

    /// The same as a part of another response. All that hold the text share one reservation.
    pub fn job_as_part(&self, job: &Arc<model::Job>, account: &Account) -> Result<LazyJson, ApiError> {
        Ok(account.hold(self.job(job, account)?.text)?.into())
    }

    /// The text that is kept for a job, or else the one from `encode`, which is then kept.
    pub fn job_or(
        &self,
        job: &Arc<model::Job>,
        encode: impl FnOnce() -> Result<Bytes, ApiError>,
    ) -> Result<Encoded, ApiError> {
        let key = CacheKey::of(Form::Job, job, None);
        self.get(key, || {
            let json = Encoded { text: encode()?, gzip: Some(SharedGzip::default()) };
            Ok(Fragment { job: Arc::downgrade(job), summary: None, json })
        })
    }

    /// A job as lists show it.
    pub fn stub(
        &self,
        job: &Arc<model::Job>,
        summary: &Arc<JobSummary>,
        meta: bool,
    ) -> Result<Bytes, ApiError> {
        let key = CacheKey::of(Form::Stub { meta }, job, Some(summary));
        self.get(key, || {
            let text = encoded(&JobStub::new(job, summary_of(job, summary), meta))?;
            Ok(Fragment {
                job: Arc::downgrade(job),
                summary: Some(Arc::downgrade(summary)),
                json: text.into(),
            })
        })
        .map(|json| json.text)
    }

    pub fn size(&self) -> CacheSize {
        let kept = self.0.lock();
        CacheSize { young: kept.young.len(), old: kept.old.len(), young_bytes: kept.bytes }
    }

    fn get(
        &self,
        key: CacheKey,
        make: impl FnOnce() -> Result<Fragment, ApiError>,
    ) -> Result<Encoded, ApiError> {
        if let Some(text) = self.0.lock().find(key) {
            return Ok(text);
        }
        // Encode outside the lock. Concurrent callers produce the same bytes.
        let made = make()?;
        let text = made.json.clone();
        self.0.lock().keep(key, made);
        Ok(text)
    }
}

impl Generations {
    fn find(&mut self, key: CacheKey) -> Option<Encoded> {
        if let Some(found) = self.young.get(&key) {
            return Some(found.json.clone());
        }
        let found = self.old.remove(&key)?;
        let text = found.json.clone();
        self.keep(key, found);
        Some(text)
    }

    fn keep(&mut self, key: CacheKey, fragment: Fragment) {
        if self.bytes > PRUNE_MIN_BYTES.max(2 * self.pruned_bytes) {
            self.young.retain(|_, fragment| fragment.is_live());
            self.bytes = self.young.values().map(Fragment::size).sum();
            self.pruned_bytes = self.bytes;
        }
        if self.bytes + fragment.size() > self.capacity {
            self.old = std::mem::take(&mut self.young);
            self.old.retain(|_, fragment| fragment.is_live());
            (self.bytes, self.pruned_bytes) = (0, 0);
        }
        self.bytes += fragment.size();
        self.young.insert(key, fragment);
    }
}

/// `rest` with the groups of `job`, which are converted one at a time.
pub(crate) fn by_group(rest: &Job, job: &Arc<model::Job>, account: &Account) -> Result<LazyJson, ApiError> {
    let job = job.clone();
    let groups = LazyJson::list(Vec::from_iter(0..job.task_groups.len()), move |&number, account| {
        account.part(&TaskGroup::from(&job.task_groups[number]))
    });
    LazyJson::filled(account.encode(rest)?, [(r#""TaskGroups":null"#, groups)])
}

/// For a text that a cache keeps for all callers. Each counts it while it is sent.
pub fn encoded<S: Serialize>(shown: &S) -> Result<Bytes, ApiError> {
    Ok(Account::UNCOUNTED.encode(shown)?.bytes)
}
