//! Go's text templates with consul-template's functions, for task files and the command line.
//!
//! A template is parsed once and can be rendered repeatedly. Data comes from a [`Source`]. A render lists the data that
//! is still missing and produces what it can without it.
//!
//! Parsing and one render share a budget of bytes and steps; see `docs/internals/templates.md`.

mod buffer;
mod calls;
pub mod env_file;
mod format;
mod function;
mod limits;
mod message;
mod remote;
mod run;
mod source;
mod syntax;
mod value;
mod yaml_document;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use gotext::budget::{self, Amount};
use thiserror::Error;

pub use calls::Call;
use function::RenderContext;
pub use function::extra_file::ExtraFile;
pub use message::shown as redacted;
pub use remote::{Backends, ConsulRead, Remote, Secrets, VaultRead};
pub use source::{Instance, Lookup, NodeQuery, Query, Source, Variable};
use value::Value;
pub use yaml_document::yaml_to_json;

/// A template error, in Go's wording.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum TemplateError {
    #[error("template: :{line}: {problem}")]
    Syntax {
        /// One-based.
        line: usize,
        problem: String,
    },
    #[error("template: :{line}:{column}: executing {} at <{at}>: {problem}", gotext::quote(template))]
    Execution {
        /// One-based.
        line: usize,
        /// Zero-based, in bytes.
        column: usize,
        /// The name of the executing template; empty for the top level.
        template: String,
        /// The failing expression.
        at: String,
        problem: String,
    },
}

impl TemplateError {
    /// The function that was probably meant, if the error is about an unknown one.
    pub fn similar_function(&self) -> Option<&'static str> {
        let TemplateError::Syntax { problem, .. } = self else { return None };
        let name = problem.strip_prefix("function \"")?.strip_suffix("\" not defined")?;
        let mut known = function::FUNCTIONS.keys().copied();
        gotext::spelling::closest(name, known.clone())
            .or_else(|| known.find(|known| known.strip_prefix("sprig_") == Some(name)))
    }
}

/// A template, ready to be rendered.
#[derive(Debug)]
pub struct Template {
    text: String,
    definitions: syntax::Definitions,
    /// What parsing took from the budget of each render.
    spent: Amount,
}

/// Where and how a task's template is rendered.
#[derive(Debug, Clone, Copy)]
pub struct Options<'a> {
    /// The default namespace for variables and services.
    pub namespace: &'a str,
    /// The region of the task.
    pub region: &'a str,
    pub error_on_missing_key: bool,
    /// Functions that must not be called.
    pub denied: &'a [String],
}

/// The result of a render.
#[derive(Debug)]
pub struct Rendered {
    /// Meaningful only when `missing` is empty.
    pub text: Result<Vec<u8>, TemplateError>,
    /// What the text depends on.
    pub queries: BTreeSet<Query>,
    /// The same for Consul and Vault.
    pub remotes: BTreeSet<Remote>,
    /// What the template waits for, as consul-template names it: `nomad.var.block(path@default.global)`.
    pub missing: BTreeSet<String>,
    /// What `writeToFile` asks for. Meaningful only when the text is.
    pub files: Vec<ExtraFile>,
}

impl Template {
    /// Parses a task's template. Empty delimiters mean `{{` and `}}`.
    ///
    /// # Errors
    ///
    /// A syntax error, with its line, or a template that is past a limit.
    pub fn for_task(text: &str, left: &str, right: &str) -> Result<Self, TemplateError> {
        Self::read(text, delimiters(left, right), &|name| function::find(name).is_some())
    }

    /// The functions in a task's template that fail whenever they are called like that, each with the reason.
    ///
    /// # Errors
    ///
    /// As for [`Template::for_task`].
    pub fn refused_in(
        text: &str,
        left: &str,
        right: &str,
    ) -> Result<BTreeMap<&'static str, &'static str>, TemplateError> {
        let found = RefCell::new(BTreeMap::new());
        Self::read(text, delimiters(left, right), &|name| {
            let refused = function::refused::REASONS.iter().find(|(refused, _)| *refused == name);
            found.borrow_mut().extend(refused.copied());
            function::find(name).is_some()
        })?;
        let mut found = found.into_inner();
        let (left, right) = delimiters(left, right);
        let actions = text.split(left).skip(1).map(|rest| rest.split(right).next().unwrap_or_default());
        for action in actions.filter(|action| function::refused::names_scope(action)) {
            let words: Vec<&str> = action.split(|letter: char| !letter.is_alphanumeric()).collect();
            let used = function::refused::SCOPED.iter().filter(|name| words.contains(name));
            found.extend(used.map(|name| (*name, function::refused::NO_SCOPES)));
        }
        Ok(found)
    }

    fn read(
        text: &str,
        delimiters: (&str, &str),
        is_function: &dyn Fn(&str) -> bool,
    ) -> Result<Self, TemplateError> {
        if text.len() > limits::SOURCE_MAX {
            let problem = format!("the template is longer than {} MiB", limits::SOURCE_MAX / 1024 / 1024);
            return Err(TemplateError::Syntax { line: 1, problem });
        }
        let parse = || {
            // The text is kept as a whole and in its nodes.
            let _ = budget::bytes(text.len() * 2);
            syntax::parse(text, delimiters, is_function)
        };
        let (parsed, account) = budget::within(limits::BUDGET, None, parse);
        let line = parsed.as_ref().map_or_else(|error| error.line, |_| 1);
        let problem = match (parsed, account.stop) {
            (Ok(definitions), None) => {
                return Ok(Self { text: text.to_owned(), definitions, spent: account.spent });
            }
            (_, Some(stop)) => limits::problem(stop),
            (Err(error), None) => message::shown(&error.problem, &BTreeSet::new()),
        };
        Err(TemplateError::Syntax { line, problem })
    }

    /// Renders a task's template with the data available now.
    pub fn render(&self, source: &dyn Source, options: Options<'_>) -> Rendered {
        let mut context = context(Some(source), options.namespace, options.region);
        context.denied = options.denied;
        let text = self.run(Value::Missing, options.error_on_missing_key, &mut context);
        let RenderContext { asked: queries, remotes, missing, files, .. } = context;
        Rendered { text, queries, remotes, missing, files }
    }

    fn run(
        &self,
        data: Value,
        strict: bool,
        context: &mut RenderContext<'_>,
    ) -> Result<Vec<u8>, TemplateError> {
        let (text, account) = budget::within(limits::BUDGET, None, || {
            let _ = budget::spend(self.spent);
            run::run(&self.definitions, data, strict, context)
        });
        if account.stop.is_some() {
            // The names may be incomplete. The caller must not wait for them, nor send thousands of queries.
            context.asked.clear();
            context.remotes.clear();
            context.missing.clear();
        }
        text.map_err(|failure| {
            let before = self.text.get(..failure.offset).unwrap_or_default();
            let hidden = |text: &str| message::shown(text, &context.secrets);
            TemplateError::Execution {
                line: 1 + before.matches('\n').count(),
                column: before.rsplit('\n').next().map_or(0, str::len),
                template: message::shown(&failure.template, &BTreeSet::new()),
                at: hidden(&failure.at),
                problem: account.stop.map_or_else(|| hidden(&failure.problem), limits::problem),
            }
        })
    }
}

/// Renders a command line template over an API response. `name` is the Go type for error messages; it may be empty.
///
/// # Errors
///
/// A syntax or execution error.
pub fn render(template: &str, data: &serde_json::Value, name: &str) -> Result<String, TemplateError> {
    let template = Template::read(template, ("{{", "}}"), &function::is_builtin)?;
    let text = template.run(Value::from_answer(data, name), false, &mut context(None, "", ""))?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}

/// The parts of `path@namespace.region`, of which the last two may be empty. `None` for a text of another form.
pub fn split_variable_name(written: &str) -> Option<(&str, &str, &str)> {
    let (path, place) = written.split_once('@').unwrap_or((written, ""));
    let (namespace, region) = place.split_once('.').unwrap_or((place, ""));
    (!path.contains(char::is_whitespace) && !place.contains('@'))
        .then(|| (path.trim_matches('/'), namespace, region))
}

fn delimiters<'a>(left: &'a str, right: &'a str) -> (&'a str, &'a str) {
    (if left.is_empty() { "{{" } else { left }, if right.is_empty() { "}}" } else { right })
}

fn context<'w>(source: Option<&'w dyn Source>, namespace: &'w str, region: &'w str) -> RenderContext<'w> {
    RenderContext {
        source,
        namespace,
        region,
        denied: &[],
        asked: BTreeSet::new(),
        remotes: BTreeSet::new(),
        missing: BTreeSet::new(),
        secrets: BTreeSet::new(),
        files: Vec::new(),
        scratch: BTreeMap::new(),
        patterns: BTreeMap::new(),
    }
}
