//! The operator's commands, and the parser of the command line.
//!
//! This crate makes no decisions about jobs or nodes, and knows neither server nor client agent. A command calls the
//! HTTP API and prints the response.

pub mod args;
mod attach;
pub mod command;
pub mod complete;
pub mod console;
pub mod context;
pub mod definition;
pub mod find;
pub mod frames;
mod hints;
pub mod http;
pub mod monitor;
pub mod output;
pub mod reasons;
pub mod secret;
pub mod session;
pub mod top;
pub mod user_file;
pub mod view;

use console::Console;
use definition::Command;
use futures::future::LocalBoxFuture;
use std::ffi::OsString;
use std::io::IsTerminal;
use std::process::ExitCode;

/// Runs the command of the tree `root` that the words after the program's name ask for.
pub fn run(root: &Command, words: Vec<OsString>) -> ExitCode {
    if let Some(line) = complete::requested_line(console::environment) {
        return on_runtime(false, Box::pin(complete::run(root, &line)));
    }
    if let Some(install) = words.first().and_then(|word| autocompletion(word)) {
        if words.iter().any(|word| word.to_str().is_some_and(args::is_help)) {
            return run(root, vec!["-help".into()]);
        }
        return match complete::install::run(install, Console::plain()) {
            Ok(status) => ExitCode::from(status),
            Err(failure) => {
                Console::plain().error(&failure.message);
                ExitCode::from(failure.exit)
            }
        };
    }
    hints::to_words(&words).iter().for_each(|hint| Console::plain().error(hint));
    let invocation = match args::parse(root, words) {
        Ok(invocation) => invocation,
        Err(refusal) => return refuse(&refusal),
    };
    if let Some(warning) = &invocation.warning {
        Console::plain().error(warning);
    }
    on_runtime(invocation.command.multi_threaded, Box::pin(command::run(&invocation)))
}

/// Prints help and usage errors. On a terminal the error comes last, because a long help text would scroll it away.
fn refuse(refusal: &args::Refusal) -> ExitCode {
    let console = Console::plain();
    let complain = |text: &str| {
        if !text.is_empty() {
            console.error(text.trim_end_matches('\n'));
        }
    };
    let is_at_terminal = std::io::stdout().is_terminal() && std::io::stderr().is_terminal();
    if is_at_terminal && refusal.stderr.starts_with(args::UNKNOWN_FLAG) {
        complain(&format!("{}-help lists the flags.", refusal.stderr));
    } else if is_at_terminal {
        console.pass_on(console::Stream::Out, refusal.stdout.as_bytes());
        let error = format!("{}{}", refusal.stderr, refusal.for_terminal);
        complain(&if error.is_empty() || refusal.stdout.is_empty() { error } else { format!("\n{error}") });
    } else {
        complain(&refusal.stderr);
        console.pass_on(console::Stream::Out, refusal.stdout.as_bytes());
    }
    hints::to(&refusal.stderr, hints::About::Command).iter().for_each(|hint| console.error(hint));
    ExitCode::from(refusal.exit)
}

/// Returns `true` for `-autocomplete-install` and `false` for `-autocomplete-uninstall`.
fn autocompletion(word: &std::ffi::OsStr) -> Option<bool> {
    match word.to_str()?.strip_prefix("-")?.trim_start_matches('-') {
        "autocomplete-install" => Some(true),
        "autocomplete-uninstall" => Some(false),
        _ => None,
    }
}

/// Runs `work` on a new tokio runtime.
fn on_runtime(many_threads: bool, work: LocalBoxFuture<'_, u8>) -> ExitCode {
    let mut builder = if many_threads {
        tokio::runtime::Builder::new_multi_thread()
    } else {
        tokio::runtime::Builder::new_current_thread()
    };
    match builder.enable_all().build() {
        Ok(runtime) => {
            let status = runtime.block_on(work);
            // A blocked read of standard input must not keep the process alive.
            runtime.shutdown_background();
            ExitCode::from(status)
        }
        Err(error) => {
            Console::plain().error(format!("starting the runtime: {error}"));
            ExitCode::from(1)
        }
    }
}
