//! Prints the warnings that only a job's file shows, and gives those of the servers their file and line.

use api::job::Job;
use jobspec::Places;
use model::job::mistake::{Effect, MISTAKES_MAX, Mistake};
use serde_json::{Value, json};

use crate::console::{Console, Failure};
use crate::flags;

flags! {
    #[derive(Debug)]
    pub(crate) struct Strictness {
        /// Fail if the job has a warning. Nothing is then submitted
        pub(crate) strict: bool,
        /// Let warnings of this name pass, such as drops-host, which the warning has in brackets. Separate several with commas
        pub(crate) accept: Vec<String> = value("name"),
    }
}

impl Strictness {
    pub(crate) fn accepts(&self, mistake: &Mistake) -> bool {
        self.accepted().any(|name| name == mistake.name)
    }

    pub(crate) fn accepted(&self) -> impl Iterator<Item = &str> {
        self.accept.iter().flat_map(|names| names.split(','))
    }

    /// # Errors
    /// `-accept` has a name that no warning has.
    pub(crate) fn check_names(&self) -> Result<(), Failure> {
        match self.accepted().find(|name| Effect::named(name).is_none()) {
            Some(name) => Err(Failure::new(format!(
                "No warning is named {name:?}. -accept takes: {}",
                Effect::names().join(", ")
            ))),
            None => Ok(()),
        }
    }
}

pub(crate) struct Warnings {
    file: String,
    places: Option<Places>,
    has_printed: bool,
}

impl Warnings {
    pub(super) fn of_hcl(path: &str, text: &str) -> Warnings {
        let mut own = Warnings::of(path, Places::of(text));
        // Reading the file has told of this.
        own.has_printed = jobspec::saved::heredoc_line_with_return(text).is_some();
        let found =
            own.places.as_ref().map(|places| [places.dropped_keys(), places.bare_durations(text)].concat());
        for (line, sentence) in found.unwrap_or_default().iter().take(MISTAKES_MAX) {
            own.print(&format!("{}:{line}: {sentence}", own.file));
        }
        own
    }

    /// Unknown keys are not refused, because such files are mostly the output of other programs and releases.
    pub(super) fn of_json(path: &str, job: &Value) -> Warnings {
        let (mut own, unset) =
            (Warnings::of(path, None), [json!(""), json!(0), json!(false), json!([]), json!({})]);
        // The servers report a job that cannot be decoded.
        for (key, value) in api::json::unknown_keys::<Job>(job).unwrap_or_default() {
            if !unset.contains(&value) {
                own.print(&format!("Drover does not know the key {key:?}, and ignores it"));
            }
        }
        own
    }

    fn of(path: &str, places: Option<Places>) -> Warnings {
        Warnings { file: if path == "-" { "stdin" } else { path }.to_owned(), places, has_printed: false }
    }

    fn print(&mut self, text: &str) {
        self.has_printed = true;
        Console::plain().error(format!("Warning: {text}"));
    }

    /// The servers' warnings, in which each mistake begins with its place.
    pub(crate) fn located(&self, warnings: &str, mistakes: &[Mistake]) -> String {
        mistakes.iter().fold(warnings.to_owned(), |warnings, Mistake { place, text, .. }| {
            let line =
                self.places.as_ref().and_then(|places| places.line(place)).map(|line| format!(":{line}"));
            warnings.replacen(
                &format!("\n* {text}"),
                &format!("\n* {}{}: {text}", self.file, line.unwrap_or_default()),
                1,
            )
        })
    }

    /// # Errors
    /// `-strict` is given, and the file has a warning, or the servers have one that is not accepted.
    pub(crate) fn check(
        &self,
        flags: &Strictness,
        warnings: &str,
        mistakes: &[Mistake],
    ) -> Result<(), Failure> {
        let accepted = mistakes.iter().filter(|mistake| flags.accepts(mistake));
        let rest = accepted.fold(warnings.to_owned(), |rest, Mistake { text, .. }| {
            rest.replacen(&format!("\n* {}", text.trim_end()), "", 1)
        });
        // The first line counts them.
        let servers_warn = if rest == warnings { !rest.is_empty() } else { rest.trim_end().contains('\n') };
        if flags.strict && (self.has_printed || servers_warn) {
            let is_open = |mistake: &&Mistake| !mistake.name.is_empty() && !flags.accepts(mistake);
            let remedy = mistakes
                .iter()
                .find(is_open)
                .map(|mistake| format!(". If the change is meant, add -accept={}", mistake.name));
            Err(Failure::new(format!(
                "The job has warnings, and -strict allows none{}",
                remedy.unwrap_or_default()
            )))
        } else {
            Ok(())
        }
    }
}
