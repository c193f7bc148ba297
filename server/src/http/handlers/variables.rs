//! Handlers for variables and their locks.

use std::sync::Arc;

use acl::{Capability, Right, Rights};
use api::variables::VariableDecrypted;
use http::StatusCode;
use model::Variable;
use model::id::LockId;
use model::job::validate::Faults;
use model::variable::{LOCK_DEFAULT_NS, Lock, LockOperation, VARIABLE_MAX, check_lock, check_path};
use serde_json::json;
use state::{Answer, Operation, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::FilterView;
use crate::http::page::{self, Token};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::Variables];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    parsable(request)?;
    blocking::read(app, request, &TABLES, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let namespace = (namespace != "*").then_some(namespace);
        let found = state.variables_with_prefix(namespace, &options.prefix).into_iter();
        let listed = found.filter(|variable| may(request, variable, Capability::List));
        let listed = listed.map(|variable| without_foreign_lock(&request.caller.rights, variable));
        let token = |variable: &Arc<Variable>| Token::in_namespace(&variable.namespace, &variable.path);
        let filter_view = FilterView::new("*VariableEncrypted", |variable: &Arc<Variable>| json(variable));
        page::take(listed, options, token, filter_view)
            .each(|variable| VariableDecrypted::new(variable, None))
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, path: &str) -> Result<Response, ApiError> {
    parsable(request)?;
    if path.is_empty() {
        return Err(ApiError::BadRequest("missing variable path".into()));
    }
    app.keys().fetch_missing_keys().await;
    blocking::read(app, request, &TABLES, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        match state.variable(namespace, path) {
            Some(variable) => {
                let value = app.variables().open(variable).map(|items| {
                    VariableDecrypted::new(
                        &without_foreign_lock(&request.caller.rights, variable),
                        Some(items),
                    )
                });
                Found::of(value).unchanged_since(variable.modify_index)
            }
            None => Found::missing("variable not found"),
        }
    })
    .await
}

/// Writes a variable, or acquires, renews or releases its lock.
pub(crate) async fn put(app: &Arc<HttpApp>, request: &Request, path: &str) -> Result<Response, ApiError> {
    if path.is_empty() {
        return Err(ApiError::BadRequest("missing variable path".into()));
    }
    let operation = lock_operation(request)?;
    let body: VariableDecrypted = api::json::from_slice(&request.body)?;
    if operation.is_none() && body.items.as_ref().is_none_or(|items| items.is_empty()) {
        return Err(ApiError::BadRequest("variable missing required Items object".into()));
    }
    let cas = cas(request)?;
    let namespace = namespace_or_default(request.namespace()).to_owned();
    let variable = Variable { namespace, path: path.to_owned(), ..Variable::default() };
    if let Err(denied) = request.caller.require(Right::Variable(&variable.namespace, path, Capability::Write))
    {
        crate::http::pipeline::guard::log_refusal(request, &denied);
        return Ok(denied.into_response().with_header("x-nomad-index", 0));
    }
    match operation {
        None => write(app, request, variable, body, cas, false).await,
        Some(LockOperation::Acquire) => write(app, request, variable, body, cas, true).await,
        Some(LockOperation::Renew) => renew(app, request, &variable, lock_id(&body)?),
        Some(LockOperation::Release) => release(app, request, variable, lock_id(&body)?).await,
    }
}

async fn write(
    app: &Arc<HttpApp>,
    request: &Request,
    mut variable: Variable,
    body: VariableDecrypted,
    cas: Option<u64>,
    acquire: bool,
) -> Result<Response, ApiError> {
    let items = body.items.unwrap_or_default();
    if variable.namespace == "*" {
        return Ok(invalid("can not target wildcard (\"*\")namespace"));
    }
    let Variable { namespace, path, .. } = &variable;
    if !app.state().has_namespace(namespace) && app.state().variable(namespace, path).is_none() {
        return Ok(invalid(&format!("variable {path:?} is in nonexistent namespace {namespace:?}")));
    }
    if let Err(fault) = check_path(&variable.path) {
        return Ok(invalid(&fault.to_string()));
    }
    if items.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>() > VARIABLE_MAX {
        return Ok(invalid("variables are limited to 64KiB in total size"));
    }
    let given = body.lock.unwrap_or_default();
    if acquire || !given.id.is_empty() {
        let or_default = |ns: i64| if ns == 0 { LOCK_DEFAULT_NS } else { ns };
        let id = match given.id.parse() {
            Ok(id) => id,
            Err(_) if acquire && given.id.is_empty() => LockId(app.mint.uuid()),
            Err(_) => LockId::NIL,
        };
        let lock = Lock { id, ttl_ns: or_default(given.ttl.0), delay_ns: or_default(given.lock_delay.0) };
        if let Err(faults) = check_lock(&lock) {
            return Ok(invalid(&Faults::from_lines(faults).to_string()));
        }
        variable.lock = Some(lock);
    }
    app.variables().seal(&mut variable, &items).await?;
    let done = app.operate(Operation::PutVariable { variable: Box::new(variable), cas, acquire }).await?;
    match done.answer {
        Answer::Variable(variable) => {
            let items = if items.is_empty() { opened(app, request, &variable).await? } else { items };
            Ok(shown(request, &variable, Some(items), done.index))
        }
        Answer::Conflict(variable) => conflict(app, request, &variable).await,
        _ => Err(ApiError::Internal("unexpected outcome of a variable write".into())),
    }
}

/// Renews a lock. This only resets the leader's timer and writes nothing.
fn renew(app: &HttpApp, request: &Request, variable: &Variable, id: LockId) -> Result<Response, ApiError> {
    let state = app.state();
    let Some(held) = state.variable(&variable.namespace, &variable.path) else {
        return Err(ApiError::NotFound("variable not found".into()));
    };
    let Some(lock) = &held.lock else {
        return Ok(Response::text(StatusCode::CONFLICT, state::Refusal::NotLocked.to_string()));
    };
    if lock.id != id {
        return Ok(Response::text(StatusCode::CONFLICT, "attempting to modify locked variable"));
    }
    app.leader.locks.renew(id, lock.ttl_ns);
    Ok(request.respond(&VariableDecrypted::new(held, None)))
}

async fn release(
    app: &Arc<HttpApp>,
    request: &Request,
    variable: Variable,
    id: LockId,
) -> Result<Response, ApiError> {
    let (namespace, path) = (variable.namespace, variable.path);
    let state = app.state();
    match state.variable(&namespace, &path) {
        None => return Err(ApiError::NotFound("variable not found".into())),
        Some(free) if free.lock.is_none() => {
            let refused = ApiError::Refused(state::Refusal::NotLocked.to_string()).into_response();
            return Ok(refused.with_header("x-nomad-index", 0));
        }
        Some(_) => {}
    }
    let done = app.operate(Operation::ReleaseLock { namespace, path, id }).await?;
    match done.answer {
        Answer::Variable(variable) => Ok(shown(request, &variable, None, done.index)),
        Answer::Conflict(variable) => conflict(app, request, &variable).await,
        _ => Err(ApiError::Internal("unexpected outcome of a lock release".into())),
    }
}

pub(crate) async fn delete(app: &Arc<HttpApp>, request: &Request, path: &str) -> Result<Response, ApiError> {
    if path.is_empty() {
        return Err(ApiError::BadRequest("missing variable path".into()));
    }
    if path == acl::NOTIFICATIONS_VARIABLE {
        return Ok(invalid(&model::variable::InvalidPath::Reserved.to_string()));
    }
    let cas = cas(request)?;
    let namespace = namespace_or_default(request.namespace()).to_owned();
    let done = app.operate(Operation::DeleteVariable { namespace, path: path.to_owned(), cas }).await?;
    match done.answer {
        Answer::Conflict(variable) => conflict(app, request, &variable).await,
        _ => Ok(Response::empty(StatusCode::NO_CONTENT).with_header("x-nomad-index", done.index)),
    }
}

/// Wrong methods are 400 here.
pub(crate) async fn unknown_method(_: &Arc<HttpApp>, _: &Request) -> Result<Response, ApiError> {
    Err(ApiError::BadRequest("Invalid method".to_owned()))
}

/// Validates the query. As in Nomad, the error on these routes is two messages run together.
fn parsable(request: &Request) -> Result<(), ApiError> {
    let twice = |error| ApiError::BadRequest(format!("{error}failed to parse parameters"));
    request.params.read_options().map(drop).map_err(twice)
}

fn lock_operation(request: &Request) -> Result<Option<LockOperation>, ApiError> {
    let all = [LockOperation::Acquire, LockOperation::Renew, LockOperation::Release];
    let asked: Vec<_> = all.into_iter().filter(|one| request.params.get(one.as_str()).is_some()).collect();
    match asked.as_slice() {
        [] => Ok(None),
        [one] => Ok(Some(*one)),
        _ => Err(ApiError::BadRequest("multiple lock operations".into())),
    }
}

fn lock_id(body: &VariableDecrypted) -> Result<LockId, ApiError> {
    let id = body.lock.as_ref().map_or("", |lock| lock.id.as_str());
    if id.is_empty() {
        let faults = Faults::from_lines(vec!["missing lock ID".to_owned()]);
        return Err(ApiError::Refused(faults.to_string()));
    }
    Ok(id.parse().unwrap_or(LockId::NIL))
}

fn cas(request: &Request) -> Result<Option<u64>, ApiError> {
    let Some(text) = request.params.get("cas") else { return Ok(None) };
    let number = gotext::strconv::parse_uint(text);
    number.map(Some).map_err(|fault| ApiError::BadRequest(format!("can not parse cas: {fault}")))
}

fn invalid(fault: &str) -> Response {
    let refused = ApiError::BadRequest(format!("RPC Error:: 400,{fault}")).into_response();
    refused.with_header("x-nomad-index", 0)
}

fn may(request: &Request, variable: &Variable, capability: Capability) -> bool {
    request.caller.rights.variable(&variable.namespace, &variable.path, capability)
}

/// A lock's id releases the lock, so only a management token sees the id of a lock that it did not take.
pub(super) fn without_foreign_lock(rights: &Rights, variable: &Arc<Variable>) -> Arc<Variable> {
    let hidden = variable.lock.is_some() && !rights.is_management();
    if hidden { Arc::new(Variable { lock: None, ..(**variable).clone() }) } else { variable.clone() }
}

/// The stored items, or none for a caller who may write the variable but not read it.
async fn opened(
    app: &HttpApp,
    request: &Request,
    variable: &Variable,
) -> Result<app::keys::variables::Items, ApiError> {
    if !may(request, variable, Capability::Read) {
        return Ok(Default::default());
    }
    app.keys().fetch_missing_keys().await;
    app.variables().open(variable)
}

fn shown(
    request: &Request,
    variable: &Variable,
    items: Option<app::keys::variables::Items>,
    index: u64,
) -> Response {
    let answer = VariableDecrypted::new(variable, items);
    request.respond(&answer).with_header("x-nomad-index", index)
}

/// Responds with the conflicting variable, as JSON with a text content type.
async fn conflict(app: &HttpApp, request: &Request, variable: &Variable) -> Result<Response, ApiError> {
    let items = opened(app, request, variable).await?;
    let mut answer = shown(request, variable, Some(items), variable.modify_index);
    answer.status = StatusCode::CONFLICT;
    let text = http::HeaderValue::from_static("text/plain; charset=utf-8");
    answer.headers.insert(http::header::CONTENT_TYPE, text);
    Ok(answer)
}

/// A variable as filters see it, with its metadata in a nested struct.
fn json(variable: &Variable) -> serde_json::Value {
    let lock = variable.lock.as_ref();
    let lock = lock.map(|lock| json!({"ID": lock.id.text(), "TTL": lock.ttl_ns, "LockDelay": lock.delay_ns}));
    json!({
        "VariableMetadata": {
            "Namespace": variable.namespace, "Path": variable.path, "Lock": lock,
            "CreateIndex": variable.create_index, "CreateTime": variable.create_time_ns,
            "ModifyIndex": variable.modify_index, "ModifyTime": variable.modify_time_ns,
        },
        "VariableData": { "Data": null, "KeyID": variable.key_id },
    })
}
