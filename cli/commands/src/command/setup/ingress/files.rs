//! Makes the job file and its policy from the texts beside this file.
//!
//! In the job's text, `@word@` stands for a value, and a line that ends with `# if WORDS` is kept only if each word holds.

use super::DESCRIPTION;
use super::settings::Settings;

use model::ingress::{ACME_JOB, ALLOW, NAMESPACE, PROXY_JOB, SETTINGS};
use model::shell::drover;
use serde_json::json;

pub(super) const POLICY: &str = include_str!("proxy.policy.hcl");

/// A shell script that writes the files into its directory, and applies them as the command does.
pub(super) fn script(settings: &Settings) -> String {
    let stored = json!({"Items": settings.stored.items()});
    let in_namespace = |words| drover(words).flag("-namespace", NAMESPACE);
    let put = |path, items| in_namespace("var put -force").argument(path).argument(items).to_string();
    [
        "#!/bin/sh\nset -e\n".to_owned(),
        format!("cat >{PROXY_JOB}.policy.hcl <<'FILE'\n{POLICY}FILE\n"),
        format!("cat >{PROXY_JOB}.nomad.hcl <<'FILE'\n{}FILE\n", job(settings)),
        format!("cat >{SETTINGS}.json <<'FILE'\n{stored:#}\nFILE\n"),
        drover("namespace apply").flag("-description", DESCRIPTION).argument(NAMESPACE).to_string(),
        put(ALLOW, format!("list={}", settings.allow)),
        put(SETTINGS, format!("@{SETTINGS}.json")),
        in_namespace("acl policy apply")
            .flag("-job", PROXY_JOB)
            .argument(PROXY_JOB)
            .argument(format!("{PROXY_JOB}.policy.hcl"))
            .to_string(),
        drover("job run").argument(format!("{PROXY_JOB}.nomad.hcl")).to_string(),
        format!("# After release 0.5.0, also run: {}", in_namespace("job stop -purge").argument(ACME_JOB)),
    ]
    .join("\n")
}

pub(super) fn job(settings: &Settings) -> String {
    // Docker publishes one port on both addresses, but Traefik itself needs an entry point for each.
    let listens_twice = settings.listens_on_ipv6 && settings.driver == "exec";
    let aliases = if settings.keeps_header_aliases { "keep" } else { "delete" };
    let entry_points = if listens_twice { &["https", "https6"][..] } else { &["https"] };
    let alias_flags =
        entry_points.iter().map(|name| format!("--entrypoints.{name}.http.aliasheadersstrategy={aliases}"));
    let holds = |case: &str| match case {
        "ipv6" => settings.listens_on_ipv6,
        "exec-ipv6" => listens_twice,
        "aliases" => settings.image_knows_header_aliases(),
        "access-log" => settings.has_access_log,
        "trusted" => !settings.stored.trusted_proxies.is_empty(),
        driver => driver == settings.driver,
    };
    let lines = include_str!("proxy.hcl").lines().filter_map(|line| match line.split_once(" # if ") {
        Some((line, cases)) => cases.split(' ').all(holds).then_some(line),
        None => Some(line),
    });
    let text: String = lines.flat_map(|line| [line, "\n"]).collect();
    let values = json!({
        "at": "@", "driver": settings.driver, "traefik": settings.traefik, "node_pool": settings.node_pool,
        "host_network": settings.host_network, "trusted": settings.stored.trusted_proxies.join(","),
        "aliases": aliases, "alias_flags": Vec::from_iter(alias_flags).join(" "),
        "plain": if listens_twice { "http, http6" } else { "http" },
        "memory": settings.memory_mb.to_string(), "soft_memory": (settings.memory_mb * 3 / 4).to_string(),
    });
    let part = |(at, part)| match at % 2 {
        0 => part,
        _ => values[part].as_str().expect("each word of the text has a value"),
    };
    text.split('@').enumerate().map(part).collect()
}
