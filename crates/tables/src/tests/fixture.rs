//! Test data for the tables.

use std::path::{Path, PathBuf};
use std::time::Duration;

use model::{EvalId, Evaluation, Job};
use serde::{Deserialize, Serialize};
use state::{Command, Envelope};
use uuid::Uuid;

use crate::{Loaded, Position};

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Applied {
    pub(crate) index: u64,
}

impl Position for Applied {
    fn index(&self) -> u64 {
        self.index
    }
}

pub(crate) fn open(root: &Path, deadline: Duration) -> std::io::Result<(Loaded<Applied>, PathBuf)> {
    crate::open(root, deadline)
}

/// Registers a job. `number` makes its evaluation's id unique.
pub(crate) fn register(id: &str, name: &str, number: u64) -> Envelope {
    let (namespace, id) = ("default".to_owned(), id.to_owned());
    let eval = Evaluation {
        id: EvalId(Uuid::from_u64_pair(1, number)),
        namespace: namespace.clone(),
        job_id: id.clone(),
        ..Evaluation::default()
    };
    let command = Command::RegisterJob {
        job: Box::new(Job { namespace, id, name: name.to_owned(), ..Job::default() }),
        eval: Box::new(eval),
        enforce_index: None,
        preserve_counts: false,
        submission: None,
    };
    Envelope { trace: String::new(), now_ns: 1, command }
}

/// Registers a job of 64 KB that do not compress.
pub(crate) fn register_large(number: u64) -> Envelope {
    let noise = (0..2_000).flat_map(|part| model::codec::digest(format!("{number} {part}").as_bytes()));
    let name: String = noise.map(|byte| char::from(b'0' + byte % 64)).collect();
    register(&format!("job-{number}"), &name, number)
}
