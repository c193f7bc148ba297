//! Finds what in a job, a variable or an auth method relies on Nomad's address, command or keys. Pure.

use std::collections::BTreeSet;

use serde_json::Value;

use super::string;
use super::verdict::Finding;

/// The ports on which Nomad's agents serve the API.
pub(super) type Ports = BTreeSet<u64>;

/// What a program's settings have if it calls the API at its default address, or finds it by name. In lower case.
const CALLERS: [&str; 11] = [
    "nomad_addr",
    "providers.nomad",
    "traefik_providers_nomad",
    "nomad_sd_configs",
    "discovery.nomad",
    "inputs.nomad",
    "nomad-autoscaler",
    "nomad.service.",
    "nomad-client",
    "service \"nomad\"",
    "http.nomad",
];
const COMMANDS: &str =
    "acl alloc deployment job node operator run server service status stop system var volume";
const UNTIL_THE_END: &str = "that leads to Nomad until Drover takes its ports in the last step, so give it Drover's \
                             address too if it must see the jobs that have moved";

pub(super) fn of_job(job: &Value, ports: &Ports) -> Vec<Finding> {
    let mut text = String::new();
    let mut found = Vec::new();
    add_text(&mut text, job, false);
    for task in each(&job["TaskGroups"]).flat_map(|group| each(&group["Tasks"])) {
        // In the order of a command line.
        add_text(&mut text, &task["Config"]["command"], true);
        add_text(&mut text, &task["Config"]["args"], true);
        let identities = each(&task["Identities"]).chain([&task["Identity"]]);
        let audiences = identities.flat_map(|identity| each(&identity["Audience"])).map(string);
        found.extend(audiences.filter(|audience| *audience != "nomadproject.io").map(|audience| {
            Finding::differs(format!(
                "it has an identity for {audience:?}, which Drover signs with keys of its own; let that party trust \
                 Drover's /.well-known/jwks.json before the job moves"
            ))
        }));
    }
    [found, of_text(&text, ports)].concat()
}

/// A finding never quotes the text, which may hold secrets.
pub(super) fn of_text(text: &str, ports: &Ports) -> Vec<Finding> {
    let text = Vec::from_iter(text.to_lowercase().split_whitespace()).join(" ");
    // The Task API's socket leads to the agent that runs the task.
    let has_socket = text.contains("api.sock") || text.contains("nomad_unix_addr");
    let has_provider = has_word(&text, "providers:") && text.contains(" nomad: ");
    let caller =
        CALLERS.into_iter().find(|word| has_word(&text, word)).or(has_provider.then_some("a provider"));
    let address = match (port_in(&text, ports), caller) {
        (Some(port), _) => Some(format!("it names Nomad's port {port}; {UNTIL_THE_END}")),
        (None, Some(word)) if !has_socket => {
            Some(format!("it seems to call Nomad's API ({word}); {UNTIL_THE_END}"))
        }
        _ => None,
    };
    let command = COMMANDS.split(' ').any(|verb| has_word(&text, &format!("nomad {verb}"))).then_some(
        "it seems to run Nomad's command, which works against Drover; keep that program, or make `nomad` a link to \
         `drover`",
    );
    let backup = (text.contains("operator snapshot") || text.contains("operator/snapshot")).then_some(
        "it seems to save backups, which restore Drover's variables on new servers only with a key; set \
         server.snapshot_key_file on every server, and keep a copy of that key",
    );
    address
        .into_iter()
        .chain(command.into_iter().chain(backup).map(str::to_owned))
        .map(Finding::differs)
        .collect()
}

pub(super) fn of_variable(variable: &Value, ports: &Ports) -> Vec<Finding> {
    let mut text = String::new();
    add_text(&mut text, &variable["Items"], false);
    of_text(&text, ports)
}

pub(super) fn of_auth_method(method: &Value, ports: &Ports) -> Vec<Finding> {
    let config = &method["Config"];
    let mut found = Vec::new();
    if each(&config["SigningAlgs"]).any(|algorithm| algorithm == "ES512") {
        let text = "Drover does not verify ES512; let the provider sign in another way, and take it out of SigningAlgs";
        found.push(Finding::stops(text.to_owned()));
    }
    let mut differs = |text: &str| found.push(Finding::differs(text.to_owned()));
    if !string(&config["OIDCClientSecret"]).is_empty() {
        differs(
            "Nomad may hide its OIDC client secret; set it after the import with `drover acl auth-method update`",
        );
    }
    if config["OIDCClientAssertion"]["KeySource"] == "nomad" {
        differs("its provider trusts Nomad's keys; let it trust Drover's /.well-known/jwks.json too");
    }
    for field in ["AllowedRedirectURIs", "JWKSURL", "OIDCDiscoveryURL"] {
        if let Some(port) = port_in(&config[field].to_string(), ports) {
            differs(&format!(
                "{field} names Nomad's port {port}; name Drover's address to use it before Drover takes that port"
            ));
        }
    }
    found
}

pub(super) fn each(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Adds all keys and strings. Numbers count only in a driver's options, because elsewhere they are sizes and times.
pub(super) fn add_text(text: &mut String, value: &Value, with_numbers: bool) {
    match value {
        Value::String(word) => text.extend([word, " "]),
        Value::Number(number) if with_numbers => text.extend([&number.to_string(), " "]),
        Value::Array(items) => items.iter().for_each(|item| add_text(text, item, with_numbers)),
        Value::Object(fields) => {
            for (key, field) in fields {
                text.extend([key, "= "]);
                add_text(text, field, with_numbers || key == "Config");
            }
        }
        _ => {}
    }
}

fn port_in(text: &str, ports: &Ports) -> Option<u64> {
    // A hyphen belongs to the word, or a part of a UUID would count. A shell's default value has one before it.
    let words = || text.split(|letter: char| !letter.is_alphanumeric() && letter != '-');
    ports.iter().copied().find(|port| words().any(|word| word.trim_start_matches('-').parse() == Ok(*port)))
}

/// `NOMAD_ADDR_http` is a task's own address, and does not have the word `NOMAD_ADDR`.
fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        let goes_on = |letter: char| letter.is_alphanumeric() || (letter == '_' && word == "nomad_addr");
        !text[..at].ends_with(char::is_alphanumeric)
            && (word.ends_with('.') || !text[at + word.len()..].starts_with(goes_on))
    })
}
