//! `job validate`: check a job file.
//!
//! If no agent responds, the command applies the rules that need no cluster locally.

use crate::args::{General, Source};
use crate::command::shared::job_file::Strictness;
use crate::command::shared::{decode, job_client, job_file, print_job_warnings};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use crate::http::HttpError;
use crate::output::Color;
use api::validate::JobValidateResponse;
use model::job::mistake::texts;
use model::job::validate::Faults;
use model::job::warnings::warnings_text;
use serde_json::{Value, json};

const ERROR_PREFIX: &str = "Error validating job";
const WITHOUT_CLUSTER: &str = "No Drover agent answered, so the job was not checked against a cluster's \
    settings, nodes and variables.";
/// Scripts look for this sentence to learn that no agent has responded.
const WITHOUT_CLUSTER_AS_IN_NOMAD: &str =
    "Driver configuration not validated since connection to Drover agent couldn't be established.";

flags! {
    #[derive(Debug)]
    struct JobValidate {
        general: General,
        source: Source,
        strictness: Strictness,
        /// Path of the job file; `-` is standard input.
        path: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("validate", "Check a job file", run)
        .usage("[options] <path>")
        .note("What a node would refuse, such as a wrong option of a driver, is a warning. Use -strict in a pipeline.")
        .example("web.nomad.hcl")
        .arity(Arity::one("<path>"))
        .alias("validate")
        .completes(Completion::JobFiles)
}

async fn run(args: &JobValidate, console: Console) -> Result<u8, Failure> {
    args.strictness.check_names()?;
    let (job, _, warnings) = job_file::read(&args.path, &args.source)?;
    let client = job_client(&args.general, &job)?;
    let asked = client.put::<_, Value>("/v1/validate/job", &[], &json!({ "Job": job })).await;
    let answer: JobValidateResponse = match asked {
        Ok((answer, _)) => decode(ERROR_PREFIX, &answer)?,
        Err(HttpError::Request { .. }) => validate_locally(&job, &client.connection().namespace)?,
        Err(error) => return Err(Failure::because(ERROR_PREFIX, &error)),
    };
    let paint = console.paint();
    // Every server sets this field.
    if !answer.driver_config_validated {
        let is_as_in_nomad = !console.terminal() && answer.mistakes.is_empty();
        let text = if is_as_in_nomad { WITHOUT_CLUSTER_AS_IN_NOMAD } else { WITHOUT_CLUSTER };
        console.line(format!("{}\n", paint.sentence(Color::Yellow, text)));
    }
    if !answer.error.is_empty() {
        return Err(Failure::new(format!(
            "Job validation errors:\n{}",
            crate::output::listed(&answer.error)
        )));
    }
    print_job_warnings(console, &warnings.located(&answer.warnings, &answer.mistakes));
    warnings.check(&args.strictness, &answer.warnings, &answer.mistakes)?;
    console.line(paint.sentence(Color::Green, "Job validation successful"));
    if answer.mistakes.iter().any(|mistake| mistake.is_fatal) {
        console.error(
            "The servers would accept this job, but it would not run. Fix the tasks that cannot start.",
        );
    }
    Ok(0)
}

/// Validates without a cluster. Cannot check that the namespace and node pool exist.
fn validate_locally(job: &Value, namespace: &str) -> Result<JobValidateResponse, Failure> {
    let job: api::job::Job = decode(ERROR_PREFIX, job)?;
    let (named, mut mistakes) = (job.namespace.is_some(), job.dropped_keys());
    let (faults, warnings) = match job.into_model() {
        Ok(mut job) => {
            if !named && !namespace.is_empty() {
                namespace.clone_into(&mut job.namespace);
            }
            if let Some(text) = job.incomplete() {
                return Err(Failure::new(format!("{ERROR_PREFIX}: {text}")));
            }
            let lines =
                [job.validate().err().unwrap_or_default().lines(), &job.missing_braces(None)].concat();
            if lines.is_empty() {
                job.use_own_proxies(None);
                mistakes = [mistakes::review(&job).mistakes, mistakes].concat();
            }
            let warnings = [texts(&mistakes), job.warnings(false), api::ingress::warnings(&job)].concat();
            ((!lines.is_empty()).then(|| Faults::from_lines(lines)), warnings)
        }
        Err(faults) => (Some(faults), Vec::new()),
    };
    Ok(JobValidateResponse {
        error: faults.as_ref().map(ToString::to_string).unwrap_or_default(),
        warnings: warnings_text(&warnings),
        mistakes,
        ..JobValidateResponse::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_is_validated_without_a_cluster() {
        let group = json!([{ "Name": "g", "Tasks": [{ "Name": "t", "Driver": "raw_exec" }] }]);
        let mut job = json!({ "ID": "a", "Name": "a", "TaskGroups": group });
        let answer = validate_locally(&job, "").unwrap();
        assert_eq!((answer.error.as_str(), answer.driver_config_validated), ("", false));
        job["TaskGroups"][0]["Tasks"][0]["Driver"] = json!("");
        assert!(validate_locally(&job, "apps").unwrap().error.contains("Missing task driver"));
        job["Priority"] = json!("high");
        assert!(validate_locally(&job, "").unwrap_err().message.starts_with(ERROR_PREFIX));
    }
}
