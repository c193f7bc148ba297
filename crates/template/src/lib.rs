//! Go's text templates with consul-template's functions, for task files and the command line.
//!
//! A template is parsed once and can be rendered repeatedly. Data comes from a [`Source`]. A render lists the data that
//! is still missing and produces what it can without it.

mod format;
mod function;
mod limits;
mod remote;
mod run;
mod source;
mod syntax;
mod value;

use std::collections::{BTreeMap, BTreeSet};

use thiserror::Error;

use function::RenderContext;
pub use remote::{Backends, ConsulRead, Remote, Secrets, VaultRead};
pub use source::{Address, Instance, Lookup, Query, Source, Variable};
use value::Value;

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

/// A template, ready to be rendered.
#[derive(Debug)]
pub struct Template {
    text: String,
    definitions: syntax::Definitions,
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
}

impl Template {
    /// Parses a task's template. Empty delimiters mean `{{` and `}}`.
    ///
    /// # Errors
    ///
    /// A syntax error, with its line.
    pub fn for_task(text: &str, left: &str, right: &str) -> Result<Self, TemplateError> {
        let left = if left.is_empty() { "{{" } else { left };
        let right = if right.is_empty() { "}}" } else { right };
        Self::read(text, (left, right), &|name| function::find(name).is_some())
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
        match syntax::parse(text, delimiters, is_function) {
            Ok(definitions) => Ok(Self { text: text.to_owned(), definitions }),
            Err(syntax::SyntaxError { line, problem }) => Err(TemplateError::Syntax { line, problem }),
        }
    }

    /// Renders a task's template with the data available now.
    pub fn render(&self, source: &dyn Source, options: Options<'_>) -> Rendered {
        let mut context = context(Some(source), options.namespace, options.region);
        context.denied = options.denied;
        let text = self.run(Value::Missing, options.error_on_missing_key, &mut context);
        Rendered { text, queries: context.asked, remotes: context.remotes, missing: context.missing }
    }

    fn run(
        &self,
        data: Value,
        strict: bool,
        context: &mut RenderContext<'_>,
    ) -> Result<Vec<u8>, TemplateError> {
        run::run(&self.definitions, data, strict, context).map_err(|failure| {
            let before = self.text.get(..failure.offset).unwrap_or_default();
            let hidden = |text: String| {
                // Redact the longest secret first, in case it contains a shorter one.
                let mut secrets: Vec<&String> = context.secrets.iter().collect();
                secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
                secrets.into_iter().fold(text, |text, secret| text.replace(secret.as_str(), "[redacted]"))
            };
            TemplateError::Execution {
                line: 1 + before.matches('\n').count(),
                column: before.rsplit('\n').next().map_or(0, str::len),
                template: failure.template,
                at: hidden(failure.at),
                problem: hidden(failure.problem),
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
        scratch: BTreeMap::new(),
        patterns: BTreeMap::new(),
        steps: 0,
    }
}
