//! `job inspect`: inspect a submitted job.

use crate::args::{Format, General};
use crate::command::shared::{Raw, decode, parse_index, print_raw, print_typed, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::{ApiClient, Whole, path_segment};
use api::job::Job;
use api::jobs::JobVersions;
use model::job::JobSubmission;
use serde_json::json;

flags! {
    #[derive(Debug)]
    struct JobInspect {
        general: General,
        /// Display this version of the job
        version: Option<String> = value("version"),
        /// Display the job as it was submitted
        hcl: bool,
        /// With -hcl, display the variables that were submitted too
        with_vars: bool,
        format: Format,
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("inspect", "Inspect a submitted job", run)
        .usage("[options] <job>")
        .example("-hcl web")
        .arity(Arity::one("<job>"))
        .alias("inspect")
}

async fn run(args: &JobInspect, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    if args.hcl && raw.is_some() {
        return Err(Failure::new("The -hcl option cannot be used with -json or -t"));
    }
    if args.with_vars && !args.hcl {
        return Err(Failure::new("The -with-vars option can only be used with -hcl"));
    }
    let version = args.version.as_deref().filter(|text| !text.is_empty());
    let version = version.map(|text| parse_index("version", text)).transpose()?;
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let job = match version {
        None => newest(&client, &stub.id).await?,
        Some(version) => at(&client, &stub.id, version).await?,
    };
    if let Some(raw) = &raw {
        return print_typed(console, raw, &job, "*api.Job");
    }
    if args.hcl {
        let version = job.version.unwrap_or(0);
        let source = submission(&client, &stub.id, version).await?;
        console.text(&format_source(&source, args.with_vars));
        return Ok(0);
    }
    print_raw(console, &Raw::Json, &json!({ "Job": job }))
}

async fn newest(client: &ApiClient, id: &str) -> Result<Whole<Job>, Failure> {
    let path = format!("/v1/job/{}", path_segment(id));
    let (job, _) = client.get(&path, &[]).await.map_err(|e| Failure::because("Error inspecting job", &e))?;
    Ok(job)
}

async fn at(client: &ApiClient, id: &str, version: u64) -> Result<Whole<Job>, Failure> {
    let path = format!("/v1/job/{}/versions", path_segment(id));
    let (answer, _) = client
        .get::<Whole<JobVersions>>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error inspecting job", &e))?;
    let versions: Vec<Whole<Job>> = decode("Error inspecting job", answer.as_sent("Versions"))?;
    versions.into_iter().find(|job| job.version == Some(version)).ok_or_else(|| {
        Failure::new(format!("Error inspecting job: job {id:?} with version {version} couldn't be found"))
    })
}

/// Fetches the submitted source of a job version.
async fn submission(client: &ApiClient, id: &str, version: u64) -> Result<JobSubmission, Failure> {
    let path = format!("/v1/job/{}/submission", path_segment(id));
    let answer = client.get_typed::<JobSubmission>(&path, &[("version", &version.to_string())]).await;
    let (submission, _) = answer.map_err(|error| match error.is_not_found() {
        true => Failure::new(format!(
            "Error inspecting job: the source of job {id:?} with version {version} was not kept"
        )),
        false => Failure::because("Error inspecting job", &error),
    })?;
    Ok(submission)
}

/// Formats the source, optionally followed by its variable values.
fn format_source(submission: &JobSubmission, variables: bool) -> String {
    let mut out = format!("{}\n", submission.source);
    if !variables {
        return out;
    }
    let flags: String =
        submission.variable_flags.iter().map(|(name, value)| format!("{name} = {value:?}\n")).collect();
    let files = submission.variables.trim_end().to_owned();
    let files = if files.is_empty() { files } else { format!("{files}\n") };
    let all = format!("{files}{flags}");
    let all = if all.is_empty() { "<none>\n".to_owned() } else { all };
    out.push_str(&format!("\nVariables:\n{all}"));
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_source_is_printed_with_its_variables() {
        let of = |source: &str| JobSubmission { source: source.to_owned(), ..JobSubmission::default() };
        let mut submission = JobSubmission { variables: "m = 4\n".to_owned(), ..of("job \"a\" {}") };
        submission.variable_flags.insert("n".to_owned(), "3".to_owned());
        assert_eq!(format_source(&submission, false), "job \"a\" {}\n");
        assert_eq!(format_source(&submission, true), "job \"a\" {}\n\nVariables:\nm = 4\nn = \"3\"\n");
        assert_eq!(format_source(&of("x"), true), "x\n\nVariables:\n<none>\n");
    }
}
