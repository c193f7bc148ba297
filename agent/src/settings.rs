//! Merges and validates configuration files and flags, at startup and on SIGHUP.

use super::error::AgentError;
use config::Config;
use std::path::PathBuf;

/// What the command line says.
#[derive(Clone)]
pub struct Flags {
    pub dev: bool,
    pub config: Vec<PathBuf>,
    pub overrides: config::Overrides,
    pub has_encrypt: bool,
    pub end_tasks: bool,
}

pub(super) struct Settings {
    pub(super) config: Config,
    /// What the machine held at the start, if the cluster issues its own certificates.
    pub(super) grant: Option<enrollment::Grant>,
    /// The values of `-config`.
    pub(super) config_paths: Vec<PathBuf>,
    /// The files that were loaded.
    pub(super) files: Vec<PathBuf>,
    pub(super) written: config::Written,
    /// Warnings to log once logging is set up.
    pub(super) warnings: Vec<String>,
}

/// Loads the files, applies the flags and validates the result.
pub(super) fn load(flags: &Flags) -> Result<Settings, AgentError> {
    let loaded = config::load(&flags.config, flags.dev)?;
    let mut config = loaded.config;
    let followed = config.follow_devices(&runtime::network::device_addresses());
    flags.overrides.clone().apply(&mut config);
    render_addresses_to_join(&mut config)?;
    config.render_consul_address()?;
    config.validate()?;
    let mut warnings = [loaded.warnings, followed].concat();
    warnings.extend(config.warnings());
    let (leaves, drains) =
        (config.leave_on_interrupt || config.leave_on_terminate, config.client.drain_on_shutdown.is_some());
    if leaves && !drains && !config.server.enabled {
        warnings.push("leave_on_interrupt and leave_on_terminate have no effect on a client agent without drain_on_shutdown".to_owned());
    }
    if drains && !leaves {
        warnings.push(
            "client.drain_on_shutdown has no effect without leave_on_interrupt or leave_on_terminate"
                .to_owned(),
        );
    }
    warnings.extend(flags.has_encrypt.then(|| format!("-encrypt has no effect: {}", config::NO_GOSSIP)));
    let joined = [&config.server.join(), &config.client.server_join];
    if joined.iter().any(|join| !join.start_join.is_empty()) {
        warnings.push(
            "start_join is used like retry_join: its addresses are tried until one answers, and the agent does not end \
             when none does"
                .to_owned(),
        );
    }
    let grant = super::membership::complete(&mut config)?;
    Ok(Settings {
        config,
        grant,
        config_paths: flags.config.clone(),
        files: loaded.files,
        written: loaded.written,
        warnings,
    })
}

/// A template may select several addresses.
fn render_addresses_to_join(config: &mut Config) -> Result<(), config::EndpointError> {
    let (server, client) = (&mut config.server, &mut config.client);
    for (key, addresses) in [
        ("server.retry_join", &mut server.retry_join),
        ("server.start_join", &mut server.start_join),
        ("server.server_join.retry_join", &mut server.server_join.retry_join),
        ("server.server_join.start_join", &mut server.server_join.start_join),
        ("client.servers", &mut client.servers),
        ("client.server_join.retry_join", &mut client.server_join.retry_join),
        ("client.server_join.start_join", &mut client.server_join.start_join),
    ] {
        for value in std::mem::take(addresses) {
            match runtime::network::render(&value) {
                // Such an entry has blanks of its own, and an error must not show its secrets.
                _ if cloud::LookUp::is_one(&value) => addresses.push(value),
                Ok(_) if !value.contains("{{") => addresses.push(value),
                Ok(rendered) => addresses.extend(rendered.split_whitespace().map(str::to_owned)),
                Err(reason) => return Err(config::EndpointError::Template { key, value, reason }),
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `GetInterfaceIP "lo"` would prefer a further address that the machine has on `lo`.
    const LOOPBACK: &str = r#"{{ GetAllInterfaces | include "network" "127.0.0.0/8" | attr "address" }}"#;

    #[test]
    fn consuls_address_is_a_template() {
        let mut config = Config::default();
        for scheme in ["", "http://"] {
            config.consul.address = format!("{scheme}{LOOPBACK}:18500");
            config.render_consul_address().unwrap();
            assert_eq!(config.consul.url(), "http://127.0.0.1:18500");
        }
        config.consul.address = "{{ Nothing }}".into();
        assert!(config.render_consul_address().unwrap_err().to_string().contains("consul.address"));
    }

    #[test]
    fn addresses_to_join_are_templates() {
        let mut config = Config::default();
        config.client.servers = vec!["a:1".into(), format!("{LOOPBACK}:2")];
        render_addresses_to_join(&mut config).unwrap();
        assert_eq!(config.client.servers, ["a:1", "127.0.0.1:2"]);
        config.server.retry_join = vec!["{{ Nothing }}".into()];
        assert!(render_addresses_to_join(&mut config).unwrap_err().to_string().contains("server.retry_join"));
    }
}
