//! Applies the `tls` block, at startup and on SIGHUP.

use config::Config;
use transport::{Role, Settings, TlsError, Transport};

/// Reads the certificates into `transport`. Returns warnings about settings that work but protect less than it seems.
pub fn load(config: &Config, transport: &Transport) -> Result<Vec<String>, TlsError> {
    let tls = &config.tls;
    let dir = super::membership::dir(config);
    // After an error the files may still work, and loading them says so if not.
    let is_repaired = dir.as_ref().is_some_and(|dir| dir.repair().unwrap_or(false));
    let [ca_file, cert_file, key_file] = match dir {
        Some(dir) => [dir.ca_file(), dir.cert_file(), dir.key_file()].map(|path| path.display().to_string()),
        None => [&tls.ca_file, &tls.cert_file, &tls.key_file].map(String::clone),
    };
    transport.load(&Settings {
        managed: tls.managed,
        region: config.region.clone(),
        http: tls.http,
        rpc: tls.rpc,
        ca_file,
        cert_file,
        key_file,
        verify_server_hostname: tls.verify_server_hostname,
        verify_https_client: tls.verify_https_client,
        rpc_upgrade_mode: tls.rpc_upgrade_mode,
        min_version: tls.tls_min_version.clone(),
        cipher_suites: tls.tls_cipher_suites.clone(),
        prefer_server_cipher_suites: tls.tls_prefer_server_cipher_suites,
    })?;
    let gaps = [
        (
            is_repaired,
            "this machine's cert.pem or ca.pem had been changed, so the agent has written it again",
        ),
        (
            config.acl.enabled && !tls.rpc && !config.trusted_networks.is_empty(),
            "ACLs are on, but RPC has no mutual TLS: any program in trusted_networks can act as a server \
             and read all secrets; set tls.rpc and tls.verify_server_hostname",
        ),
        (
            tls.rpc && tls.rpc_upgrade_mode,
            "tls.rpc_upgrade_mode is on: RPC accepts peers without a certificate",
        ),
        (
            tls.rpc && !tls.verify_server_hostname,
            "tls.verify_server_hostname is off: any certificate of the authority can act as a server",
        ),
        (tls.verify_server_hostname && !tls.rpc, "tls.verify_server_hostname has no effect without tls.rpc"),
        (tls.verify_https_client && !tls.http, "tls.verify_https_client has no effect without tls.http"),
    ];
    let warnings = gaps.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned());
    let role = if config.server.enabled { Role::Server } else { Role::Client };
    // The agent renews a managed certificate at once.
    Ok(warnings.chain(transport.own_fault(role).filter(|_| !tls.managed)).collect())
}
