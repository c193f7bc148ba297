//! Judges an agent's configuration by loading it as Drover would.

use std::path::Path;

use config::{Config, ConfigError, WITHOUT_EFFECT, Written};
use model::shell::drover;
use serde_json::{Value, json};

use super::verdict::Finding;
use super::{ClientErrors, defaults, shown};
use shown::Setting;

/// `shown` is the configuration in an answer of `/v1/agent/self`.
pub(super) fn findings(shown: &Value, client_errors: ClientErrors) -> Vec<Finding> {
    // An address that this machine has, in the place of the agent's.
    let mut file = json!({"bind_addr": "127.0.0.1"});
    let mut found = Vec::new();
    // Each key is loaded by itself first, because loading ends at its first error.
    for setting in shown::settings(shown) {
        match loadable(&setting) {
            Ok(value) => {
                found.extend(without_effect(&setting));
                put(&mut file, &setting.key, value);
            }
            Err(error) => found.push(refusal(&setting.key, error)),
        }
    }
    let mut config = match load(&file) {
        Ok(config) => Config { dev_mode: shown["DevMode"] == true, ..config },
        Err(error) => return [found, vec![refusal("the configuration", error)]].concat(),
    };
    let (warnings, wrong) = config.apply_docker_options();
    let wrong = wrong.iter().map(ToString::to_string);
    let faults =
        config.faults().into_iter().map(|fault| fault.to_string()).chain(wrong).chain(client_errors(&config));
    found.extend(
        faults.map(|fault| Finding::stops(advised(fault, "change that in Drover's copy of the files"))),
    );
    found.extend(config.warnings().into_iter().chain(warnings).map(Finding::differs));
    found.extend(trusting(&file).map(Finding::differs));
    found.extend(closed_defaults(config, file, shown).map(Finding::differs));
    found
}

/// These depend on the agent's addresses, which the other checks leave out.
fn closed_defaults(mut config: Config, mut file: Value, shown: &Value) -> impl Iterator<Item = String> {
    let (addresses, client) = (&shown["Addresses"], &shown["Client"]);
    for (key, value) in [
        (&mut config.bind_addr, &shown["BindAddr"]),
        (&mut config.addresses.http, &addresses["HTTP"]),
        (&mut config.addresses.rpc, &addresses["RPC"]),
        (&mut config.client.network_interface, &client["NetworkInterface"]),
    ] {
        super::string(value).clone_into(key);
    }
    // Nomad shows its default `true` too, so only `false` is the operator's choice.
    const WILDCARD: &str = "bind_wildcard_default_host_network";
    if let Some(block) = file["client"].as_object_mut() {
        block.remove(WILDCARD);
        block.extend(
            (client["BindWildcardDefaultHostNetwork"] == false).then(|| (WILDCARD.to_owned(), false.into())),
        );
    }
    // Nomad has no file sources.
    config.client.artifact.disable_file_sources = true;
    config.closed_defaults(&Written::of(file)).into_iter().map(|closed| closed.to_string())
}

/// Those who trust Nomad's keys, by the agent's settings.
fn trusting(file: &Value) -> impl Iterator<Item = String> {
    let has_logins = ["service_identity", "task_identity"].iter().any(|key| !file["consul"][key].is_null());
    let advice = |peer: &str, keys: &str| {
        format!(
            "let {peer} trust them too, by `{}` with -auth-method and Drover's address in -jwks-url, and \
             name that auth method in {keys}",
            drover("setup").argument(peer.to_lowercase())
        )
    };
    let all = [
        has_logins.then(|| advice("Consul", "consul.service_auth_method and consul.task_auth_method")),
        (file["vault"]["enabled"] == true).then(|| advice("Vault", "vault.jwt_auth_backend_path")),
        file["server"]["oidc_issuer"].is_string().then(|| {
            "the address in server.oidc_issuer must serve them before a job moves that relies on it"
                .to_owned()
        }),
    ];
    all.into_iter().flatten().map(|advice| format!("Drover signs identities with keys of its own; {advice}"))
}

/// The setting's value in a form that Drover loads. Nomad shows a duration as a number of nanoseconds.
fn loadable(Setting { key, value }: &Setting) -> Result<Value, ConfigError> {
    let alone = |value: Value| {
        // Drover does not read a `vault` block that is turned off.
        let mut file = json!({"vault": {"enabled": true}});
        put(&mut file, key, value.clone());
        load(&file).map(|_| value)
    };
    alone(value.clone()).or_else(|error| match value {
        Value::Number(number) => alone(format!("{number}ns").into()).map_err(|_| error),
        _ => Err(error),
    })
}

fn load(file: &Value) -> Result<Config, ConfigError> {
    config::parse(&file.to_string(), Path::new("Nomad"))
}

fn put(file: &mut Value, key: &str, value: Value) {
    let place = key.split('.').fold(file, |block, name| {
        if !block.is_object() {
            *block = json!({});
        }
        &mut block[name]
    });
    *place = value;
}

fn refusal(key: &str, error: ConfigError) -> Finding {
    match error {
        ConfigError::Unsupported { what, .. } => Finding::stops(format!(
            "{what} is not supported; remove it from Drover's copy of the files, or stay on Nomad if you need it"
        )),
        ConfigError::Invalid { key, message, .. } => {
            Finding::stops(format!("{key}: {message}; change that in Drover's copy of the files"))
        }
        // The field may have a key of another name, or none.
        _ => Finding::unread(format!(
            "Nomad shows {key}, which the check does not know; run `drover config validate` on the agent's files"
        )),
    }
}

/// Nomad shows its defaults too, which are not worth a word.
fn without_effect(setting: &Setting) -> Option<Finding> {
    let covers = |key: &str| {
        setting.key.strip_prefix(key).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    let mut all = WITHOUT_EFFECT.iter().flat_map(|one| one.keys.iter().map(move |key| (*key, one.reason)));
    let (key, reason) = all.find(|(key, _)| covers(key)).filter(|_| !defaults::has(setting))?;
    Some(Finding::differs(format!("{key} has no effect: {reason}")))
}

/// Adds advice to an error that gives none.
fn advised(error: String, advice: &str) -> String {
    if error.contains("; ") { error } else { format!("{error}; {advice}") }
}
