//! `scaling policy info`: display a scaling policy.

use super::PATH;
use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{Whole, path_segment};
use crate::{find, view};
use api::job_actions::{ScalingPolicyAnswer, ScalingPolicyStub};
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct PolicyInfo {
        general: General,
        format: Format,
        /// Display full information
        verbose: bool,
        /// ID or prefix. Without one, `-json` and `-t` list all policies.
        policy: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("info", "Display a scaling policy", run)
.usage("[options] <policy_id>").example("8d1e4f07")
.arity(Arity::at_most(1, "This command takes one of the following argument conditions:\n * A single <policy_id>\n * No arguments, with output format specified"))
}

async fn run(args: &PolicyInfo, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error querying scaling policy";
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let failed = |e: &_| Failure::because(error_prefix, e);
    let Some(prefix) = &args.policy else {
        let Some(raw) = &raw else {
            let help = "\nFor additional help try 'drover scaling policy info -help'";
            return Err(Failure::new(format!(
                "This command takes one of the following argument conditions:\n * A single <policy_id>\n * No arguments, \
                 with output format specified{help}"
            )));
        };
        let (answer, _) = client.get::<Value>(PATH, &[]).await.map_err(|e| failed(&e))?;
        return print_raw(console, raw, &answer);
    };
    let (all, _) = client
        .get_typed::<Vec<ScalingPolicyStub>>(PATH, &[("prefix", prefix)])
        .await
        .map_err(|e| failed(&e))?;
    let Some(at) = find::exact_or_only(&all, |policy| policy.id == *prefix) else {
        if all.is_empty() {
            let none = format!("no scaling policies with prefix or ID {prefix:?} found");
            return Err(Failure::new(format!("{error_prefix}: {none}")));
        }
        let table = crate::find::first_rows(&view::scaling::list(&all, args.verbose));
        return Err(Failure::new(format!("Prefix matched multiple scaling policies\n\n{table}")));
    };
    let path = format!("/v1/scaling/policy/{}", path_segment(&all[at].id));
    let (policy, _) = client.get::<Whole<ScalingPolicyAnswer>>(&path, &[]).await.map_err(|e| failed(&e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &policy);
    }
    console.line(view::scaling::details(&policy, policy.as_sent("Policy"), args.verbose));
    Ok(0)
}
