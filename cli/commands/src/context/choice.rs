//! Decides what a command takes from a context, and what from its flags and the `NOMAD_*` variables.

use super::{ContextError, NONE, Store, VARIABLE};
use crate::args::{Connection, General};

type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The connection of a command.
pub(crate) fn connection(
    general: &General,
    environment: Environment<'_>,
) -> Result<Connection, ContextError> {
    let given = general.connection(environment);
    let variable = set(environment("NOMAD_ADDR"));
    let has_flag = set(general.address.clone()).is_some();
    let named = set(general.context.clone());
    let saved = saved(named.as_deref(), environment);
    if named.is_none() && (has_flag || variable.is_some()) {
        // A command that says where to go must work whatever state the contexts are in.
        let own = saved.ok().flatten().filter(|saved| has_address(saved, &given.address));
        return Ok(own.and_then(|saved| merge(general, environment, saved).ok()).unwrap_or(given));
    }
    match saved? {
        None => Ok(given),
        // The variables describe another cluster, whose token must not go to this one.
        Some(saved) if variable.is_some_and(|address| !has_address(&saved, &address)) => {
            merge(general, &|_| None, saved)
        }
        Some(saved) => merge(general, environment, saved),
    }
}

fn set(text: Option<String>) -> Option<String> {
    text.filter(|text| !text.is_empty())
}

fn saved(named: Option<&str>, environment: Environment<'_>) -> Result<Option<Connection>, ContextError> {
    let asked = named.map(str::to_owned).or_else(|| set(environment(VARIABLE)));
    let store = match Store::of(environment) {
        Err(_) if asked.is_none_or(|name| name == NONE) => return Ok(None),
        store => store?,
    };
    store.in_use(named)?.map(|name| store.connection(&name)).transpose()
}

/// Only HTTPS counts: `http://127.0.0.1:4646` may be a tunnel today, and a test's agent tomorrow.
fn has_address(saved: &Connection, list: &str) -> bool {
    let is_saved = |one: &str| saved.address.split(',').any(|own| own == one.trim().trim_end_matches('/'));
    is_https(list) && list.split(',').all(is_saved)
}

fn is_https(list: &str) -> bool {
    list.split(',').all(|one| one.trim().starts_with("https://"))
}

/// Fills in from the context what flags and variables leave open.
fn merge(
    general: &General,
    environment: Environment<'_>,
    saved: Connection,
) -> Result<Connection, ContextError> {
    let mut merged = general.connection(|name| {
        let given = set(environment(name));
        given.or_else(|| (name == "NOMAD_ADDR").then(|| saved.address.clone()))
    });
    let tls = &mut merged.tls;
    if tls.ca_cert.is_empty() && tls.ca_path.is_empty() {
        tls.ca_cert.clone_from(&saved.tls.ca_cert);
    }
    if tls.server_name.is_empty() && tls.ca_cert == saved.tls.ca_cert {
        tls.server_name.clone_from(&saved.tls.server_name);
    }
    if tls.client_cert.is_empty() && tls.client_key.is_empty() {
        (tls.client_cert, tls.client_key) = (saved.tls.client_cert.clone(), saved.tls.client_key.clone());
    }
    // An empty token counts too. `NOMAD_TOKEN=$(cat missing)` must not run with the saved token's permissions.
    let has_token = general.token.is_some() || environment("NOMAD_TOKEN").is_some();
    if !has_token && !saved.token.is_empty() {
        if let Some(setting) = weakening(&merged, &saved) {
            return Err(ContextError::Unverified { name: saved.context, setting });
        }
        merged.token = saved.token;
    }
    Ok(Connection { context: saved.context, ..merged })
}

/// The setting with which the connection might end elsewhere than at a server of the context.
fn weakening(merged: &Connection, saved: &Connection) -> Option<&'static str> {
    let (tls, own) = (&merged.tls, &saved.tls);
    let is_own = merged.address == saved.address || has_address(saved, &merged.address);
    let is_verified = !own.ca_cert.is_empty() && !own.server_name.is_empty() && is_https(&merged.address);
    let settings = [
        (tls.skip_verify, "-tls-skip-verify or NOMAD_SKIP_VERIFY"),
        (!tls.ca_path.is_empty(), "-ca-path or NOMAD_CAPATH"),
        (tls.ca_cert != own.ca_cert, "-ca-cert or NOMAD_CACERT"),
        (tls.server_name != own.server_name, "-tls-server-name or NOMAD_TLS_SERVER_NAME"),
        (!is_own && !is_verified, "this address"),
    ];
    settings.into_iter().find(|(applies, _)| *applies).map(|(_, setting)| setting)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::parsed;
    use crate::context::Context;

    /// The address and the token of `job status`, or its error. The contexts are `a`, which is current, and `b`.
    fn outcome(variables: &str, flags: &str) -> String {
        let home = tempfile::tempdir().unwrap();
        let variables = format!("{variables} HOME={}", home.path().display());
        let environment = |name: &str| {
            variables.split(' ').find_map(|pair| Some(pair.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
        };
        let store = Store::of(environment).unwrap();
        for name in ["b", "a"] {
            let context = Context {
                addresses: vec![format!("https://{name}2")],
                servers: vec![format!("https://{name}1"), format!("https://{name}2")],
                server_name: "server.global.nomad".to_owned(),
                has_ca: true,
                token: format!("of-{name}"),
                ..Context::default()
            };
            store.save(name, &context, "").and_then(|()| store.make_current(name)).unwrap();
        }
        match connection(&parsed(format!("job status {flags}").trim()), &environment) {
            Ok(connection) => format!("{} {}", connection.address, connection.token),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn flags_and_variables_come_before_the_context() {
        for (variables, flags, expected) in [
            ("", "", "https://a2,https://a1 of-a"),
            ("NOMAD_TOKEN=own", "", "https://a2,https://a1 own"),
            ("NOMAD_TOKEN=", "", "https://a2,https://a1 "),
            ("", "-tls-skip-verify -token own", "https://a2,https://a1 own"),
            ("", "-address https://a1/", "https://a1/ of-a"),
            ("DROVER_CONTEXT=b", "", "https://b2,https://b1 of-b"),
            ("DROVER_CONTEXT=none", "", "http://127.0.0.1:4646 "),
            ("DROVER_CONTEXT=gone NOMAD_ADDR=http://c", "", "http://c "),
            ("DROVER_CONTEXT=gone", "", "there is no context \"gone\"; see \"drover context list\""),
            ("NOMAD_ADDR=https://c NOMAD_TOKEN=of-c", "-context b", "https://b2,https://b1 of-b"),
            ("", "-context b -address https://tunnel", "https://tunnel of-b"),
        ] {
            assert_eq!(outcome(variables, flags), expected, "{variables} {flags}");
        }
    }

    #[test]
    fn a_saved_token_goes_only_to_its_own_cluster() {
        for address in ["https://c", "http://a1", "https://a1,https://c", "https://a1@c", "https://a1.c"] {
            assert_eq!(outcome("", &format!("-address {address}")), format!("{address} "));
            assert_eq!(outcome(&format!("NOMAD_ADDR={address}"), ""), format!("{address} "));
        }
        assert_eq!(outcome("", "-address https://a1 -tls-skip-verify"), "https://a1 ");
        for (variables, flags) in [
            ("NOMAD_SKIP_VERIFY=1", ""),
            ("NOMAD_CACERT=other.pem", ""),
            ("", "-ca-path others"),
            ("", "-tls-server-name client.global.nomad"),
            ("", "-context a -address http://a1"),
        ] {
            assert!(outcome(variables, flags).contains("is not sent with"), "{variables} {flags}");
        }
    }
}
