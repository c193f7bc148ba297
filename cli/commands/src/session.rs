//! An exec session: sends standard input to a command in a task and prints its output.
//!
//! With a TTY, the local terminal is in raw mode and size changes are forwarded. The session ends when the command
//! exits, or when the user types the escape character and a dot.

mod escape;
pub mod terminal;

use crate::args::ExecFlags;
use crate::console::Console;
use crate::http::Socket;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use escape::Escape;
use futures::stream::SplitSink;
use futures::{SinkExt, StreamExt};
use serde::Deserialize;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio_tungstenite::tungstenite::Message;

/// Heartbeat interval of an idle session.
const HEARTBEAT: Duration = Duration::from_secs(10);
/// Bytes of input in one message.
const CHUNK_BYTES: usize = 4096;
/// Capacity of the input queue.
const CHUNKS_MAX: usize = 16;
/// The default escape character.
const ESCAPE: &str = "~";

/// Input and terminal settings of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionOptions {
    /// Standard input is passed on.
    pub stdin: bool,
    /// The command has a terminal.
    pub tty: bool,
    escape: Option<u8>,
}

impl SessionOptions {
    /// Parses the flags. `terminal` says whether this program runs on a terminal.
    pub fn of(talk: &ExecFlags, terminal: bool) -> Result<SessionOptions, String> {
        let stdin = talk.it || talk.ti || talk.i.unwrap_or(true);
        let tty = talk.it || talk.ti || talk.t.unwrap_or(terminal && stdin);
        if tty && !stdin {
            return Err("-i must be enabled if running with tty".to_owned());
        }
        let escape = match talk.e.as_deref().unwrap_or(ESCAPE) {
            "none" => None,
            text => match text.as_bytes() {
                [byte] => Some(*byte),
                _ => return Err("-e requires 'none' or a single character".to_owned()),
            },
        };
        Ok(SessionOptions { stdin, tty, escape })
    }
}

/// A message from the agent.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct AgentMessage {
    stdout: Option<Output>,
    stderr: Option<Output>,
    exited: bool,
    result: Option<Outcome>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Output {
    data: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Outcome {
    exit_code: i64,
}

/// Runs the session and returns the command's exit status.
pub async fn run_session(socket: Socket, console: Console, options: SessionOptions) -> Result<u8, String> {
    let _raw = if options.tty { terminal::Raw::enter() } else { None };
    let (mut to, mut from) = socket.split();
    let mut typed = input(options.stdin);
    let mut escape = options.escape.filter(|_| options.tty).map(Escape::new);
    let mut resized = signal(SignalKind::window_change()).map_err(|error| error.to_string())?;
    let mut beat = tokio::time::interval(HEARTBEAT);
    let mut open = true;
    if options.tty {
        say(&mut to, size()).await;
    }
    loop {
        tokio::select! {
            heard = from.next() => if let Some(status) = handle_message(heard, console)? {
                return Ok(status);
            },
            bytes = typed.recv(), if open => {
                let Some(bytes) = bytes else {
                    open = false;
                    say(&mut to, json!({"stdin": {"close": true}})).await;
                    continue;
                };
                let (bytes, escaped) = match &mut escape {
                    Some(escape) => escape.pass(&bytes),
                    None => (bytes, false),
                };
                if !bytes.is_empty() {
                    say(&mut to, json!({"stdin": {"data": STANDARD.encode(bytes)}})).await;
                }
                if escaped {
                    return Err("\nConnection closed".to_owned());
                }
            }
            _ = resized.recv(), if options.tty => say(&mut to, size()).await,
            _ = beat.tick() => say(&mut to, json!({})).await,
        }
    }
}

/// Sends a message. Send errors are ignored, because the receiving side reports the cause.
async fn say(to: &mut SplitSink<Socket, Message>, message: Value) {
    let _heard_of = to.send(Message::text(message.to_string())).await;
}

fn size() -> Value {
    let (height, width) = terminal::size().unwrap_or(terminal::SIZE_DEFAULT);
    json!({"tty_size": {"height": height, "width": width}})
}

/// Prints a message's output. Returns the exit status if it is the final message.
fn handle_message(
    heard: Option<Result<Message, tokio_tungstenite::tungstenite::Error>>,
    console: Console,
) -> Result<Option<u8>, String> {
    let text = match heard {
        Some(Ok(Message::Text(text))) => text,
        Some(Ok(Message::Close(Some(frame)))) if !frame.reason.is_empty() => {
            return Err(frame.reason.to_string());
        }
        Some(Ok(Message::Close(_))) | None => return Err("connection closed before the exit code".to_owned()),
        Some(Ok(_)) => return Ok(None),
        Some(Err(error)) => return Err(error.to_string()),
    };
    let heard: AgentMessage =
        serde_json::from_str(&text).map_err(|error| format!("decoding a message: {error}"))?;
    if let Some(bytes) = decoded(heard.stdout)? {
        console.write(&bytes);
    }
    if let Some(bytes) = decoded(heard.stderr)? {
        // A failed write to standard error cannot be reported.
        let _unread = std::io::stderr().lock().write_all(&bytes);
    }
    let code = heard.result.unwrap_or_default().exit_code;
    // Truncate the exit status to eight bits, as the OS does.
    Ok(heard.exited.then(|| u8::try_from(code & 0xff).unwrap_or(1)))
}

fn decoded(output: Option<Output>) -> Result<Option<Vec<u8>>, String> {
    let data = output.and_then(|output| output.data).filter(|data| !data.is_empty());
    let bytes =
        data.map(|data| STANDARD.decode(data).map_err(|error| format!("decoding a message: {error}")));
    bytes.transpose()
}

/// Returns chunks of standard input. The channel closes at end of input, or immediately if input is not wanted. A
/// detached thread does the reading, because a terminal read cannot be cancelled.
fn input(wanted: bool) -> mpsc::Receiver<Vec<u8>> {
    let (sender, receiver) = mpsc::channel(CHUNKS_MAX);
    if wanted {
        std::thread::spawn(move || {
            let mut bytes = vec![0; CHUNK_BYTES];
            while let Ok(length @ 1..) = std::io::stdin().lock().read(&mut bytes) {
                if sender.blocking_send(bytes[..length].to_vec()).is_err() {
                    return;
                }
            }
        });
    }
    receiver
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_follow_the_flags_and_the_terminal() {
        let options = |talk: &ExecFlags, terminal| SessionOptions::of(talk, terminal);
        let plain = ExecFlags::default();
        let (in_terminal, piped) = (options(&plain, true).unwrap(), options(&plain, false).unwrap());
        assert_eq!((in_terminal.stdin, in_terminal.tty, in_terminal.escape), (true, true, Some(b'~')));
        assert_eq!((piped.stdin, piped.tty), (true, false));
        let both =
            options(&ExecFlags { it: true, e: Some("none".to_owned()), ..ExecFlags::default() }, false)
                .unwrap();
        assert_eq!((both.stdin, both.tty, both.escape), (true, true, None));
        let silent = options(&ExecFlags { i: Some(false), ..ExecFlags::default() }, true).unwrap();
        assert!(!silent.stdin && !silent.tty);
        for (talk, sentence) in [
            (
                ExecFlags { e: Some("ab".to_owned()), ..ExecFlags::default() },
                "-e requires 'none' or a single character",
            ),
            (
                ExecFlags { e: Some(String::new()), ..ExecFlags::default() },
                "-e requires 'none' or a single character",
            ),
            (
                ExecFlags { i: Some(false), t: Some(true), ..ExecFlags::default() },
                "-i must be enabled if running with tty",
            ),
        ] {
            assert_eq!(options(&talk, false), Err(sentence.to_owned()));
        }
    }

    #[test]
    fn the_last_message_has_the_exit_status() {
        let text = |text: &str| handle_message(Some(Ok(Message::text(text))), Console::plain());
        assert_eq!(text("{}"), Ok(None));
        assert_eq!(text(r#"{"stdout":{"close":true}}"#), Ok(None));
        assert_eq!(text(r#"{"exited":true,"result":{"exit_code":7}}"#), Ok(Some(7)));
        assert_eq!(text(r#"{"exited":true,"result":{}}"#), Ok(Some(0)));
        assert_eq!(text(r#"{"exited":true,"result":{"exit_code":-1}}"#), Ok(Some(255)));
        assert!(text("no json").is_err() && text(r#"{"stdout":{"data":"!"}}"#).is_err());
        assert!(handle_message(None, Console::plain()).is_err());
    }
}
