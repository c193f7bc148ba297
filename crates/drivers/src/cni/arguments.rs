//! Builds `CNI_ARGS`, a list of the form `a=1;b=2` that has no way to escape either sign.

use model::Allocation;

/// One of the job's own arguments, which a plugin would read as something else.
#[derive(Debug, thiserror::Error)]
#[error("the argument {0:?} of the cni block has a semicolon, or an equals sign in its name")]
pub(super) struct InvalidArgument(String);

/// The allocation's identity plus the job's own arguments. A part of the identity that cannot be written is left out,
/// because the standard plugins refuse the whole list otherwise.
pub(super) fn text(alloc: &Allocation, own: &[(String, String)]) -> Result<String, InvalidArgument> {
    let mut args = vec!["IgnoreUnknown=true".to_owned()];
    for (name, value) in [
        ("NOMAD_NAMESPACE", &alloc.namespace),
        ("NOMAD_JOB_ID", &alloc.job_id),
        ("NOMAD_GROUP_NAME", &alloc.task_group),
        ("NOMAD_ALLOC_ID", &alloc.id.to_string()),
        ("NOMAD_REGION", &alloc.job.region),
    ] {
        if value.contains([';', '=']) {
            tracing::warn!(alloc = %alloc.id, name, "CNI plugins do not get an argument with ';' or '=' in it");
        } else {
            args.push(format!("{name}={value}"));
        }
    }
    for (name, value) in own {
        // Some plugins take an equals sign in a value. The others name the argument in their error.
        if name.contains([';', '=']) || value.contains(';') {
            return Err(InvalidArgument(name.clone()));
        }
        args.push(format!("{name}={value}"));
    }
    Ok(args.join(";"))
}
