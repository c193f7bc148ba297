//! Chooses the agent's environment variables that tasks and their templates get.

use std::collections::BTreeMap;

use drivers::raw_exec;
use sorting::Inserted;

/// What systemd tells the agent. A task would take it for its own, and could speak to systemd for the agent.
const OF_SYSTEMD: [&str; 6] =
    ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_FDNAMES", "LISTEN_PID"];
/// The search path, the locale and the time zone.
const HARMLESS: [&str; 6] = ["PATH", "LANG", "LANGUAGE", "LC_*", "TZ", "TZDIR"];
/// Programs read these in either case.
const PROXIES: [&str; 5] = ["HTTP_PROXY", "HTTPS_PROXY", "FTP_PROXY", "ALL_PROXY", "NO_PROXY"];

#[derive(Default)]
pub(crate) struct Inherited {
    all_but_denied: BTreeMap<String, String>,
    allowed: BTreeMap<String, String>,
}

impl Inherited {
    /// The lists are the client options `env.allowlist` and `env.denylist`. A name on both is denied.
    pub(crate) fn of_agent(allowlist: &[String], denylist: &[String]) -> Self {
        let variables = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        Inherited::among(variables.inserted(), allowlist, denylist)
    }

    fn among(mut variables: BTreeMap<String, String>, allowlist: &[String], denylist: &[String]) -> Self {
        variables.retain(|name, _| {
            !name.starts_with("NOMAD_")
                && !name.starts_with("DROVER_")
                && !OF_SYSTEMD.contains(&name.as_str())
                && !denylist.contains(name)
        });
        let mut allowed = variables.clone();
        allowed.retain(|name, value| {
            let mut patterns = HARMLESS.into_iter().chain(allowlist.iter().map(String::as_str));
            // A user's name alone may be a token too.
            let is_plain_proxy =
                PROXIES.iter().any(|proxy| proxy.eq_ignore_ascii_case(name)) && !value.contains('@');
            is_plain_proxy
                || patterns.any(|pattern| {
                    pattern.strip_suffix('*').map_or(pattern == name, |start| name.starts_with(start))
                })
        });
        Inherited { all_but_denied: variables, allowed }
    }

    /// A task of `raw_exec` could read the agent's environment anyway.
    pub(crate) fn by(&self, driver: &str) -> &BTreeMap<String, String> {
        if driver == raw_exec::NAME { &self.all_but_denied } else { &self.allowed }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_raw_exec_gets_what_no_list_allows() {
        let agent = "PATH=/bin LC_TIME=C TZ=UTC http_proxy=http://p HTTPS_PROXY=http://u:pw@p ALL_PROXY=token@p \
                     HCLOUD_TOKEN=x APP_A=1 APP_B=2 NOMAD_TOKEN=x";
        let pairs = agent.split(' ').filter_map(|pair| pair.split_once('='));
        let variables: BTreeMap<_, _> =
            pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let names = |driver: &str, allowlist: &[&str]| {
            let allowlist = Vec::from_iter(allowlist.iter().map(|name| (*name).to_owned()));
            let inherited = Inherited::among(variables.clone(), &allowlist, &["APP_B".to_owned()]);
            Vec::from_iter(inherited.by(driver).keys().cloned()).join(" ")
        };
        for driver in ["exec", "java", "qemu"] {
            assert_eq!(names(driver, &[]), "LC_TIME PATH TZ http_proxy");
        }
        assert_eq!(
            names("exec", &["APP_*", "HTTPS_PROXY", "HCLOUD"]),
            "APP_A HTTPS_PROXY LC_TIME PATH TZ http_proxy"
        );
        assert_eq!(
            names("raw_exec", &[]),
            "ALL_PROXY APP_A HCLOUD_TOKEN HTTPS_PROXY LC_TIME PATH TZ http_proxy"
        );
        assert_eq!(names("exec", &["*"]), names("raw_exec", &[]));
    }
}
