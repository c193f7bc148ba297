//! Logs and traces of a process.
//!
//! Log lines go to standard error and say by themselves what they are about. Spans go nowhere, and cost nothing, unless the
//! standard `OTEL_*` variables or `DROVER_TRACE_FILE` ask for them. What travels between processes is one text, the W3C
//! `traceparent`; nothing else of OpenTelemetry leaves this module.

mod context;
mod export;
mod fields;
mod file;
mod log_file;
mod monitor;
mod syslog;

pub use context::{current_traceparent, extract, fail, inject, responded, set_parent};
pub use log_file::{LogFile, Rotation};
pub use monitor::{Monitor, MonitorError};
pub use syslog::{SyslogTarget, parse_facility};

use opentelemetry_sdk::trace::SdkTracerProvider;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::sync::Arc;
use syslog::Syslog;
use thiserror::Error;
use tracing_subscriber::filter::{EnvFilter, FilterExt, LevelFilter, filter_fn};
use tracing_subscriber::fmt::writer::BoxMakeWriter;
use tracing_subscriber::fmt::writer::MakeWriterExt;
use tracing_subscriber::layer::{Layer, SubscriberExt};
use tracing_subscriber::{Registry, reload};

/// How a process logs.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// As `Config::log_level`. `RUST_LOG` wins when it is set.
    pub level: String,
    /// JSON lines in place of human ones.
    pub json: bool,
    /// Also append to this file.
    pub log_file: Option<PathBuf>,
    /// When that file is rotated.
    pub rotation: Rotation,
    /// Also send the lines to syslog.
    pub syslog: Option<SyslogTarget>,
    /// Each line names the file and the line of the source that has logged it.
    pub with_location: bool,
    /// The node's name, which identifies this process in traces.
    pub instance: String,
}

/// Why logging could not be started.
#[derive(Debug, Error)]
pub enum InitError {
    /// Not a level.
    #[error("log level {0:?} is not one of TRACE, DEBUG, INFO, WARN, ERROR, OFF")]
    Level(String),
    /// `RUST_LOG` cannot be read.
    #[error("RUST_LOG: {0}")]
    RustLog(String),
    /// The log or trace file cannot be opened.
    #[error("opening {}: {source}", .file.display())]
    File { file: PathBuf, source: std::io::Error },
    /// Logging was already started.
    #[error("logging was started before")]
    Twice,
}

/// The running logs and traces of this process. Dropping it loses spans that were not sent yet; end it with `shutdown`.
pub struct Trace {
    provider: Option<SdkTracerProvider>,
    level: reload::Handle<EnvFilter, Registry>,
    fixed_by_environment: bool,
    log_file: Option<Arc<LogFile>>,
}

impl std::fmt::Debug for Trace {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Trace").field("exports_spans", &self.provider.is_some()).finish_non_exhaustive()
    }
}

/// Start logging and, when the environment asks for it, tracing. Once per process; inside a tokio runtime when spans
/// are sent over gRPC.
pub fn init(options: &Options) -> Result<Trace, InitError> {
    let rust_log = std::env::var("RUST_LOG").ok().filter(|text| !text.is_empty());
    let filter = match &rust_log {
        Some(text) => EnvFilter::try_new(text).map_err(|e| InitError::RustLog(e.to_string()))?,
        None => filter(&options.level)?,
    };
    let (filter, level) = reload::Layer::new(filter);
    // Unexported spans took a twentieth of a busy server's time. The hint lets disabled levels be skipped early.
    let events = filter_fn(|metadata| metadata.is_event()).with_max_level_hint(LevelFilter::TRACE);
    let open = |path: &PathBuf| {
        LogFile::open(path, options.rotation).map_err(|source| InitError::File { file: path.clone(), source })
    };
    let log_file = options.log_file.as_ref().map(open).transpose()?.map(Arc::new);
    let mut warnings = Vec::new();
    let syslog = options.syslog.as_ref().map(|target| {
        Syslog::open(target, &mut warnings)
            .map_err(|source| InitError::File { file: target.socket.clone(), source })
    });
    let lines =
        line_layer(options, log_file.clone(), syslog.transpose()?).with_filter(filter.and(events)).boxed();
    let provider = export::provider(&options.instance, &mut warnings)?;
    // An absent layer must be left out: `None` as a layer wants every span, and the registry would then make them.
    let mut layers = vec![lines, monitor::layer()];
    layers.extend(provider.as_ref().map(export::span_layer));
    let subscriber = Registry::default().with(layers);
    tracing::subscriber::set_global_default(subscriber).map_err(|_| InitError::Twice)?;
    for warning in warnings {
        tracing::warn!("{warning}");
    }
    context::set_enabled(provider.is_some());
    Ok(Trace { provider, level, fixed_by_environment: rust_log.is_some(), log_file })
}

impl Trace {
    /// Change the log level, on a reload. `RUST_LOG` still wins.
    pub fn set_level(&self, level: &str) -> Result<(), InitError> {
        let filter = filter(level)?;
        if !self.fixed_by_environment {
            // Fails only when the subscriber is gone.
            let _gone = self.level.reload(filter);
        }
        Ok(())
    }

    /// Reopens the log file after a program such as logrotate has moved it.
    pub fn reopen_log(&self) {
        if let Some(Err(error)) = self.log_file.as_deref().map(LogFile::reopen) {
            tracing::error!(%error, "cannot reopen log_file; still writing to the old file");
        }
    }

    /// Send what is left and stop. Takes as long as the exporter's own time limit at most (5 s).
    pub async fn shutdown(self) {
        if let Some(provider) = self.provider {
            // The SDK blocks until its worker is done, and that worker may need this runtime's threads.
            let flushed = tokio::task::spawn_blocking(move || provider.shutdown()).await;
            if let Ok(Err(error)) = flushed {
                tracing::warn!(%error, "spans were lost at the end");
            }
        }
    }
}

/// The level of a configured word, in any case.
pub fn parse_level(word: &str) -> Option<LevelFilter> {
    Some(match word.to_ascii_uppercase().as_str() {
        "TRACE" => LevelFilter::TRACE,
        "DEBUG" => LevelFilter::DEBUG,
        "" | "INFO" => LevelFilter::INFO,
        "WARN" => LevelFilter::WARN,
        "ERROR" | "ERR" => LevelFilter::ERROR,
        "OFF" => LevelFilter::OFF,
        _ => return None,
    })
}

/// Drover's modules log at the configured level, libraries at INFO at most.
fn filter(level: &str) -> Result<EnvFilter, InitError> {
    let wanted = parse_level(level).ok_or_else(|| InitError::Level(level.to_owned()))?;
    // openraft repeats every unanswered message as an error, several times a second for each silent peer; what matters
    // of it (elections, a dead core) our own crates log. RUST_LOG brings it back.
    let mut text = format!("{wanted},openraft=off");
    if wanted >= LevelFilter::DEBUG {
        for library in ["h2", "hyper", "hyper_util", "tonic", "tower", "reqwest", "rustls", "sled", "mio"] {
            text.push_str(&format!(",{library}=info"));
        }
        // Below this level, ureq shows the headers of requests, and with them credentials.
        text.push_str(",ureq=info,ureq_proto=info");
        text.push_str(",opentelemetry=warn,opentelemetry_sdk=warn,opentelemetry_otlp=warn");
    }
    EnvFilter::try_new(&text).map_err(|e| InitError::RustLog(e.to_string()))
}

fn line_layer(
    options: &Options,
    file: Option<Arc<LogFile>>,
    syslog: Option<Syslog>,
) -> Box<dyn Layer<Registry> + Send + Sync> {
    let ansi = file.is_none() && syslog.is_none() && std::io::stderr().is_terminal();
    let mut writer = BoxMakeWriter::new(std::io::stderr);
    if let Some(file) = file {
        writer = BoxMakeWriter::new(writer.and(file));
    }
    if let Some(syslog) = syslog {
        writer = BoxMakeWriter::new(writer.and(syslog));
    }
    let layer = tracing_subscriber::fmt::layer().with_writer(writer).with_ansi(ansi);
    let layer = layer.with_file(options.with_location).with_line_number(options.with_location);
    if options.json {
        layer.json().flatten_event(true).boxed()
    } else {
        layer.fmt_fields(fields::VisibleFields).boxed()
    }
}

#[cfg(test)]
mod tests;
