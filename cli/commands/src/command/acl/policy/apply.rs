//! `acl policy apply`: create or update a policy.

use crate::args::General;
use crate::command::acl::request::required;
use crate::command::shared::passthrough::path_to;
use crate::command::shared::spec;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use api::acl::{JobAcl, Policy};

flags! {
    #[derive(Debug)]
    struct AclPolicyApply {
        general: General,
        /// A description of the policy
        description: Option<String> = value("text"),
        /// Attach the policy to this job. Requires -namespace, which alone attaches it to all jobs of the namespace
        job: Option<String> = value("job"),
        /// Attach the policy to this group. Requires -job
        group: Option<String> = value("group"),
        /// Attach the policy to this task. Requires -group
        task: Option<String> = value("task"),
        /// The policy's name.
        name: String = argument(),
        /// The file with the rules, or `-`.
        path: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("apply", "Create or update a policy", run)
        .completes(Completion::Files)
        .usage("[options] <name> <path>")
        .example("-description='Read all jobs' readers readers.hcl")
        .arity(Arity::exactly(2, "This command takes two arguments: <name> and <path>"))
}

async fn run(args: &AclPolicyApply, console: Console) -> Result<u8, Failure> {
    let rules = spec::text(&args.path).map_err(|why| Failure::new(format!("Failed to read file: {why}")))?;
    // NOMAD_NAMESPACE must not attach a policy to every task of a namespace, so only the flag counts.
    let [namespace, job_id, group, task, description] =
        [&args.general.namespace, &args.job, &args.group, &args.task, &args.description]
            .map(|flag| flag.clone().unwrap_or_default());
    required(job_id.is_empty() || !namespace.is_empty(), "-namespace is required if -job is set")?;
    required(group.is_empty() || !job_id.is_empty(), "-job is required if -group is set")?;
    required(task.is_empty() || !group.is_empty(), "-group is required if -task is set")?;
    let job_acl = (!namespace.is_empty()).then_some(JobAcl { namespace, job_id, group, task });
    let policy = Policy { name: args.name.clone(), description, rules, job_acl, ..Policy::default() };
    let written = client(&args.general)?.put(&path_to(super::PATH, &args.name), &[], &policy).await;
    let ((), meta) = written.map_err(|error| Failure::because("Error writing ACL policy", &error))?;
    if !meta.detail.is_empty() {
        console.error(format!("Warning: {}", meta.detail));
    }
    console.line(format!("Successfully wrote {:?} ACL policy!", args.name));
    Ok(0)
}
