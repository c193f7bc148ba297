//! Files that Nomad accepts load, and each key in them either takes effect or is named.

use serde_json::json;

use super::*;

fn loaded(text: &str) -> Result<Loaded, ConfigError> {
    let directory = tempfile::tempdir().unwrap();
    load(&[write(directory.path(), "a.hcl", text)], false)
}

#[test]
fn a_key_that_nomad_ignores_gets_a_warning() {
    for (text, key) in [
        ("consul { server_tags = [\"blue\"] }", "consul.server_tags"),
        ("vault { enabled = true\n default_identity { odd = 1 } }", "vault.default_identity.odd"),
        ("plugin \"docker\" { cleanup { image = true } }", "plugin.docker.cleanup"),
        ("client { host_volume \"v\" { path = \"/v\"\n readonly = true } }", "client.host_volume.v.readonly"),
        ("client { template { wait { least = \"1s\" } } }", "client.template.wait.least"),
        ("client { stats { data_points = 3 } }", "client.stats"),
        ("server { preemption_config { } }", "server.preemption_config"),
        ("server_join { retry_join = [\"a\"] }", "server_join"),
        ("meta { rack = 1 }", "meta"),
    ] {
        let Loaded { warnings, config, .. } = loaded(text).unwrap();
        assert!(
            warnings.len() == 1 && warnings[0].contains(&format!(": {key} has no effect: ")),
            "{warnings:?}"
        );
        assert!(config.server.join().retry_join.is_empty(), "{text}");
    }
    for refused in
        ["consulx { }", "client { retry_join = [] }", "tls { verify = true }", "consul { ssl = \"x\" }"]
    {
        assert!(loaded(refused).is_err(), "{refused}");
    }
}

#[test]
fn a_wrong_value_is_an_error_also_in_a_key_that_earlier_releases_did_not_read() {
    for (text, key) in [
        ("client { template { use_client_consul_token = \"x\" } }", "use_client_consul_token"),
        ("consul { checks_use_advertise = \"x\" }", "checks_use_advertise"),
        ("consul { service_auth_method { a = 1 } }", "service_auth_method"),
        ("consul { service_identity { ttl = \"x\" } }", "service_identity"),
        ("consul { task_auth_method { a = 1 } }", "task_auth_method"),
        ("consul { task_identity { ttl = \"x\" } }", "task_identity"),
    ] {
        let error = loaded(text).unwrap_err().to_string();
        assert!(error.contains(key), "{text}: {error}");
    }
}

#[test]
fn keys_are_read_in_any_case_and_names_keep_theirs() {
    let text =
        "Datacenter = \"West\"\nCLIENT { Meta { Rack = \"A\" }\n host_volume \"Data\" { Path = \"/D\" } }";
    let Config { datacenter, client, .. } = loaded(text).unwrap().config;
    assert_eq!([&datacenter, &client.meta["Rack"], &client.host_volume["Data"].path], ["West", "A", "/D"]);
    assert!(loaded("Region = \"a\"\nregion = \"b\"").is_err());
}

#[test]
fn a_duration_without_a_unit_is_named() {
    for (text, key) in [
        ("client { max_kill_timeout = 60 }", "client.max_kill_timeout"),
        ("plugin \"docker\" { config { gc { image_delay = 180 } } }", "plugin.docker.config.gc.image_delay"),
    ] {
        let error = loaded(text).unwrap_err().to_string();
        assert!(
            error.ends_with(&format!("a.hcl:1: {key}: a duration needs a unit, as in \"60s\"")),
            "{error}"
        );
    }
    assert!(
        loaded("server { heartbeat_grace = 0 }\nplugin \"docker\" { config { pids_limit = 9 } }").is_ok()
    );
    assert!(loaded("client { max_kill_timeout = -1 }").is_err());
}

#[test]
fn dockers_options_become_its_config_unless_it_has_one() {
    let options = r#"client { options {
        "docker.privileged.enabled" = true, "docker.volumes.enabled" = "T", "docker.cleanup.image" = "false"
        "docker.cleanup.image.delay" = "1h", "docker.caps.whitelist" = "CHOWN, NET_ADMIN"
    } }"#;
    let alone = loaded(&format!("{options}\nplugin \"docker\" {{ }}")).unwrap();
    let expected = json!({
        "allow_privileged": true, "allow_caps": ["CHOWN", "NET_ADMIN"],
        "volumes": {"enabled": true}, "gc": {"image": false, "image_delay": "1h"},
    });
    assert_eq!(json!(alone.config.plugin["docker"].config), expected);
    for (wrong, words) in [
        (r#""docker.endpoint" = "tcp://127.0.0.1:1""#, "Unix"),
        (r#""docker.cleanup.container" = "no""#, r#""docker.cleanup.container" cannot be "no""#),
    ] {
        let error = loaded(&format!("client {{ options {{ {wrong} }} }}")).unwrap_err().to_string();
        assert!(error.contains(words), "{error}");
    }
    assert!(alone.warnings.is_empty() && alone.config.warnings().is_empty());

    let replaced =
        loaded(&format!("{options}\nplugin \"docker\" {{ config {{ pids_limit = 9 }} }}")).unwrap();
    assert_eq!(json!(replaced.config.plugin["docker"].config), json!({"pids_limit": 9}));
    assert_eq!(replaced.warnings.len(), 5);
}
