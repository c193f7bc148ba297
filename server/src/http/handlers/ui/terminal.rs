//! Connects a browser's terminal to an exec stream: keys go to the command, and its output to a [`Screen`].

use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::{Mutex, mpsc};
use ui::terminal::Screen;
use ui::{Call, encode};

use super::sockets::Output;
use super::viewer::Viewer;
use app::nodes::exec_stream::ExecStream;
use app::requests::error::ApiError;

/// The least time between two updates of the screen.
const FRAME: Duration = Duration::from_millis(20);
/// The most messages of the command that go into one update.
const BATCH_MAX: usize = 64;
/// Bytes interpreted before other tasks get the thread. A few bytes can ask for much work, such as a repetition.
const SLICE_BYTES: usize = 128;

#[derive(Deserialize)]
#[serde(untagged)]
enum FromBrowser {
    Keys { keys: String },
    Size { columns: usize, rows: usize },
}

/// Starts the command that the socket's URL names.
pub(super) async fn start(viewer: &Viewer) -> Result<ExecStream, ApiError> {
    let [alloc, task, command] =
        ["allocation", "task", "command"].map(|name| encode(viewer.request.param(name)));
    viewer
        .exec(&Call::get(format!(
            "/v1/client/allocation/{alloc}/exec?tty=true&task={task}&command={command}"
        )))
        .await
}

pub(super) async fn relay(
    exec: ExecStream,
    from_browser: mpsc::Receiver<Bytes>,
    output: Output,
) -> Option<()> {
    let screen = Mutex::default();
    tokio::select! {
        ended = send_keys(&screen, from_browser, exec.input) => ended,
        ended = show_output(&screen, exec.output, output) => ended,
    }
}

async fn send_keys(
    screen: &Mutex<Screen>,
    mut from_browser: mpsc::Receiver<Bytes>,
    command: mpsc::Sender<Bytes>,
) -> Option<()> {
    loop {
        let typed = serde_json::from_slice(&from_browser.recv().await?).ok()?;
        let message = match (typed, screen.lock().await) {
            (FromBrowser::Keys { keys }, screen) => {
                json!({ "stdin": { "data": BASE64_STANDARD.encode(screen.keys(&keys)) } })
            }
            (FromBrowser::Size { columns, rows }, mut screen) => {
                let (width, height) = screen.resize(columns, rows);
                json!({ "tty_size": { "width": width, "height": height } })
            }
        };
        // A command that has ended takes no keys, but its last output is still to be shown.
        let _ = command.send(message.to_string().into()).await;
    }
}

async fn show_output(
    screen: &Mutex<Screen>,
    mut command: mpsc::Receiver<Bytes>,
    output: Output,
) -> Option<()> {
    let mut batch = Vec::<Bytes>::new();
    loop {
        let mut exit = None;
        for bytes in std::mem::take(&mut batch) {
            let message: Value = serde_json::from_slice(&bytes).ok()?;
            let data = ["stdout", "stderr"].into_iter().find_map(|stream| message[stream]["data"].as_str());
            for slice in BASE64_STANDARD.decode(data.unwrap_or_default()).ok()?.chunks(SLICE_BYTES) {
                screen.lock().await.write(slice);
                tokio::task::yield_now().await;
            }
            if proto::exec_exit::is_message(&bytes) {
                exit = Some(bytes);
            }
        }
        let patch = screen.lock().await.patch();
        output.send(patch.into()).await.ok()?;
        if let Some(exit) = exit {
            return output.send(exit).await.ok();
        }
        tokio::time::sleep(FRAME).await;
        if command.recv_many(&mut batch, BATCH_MAX).await == 0 {
            return None;
        }
    }
}
