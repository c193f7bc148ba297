//! `setup ingress`: register the jobs that serve HTTPS for the tag `https=HOST`. See `docs/internals/ingress.md`.

mod checks;
mod error;
mod files;
mod settings;

use crate::args::General;
use crate::command::shared::job_file;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::ApiClient;
use crate::{flags, monitor};
use api::default_images;
use api::ingress::NAMESPACE;
use error::IngressError;
use files::JobFiles;
use serde_json::{Value, json};
use settings::Settings;

const DESCRIPTION: &str = "HTTPS ingress. A user who submits jobs here can read the keys of all sites.";

flags! {
    struct SetupIngress {
        general: General,
        /// The contact of the ACME account. Required
        email: Option<String> = value("address"),
        /// A namespace whose services may be public, as NAME or NAME=HOST,*.DOMAIN. Required; may be repeated
        allow: Vec<String> = value("namespace"),
        /// The ACME server's directory. Default: DROVER_ACME_DIRECTORY, or else Let's Encrypt
        acme_directory: Option<String> = value("url"),
        /// The CA certificate of that address. Default: DROVER_ACME_CA_FILE, or else the public CAs
        acme_ca_file: Option<String> = value("path"),
        /// docker, or exec for the nodes' own traefik, lego and curl. Default docker
        driver: Option<String> = value("name"),
        /// The image of Traefik 3, or with exec its binary. Default: the release's own, which -print shows
        traefik: Option<String> = value("image"),
        /// The image of lego 4, or with exec its binary. Default: the release's own
        lego: Option<String> = value("image"),
        /// The pool whose nodes run both jobs, and so get the sites' keys. Default: default
        node_pool: Option<String> = value("name"),
        /// The host network of the ports 80 and 443. Default public
        host_network: Option<String> = value("name"),
        /// Do not listen on the IPv6 address that a node has beside its public IPv4 address
        no_ipv6: bool,
        /// The addresses of a CDN or load balancer whose X-Forwarded headers are passed on. May be repeated
        trusted_proxy: Vec<String> = value("cidr"),
        /// Store the allow list although it takes a host away from a running service
        force: bool,
        /// Return without waiting for the jobs to run
        detach: bool,
        /// Change nothing, and print a shell script that writes the files and applies them
        print: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("ingress", "Serve HTTPS for the services that have the tag https=HOST", run)
        .note("The command registers Traefik on each node and one ACME client, in the namespace \"ingress\".")
        .note("It accepts the ACME server's terms of service. It is safe to repeat, and each run replaces all settings.")
        .example("-email ops@example.com -allow default -allow staging=staging.example.com")
        .arity(Arity::none())
}

async fn run(args: &SetupIngress, console: Console) -> Result<u8, Failure> {
    let settings = Settings::of(args)?;
    if args.print {
        console.raw_line(files::script(&settings));
        return Ok(0);
    }
    let client = client(&args.general)?.in_namespace(NAMESPACE);
    let has_acls = checks::has_acls(&client).await?;
    if !args.force {
        checks::keeps_hosts(&client, &settings.allowed).await?;
    }
    checks::cluster(&client, &settings, console).await?;
    if !has_acls {
        console.error(
            "Warning: This cluster has no ACLs, so every job and user can read the keys of the sites.",
        );
    }
    if settings.driver == "exec" {
        console.error(format!(
            "Warning: Drover cannot tell the version of the nodes' Traefik. Releases before {} have known security holes.",
            default_images::TRAEFIK
        ));
    }
    let path = format!("/v1/namespace/{NAMESPACE}");
    if read(&client, &path).await?.is_null() {
        write(&client, &path, json!({"Name": NAMESPACE, "Description": DESCRIPTION})).await?;
    }
    store_allow_list(&client, &settings.allow, console).await?;
    // The proxies come first, because an order fails without them.
    let mut status = 0;
    for files in files::jobs(&settings) {
        let eval_id = register(&client, &files, has_acls).await?;
        console.line(format!("The job {} is registered in the namespace {NAMESPACE}.", files.id));
        if !args.detach {
            status = status.max(monitor::evaluation(&client, console, &eval_id, false).await?);
        }
    }
    console.line(match status {
        0 => "\nPoint a host's DNS records at the nodes, and give its service the tag \"https=HOST\".",
        _ => "\nThe ingress does not run everywhere. \"drover job explain -namespace ingress JOB\" says why.",
    });
    Ok(status)
}

async fn store_allow_list(client: &ApiClient, list: &str, console: Console) -> Result<(), IngressError> {
    let stored = read(client, "/v1/var/allow").await?;
    let before = stored["Items"]["list"].as_str();
    if before != Some(list) {
        write(client, "/v1/var/allow", json!({"Items": {"list": list}})).await?;
    }
    let change = before.filter(|before| *before != list).map(|before| format!(" It was {before:?}."));
    console.line(format!("The allow list is {list:?}.{}", change.unwrap_or_default()));
    Ok(())
}

/// Returns the id of the evaluation.
async fn register(client: &ApiClient, files: &JobFiles, has_acls: bool) -> Result<String, Failure> {
    let JobFiles { id, policy, job } = files;
    if has_acls {
        let policy = json!({"Name": id, "Rules": policy, "JobACL": {"Namespace": NAMESPACE, "JobID": id}});
        write(client, &format!("/v1/acl/policy/{id}"), policy).await?;
    }
    let body = json!({"Job": job_file::of_text(job, id)?, "Submission": {"Format": "hcl2", "Source": job}});
    Ok(write(client, "/v1/jobs", body).await?["EvalID"].as_str().unwrap_or_default().to_owned())
}

/// `Null` if there is nothing at the path.
async fn read(client: &ApiClient, path: &str) -> Result<Value, IngressError> {
    match client.get(path, &[]).await {
        Ok((found, _)) => Ok(found),
        Err(error) if error.is_not_found() => Ok(Value::Null),
        Err(error) => Err(IngressError::Request(path.to_owned(), error)),
    }
}

async fn write(client: &ApiClient, path: &str, body: Value) -> Result<Value, IngressError> {
    Ok(client.put(path, &[], &body).await.map_err(|error| IngressError::Request(path.to_owned(), error))?.0)
}
