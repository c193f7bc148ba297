//! `context env`: print a context as the variables of Nomad's tools.

use crate::console::{Console, Failure, environment};
use crate::context::{ContextError, Store};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use crate::http::ApiClient;
use model::shell;

flags! {
    struct ContextEnv {
        name: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("env", "Print a context as variables for Terraform and Nomad's CLI", run)
        .usage("[<name>]")
        .note("The output is for a shell's eval, and includes the token.")
        .note("Those programs take one address, so NOMAD_ADDR is the first that responds.")
        .example("production")
        .completes(Completion::Contexts)
        .arity(Arity::at_most(1, "This command takes at most one argument: <name>"))
}

async fn run(args: &ContextEnv, console: Console) -> Result<u8, Failure> {
    let store = Store::of(environment)?;
    let name = store.in_use(args.name.as_deref())?.ok_or(ContextError::NoneInUse)?;
    let client = ApiClient::new(store.connection(&name)?).map_err(ContextError::from)?;
    if let Err(error) = client.find_agent().await {
        console.error(format!("Warning: no server responds: {error}"));
    }
    let connection = client.connection();
    let variables = [
        ("ADDR", client.current_address()),
        ("CACERT", &connection.tls.ca_cert),
        ("TLS_SERVER_NAME", &connection.tls.server_name),
        ("TOKEN", &connection.token),
        ("CLIENT_CERT", &connection.tls.client_cert),
        ("CLIENT_KEY", &connection.tls.client_key),
        // What the shell has left from another cluster must not weaken the verification, or go to this one.
        ("CAPATH", ""),
        ("SKIP_VERIFY", ""),
        ("HTTP_AUTH", ""),
    ];
    let mut unset = "unset".to_owned();
    for (name, value) in variables {
        match value {
            "" => unset.push_str(&format!(" NOMAD_{name}")),
            _ => console.raw_line(format!("export NOMAD_{name}={};", shell::word(value))),
        }
    }
    console.line(unset);
    Ok(0)
}
