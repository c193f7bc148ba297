//! Reads a job from a file or standard input into the API's JSON.
//!
//! Input is API JSON if `-json` is given or it starts with a brace, unless it has the shape of HCL's JSON syntax.
//! Everything else is HCL. The server applies defaults and validates, so the job is passed on as written.

mod advice;
mod hcl;
mod warnings;

pub(crate) use warnings::{Strictness, Warnings};

use crate::args::Source;
use crate::console::{Console, Failure};
use gotext::text_file::{ReadError, TextFile};
use jobspec::Submitted;
use model::job::JobSubmission;
use serde_json::Value;
use std::io::Read;
use std::path::Path;

/// Maximum file size in bytes.
const SIZE_LIMIT: u64 = 16 * 1024 * 1024;

/// Parses a job file that a command has made.
pub(crate) fn of_text(text: &str, name: &str) -> Result<Value, Failure> {
    Ok(parse(text, name, &Source::default())?.0)
}

/// Like [`read`], without repeating its warnings.
pub(crate) fn read_again(path: &str, source: &Source) -> Result<Value, Failure> {
    Ok(parse(&load(path)?, path, source)?.0)
}

/// Reads the job and its submission: the source and variables that the servers keep for `job inspect -hcl`.
pub(crate) fn read(path: &str, source: &Source) -> Result<(Value, JobSubmission, Warnings), Failure> {
    let text = load(path)?;
    let (job, given) = parse(&text, path, source)?;
    let (format, warnings) = if is_hcl(&text, source) {
        ("hcl2", Warnings::of_hcl(path, &text))
    } else {
        ("json", Warnings::of_json(path, &job))
    };
    let submission = JobSubmission {
        format: format.to_owned(),
        source: text,
        variable_flags: given.flags.into(),
        variables: given.file,
        ..JobSubmission::default()
    };
    Ok((job, submission, warnings))
}

fn load(path: &str) -> Result<String, Failure> {
    if path == "-" {
        return limited(std::io::stdin().lock(), "standard input");
    }
    let problem =
        |why: String| failed(format!("Error getting jobfile from {path:?}: source path error: {why}"));
    let file = std::fs::File::open(path).map_err(|error| {
        let absolute = std::path::absolute(Path::new(path)).unwrap_or_else(|_| path.into());
        problem(format!("stat {}: {}", absolute.display(), reason(&error)))
    })?;
    if file.metadata().is_ok_and(|data| data.is_dir()) {
        return Err(problem(format!("{path} is a directory")));
    }
    limited(file, path)
}

fn is_hcl(text: &str, source: &Source) -> bool {
    !source.json && (!text.trim_start().starts_with('{') || has_blocks(text))
}

/// Detects HCL's JSON syntax, where `job` maps job names to blocks. In API JSON it holds the job's fields.
fn has_blocks(text: &str) -> bool {
    let Ok(Value::Object(map)) = serde_json::from_str(text) else { return false };
    let named = |jobs: &Value| {
        let jobs = jobs.as_object();
        jobs.is_some_and(|jobs| {
            !jobs.is_empty() && jobs.values().all(|job| job.is_object() || job.is_array())
        })
    };
    match map.get("job") {
        Some(Value::Array(jobs)) => !jobs.is_empty() && jobs.iter().all(named),
        Some(jobs) => named(jobs),
        None => false,
    }
}

fn parse(text: &str, path: &str, source: &Source) -> Result<(Value, Submitted), Failure> {
    if is_hcl(text, source) {
        let name = match Path::new(path).file_name() {
            Some(name) if path != "-" => name.to_string_lossy().into_owned(),
            _ => "stdin".to_owned(),
        };
        return hcl::parse(text, &name, source).map_err(|why| {
            failed(format!("Error parsing job file from {path}:\n{}", advice::for_person(why)))
        });
    }
    if !(source.var.is_empty() && source.var_file.is_empty()) {
        return Err(Failure::new("Invalid job options: cannot use variables with JSON files."));
    }
    let value: Value = api::json::from_slice::<Raw>(text.as_bytes())
        .map(|raw| raw.0)
        .map_err(|e| failed(format!("Failed to parse JSON job: {e}")))?;
    let Value::Object(mut map) = value else {
        return Err(failed("Failed to parse JSON job: not an object".to_owned()));
    };
    // As on the server, the case of a key does not matter.
    let wrapper = map.keys().find(|key| key.eq_ignore_ascii_case("Job")).cloned();
    match wrapper.and_then(|key| map.remove(&key)) {
        Some(Value::Object(job)) => Ok((Value::Object(job), Submitted::default())),
        Some(_) => Err(failed("Failed to parse JSON job: Job is not an object".to_owned())),
        None => Ok((Value::Object(map), Submitted::default())),
    }
}

/// Arbitrary JSON, parsed with the API's error texts.
struct Raw(Value);

impl<'de> serde::Deserialize<'de> for Raw {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Value::deserialize(deserializer).map(Raw)
    }
}

/// A non-empty string field of a job. The name is case-insensitive.
pub(crate) fn field<'a>(job: &'a Value, name: &str) -> Option<&'a str> {
    let map = job.as_object()?;
    let found = map.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
    found.and_then(|(_, value)| value.as_str()).filter(|text| !text.is_empty())
}

/// Whether a job has a block. The name is case-insensitive.
pub(crate) fn has(job: &Value, name: &str) -> bool {
    let map = job.as_object().into_iter().flatten();
    map.into_iter().any(|(key, value)| key.eq_ignore_ascii_case(name) && !value.is_null())
}

fn limited(from: impl Read, name: &str) -> Result<String, Failure> {
    let read = TextFile::read(from, SIZE_LIMIT).and_then(|file| Ok(jobspec::saved::text_of_file(file)?));
    let mut text = read.map_err(|error| match error {
        ReadError::TooLarge { .. } => failed(format!("{name} is {error}")),
        _ => failed(format!("reading {name}: {error}")),
    })?;
    warn_of_returns(&text, name);
    // The marker that ends a heredoc needs the end of its line.
    if text.contains("<<") && !text.trim_end_matches([' ', '\t']).ends_with(['\n', '}', '"']) {
        text.push('\n');
    }
    Ok(text)
}

/// A script or a key with carriage returns fails much later, and with a message that does not name them.
pub(crate) fn warn_of_returns(text: &str, name: &str) {
    if let Some(line) = jobspec::saved::heredoc_line_with_return(text) {
        Console::plain().error(format!(
            "Warning: {name} has Windows line ends, so the heredoc at line {line} keeps a carriage return on each line"
        ));
    }
}

fn failed(why: String) -> Failure {
    Failure::new(format!("Error getting job struct: {why}"))
}

/// Formats an I/O error as Nomad does.
pub fn reason(error: &std::io::Error) -> String {
    match error.kind() {
        std::io::ErrorKind::NotFound => "no such file or directory".to_owned(),
        std::io::ErrorKind::PermissionDenied => "permission denied".to_owned(),
        _ => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapped_and_bare_jobs_are_read_and_so_is_hcl() {
        for text in [
            r#"{"Job": {"ID": "a", "X": null}}"#,
            r#"{"ID": "a", "X": null}"#,
            r#" {"job": {"ID": "a", "X": null}}"#,
        ] {
            let (job, _) = parse(text, "f", &Source::default()).unwrap();
            assert_eq!(job, serde_json::json!({"ID": "a", "X": null}));
            assert_eq!(field(&job, "id"), Some("a"));
            assert!(has(&job, "ID") && !has(&job, "X"));
        }
        let text = r#"{"job": {"a": {"type": "batch", "group": {"g": {"count": 2}}}}}"#;
        let (job, _) = parse(text, "f", &Source::default()).unwrap();
        assert_eq!((&job["ID"], &job["TaskGroups"][0]["Count"]), (&"a".into(), &2.into()));
        let refused =
            |text: &str, json| parse(text, "f", &Source { json, ..Source::default() }).unwrap_err().message;
        let given = Source { var: vec!["n=3".to_owned()], ..Source::default() };
        let text = "variable \"n\" {\n  type = number\n}\njob \"a\" {\n  priority = var.n\n}\n";
        let (job, _) = parse(text, "f", &given).unwrap();
        assert_eq!((&job["ID"], &job["Priority"]), (&"a".into(), &3.into()));
        assert!(refused("job \"a\" {", false).contains("Error parsing job file from f:\nf:1,9-10: "));
        assert_eq!(
            refused(r#"{"ID": "#, true),
            "Error getting job struct: Failed to parse JSON job: unexpected EOF"
        );
        assert!(refused("[]", true).ends_with("not an object"));
    }

    #[test]
    fn a_missing_file_is_reported_as_in_nomad() {
        let message = read("missing.nomad.hcl", &Source::default()).err().unwrap().message;
        assert!(
            message.starts_with(
                "Error getting job struct: Error getting jobfile from \"missing.nomad.hcl\": source path error: stat /"
            ) && message.ends_with("/missing.nomad.hcl: no such file or directory"),
            "{message}"
        );
    }
}
