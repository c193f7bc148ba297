//! Decides what a caller sees of a text that was made from stored objects. See `docs/internals/access-control.md`.
//!
//! The code that words a text knows its sources and not its reader, so it returns a [`Guarded`]. That has no way to
//! its full text but [`Caller::read`].

use std::fmt;

use acl::Capability::{CsiListVolume, CsiMountVolume, CsiReadVolume, ListJobs, Read, ReadJob};
use acl::{Capability, Right, Scope};

use super::caller::Caller;

/// Any of these lists CSI volumes.
pub const LIST_VOLUMES: &[Capability] = &[CsiListVolume, CsiReadVolume, CsiMountVolume, ListJobs];
/// Any of these reads a CSI volume.
pub const READ_VOLUME: &[Capability] = &[CsiReadVolume, CsiMountVolume, ReadJob];

/// Stored objects that a text tells of. A name is that of their namespace, except for a node pool.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Source {
    Jobs(String),
    CsiVolumes(String),
    Namespace(String),
    Nodes,
    NodePool(String),
    /// A namespace and a path.
    Variable(String, String),
}

/// A text in two forms: in full for a caller who may read all its sources, and brief for any other.
#[derive(Clone, PartialEq, Eq)]
pub struct Guarded<T = String> {
    sources: Vec<Source>,
    full: T,
    brief: T,
}

impl<T> Guarded<T> {
    /// `brief` must have no name or value that the request does not have.
    pub(crate) fn new(sources: impl Into<Vec<Source>>, full: T, brief: T) -> Self {
        Guarded { sources: sources.into(), full, brief }
    }

    /// Changes both forms alike.
    pub(crate) fn map(self, change: fn(T) -> T) -> Self {
        Guarded { sources: self.sources, full: change(self.full), brief: change(self.brief) }
    }
}

/// The readers of a log are unknown.
impl<T: fmt::Debug> fmt::Debug for Guarded<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.brief.fmt(f)
    }
}

impl Caller {
    /// The form of a text that this caller may see.
    pub(crate) fn read<T>(&self, text: Guarded<T>) -> T {
        if self.may_read(&text.sources) { text.full } else { text.brief }
    }

    /// Lines about the stored jobs of a namespace, which a caller who may not read those does not get.
    pub(crate) fn read_of_jobs(&self, namespace: &str, lines: Vec<String>) -> Vec<String> {
        if lines.is_empty() || self.may_read(&[Source::Jobs(namespace.to_owned())]) {
            lines
        } else {
            Vec::new()
        }
    }

    pub(crate) fn may_read(&self, sources: &[Source]) -> bool {
        sources.iter().all(|source| {
            self.rights.has(match source {
                Source::Jobs(namespace) => Right::In(namespace, &[ReadJob]),
                Source::CsiVolumes(namespace) => Right::In(namespace, READ_VOLUME),
                Source::Namespace(name) => Right::AnyIn(name),
                Source::Variable(namespace, path) => Right::Variable(namespace, path, Read),
                Source::Nodes => Right::Cluster(Scope::Node, Read),
                Source::NodePool(name) => Right::Named(Scope::NodePool, name, Read),
            })
        })
    }
}
