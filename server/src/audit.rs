//! The audit log: two JSON lines for each HTTP request (`docs/internals/audit.md`).

mod event;
mod limit;
mod mask;
mod overflow;
mod sink;

use std::io;
use std::path::Path;
use std::sync::Arc;

use config::{Audit, AuditFilter};
use http::StatusCode;
use model::ErrorCode;
use model::name_rules::glob;
use runtime::{Clock, Mint};
use serde_json::{Value, json};
use state::State;

use app::access::{Requester, RequesterKind};
use app::requests::error::ApiError;
use app::requests::message::{Body, Origin, Request, Response};
use limit::Limits;
use mask::Mask;
use overflow::Overflow;
use sink::{Rank, Sink};

const RECEIVED: &str = "OperationReceived";
const COMPLETE: &str = "OperationComplete";
/// The status that proxies log when the caller leaves before the response.
const CALLER_LEFT: u16 = 499;
/// The paths under which machines join and renew. Their callers have no token, also with ACLs off.
const ENROLLMENT: &str = "/rpc/cluster/";
/// More than the `response` of a caller without a token takes in a usual line.
const OUTCOME_BYTES: usize = 600;

/// The disk space that the log keeps for itself: enough for some thousand requests after a task has filled the disk.
const RESERVE_BYTES: u64 = 8 << 20;

/// An agent's open audit log.
pub struct AuditLog {
    sink: Sink,
    /// `None` for a log that is no file, such as `/dev/stdout`.
    overflow: Option<Overflow>,
    size_warning: Option<String>,
    filters: Vec<AuditFilter>,
    mint: Mint,
}

/// A request whose second line is due. Dropping it logs that the caller left.
pub(crate) struct Pending {
    log: Arc<AuditLog>,
    /// `None` once the line has been written.
    payload: Option<Value>,
    mask: Mask,
    has_body: bool,
    limits: Limits,
    /// The caller has no token, and the allowance for such callers is used up.
    overflows: bool,
    /// A success shows that the caller had a credential or a permission, and has changed the cluster.
    is_write: bool,
}

impl AuditLog {
    /// Opens the sink's file, by default below `data_dir`.
    ///
    /// # Errors
    /// The file cannot be opened. The text names it.
    pub fn open(config: &Audit, data_dir: &Path) -> io::Result<AuditLog> {
        let own = config.sink.values().next().cloned().unwrap_or_default();
        let path =
            if own.path.is_empty() { data_dir.join("audit/audit.log") } else { own.path.clone().into() };
        let path = if path.is_dir() { path.join("nomad.log") } else { path };
        let sink = Sink::open(&own, &path, RESERVE_BYTES)?;
        // `/dev/stdout` may lead to a file, but nothing belongs beside it.
        let is_file = path.is_file() && !path.starts_with("/dev") && !path.starts_with("/proc");
        // The agent may be allowed to write the file and not its directory.
        let overflow = is_file.then(|| Overflow::open(&own, &path)).and_then(|opened| {
            opened
                .inspect_err(|error| tracing::warn!(%error, "callers without a token can fill the audit log"))
                .ok()
        });
        let missing = own.missing_limits().join(" and ");
        let size_warning = (is_file && !missing.is_empty()).then(|| {
            format!("The audit log has no size limit. Set {missing} in the block audit.sink, and restart the agent")
        });
        if let Some(warning) = &size_warning {
            tracing::warn!("{warning}");
        }
        let filters = config.filter.values().cloned().collect();
        Ok(AuditLog { sink, overflow, size_warning, filters, mint: Mint::random() })
    }

    /// Opens the file again by its name before the next line, for `logrotate`.
    pub fn reopen(&self) {
        self.sink.reopen();
        if let Some(overflow) = &self.overflow {
            overflow.sink.reopen();
        }
    }

    /// Names the keys to set if the log can grow without a limit.
    pub fn size_warning(&self) -> Option<&str> {
        self.size_warning.as_deref()
    }

    /// Logs a request's arrival. `None` if its second line is filtered out. Only servers have a `state`.
    pub(crate) async fn received(
        self: &Arc<Self>,
        request: &Request,
        origin: Origin,
        requester: &Requester,
        state: Option<Arc<State>>,
    ) -> Result<Option<Pending>, ApiError> {
        let path = api::query::percent_decode(&request.path, false);
        let [first, second] =
            [RECEIVED, COMPLETE].map(|stage| self.keeps(stage, request.method.as_str(), &path));
        if !first && !second {
            return Ok(None);
        }
        let mut described = event::describe(request, requester, &path, origin, state.as_deref());
        let mask = Mask::of(request, &path, &described, state.as_deref());
        mask.apply(&mut described);
        described["id"] = self.mint.id().into();
        let mut payload = json!({ "id": self.mint.id(), "type": "audit", "version": 1, "timestamp": now(), "request": described });
        if !requester.name.is_empty() || !requester.accessor_id.is_empty() {
            payload["auth"] = json!(requester);
        }
        let enrolls = requester.kind == RequesterKind::Unchecked && path.starts_with(ENROLLMENT);
        let has_no_token =
            enrolls || matches!(requester.kind, RequesterKind::Anonymous | RequesterKind::Unknown);
        let limits = if has_no_token { Limits::WITHOUT_TOKEN } else { Limits::USER };
        limits.apply(&mut payload);
        let first_line = line(RECEIVED, payload.clone());
        let is_spent = |overflow: &Overflow| !overflow.allows(2 * first_line.len() + OUTCOME_BYTES);
        let overflows = has_no_token && self.overflow.as_ref().is_some_and(is_spent);
        let is_urgent = match requester.kind {
            RequesterKind::Unchecked | RequesterKind::Management => true,
            RequesterKind::Client | RequesterKind::Identity => crate::http::routes::is_write(request),
            RequesterKind::Anonymous | RequesterKind::Unknown => false,
        };
        let rank = if is_urgent { Rank::Urgent } else { Rank::Usual };
        if first && !self.sink(overflows).write(first_line, rank).await {
            return Err(ApiError::Internal(
                "the audit log cannot be written, so the request was not carried out".into(),
            )
            .with_code(ErrorCode::NotCarriedOut));
        }
        Ok(second.then(|| Pending {
            log: self.clone(),
            payload: Some(payload),
            mask,
            has_body: !request.body.is_empty(),
            limits,
            overflows,
            is_write: overflows && (enrolls || crate::http::routes::is_write(request)),
        }))
    }

    fn sink(&self, overflows: bool) -> &Sink {
        self.overflow.as_ref().filter(|_| overflows).map_or(&self.sink, |overflow| &overflow.sink)
    }

    fn keeps(&self, stage: &str, method: &str, path: &str) -> bool {
        let matches = |patterns: &[String], text: &str| {
            patterns.is_empty() || patterns.iter().any(|pattern| glob(pattern.as_bytes(), text.as_bytes()))
        };
        !self.filters.iter().any(|filter| {
            matches(&filter.stages, stage)
                && matches(&filter.operations, method)
                && matches(&filter.endpoints, path)
        })
    }
}

impl Pending {
    /// The `response` object of the line.
    pub(crate) fn outcome(&self, response: &Response) -> Value {
        let mut outcome = json!({ "status_code": response.status.as_u16() });
        if let Some(error) = self.error_of(response) {
            outcome["error"] = error.into();
        }
        self.mask.apply(&mut outcome);
        outcome
    }

    /// Logs the outcome, before the response is sent.
    pub(crate) async fn complete(mut self, outcome: Value) -> Result<(), ApiError> {
        // No flood may rotate away the record of a login, a join or a change.
        self.overflows &= !(self.is_write && outcome["status_code"] == StatusCode::OK.as_u16());
        // The request has been carried out, so its outcome may use all the reserve.
        if let Some(line) = self.last_line(outcome)
            && !self.log.sink(self.overflows).write(line, Rank::Urgent).await
        {
            return Err(ApiError::OutcomeUnknown("the audit log cannot be written".into()));
        }
        Ok(())
    }

    fn error_of<'a>(&self, response: &'a Response) -> Option<&'a str> {
        let is_text = response
            .headers
            .get("content-type")
            .is_some_and(|kind| kind.as_bytes().starts_with(b"text/plain"));
        let text = match &response.body {
            Body::Full(bytes) if is_text => str::from_utf8(bytes).ok(),
            _ => None,
        };
        match response.status {
            // As in Nomad, a refused read of a task's file has status 200.
            status if status < StatusCode::BAD_REQUEST => {
                text.filter(|_| response.error_code() == ErrorCode::PermissionDenied)
            }
            StatusCode::FORBIDDEN | StatusCode::TOO_MANY_REQUESTS => text,
            // These may quote the request's body.
            status if !self.has_body && matches!(status.as_u16(), 400 | 404 | 413 | 431 | 500..) => text,
            // Others may hold stored data, as a variable's conflict does.
            status => status.canonical_reason(),
        }
    }

    fn last_line(&mut self, outcome: Value) -> Option<String> {
        let mut payload = self.payload.take()?;
        payload["response"] = outcome;
        self.limits.apply(&mut payload);
        Some(line(COMPLETE, payload))
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        if let Some(line) =
            self.last_line(json!({ "status_code": CALLER_LEFT, "error": "the caller disconnected" }))
        {
            self.log.sink(self.overflows).write_later(line, Rank::Urgent);
        }
    }
}

fn line(stage: &str, mut payload: Value) -> String {
    payload["stage"] = stage.into();
    format!("{}\n", json!({ "created_at": now(), "event_type": "audit", "payload": payload }))
}

fn now() -> String {
    api::time::rfc3339(Clock::system().now_ns())
}
