//! Judges an agent's certificate, of which Nomad shows only the path.

use std::net::{SocketAddr, UdpSocket};
use std::path::Path;

use serde_json::Value;
use transport::{Role, Settings, Transport};

use super::string;
use super::verdict::Finding;

pub(crate) const REFUSED: &str =
    "Drover refuses certificates with P-521, with ECDSA and SHA-512, or of X.509 version 1";

/// `config` is what the agent shows. `is_verified` says that this command has verified the certificate when it asked.
pub(super) fn finding(config: &Value, is_verified: bool) -> Option<Finding> {
    let settings = settings(config);
    if !settings.http && !settings.rpc {
        return None;
    }
    let can_read = |path: &&String| Path::new(path).is_absolute() && std::fs::File::open(path).is_ok();
    if is_on_this_machine(config)
        && [&settings.ca_file, &settings.cert_file, &settings.key_file].iter().all(can_read)
    {
        let role = if config["Server"]["Enabled"] == true { Role::Server } else { Role::Client };
        let transport = Transport::default();
        let fault = transport
            .load(&settings)
            .map_or_else(|error| Some(error.to_string()), |()| transport.own_fault(role));
        return fault
            .map(|fault| Finding::stops(format!("{fault}; change that for Drover's agent. {REFUSED}")));
    }
    // Both ports have the same certificate.
    (!(settings.http && is_verified)).then(|| {
        Finding::unread(format!(
            "its certificate cannot be read from here, and {REFUSED}; run `drover config validate` on its machine, and \
             heed the warnings about tls"
        ))
    })
}

fn settings(config: &Value) -> Settings {
    let tls = &config["TLSConfig"];
    let text = |field: &str| string(&tls[field]).to_owned();
    Settings {
        region: string(&config["Region"]).to_owned(),
        http: tls["EnableHTTP"] == true,
        rpc: tls["EnableRPC"] == true,
        ca_file: text("CAFile"),
        cert_file: text("CertFile"),
        key_file: text("KeyFile"),
        verify_server_hostname: tls["VerifyServerHostname"] == true,
        verify_https_client: tls["VerifyHTTPSClient"] == true,
        min_version: text("TLSMinVersion"),
        cipher_suites: text("TLSCipherSuites"),
        ..Settings::default()
    }
}

/// Other machines have other files at the same paths. Only an address of this machine can be bound; nothing is sent.
fn is_on_this_machine(config: &Value) -> bool {
    let address = string(&config["AdvertiseAddrs"]["HTTP"]).parse::<SocketAddr>();
    address.is_ok_and(|address| UdpSocket::bind((address.ip(), 0)).is_ok())
}
