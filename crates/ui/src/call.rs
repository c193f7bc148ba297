//! Requests to the HTTP API that pages and forms need, and their answers.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use model::{ErrorCode, JobKey};
use serde_json::Value;

use crate::context::Interrupt;
use crate::url::{encode, encode_path};

/// A request below `/v1`, which the server makes with the viewer's token.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Call {
    pub method: &'static str,
    /// Path and query.
    pub target: String,
    pub body: String,
    /// The page is useful without the answer, so the server waits only briefly for it.
    pub optional: bool,
}

/// The response to a [`Call`].
#[derive(Debug, Clone)]
pub struct Answer {
    pub status: u16,
    /// The kind of the error, if the status is that of one.
    pub code: ErrorCode,
    pub body: String,
}

/// The calls of one request: those answered, and those that the last rendering lacked.
#[derive(Debug, Default)]
pub struct Answers {
    known: BTreeMap<Call, Answer>,
    wanted: RefCell<BTreeSet<Call>>,
}

impl Call {
    /// A read from this server's own state, which needs no leader.
    pub fn get(target: impl AsRef<str>) -> Call {
        let target = target.as_ref();
        let target = format!("{target}{}stale=true", if target.contains('?') { '&' } else { '?' });
        Call { method: "GET", target, body: String::new(), optional: false }
    }

    pub fn put(target: impl Into<String>, body: &Value) -> Call {
        Call { method: "PUT", target: target.into(), body: body.to_string(), optional: false }
    }

    pub(crate) fn delete(target: String) -> Call {
        Call { method: "DELETE", target, body: String::new(), optional: false }
    }

    pub(crate) fn optional(target: impl AsRef<str>) -> Call {
        Call { optional: true, ..Call::get(target) }
    }
}

impl Answers {
    /// Removes and returns the calls that have no answer yet.
    pub fn take_wanted(&mut self) -> BTreeSet<Call> {
        self.wanted.take()
    }

    pub fn insert(&mut self, call: Call, answer: Answer) {
        self.known.insert(call, answer);
    }

    /// True if nothing was asked of the API.
    pub fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// True if the call has been answered with this error.
    pub(crate) fn failed_with(&self, call: &Call, code: ErrorCode) -> bool {
        self.known.get(call).is_some_and(|answer| answer.code == code)
    }

    /// The body of a successful answer.
    pub(crate) fn text(&self, call: Call) -> Result<&str, Interrupt> {
        match self.known.get(&call) {
            Some(answer) if (200..300).contains(&answer.status) => Ok(&answer.body),
            Some(answer) => Err(Interrupt::Refused(answer.status, answer.body.clone())),
            None => {
                self.wanted.borrow_mut().insert(call);
                Err(Interrupt::Unanswered)
            }
        }
    }
}

/// The API's path for a job; `suffix` is empty or begins with a slash.
pub(crate) fn job_target(key: &JobKey, suffix: &str) -> String {
    format!("/v1/job/{}{suffix}?namespace={}", encode(key.id()), encode(key.namespace()))
}

pub(crate) fn variable_target(namespace: &str, path: &str) -> String {
    format!("/v1/var/{}?namespace={}", encode_path(path), encode(namespace))
}
