//! The rows of what needs attention.

use std::sync::Arc;

use model::NodeId;
use model::codec::encode;
use model::condition::Subject;

use super::{RowError, RowKey, parse_job_key, read};
use crate::state::State;

pub(super) const CONDITION: u8 = 80;

impl RowKey {
    pub(crate) fn condition(subject: &Subject) -> Self {
        match subject {
            Subject::Job(key) => RowKey::new(&[&[CONDITION, b'j'], key.text().as_bytes()]),
            Subject::Node(id) => RowKey::new(&[&[CONDITION, b'n'], id.0.as_bytes()]),
            Subject::Server(name) => RowKey::new(&[&[CONDITION, b's'], name.as_bytes()]),
        }
    }

    fn subject(&self) -> Option<Subject> {
        match &self.bytes[..] {
            [_, b'j', key @ ..] => parse_job_key(key).map(Subject::Job),
            [_, b'n', ..] => Some(Subject::Node(NodeId(self.id()?))),
            [_, b's', name @ ..] => Some(Subject::Server(str::from_utf8(name).ok()?.to_owned())),
            _ => None,
        }
    }
}

impl State {
    pub(super) fn condition_row(&self, key: &RowKey) -> Option<Vec<u8>> {
        self.condition(&key.subject()?).map(encode)
    }

    pub(super) fn load_condition_row(&mut self, key: &RowKey, value: &[u8]) -> Result<(), RowError> {
        let subject = key.subject().ok_or_else(|| RowError::UnknownKey(key.clone()))?;
        self.conditions.insert(subject, Arc::new(read(key, value)?));
        Ok(())
    }
}
