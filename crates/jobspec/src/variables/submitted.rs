//! The values that were given to a job file's variables, in a form from which the job can be parsed again.

use std::collections::BTreeMap;

use super::declaration::Source;
use super::{top_shape, values_body};
use crate::body::Form;
use crate::diagnostic::Diagnostics;
use crate::eval::Env;
use crate::limits::budgeted;
use crate::options::{Given, Options};
use crate::parse::{check_size, file_body};
use crate::value::Value;

/// The values that count. Each variable is in one of the two fields, and only once.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Submitted {
    /// The values from flags and the environment that can be read as strings.
    pub flags: BTreeMap<String, String>,
    /// All others, as a variables file in HCL.
    pub file: String,
}

/// Sorts the given values by the types that the job file declares.
///
/// # Errors
///
/// Returns the diagnostics of the declarations and the values.
pub fn submitted(name: &str, text: &str, options: &Options<'_>) -> Result<Submitted, Diagnostics> {
    check_size(name, text)?;
    budgeted(None, || {
        let (env, mut out) = (Env::new(options), Vec::new());
        let content = env.content(&file_body(&env, name, text)?, &top_shape(), &mut out);
        let mut declarations = env.declarations(&content.blocks, &mut out);
        env.take_given(&mut declarations, &mut out);
        let (mut flags, mut of_files, mut of_flags) = (BTreeMap::new(), Vec::new(), String::new());
        for (name, declaration) in &declarations {
            let Some((value, origin)) = declaration.winner() else { continue };
            match (origin.source, plain_text(options, name, value)) {
                (Source::Default, _) => {}
                (Source::File, _) => of_files.push(assignment(name, value)),
                (_, Some(text)) => drop(flags.insert(name.clone(), text.to_owned())),
                (_, None) => of_flags.push_str(&assignment(name, value)),
            }
        }
        let file = files_as_written(&env, of_files.len()).unwrap_or_else(|| of_files.concat()) + &of_flags;
        if out.is_empty() { Ok(Submitted { flags, file }) } else { Err(Diagnostics::lines(out)) }
    })
}

/// The text that a flag gave, if no reader can mistake it. Earlier releases stored lists and maps among the flags, so
/// editors take a text that begins with a bracket for one.
fn plain_text<'a>(options: &'a Options<'_>, variable: &str, value: &Value) -> Option<&'a str> {
    let text = options.given.iter().rev().find_map(|given| match given {
        Given::Environment { name, value } | Given::Argument { name, value } if name == variable => {
            Some(value.as_str())
        }
        _ => None,
    })?;
    let is_plain = matches!(value, Value::Bool(_) | Value::Number(_) | Value::String(_));
    (is_plain && !text.starts_with(['[', '{'])).then_some(text)
}

fn assignment(name: &str, value: &Value) -> String {
    let mut text = String::new();
    crate::functions::json::write(value, &mut text);
    format!("{name} = {}\n", text.replace("${", "$${").replace("%{", "%%{"))
}

/// The files with their comments, if together they are one file in HCL that has just the `count` values that count.
fn files_as_written(env: &Env<'_>, count: usize) -> Option<String> {
    let mut all = String::new();
    for given in &env.options.given {
        if let Given::File { text, .. } = given {
            all.extend([text.trim_end(), "\n"]);
        }
    }
    let (body, mut out) = (values_body(env, "", &all).ok()?, Vec::new());
    let is_exact = env.just_attributes(&body, &mut out).len() == count && out.is_empty();
    (is_exact && matches!(body.form, Form::Native(_))).then_some(all)
}
