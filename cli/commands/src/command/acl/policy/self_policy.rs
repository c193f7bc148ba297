//! `acl policy self`: list the policies of the current token or workload identity.

use crate::args::FormatArgs;
use crate::command::acl::request::{get, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::{PolicyStub, Token};
use model::wire::List;

pub(super) fn command() -> Command {
    Command::new("self", "List the policies of the current token or workload identity", run)
        .example("-json")
        .arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let own: List<PolicyStub> =
        get(&args.general, "/v1/acl/policy/self", "Error fetching WorkloadIdentity ACL policies").await?;
    // A workload identity has no token to read.
    let text = match get::<Token>(&args.general, "/v1/acl/token/self", "").await {
        Ok(token) if token.kind == "management" => {
            "This is a management token. No individual policies are assigned.".to_owned()
        }
        _ => view::own_policies(&own),
    };
    show(console, &args.format, &own.0, text)
}
