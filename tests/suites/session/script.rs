//! Replays the commands of a recorded session.
//!
//! - `$ drover demo &` starts the cluster, `$ kill %1` stops it, and `$ export NAME=VALUE` applies to later commands.
//! - `  # until "text"` repeats a command until it prints the text, and records the last output.
//! - `  # Ctrl-C behind "text"` interrupts a command after it prints the text.
//! - `  # on a terminal` records the last frame and then types `q`.

use std::process::Stdio;

use tests::eventually::{TIMEOUT, eventually};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, Command};

use super::demo::Demo;
use super::mask::Masks;
use super::{place, terminal};

const PROMPT: &str = "$ ";
const REMARK: &str = "# ";

/// How a command is run.
enum RunMode<'a> {
    Once,
    Until(&'a str),
    Interrupted(&'a str),
    Terminal,
}

impl RunMode<'_> {
    fn of(text: &str) -> RunMode<'_> {
        let quoted = |before: &str| text.strip_prefix(before)?.strip_prefix('"')?.strip_suffix('"');
        match (text, quoted("until "), quoted("Ctrl-C behind ")) {
            ("", _, _) => RunMode::Once,
            ("on a terminal", _, _) => RunMode::Terminal,
            (_, Some(text), _) => RunMode::Until(text),
            (_, _, Some(text)) => RunMode::Interrupted(text),
            _ => panic!("session.txt: no such manner: {text}"),
        }
    }
}

/// State kept between commands.
#[derive(Default)]
struct Session {
    masks: Masks,
    demo: Option<Demo>,
    env: Vec<(String, String)>,
}

/// Runs a session's commands and returns the new transcript.
pub(crate) async fn replay(recorded: &str) -> String {
    let mut session = Session::default();
    let mut text = String::new();
    for line in recorded.lines() {
        if line.starts_with(REMARK) {
            text.push_str(&format!("{line}\n"));
        } else if let Some(command) = line.strip_prefix(PROMPT) {
            let printed = session.run(command).await;
            text.push_str(&format!("{line}\n{}", session.masks.hide(&printed)));
            // Exactly one blank line follows the output.
            text.truncate(text.trim_end().len());
            text.push_str("\n\n");
        }
    }
    assert!(session.demo.is_none(), "session.txt: the cluster is not ended");
    text.truncate(text.trim_end().len());
    text + "\n"
}

impl Session {
    async fn run(&mut self, line: &str) -> String {
        if line == "drover demo &" {
            let demo = Demo::start(&mut self.masks).await;
            self.env.push(("NOMAD_ADDR".to_owned(), demo.address()));
            return self.demo.insert(demo).said();
        }
        if line == "kill %1" {
            return self.demo.take().unwrap().end();
        }
        if let Some((name, value)) = line.strip_prefix("export ").and_then(|rest| rest.split_once('=')) {
            self.env.push((name.to_owned(), value.to_owned()));
            return String::new();
        }
        let (command, manner) = line.split_once("  # ").unwrap_or((line, ""));
        let words = command.strip_prefix("drover ").expect("session.txt: only drover is run").split(' ');
        let words: Vec<String> = words.map(|word| self.masks.reveal(word)).collect();
        match RunMode::of(manner) {
            RunMode::Once => self.once(&words).await,
            RunMode::Until(text) => {
                eventually(command, || async {
                    let printed = self.once(&words).await;
                    if printed.contains(text) { Ok(printed) } else { Err(printed) }
                })
                .await
            }
            RunMode::Interrupted(text) => self.interrupted(&words, text).await,
            RunMode::Terminal => terminal::picture(&words, &self.env).await,
        }
    }

    fn spawn(&self, words: &[String]) -> Child {
        let mut command = Command::new(tests::bin());
        command.args(words).envs(self.env.iter().cloned()).current_dir(place()).kill_on_drop(true);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.spawn().unwrap()
    }

    /// Returns a command's output, and its exit status if that is not 0.
    async fn once(&self, words: &[String]) -> String {
        let output = tokio::time::timeout(TIMEOUT, self.spawn(words).wait_with_output()).await;
        let output = output.unwrap_or_else(|_| panic!("{words:?} does not end")).unwrap();
        let mut text = String::from_utf8(output.stdout).unwrap() + &String::from_utf8(output.stderr).unwrap();
        if !output.status.success() {
            text.push_str(&format!("[{}]\n", output.status));
        }
        text
    }

    /// Returns a command's output once it contains `text`.
    async fn interrupted(&self, words: &[String], text: &str) -> String {
        let mut child = self.spawn(words);
        let mut out = child.stdout.take().unwrap();
        let mut printed = Vec::new();
        let reading = async {
            let mut piece = [0; 4096];
            while !String::from_utf8_lossy(&printed).contains(text) {
                let count = out.read(&mut piece).await.unwrap();
                assert!(count > 0, "{words:?} ended by itself: {}", String::from_utf8_lossy(&printed));
                printed.extend_from_slice(&piece[..count]);
            }
        };
        tokio::time::timeout(TIMEOUT, reading).await.unwrap_or_else(|_| panic!("{words:?}: no {text:?}"));
        let pid = child.id().unwrap().to_string();
        Command::new("kill").args([interrupt(), &pid]).status().await.unwrap();
        tokio::time::timeout(tests::eventually::TIMEOUT, child.wait()).await.unwrap().unwrap();
        String::from_utf8(printed).unwrap() + "^C\n"
    }
}

/// SIGINT, or SIGTERM if this process ignores SIGINT. Shells set that for background jobs, and children inherit it.
fn interrupt() -> &'static str {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:")).unwrap();
    let ignored = u64::from_str_radix(ignored.trim(), 16).unwrap();
    // Bit 1 is signal 2.
    if ignored & 0b10 == 0 { "-INT" } else { "-TERM" }
}
