//! Flag groups that many commands share, and argument structs for commands that need nothing else.

use super::{Flag, Flags, General, Reader};
use crate::flags;

flags! {
    /// `-json` and `-t`, which select machine-readable output. Commands reject both together.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct Format {
        /// Output the result in JSON format
        pub json: bool,
        /// Format the result with a Go template
        pub t: Option<String> = value("template"),
    }
}

impl Format {
    /// Whether neither `-json` nor `-t` was given.
    pub fn is_text(&self) -> bool {
        !self.json && self.t.as_deref().unwrap_or_default().is_empty()
    }
}

flags! {
    /// Filter and pagination flags.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct Page {
        /// Filter the results with this expression
        pub filter: Option<String> = value("expression"),
        /// Number of results per page
        pub per_page: Option<i32> = value("n"),
        /// Token of the page to display
        pub page_token: Option<String> = value("token"),
    }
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

flags! {
    /// Flags of commands that create an evaluation and monitor it.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub struct Watch {
        /// Return immediately instead of monitoring the evaluation
        pub detach: bool,
        /// Display full information
        pub verbose: bool,
    }
}

flags! {
    /// Flags for parsing a job file.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct Source {
        /// Parse the job file as JSON, with or without an enclosing "Job" object
        pub json: bool,
        /// Whether an unknown variable is an error. Default true
        pub hcl2_strict: Option<bool>,
        /// Set a variable of the job file. May be repeated
        pub var: Vec<String> = value("name=value"),
        /// Read variable values from this file. May be repeated
        pub var_file: Vec<String> = value("path"),
        pub files_before_var: FilesBeforeVar,
        /// Accepted for compatibility; has no effect
        pub vault_token: Option<String> = value("token"),
        /// Accepted for compatibility; has no effect
        pub vault_namespace: Option<String> = value("namespace"),
    }
}

impl Source {
    /// The `-var` values that follow exactly `files` `-var-file` flags.
    pub(crate) fn vars_after(&self, files: usize) -> impl Iterator<Item = &String> {
        let before = self.files_before_var.0.iter().copied().chain(std::iter::repeat(self.var_file.len()));
        self.var.iter().zip(before).filter(move |(_, before)| *before == files).map(|(value, _)| value)
    }
}

/// For each `-var`, the number of `-var-file` flags before it. A later one of either kind overrides an earlier one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FilesBeforeVar(Vec<usize>);

impl Flags for FilesBeforeVar {
    const TABLE: &'static [Flag] = &[];

    fn read(reader: &mut Reader<'_>) -> FilesBeforeVar {
        let (mut counts, mut files) = (Vec::new(), 0);
        for (name, _) in &reader.line.flags {
            match name.as_str() {
                "var" => counts.push(files),
                "var-file" => files += 1,
                _ => {}
            }
        }
        FilesBeforeVar(counts)
    }
}

flags! {
    /// Arguments of a command with general flags only.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct GeneralArgs {
        pub general: General,
    }
}

flags! {
    /// Arguments of a command with general and format flags.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct FormatArgs {
        pub general: General,
        pub format: Format,
    }
}

flags! {
    /// Arguments of a command that prints a paginated list.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct ListArgs {
        pub general: General,
        pub format: Format,
        pub page: Page,
    }
}

flags! {
    /// Arguments of a command that acts on one object.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct NameArgs {
        pub general: General,
        /// Name, ID or prefix.
        pub name: String = argument(),
    }
}

flags! {
    /// Arguments of a command that prints one object.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct NameFormatArgs {
        pub general: General,
        pub format: Format,
        /// Name, ID or prefix.
        pub name: String = argument(),
    }
}

flags! {
    /// Arguments of a command that writes an example file.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct Example {
        /// Write JSON instead of HCL
        pub json: bool,
        /// Do not print a success message
        pub quiet: bool,
        /// Each command has its own default.
        pub filename: Option<String> = argument(),
    }
}

flags! {
    /// Input and terminal flags of an exec session.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct ExecFlags {
        /// Pass standard input to the command. Default true
        pub i: Option<bool>,
        /// Allocate a pseudo-terminal. Default true when run from a terminal
        pub t: Option<bool>,
        /// Both -i and -t
        pub it: bool,
        /// The same as -it
        pub ti: bool,
        /// Escape character for sessions with a terminal, or 'none'. At the start of a line and followed by '.', it
        /// closes the session. Default ~
        pub e: Option<String> = value("escape_char"),
    }
}

flags! {
    /// Flags for tailing and following output.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub struct TailFlags {
        /// Follow the output as it grows
        pub f: bool,
        /// Start near the end
        pub tail: bool,
        /// With -tail: the number of lines (per task, if there are several). Default 10
        pub n: Option<i64> = value("lines"),
    }
}

flags! {
    /// The tail flags plus a byte count.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub struct ByteTailFlags {
        pub part: TailFlags,
        /// With -tail: the number of bytes
        pub c: Option<i64> = value("bytes"),
    }
}

flags! {
    /// Flags that select an allocation by its job.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct JobSelector {
        /// Treat the first argument as a job and use one of its allocations, preferably a running one
        pub job: bool,
        /// With -job: the group of the allocation
        pub group: Option<String> = value("group"),
    }
}

flags! {
    /// A task of an allocation, by flag or as the second argument.
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct TaskSelector {
        /// The task name, as an alternative to the second argument
        pub task: Option<String> = value("task"),
        /// Display full information
        pub verbose: bool,
        /// Allocation, then the task.
        pub arguments: Vec<String> = argument(),
    }
}

impl TaskSelector {
    /// The task name; empty if none was given.
    pub fn name(&self) -> &str {
        self.task.as_deref().or(self.arguments.get(1).map(String::as_str)).unwrap_or_default()
    }
}
