//! Types of the variables API.

use std::collections::BTreeMap;

use crate::shape::shape;
use crate::time::GoDuration;

shape! {
    /// Keys and values under one path, which the servers store encrypted.
    VariableDecrypted as "Variable" {
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        /// The keys and values, of at most 64 KiB together. Lists leave them out.
        "Items" items: Option<BTreeMap<String, String>> = empty,
        /// The lock, if the variable is locked. Only its holder and management tokens see it.
        "Lock" lock: Option<VariableLock> = empty,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: i64,
        "Namespace" namespace: String,
        /// The path of the variable. In a request, the path of the URL counts.
        "Path" path: String,
    }
    /// A lock on a variable.
    VariableLock {
        /// The id that renews and releases the lock.
        "ID" id: String = empty,
        /// How long the lock stays unavailable after it has expired.
        "LockDelay" lock_delay: GoDuration,
        /// How long the lock lasts without a renewal.
        "TTL" ttl: GoDuration,
    }
}

impl VariableDecrypted {
    /// `items` is `None` when only the metadata is returned.
    pub fn new(variable: &model::Variable, items: Option<BTreeMap<String, String>>) -> Self {
        VariableDecrypted {
            create_index: variable.create_index,
            create_time: variable.create_time_ns,
            items: items.filter(|items| !items.is_empty()),
            lock: variable.lock.as_ref().map(VariableLock::from),
            modify_index: variable.modify_index,
            modify_time: variable.modify_time_ns,
            namespace: variable.namespace.clone(),
            path: variable.path.clone(),
        }
    }
}

impl From<&model::variable::Lock> for VariableLock {
    fn from(lock: &model::variable::Lock) -> Self {
        VariableLock {
            id: lock.id.text(),
            lock_delay: GoDuration(lock.delay_ns),
            ttl: GoDuration(lock.ttl_ns),
        }
    }
}
