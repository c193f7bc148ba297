//! `setup ingress`: register the job that serves HTTPS for the tag `https=HOST`. See `docs/internals/ingress.md`.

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
use error::IngressError;
use model::ingress::{ACME_JOB, NAMESPACE, ORDERS, PROXY_JOB, SETTINGS};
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
        /// docker, or exec for the nodes' own traefik. Default docker
        driver: Option<String> = value("name"),
        /// The image of Traefik 3, or with exec its binary. Default: the release's own, which -print shows
        traefik: Option<String> = value("image"),
        /// The memory of each proxy in MB. Default 256
        memory: Option<String> = value("number"),
        /// The most hosts and paths of a namespace. Default 500
        host_limit: Option<String> = value("number"),
        /// Write a line of JSON for each request to the proxy's standard output
        access_log: bool,
        /// The pool whose nodes run the proxies, and so get the sites' keys. Default: default
        node_pool: Option<String> = value("name"),
        /// The host network of the ports 80 and 443. Default public
        host_network: Option<String> = value("name"),
        /// Do not listen on the IPv6 address that a node has beside its public IPv4 address
        no_ipv6: bool,
        /// The addresses of a CDN or load balancer whose X-Forwarded headers are passed on. May be repeated
        trusted_proxy: Vec<String> = value("cidr"),
        /// Pass on headers whose names have an underscore or a dot, which PHP and CGI take for those with a dash
        keep_header_aliases: bool,
        /// Store the allow list although it takes a host away from a running service
        force: bool,
        /// Return without waiting for the proxies to run
        detach: bool,
        /// Change nothing, and print a shell script that writes the files and applies them
        print: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("ingress", "Serve HTTPS for the services that have the tag https=HOST", run)
        .note("The command registers Traefik on each node, in the namespace \"ingress\". The nodes' agents order the certificates.")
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
    if settings.driver == "docker" && !settings.image_knows_header_aliases() && !settings.keeps_header_aliases
    {
        console.error(
            "Warning: The tag of -traefik names no release from 3.7.12 on, so a visitor can forge X-Forwarded-For for PHP and CGI.",
        );
    }
    let path = format!("/v1/namespace/{NAMESPACE}");
    if read(&client, &path).await?.is_null() {
        write(&client, &path, json!({"Name": NAMESPACE, "Description": DESCRIPTION})).await?;
    }
    store_allow_list(&client, &settings.allow, console).await?;
    store_settings(&client, &settings.stored).await?;
    let eval_id = register(&client, &files::job(&settings), has_acls).await?;
    console.line(format!("The job {PROXY_JOB} is registered in the namespace {NAMESPACE}."));
    let status = if args.detach { 0 } else { monitor::evaluation(&client, console, &eval_id, false).await? };
    // If the new proxies fail, the earlier ones come back, and need their client.
    if status == 0 {
        remove_old_client(&client, has_acls, console).await?;
    }
    console.line(match status {
        0 => "\nPoint a host's DNS records at the nodes, and give its service the tag \"https=HOST\".",
        _ => "\nThe ingress does not run everywhere. \"drover job explain -namespace ingress ingress-proxy\" says why.",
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

/// An order that has failed with other settings for the CA does not wait for its backoff.
async fn store_settings(client: &ApiClient, settings: &model::ingress::Settings) -> Result<(), IngressError> {
    let (path, items) = (format!("/v1/var/{SETTINGS}"), json!(settings.items()));
    let before = read(client, &path).await?["Items"].take();
    if before != items {
        write(client, &path, json!({"Items": items})).await?;
    }
    if before.is_null() || ["directory", "ca", "email"].iter().all(|name| before[name] == items[name]) {
        return Ok(());
    }
    let failed = |path: &str, error| IngressError::Request(path.to_owned(), error);
    let (orders, _) = client
        .get::<Value>("/v1/vars", &[("prefix", ORDERS)])
        .await
        .map_err(|error| failed("/v1/vars", error))?;
    for name in orders.as_array().into_iter().flatten().filter_map(|order| order["Path"].as_str()) {
        let path = format!("/v1/var/{name}");
        if read(client, &path).await?["Items"]["error"].as_str().is_some_and(|error| !error.is_empty()) {
            client.delete::<Value>(&path, &[]).await.map_err(|error| failed(&path, error))?;
        }
    }
    Ok(())
}

/// Returns the id of the evaluation.
async fn register(client: &ApiClient, job: &str, has_acls: bool) -> Result<String, Failure> {
    if has_acls {
        let owner = json!({"Namespace": NAMESPACE, "JobID": PROXY_JOB});
        let policy = json!({"Name": PROXY_JOB, "Rules": files::POLICY, "JobACL": owner});
        write(client, &format!("/v1/acl/policy/{PROXY_JOB}"), policy).await?;
    }
    let body =
        json!({"Job": job_file::of_text(job, PROXY_JOB)?, "Submission": {"Format": "hcl2", "Source": job}});
    Ok(write(client, "/v1/jobs", body).await?["EvalID"].as_str().unwrap_or_default().to_owned())
}

/// Release 0.5.0 ordered certificates in a job of its own. Its account and its certificates stay in their variables.
async fn remove_old_client(client: &ApiClient, has_acls: bool, console: Console) -> Result<(), IngressError> {
    let (job, policy) = (format!("/v1/job/{ACME_JOB}"), format!("/v1/acl/policy/{ACME_JOB}"));
    for path in [Some(&job), has_acls.then_some(&policy)].into_iter().flatten() {
        if !read(client, path).await?.is_null() {
            let query: &[(&str, &str)] = if *path == job { &[("purge", "true")] } else { &[] };
            client
                .delete::<Value>(path, query)
                .await
                .map_err(|error| IngressError::Request(path.clone(), error))?;
            if *path == job {
                console.line(format!(
                    "The job {ACME_JOB} is removed, and the agents take over its account and certificates."
                ));
            }
        }
    }
    Ok(())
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
