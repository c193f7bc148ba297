//! `ui`: open the web interface.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::path_segment;
use api::acl::OneTimeTokenCreated;
use api::deployments::Deployment;
use std::process::Stdio;

flags! {
    #[derive(Debug)]
    struct Ui {
        general: General,
        /// Sign in with a one-time token
        authenticate: bool,
        /// Print the URL instead of opening it
        show_url: bool,
        /// ID or prefix of the object to open.
        identifier: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("ui", "Open the web interface", run)
        .usage("[options] [<identifier>]")
        .example("web")
        .arity(Arity::at_most(1, "This command takes no or one optional argument, [<identifier>]"))
}

async fn run(args: &Ui, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    if !client.connection().context.is_empty() {
        // A browser tries no second address, and cannot tell a server's certificate from a node's.
        client.find_agent().await.map_err(|e| Failure::because("Error finding a server", &e))?;
    }
    let base = client.url("", &[("region", ""), ("namespace", "")]);
    let base = base.split('?').next().unwrap_or_default();
    let mut url = match args.identifier.as_deref().filter(|id| !id.is_empty()) {
        None => base.to_owned(),
        Some(id) => {
            let (context, id) = find::anything(&client, id).await?;
            let path = match context.as_str() {
                "jobs" => format!("jobs/{}", path_segment(&id)),
                "allocs" => format!("allocations/{id}"),
                "nodes" => format!("clients/{id}"),
                "deployment" => {
                    let (deployment, _) = client
                        .get_typed::<Deployment>(&format!("/v1/deployment/{id}"), &[])
                        .await
                        .map_err(|e| Failure::because("Error retrieving deployment", &e))?;
                    format!("jobs/{}/deployments", path_segment(&deployment.job_id))
                }
                "evals" => format!("evaluations?currentEval={id}"),
                _ => return Err(Failure::new(format!("Unable to resolve ID: {id:?}"))),
            };
            format!("{base}/ui/{path}")
        }
    };
    url = super::shared::hint::with_region(url, &client);
    if args.authenticate {
        // Unlike the token itself, a one-time token is worthless once it stands in the browser's history.
        let (answer, _) = client
            .put::<_, OneTimeTokenCreated>("/v1/acl/token/onetime", &[], &serde_json::json!({}))
            .await
            .map_err(|e| Failure::because("Could not get one-time token", &e))?;
        let secret = answer.one_time_token.one_time_secret_id;
        url = format!("{url}{}ott={secret}", if url.contains('?') { '&' } else { '?' });
    }
    if args.show_url {
        console.line(format!("URL for web UI: {url}"));
        return Ok(0);
    }
    console.line(format!("Opening URL {url:?}"));
    open(&url)?;
    Ok(0)
}

pub(super) fn open(url: &str) -> Result<(), Failure> {
    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    let opened = std::process::Command::new(program)
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();
    match opened {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(Failure::new(format!("Error opening URL: {program} ended with {status}"))),
        Err(error) => Err(Failure::new(format!("Error opening URL: {program}: {error}"))),
    }
}
