//! Makes the job files and policies from the texts beside this file.
//!
//! In a job's text, `@word@` stands for a value, and a line that ends with `# if WORDS` is kept only if each word holds.

use super::settings::Settings;
use super::{DESCRIPTION, NAMESPACE};
use crate::output::shell;
use api::ingress::{ACME_JOB, PROXY_JOB};
use serde_json::json;

pub(super) struct JobFiles {
    /// The job's id, and the name of its policy.
    pub(super) id: &'static str,
    pub(super) policy: &'static str,
    pub(super) job: String,
}

pub(super) fn jobs(settings: &Settings) -> [JobFiles; 2] {
    [
        (PROXY_JOB, include_str!("proxy.policy.hcl"), include_str!("proxy.hcl")),
        (ACME_JOB, include_str!("acme.policy.hcl"), include_str!("acme.hcl")),
    ]
    .map(|(id, policy, job)| JobFiles { id, policy, job: filled(job, settings) })
}

/// A shell script that writes the files into its directory, and applies them as the command does.
pub(super) fn script(settings: &Settings) -> String {
    let mut files = vec!["#!/bin/sh\nset -e\n".to_owned()];
    let mut commands = vec![
        format!("drover namespace apply -description {} {NAMESPACE}", shell::word(DESCRIPTION)),
        format!("drover var put -force -namespace {NAMESPACE} allow list={}", shell::word(&settings.allow)),
    ];
    for JobFiles { id, policy, job } in jobs(settings) {
        files.push(format!("cat >{id}.policy.hcl <<'FILE'\n{policy}FILE\n"));
        files.push(format!("cat >{id}.nomad.hcl <<'FILE'\n{job}FILE\n"));
        commands
            .push(format!("drover acl policy apply -namespace {NAMESPACE} -job {id} {id} {id}.policy.hcl"));
        commands.push(format!("drover job run {id}.nomad.hcl"));
    }
    [files, commands].concat().join("\n")
}

fn filled(text: &str, settings: &Settings) -> String {
    // Docker publishes one port on both addresses, but Traefik itself needs an entry point for each.
    let listens_twice = settings.listens_on_ipv6 && settings.driver == "exec";
    let mut routes = include_str!("routes.tpl").to_owned();
    if listens_twice {
        routes = routes.replace("[http]", "[http, http6]").replace("[https]", "[https, https6]");
    }
    let holds = |case: &str| match case {
        "ipv6" => settings.listens_on_ipv6,
        "exec-ipv6" => listens_twice,
        "ca" => !settings.ca_pem.is_empty(),
        "trusted" => !settings.trusted_proxies.is_empty(),
        driver => driver == settings.driver,
    };
    let lines = text.lines().filter_map(|line| match line.split_once(" # if ") {
        Some((line, cases)) => cases.split(' ').all(holds).then_some(line),
        None => Some(line),
    });
    let text: String = lines.flat_map(|line| [line, "\n"]).collect();
    let values = json!({
        "email": settings.email, "directory": settings.directory, "ca": json!(settings.ca_pem).to_string(),
        "driver": settings.driver, "traefik": settings.traefik, "lego": settings.lego,
        "node_pool": settings.node_pool, "host_network": settings.host_network,
        "trusted": settings.trusted_proxies.join(","), "routes.tpl": routes,
        "hosts.tpl": include_str!("hosts.tpl"), "acme.sh": include_str!("acme.sh"),
    });
    let part = |(at, part): (usize, &str)| match at % 2 {
        0 => part.to_owned(),
        _ => {
            let value = values[part].as_str().expect("each word of the texts has a value");
            value.trim_end().replace("${", "$${").replace("%{", "%%{")
        }
    };
    text.split('@').enumerate().map(part).collect()
}
