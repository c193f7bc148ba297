//! `var get`: read a variable.

use super::out::{self, Form, VarOut};
use super::{one_namespace, path_of, trimmed, usage};
use crate::args::General;
use crate::command::shared::hint;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Hint};
use crate::flags;
use crate::http::ApiClient;
use api::variables::VariableDecrypted;

flags! {
    #[derive(Debug)]
    struct VarGet {
        general: General,
        out: VarOut,
        /// Print the value of this item only
        item: Option<String> = value("key"),
        path: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("get", "Read a variable", run)
        .usage("[options] <path>")
        .example("-item=password nomad/jobs/web")
        .arity(Arity::one("<path>"))
        .hint(ui_hint)
}

async fn run(args: &VarGet, console: Console) -> Result<u8, Failure> {
    let form = Form::of(&args.out, console, out::ONE).map_err(|why| usage(&why, "get"))?;
    let client = client(&args.general)?;
    one_namespace(&client)?;
    let found = client.get_typed::<VariableDecrypted>(&path_of(trimmed(&args.path)), &[]).await;
    let (variable, _) = found.map_err(|error| {
        if error.is_not_found() {
            Failure::new("Variable not found")
        } else {
            Failure::because("Error retrieving variable", &error)
        }
    })?;
    if let Some(item) = args.item.as_deref().filter(|item| !item.is_empty()) {
        let value = variable.items.as_ref().and_then(|items| items.get(item));
        let value = value.ok_or_else(|| Failure::new(format!("Variable does not contain {item:?} item")))?;
        console.write(value.as_bytes());
        return Ok(0);
    }
    out::print(console, &form, &variable)?;
    Ok(0)
}

async fn ui_hint(args: &VarGet, client: &ApiClient) -> Option<Hint> {
    let at = hint::with_namespace(&args.path, &client.connection().namespace);
    hint::link("View variable details", format!("/variables/var/{at}"))
}
