//! The definition of a command: everything that the parser, the help text and shell completion need to know about it.

mod arity;
mod faults;

pub use arity::Arity;

use crate::args::{Flag, Flags, Line};
use crate::console::{Console, Failure};
use crate::http::ApiClient;
use futures::future::LocalBoxFuture;

/// A command's `run` function with its argument type erased. Returns the exit status.
pub type RunFn = Box<dyn Fn(&Line, Console) -> LocalBoxFuture<'_, Result<u8, Failure>>>;
type HintFn = Box<dyn for<'a> Fn(&'a Line, &'a ApiClient) -> LocalBoxFuture<'a, Option<Hint>>>;

/// A command or a group of commands. The builder methods explain the fields.
#[derive(Default)]
pub struct Command {
    pub name: &'static str,
    pub about: &'static str,
    pub(crate) usage: &'static str,
    pub(crate) notes: Vec<&'static str>,
    pub example: &'static str,
    pub kind: Kind,
    pub flags: &'static [Flag],
    pub subcommands: Vec<Command>,
    pub(crate) arity: Vec<Arity>,
    pub(crate) alias: Option<&'static str>,
    pub(crate) deprecated_alias: Option<&'static str>,
    pub(crate) completion: Option<Completion>,
    pub(crate) hint: Option<HintFn>,
    pub workaround: Option<&'static str>,
    pub(crate) error_status: Option<u8>,
    pub(crate) repeats_flag_errors: bool,
    pub(crate) multi_threaded: bool,
    pub(crate) runs_a_program: bool,
}

#[derive(Default)]
pub enum Kind {
    Runnable(RunFn),
    #[default]
    Group,
    Unsupported,
    /// Only the full binary has it.
    NeedsLinux,
}

/// The candidates that shell completion offers for a command's arguments.
#[derive(Debug, Clone, Copy)]
pub enum Completion {
    /// IDs from these search contexts, for the first argument only.
    Ids(&'static [&'static str]),
    /// The names or IDs of these objects, which no search finds, for the first argument only.
    Acl(AclObject),
    /// The names of saved connections, for the first argument only.
    Contexts,
    /// Job files and directories.
    JobFiles,
    /// Any file or directory.
    Files,
    Nothing,
}

/// A kind of object of access control.
#[derive(Debug, Clone, Copy)]
pub enum AclObject {
    AuthMethod,
    BindingRule,
    Policy,
    Role,
    Token,
}

/// A link to a page of the web UI.
pub struct Hint {
    pub sentence: &'static str,
    /// Path relative to `/ui`.
    pub path: String,
}

impl Command {
    /// A command whose flags and arguments are the fields of `A`.
    pub fn new<A: Flags + 'static>(
        name: &'static str,
        about: &'static str,
        run: impl AsyncFn(&A, Console) -> Result<u8, Failure> + Copy + 'static,
    ) -> Command {
        let run: RunFn =
            Box::new(move |line, console| Box::pin(async move { run(&line.read(), console).await }));
        Command {
            name,
            about,
            usage: "[options]",
            kind: Kind::Runnable(run),
            flags: A::TABLE,
            ..Command::default()
        }
    }

    pub fn group(name: &'static str, about: &'static str, subcommands: Vec<Command>) -> Command {
        Command { name, about, usage: "<subcommand> [options] [args]", subcommands, ..Command::default() }
    }

    /// A Nomad command that Drover lacks. Using it prints "not supported", so the user does not search for a typo.
    pub fn unsupported(name: &'static str) -> Command {
        Command { name, kind: Kind::Unsupported, ..Command::default() }
    }

    /// Adds advice to the error of an unsupported command.
    pub fn workaround(self, advice: &'static str) -> Command {
        Command { workaround: Some(advice), ..self }
    }

    /// Sets the text after the command's name in the usage line. Alternative forms go on separate lines.
    pub fn usage(self, usage: &'static str) -> Command {
        Command { usage, ..self }
    }

    /// Adds whole sentences to the help text and the reference, for what the one-line description cannot say.
    pub fn note(mut self, sentences: &'static str) -> Command {
        self.notes.push(sentences);
        self
    }

    /// Sets the words that follow the command's name in its example, quoted as for a shell. A command without options
    /// and arguments needs none.
    pub fn example(self, words: &'static str) -> Command {
        Command { example: words, ..self }
    }

    /// Adds a rule for the number of arguments. The parser reports the first rule that is violated.
    pub fn arity(mut self, rule: Arity) -> Command {
        self.arity.push(rule);
        self
    }

    /// Adds a subcommand to a command that is itself runnable.
    pub fn subcommand(mut self, command: Command) -> Command {
        self.subcommands.push(command);
        self
    }

    /// Sets a top-level name for the command, such as `run` for `job run`.
    pub fn alias(self, alias: &'static str) -> Command {
        Command { alias: Some(alias), ..self }
    }

    /// Sets an alias that prints a warning and that completion does not offer.
    pub fn deprecated_alias(self, alias: &'static str) -> Command {
        Command { deprecated_alias: Some(alias), ..self }
    }

    /// Sets the completion of arguments. On a group, it applies to all subcommands that set none.
    pub fn completes(mut self, completion: Completion) -> Command {
        self.completion.get_or_insert(completion);
        self.subcommands =
            self.subcommands.into_iter().map(|command| command.completes(completion)).collect();
        self
    }

    /// Sets the function that finds the link to print after a successful run. `A` must be the argument type of `run`.
    pub fn hint<A: Flags + 'static>(
        self,
        hint: impl AsyncFn(&A, &ApiClient) -> Option<Hint> + Copy + 'static,
    ) -> Command {
        let hint: HintFn =
            Box::new(move |line, client| Box::pin(async move { hint(&line.read(), client).await }));
        Command { hint: Some(hint), ..self }
    }

    /// Sets the exit status of all errors, usage errors included.
    pub fn error_status(self, status: u8) -> Command {
        Command { error_status: Some(status), ..self }
    }

    /// Prints each flag error twice, as Nomad's `status` does.
    pub fn repeats_flag_errors(self) -> Command {
        Command { repeats_flag_errors: true, ..self }
    }

    /// Gives the second argument and all words after it to another program, so that none of them is a flag.
    pub fn runs_a_program(self) -> Command {
        Command { runs_a_program: true, ..self }
    }

    /// True if no flag can follow this many arguments.
    pub(crate) fn flags_end_after(&self, arguments: usize) -> bool {
        self.runs_a_program && arguments >= 2
    }

    /// Runs the command on all cores instead of one thread.
    pub fn multi_threaded(self) -> Command {
        Command { multi_threaded: true, ..self }
    }

    /// The subcommands that help and completion list.
    pub fn supported_subcommands(&self) -> impl Iterator<Item = &Command> {
        self.subcommands.iter().filter(|command| !matches!(command.kind, Kind::Unsupported))
    }
}
