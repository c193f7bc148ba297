//! Completes the `consul` block with the variables for TLS that Consul's own programs read. Pure.

use config::Consul as Settings;
use transport::ClientTls;

/// The URL and the TLS settings with which to reach Consul. A file or a scheme that the block names comes first.
pub(super) fn connection(
    url: &str,
    settings: &Settings,
    variable: impl Fn(&str) -> Option<String>,
) -> (String, ClientTls) {
    let flag = |name| gotext::strconv::parse_bool(&variable(name)?.to_lowercase()).ok();
    let or = |configured: &str, name| {
        if configured.is_empty() { variable(name).unwrap_or_default() } else { configured.to_owned() }
    };
    let secure = !settings.address.contains("://") && flag("CONSUL_HTTP_SSL") == Some(true);
    let url = match url.strip_prefix("http://") {
        Some(host) if secure => format!("https://{host}"),
        _ => url.to_owned(),
    };
    let tls = ClientTls {
        ca_cert: or(&settings.ca_file, "CONSUL_CACERT"),
        ca_path: if settings.ca_file.is_empty() { or("", "CONSUL_CAPATH") } else { String::new() },
        client_cert: or(&settings.cert_file, "CONSUL_CLIENT_CERT"),
        client_key: or(&settings.key_file, "CONSUL_CLIENT_KEY"),
        server_name: or("", "CONSUL_TLS_SERVER_NAME"),
        skip_verify: !settings.verify_ssl || flag("CONSUL_HTTP_SSL_VERIFY") == Some(false),
    };
    (url, tls)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_fill_in_what_the_block_leaves_out() {
        let variable = |name: &str| Some(if name.contains("SSL") { "true" } else { name }.to_owned());
        let mut settings =
            Settings { address: "consul:8501".into(), key_file: "own".into(), ..Settings::default() };
        let (url, tls) = connection(&settings.url(), &settings, variable);
        assert_eq!((url.as_str(), tls.skip_verify), ("https://consul:8501", false));
        assert_eq!(
            [tls.ca_cert, tls.client_cert, tls.client_key],
            ["CONSUL_CACERT", "CONSUL_CLIENT_CERT", "own"]
        );
        assert_eq!(connection(&settings.url(), &settings, |_| None).0, "http://consul:8501");
        settings.address = "http://consul:8500".into();
        assert_eq!(connection(&settings.url(), &settings, variable).0, "http://consul:8500");
    }
}
