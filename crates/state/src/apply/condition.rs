//! Stores what the leader has found to need attention.

use std::sync::Arc;

use model::condition::{Conditions, Subject};

use super::Tx;
use crate::{Event, RowKey, Table};

impl Tx<'_> {
    /// `None` clears the subject's condition. A subject that was removed meanwhile gets none.
    pub(super) fn set_condition(&mut self, subject: &Subject, condition: Option<&Conditions>) {
        let exists = match subject {
            Subject::Job(key) => self.state.job(key).is_some(),
            Subject::Node(id) => self.state.node(*id).is_some(),
            Subject::Server(_) => true,
        };
        let new = condition
            .filter(|_| exists)
            .and_then(|new| new.after(self.state.condition(subject)))
            .map(Arc::new);
        let old = match &new {
            Some(new) => self.state.conditions.insert(subject.clone(), Arc::clone(new)),
            None => self.state.conditions.remove(subject),
        };
        let deleted = new.as_ref().is_none_or(|new| !new.needs_attention());
        if let Some(condition) = new.or(old) {
            self.dirty.push(RowKey::condition(subject));
            self.touch_table(Table::Conditions);
            self.events.push(Event::Condition { subject: Box::new(subject.clone()), condition, deleted });
        }
    }
}
