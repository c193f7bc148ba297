//! Flag groups that many commands share, and argument structs for commands that need nothing else.

use super::General;
use clap::Args;

/// `-json` and `-t`, which select machine-readable output. Commands reject both together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct Format {
    /// Output the result in JSON format
    #[arg(long)]
    pub json: bool,
    /// Format the result with a Go template
    #[arg(long, value_name = "template")]
    pub t: Option<String>,
}

impl Format {
    /// Whether neither `-json` nor `-t` was given.
    pub fn is_text(&self) -> bool {
        !self.json && self.t.as_deref().unwrap_or_default().is_empty()
    }
}

/// Filter and pagination flags.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct Page {
    /// Filter the results with this expression
    #[arg(long, value_name = "expression")]
    pub filter: Option<String>,
    /// Number of results per page
    #[arg(long, value_name = "n")]
    pub per_page: Option<i32>,
    /// Token of the page to display
    #[arg(long, value_name = "token")]
    pub page_token: Option<String>,
}

impl Page {
    /// The query parameters. Empty and zero values are omitted.
    pub fn query(&self) -> Vec<(&'static str, String)> {
        let text = |value: &Option<String>| value.clone().filter(|text| !text.is_empty());
        let count = self.per_page.filter(|count| *count != 0).map(|count| count.to_string());
        [("filter", text(&self.filter)), ("per_page", count), ("next_token", text(&self.page_token))]
            .into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
            .collect()
    }
}

/// Flags of commands that create an evaluation and monitor it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args)]
pub struct Watch {
    /// Return immediately instead of monitoring the evaluation
    #[arg(long)]
    pub detach: bool,
    /// Display full information
    #[arg(long)]
    pub verbose: bool,
}

/// Flags for parsing a job file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct Source {
    /// Parse the job file as JSON, with or without an enclosing "Job" object
    #[arg(long)]
    pub json: bool,
    /// Whether an unknown variable is an error. Default true
    #[arg(long)]
    pub hcl2_strict: Option<bool>,
    /// Set a variable of the job file. May be repeated
    #[arg(long, value_name = "name=value")]
    pub var: Vec<String>,
    /// Read variable values from this file. May be repeated
    #[arg(long, value_name = "path")]
    pub var_file: Vec<String>,
    /// For each `-var`, the number of `-var-file` flags before it. Set by `go_flags`.
    #[arg(long, hide = true)]
    pub files_before_var: Vec<usize>,
    /// Accepted for compatibility; has no effect
    #[arg(long, value_name = "token")]
    pub vault_token: Option<String>,
    /// Accepted for compatibility; has no effect
    #[arg(long, value_name = "namespace")]
    pub vault_namespace: Option<String>,
}

impl Source {
    /// The `-var` values that follow exactly `files` `-var-file` flags.
    pub(crate) fn vars_after(&self, files: usize) -> impl Iterator<Item = &String> {
        let before = self.files_before_var.iter().copied().chain(std::iter::repeat(self.var_file.len()));
        self.var.iter().zip(before).filter(move |(_, before)| *before == files).map(|(value, _)| value)
    }
}

/// Arguments of a command with general flags only.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct GeneralArgs {
    #[command(flatten)]
    pub general: General,
}

/// Arguments of a command with general and format flags.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct FormatArgs {
    #[command(flatten)]
    pub general: General,
    #[command(flatten)]
    pub format: Format,
}

/// Arguments of a command that prints a paginated list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct ListArgs {
    #[command(flatten)]
    pub general: General,
    #[command(flatten)]
    pub format: Format,
    #[command(flatten)]
    pub page: Page,
}

/// Arguments of a command that acts on one object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct NameArgs {
    #[command(flatten)]
    pub general: General,
    /// Name, ID or prefix.
    #[arg(hide = true)]
    pub name: String,
}

/// Arguments of a command that prints one object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct NameFormatArgs {
    #[command(flatten)]
    pub general: General,
    #[command(flatten)]
    pub format: Format,
    /// Name, ID or prefix.
    #[arg(hide = true)]
    pub name: String,
}

/// Arguments of a command that writes an example file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct Example {
    /// Write JSON instead of HCL
    #[arg(long)]
    pub json: bool,
    /// Do not print a success message
    #[arg(long)]
    pub quiet: bool,
    /// Each command has its own default.
    #[arg(hide = true)]
    pub filename: Option<String>,
}

/// Input and terminal flags of an exec session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct ExecFlags {
    /// Pass standard input to the command. Default true
    #[arg(long)]
    pub i: Option<bool>,
    /// Allocate a pseudo-terminal. Default true when run from a terminal
    #[arg(long)]
    pub t: Option<bool>,
    /// Both -i and -t
    #[arg(long)]
    pub it: bool,
    /// Escape character for sessions with a terminal, or 'none'. At the start of a line and followed by '.', it closes
    /// the session. Default ~
    #[arg(long, value_name = "escape_char")]
    pub e: Option<String>,
}

/// Flags for tailing and following output.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args)]
pub struct TailFlags {
    /// Follow the output as it grows
    #[arg(long)]
    pub f: bool,
    /// Start near the end
    #[arg(long)]
    pub tail: bool,
    /// With -tail: the number of lines (per task, if there are several). Default 10
    #[arg(long, value_name = "lines")]
    pub n: Option<i64>,
}

/// The tail flags plus a byte count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Args)]
pub struct ByteTailFlags {
    #[command(flatten)]
    pub part: TailFlags,
    /// With -tail: the number of bytes
    #[arg(long, value_name = "bytes")]
    pub c: Option<i64>,
}

/// Flags that select an allocation by its job.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct JobSelector {
    /// Treat the first argument as a job and use one of its allocations, preferably a running one
    #[arg(long)]
    pub job: bool,
    /// With -job: the group of the allocation
    #[arg(long, value_name = "group")]
    pub group: Option<String>,
}

/// A task of an allocation, by flag or as the second argument.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args)]
pub struct TaskSelector {
    /// The task name, as an alternative to the second argument
    #[arg(long, value_name = "task")]
    pub task: Option<String>,
    /// Display full information
    #[arg(long)]
    pub verbose: bool,
    /// Allocation, then the task.
    #[arg(hide = true)]
    pub arguments: Vec<String>,
}

impl TaskSelector {
    /// The task name; empty if none was given.
    pub fn name(&self) -> &str {
        self.task.as_deref().or(self.arguments.get(1).map(String::as_str)).unwrap_or_default()
    }
}
