//! `/v1/client/allocation/:id/exec`: runs a command in a task and exchanges its input and output as JSON messages, with
//! or without a terminal.

use std::path::PathBuf;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use drivers::exec_process::{DRAIN, ExecProcess, Guard, Inlet};
use drivers::{ExecCommand, Root};
use futures::StreamExt;
use model::{AllocUpdate, TaskRunState};
use proto::fs_request::FsError;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::task::AbortOnDropHandle;

use crate::alloc::registry::Listing;
use crate::api::fs::find;
use crate::api::http::HttpAnswer;
use crate::api::http::query::Query;
use crate::api::http::responder::Responder;
use crate::task::config::{TaskSite, task_config};
use crate::task::interpolate::Budget;
use crate::task::scope::Scope;

/// Bytes of output in one message.
const CHUNK_BYTES: usize = 16 << 10;
/// Messages that wait for the reader.
const MESSAGES_MAX: usize = 16;
/// Limits on a command's arguments and bytes.
const WORDS_MAX: usize = 4096;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct ClientMessage {
    stdin: Option<Stdin>,
    tty_size: Option<TtySize>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Stdin {
    data: Option<String>,
    close: bool,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct TtySize {
    height: u16,
    width: u16,
}

/// The client's messages. Receiving one lets the client send another.
pub(crate) type Input = mpsc::Receiver<Bytes>;

fn refuse<T>(status: u16, text: impl Into<String>) -> Result<T, FsError> {
    Err(FsError::new(status, text))
}

fn command_of(query: &Query) -> Result<ExecCommand, FsError> {
    let named = !query.get("action").is_empty();
    let command: Vec<String> = match serde_json::from_str(query.get("command")) {
        _ if named => Vec::new(),
        Ok(command) => command,
        Err(error) => return refuse(500, format!("failed to marshal command into json: {error}")),
    };
    let tty = match gotext::strconv::parse_bool_or(query.get("tty"), false) {
        Ok(tty) => tty,
        Err(why) => return refuse(500, format!("tty value is not a boolean: {why}")),
    };
    Ok(ExecCommand {
        command,
        streams: if tty { drivers::Streams::Terminal } else { drivers::Streams::Pipes },
    })
}

/// The command of one of the task's actions, interpolated as its configuration is.
fn action_of(responder: &Responder, site: &TaskSite, root: Root, name: &str) -> Result<Vec<String>, FsError> {
    let action = site.task.actions.iter().find(|action| action.name == name);
    let Some(action) = action else { return refuse(400, format!("action {name} not found")) };
    let scope = Scope::whole(&responder.inputs, site, root, &Budget::default());
    scope.command(&responder.node, &action.command, &action.args).or_else(|why| refuse(400, why))
}

/// Starts an exec stream. Each chunk of the response body is one message.
pub(crate) async fn answer(
    responder: &Arc<Responder>,
    alloc: &str,
    query: &Query,
    input: Input,
) -> HttpAnswer {
    match begin(responder, alloc, query, input).await {
        Ok(answer) => answer,
        Err(error) => HttpAnswer::text(error.status, error.text),
    }
}

async fn begin(
    responder: &Arc<Responder>,
    alloc: &str,
    query: &Query,
    input: Input,
) -> Result<HttpAnswer, FsError> {
    if !responder.remote_exec {
        return refuse(403, "Permission denied: disable_remote_exec is set on this node");
    }
    let mut asked = command_of(query)?;
    let action = query.get("action");
    let task = query.get("task").to_owned();
    if task.is_empty() {
        return refuse(400, "must provide task name");
    }
    if asked.command.is_empty() && action.is_empty() {
        return refuse(400, "command is not present");
    }
    if asked.command.len() > WORDS_MAX {
        return refuse(400, format!("a command has at most {WORDS_MAX} words"));
    }
    let listing = find(responder, alloc)?;
    let state = listing.update.borrow().task_states.get(&task).cloned();
    match state {
        None => return refuse(400, format!("unknown task name {task:?}")),
        Some(state) if state.started_at_ns == 0 => {
            return refuse(404, format!("task {task:?} not started yet."));
        }
        Some(state) if state.state != TaskRunState::Running => {
            return refuse(404, format!("task {task:?} is not running."));
        }
        Some(_) => {}
    }
    let site = listing.site(&task);
    let driver = responder.drivers.get(&site.task.driver);
    let driver = driver.ok_or_else(|| FsError::new(500, "the task's driver is gone"))?;
    let config = task_config(&responder.inputs, &site, driver.abilities());
    if !action.is_empty() {
        asked.command = action_of(responder, &site, driver.abilities().root, action)?;
    }
    // Nomad adds this prefix, because its drivers are gRPC plugins.
    let failed = |error| FsError::new(500, format!("rpc error: code = Unknown desc = {error}"));
    let process = driver.exec(config, asked).await.map_err(failed)?;
    let (sender, messages) = mpsc::channel(MESSAGES_MAX);
    let (cancel, exe) = (responder.cancel.clone(), responder.supervisor_exe.clone());
    runtime::task::spawn(async move {
        // Cancellation drops the process, which kills it.
        let _ = cancel.run_until_cancelled(relay(process, exe, listing, task, input, sender)).await;
    });
    let body = ReceiverStream::new(messages).boxed();
    Ok(HttpAnswer { status: 200, content_type: String::new(), body })
}

async fn say(messages: &mpsc::Sender<Bytes>, message: Value) -> bool {
    messages.send(Bytes::from(message.to_string())).await.is_ok()
}

/// Forwards one output stream, followed by a close message.
async fn pump(mut from: Box<dyn AsyncRead + Send + Unpin>, name: &'static str, to: mpsc::Sender<Bytes>) {
    let mut bytes = vec![0; CHUNK_BYTES];
    // A pty returns an error instead of EOF after its last process exits.
    while let Ok(length @ 1..) = from.read(&mut bytes).await {
        let data = STANDARD.encode(bytes.get(..length).unwrap_or_default());
        if !say(&to, json!({name: {"data": data}})).await {
            return;
        }
    }
    say(&to, json!({name: {"close": true}})).await;
}

async fn feed(mut input: Input, mut process: Box<dyn Inlet>, exe: PathBuf) {
    let mut guard = Guard::start(&exe, process.as_mut()).await;
    while let Some(message) = input.recv().await {
        let Ok(said) = serde_json::from_slice::<ClientMessage>(&message) else { continue };
        if let Some(size) = said.tty_size {
            process.resize(size.height, size.width).await;
        }
        let Some(stdin) = said.stdin else { continue };
        let data = stdin.data.and_then(|data| STANDARD.decode(data).ok()).unwrap_or_default();
        // The process has closed its input. That is not an error for the client.
        let is_closed = !data.is_empty() && process.write_all(&data).await.is_err();
        if is_closed || stdin.close {
            if let Some(guard) = guard.take() {
                guard.release().await;
            }
            process.close().await;
        }
    }
    // The caller is gone. If the command saw its input end before it is killed, it would take half of it for all.
    std::future::pending().await
}

async fn relay(
    process: ExecProcess,
    exe: PathBuf,
    listing: Arc<Listing>,
    task: String,
    input: Input,
    to: mpsc::Sender<Bytes>,
) {
    let ExecProcess { child, inlet, stdout, stderr } = process;
    let _feeding = AbortOnDropHandle::new(runtime::task::spawn(feed(input, inlet, exe)));
    // A cancellation drops this first, so the command is killed before its input closes.
    let mut child = child;
    let mut pumps = vec![runtime::task::spawn(pump(stdout, "stdout", to.clone()))];
    pumps.extend(stderr.map(|stderr| runtime::task::spawn(pump(stderr, "stderr", to.clone()))));
    let mut state = listing.update.clone();
    let task_ended = async {
        let over = |update: &AllocUpdate| {
            update.task_states.get(&task).is_none_or(|state| state.state == TaskRunState::Dead)
        };
        // An allocation that is gone has no running tasks either.
        let _ = state.wait_for(over).await.map(drop);
    };
    let code = tokio::select! {
        code = child.wait() => code,
        () = task_ended => {
            child.kill();
            child.wait().await
        }
        () = to.closed() => {
            child.kill();
            child.wait().await;
            return;
        }
    };
    // Wait briefly for remaining output. A descendant may keep the pipe open, so there is a timeout.
    let all = futures::future::join_all(pumps.iter_mut());
    let _ = tokio::time::timeout(DRAIN, all).await;
    pumps.iter().for_each(tokio::task::JoinHandle::abort);
    // The caller may have gone.
    let _ = to.send(proto::exec_exit::message(code).into()).await;
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use futures::future::BoxFuture;

    use super::*;

    /// Open for as long as it has its clone.
    struct Watched(Option<Arc<()>>);

    impl Inlet for Watched {
        fn write_all<'a>(&'a mut self, _: &'a [u8]) -> BoxFuture<'a, std::io::Result<()>> {
            async { Ok(()) }.boxed()
        }

        fn close(&mut self) -> BoxFuture<'_, ()> {
            async { drop(self.0.take()) }.boxed()
        }

        fn resize(&mut self, _: u16, _: u16) -> BoxFuture<'_, ()> {
            async {}.boxed()
        }
    }

    #[test]
    fn a_commands_input_ends_when_the_caller_says_so_and_not_when_it_vanishes() {
        for close in [true, false] {
            let open = Arc::new(());
            let (sender, input) = mpsc::channel(1);
            sender.try_send(json!({ "stdin": { "close": close } }).to_string().into()).unwrap();
            drop(sender);
            let mut feeding = feed(input, Box::new(Watched(Some(open.clone()))), PathBuf::new()).boxed();
            (&mut feeding).now_or_never();
            assert_eq!(Arc::strong_count(&open) == 1, close);
        }
    }
}
