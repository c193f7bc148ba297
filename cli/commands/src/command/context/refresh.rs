//! `context refresh`: save the present servers and CA of a context's cluster.

use crate::console::{Console, Failure, environment};
use crate::context::discovery::{Draft, urls};
use crate::context::{ContextError, Store};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use std::path::PathBuf;

flags! {
    struct ContextRefresh {
        /// A server's address, in place of the saved ones
        address: Option<String> = value("addr"),
        /// Trust the CA with this pin in place of the saved one, as after "cluster ca rotate -distrust"
        ca_pin: Option<String> = value("pin"),
        /// Trust the CA in this file in place of the saved one
        ca_cert: Option<PathBuf> = value("path"),
        name: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("refresh", "Update the servers and the CA of a context", run)
        .usage("[options] [<name>]")
        .example("-address 10.0.0.4 production")
        .completes(Completion::Contexts)
        .arity(Arity::at_most(1, "This command takes at most one argument: <name>"))
}

async fn run(args: &ContextRefresh, console: Console) -> Result<u8, Failure> {
    let store = Store::of(environment)?;
    let name = store.in_use(args.name.as_deref())?.ok_or(ContextError::NoneInUse)?;
    let mut draft = Draft::new(store.read(&name)?);
    if let Some(address) = &args.address {
        (draft.context.addresses, draft.context.servers) = (urls(address)?, Vec::new());
    }
    match (&args.ca_pin, &args.ca_cert) {
        (Some(_), Some(_)) => return Err(ContextError::PinAndFile.into()),
        (Some(pin), None) => draft.trust_pin(pin).await?,
        (None, Some(file)) => draft.trust_file(file)?,
        (None, None) if draft.context.has_ca => draft.trust_file(&store.file(&name, "pem")?)?,
        (None, None) => {}
    }
    draft.learn().await?;
    store.save(&name, &draft.context, &draft.ca_pem)?;
    console.line(format!("The context {name:?} now goes to {}.", draft.context.urls().join(", ")));
    Ok(0)
}
