//! The routes that templates get, and what `setup ingress` prints and refuses. `tests/ingress` runs its job.

use serde_json::{Value, json};

use crate::setups::agent::{Agent, Done, eventually, job};

const TOKEN: &str = "6f3b1c52-8d0a-4e7b-9c41-2a5d7e9f0b13";
const ROUTES: &str = r#"{{ with httpsRoutes "default staging=*.staging.test default=own.staging.test" }}
{{- range .Routes }}{{ .Host }} {{ .Namespace }}/{{ .JobID }} {{ len .Backends }}, {{ end }}{{ len .Refusals }} refused{{ end }}"#;

fn run(agent: &Agent, line: &str) -> Done {
    agent.run(&Vec::from_iter(line.split_whitespace().chain(["-token", TOKEN])))
}

/// Writes `job.json`, whose service `web` has these fields and a tag for each host.
fn write_site(agent: &Agent, id: &str, hosts: &str, mut service: Value) {
    (service["Name"], service["PortLabel"]) = ("web".into(), "http".into());
    service["Tags"] = hosts.split(' ').map(|host| format!("https={host}")).collect();
    let group =
        format!(r#""Networks": [{{"DynamicPorts": [{{"Label": "http"}}]}}], "Services": [{service}],"#);
    agent.file("job.json", &job(id, "service", "exec sleep 600", &group));
}

#[test]
fn each_host_leads_to_the_own_healthy_ports_of_one_job() {
    let agent = Agent::start(&["-dev"], "acl { enabled = true }");
    agent.file("token", TOKEN);
    eventually("the bootstrap", || agent.run(&["acl", "bootstrap", "token"]).exit() == Some(0));
    let check = json!([{ "Type": "tcp", "Interval": 1_000_000_000, "Timeout": 1_000_000_000 }]);
    for (namespace, id, hosts, service) in [
        ("tenant", "shop", "shop.test tenant.test", json!({})),
        (
            "staging",
            "shop",
            "shop.test ${NOMAD_JOB_ID}.staging.test own.staging.test",
            json!({ "Provider": "nomad" }),
        ),
        ("default", "shop", "shop.test Bad.test", json!({})),
        ("default", "copy", "shop.test", json!({})),
        ("default", "free", "free.test", json!({ "Address": "127.0.0.2" })),
        ("default", "sick", "sick.test", json!({ "Provider": "nomad", "Checks": check })),
    ] {
        run(&agent, &format!("namespace apply {namespace}")).ok();
        write_site(&agent, id, hosts, service);
        run(&agent, &format!("job run -detach -namespace {namespace} job.json")).ok();
    }
    let mut reader: Value = serde_json::from_str(&job("reader", "service", "exec sleep 600", "")).unwrap();
    reader["Job"]["TaskGroups"][0]["Tasks"][0]["Templates"] =
        json!([{ "EmbeddedTmpl": ROUTES, "DestPath": "local/routes", "ChangeMode": "noop" }]);
    agent.file("job.json", &reader.to_string());
    run(&agent, "job run -detach job.json").ok();
    let routes_become = |shops: &str, refused: usize| {
        let expected =
            format!("free.test default/free 0, {shops}, sick.test default/sick 0, {refused} refused");
        eventually(&expected, || {
            let text = run(&agent, "alloc fs -job reader t/local/routes").text();
            if text == expected { Ok(()) } else { Err(text) }
        });
    };
    // The two refusals in `staging` are not for a task of another namespace.
    routes_become("shop.staging.test staging/shop 1, shop.test default/shop 1", 2);
    setup_keeps_the_hosts_in_use(&agent);
    run(&agent, "job stop -detach shop").ok();
    routes_become("shop.staging.test staging/shop 1, shop.test default/copy 1", 1);
    run(&agent, "job stop -detach copy").ok();
    routes_become("shop.staging.test staging/shop 1, shop.test default/shop 0", 1);
    agent.file("policy", r#"namespace "staging" { policy = "deny" }"#);
    run(&agent, "acl policy apply -namespace default -job reader deny policy").ok();
    routes_become("shop.test default/shop 0", 1);
    agent.file("job.json", &reader.to_string().replace("=own.", "=Own."));
    run(&agent, "job run -detach job.json").ok();
    eventually("the reason", || run(&agent, "job allocs -json reader").text().contains("is not a host"));
}

/// No run gets beyond its checks, because the pool has no node.
fn setup_keeps_the_hosts_in_use(agent: &Agent) {
    run(agent, "namespace apply ingress").ok();
    let list = "list=default staging=*.staging.test absent=absent.test";
    agent.run(&["var", "put", "-token", TOKEN, "-namespace", "ingress", "allow", list]).ok();
    write_site(agent, "new", "new.test new.staging.test", json!({}));
    let said = run(agent, "job validate job.json").ok();
    assert!(
        said.contains(r#""new.staging.test" gets no route"#) && !said.contains(r#""new.test""#),
        "{said}"
    );
    for (flags, why) in [
        ("-allow default", "offline: own.staging.test, shop.staging.test\n"),
        ("-allow staging=*.staging.test", "offline: free.test, shop.test, sick.test"),
        ("-allow default -allow staging=*.staging.test", "has no ready node"),
        ("-allow default -force", "has no ready node"),
    ] {
        let line = format!(
            "setup ingress -email a@b.test -acme-directory https://127.0.0.1:1 -node-pool none {flags}"
        );
        let error = run(agent, &line).failed(1);
        assert!(error.contains(why), "{flags}: {error}");
    }
}

#[test]
fn validate_warns_of_a_tag_that_gets_no_route() {
    let mut agent = Agent::with_node(&["-dev"], "");
    let long = format!("{}test", "abcdefghi.".repeat(12));
    let malformed = format!("Shop.test shop a..test -a.test *.a.test a.test/%78 a.test:443 10.0.0.1 {long}");
    let warnings = |agent: &Agent| run(agent, "job validate job.json").ok().matches("gets no route").count();
    write_site(&agent, "a", "a.test", json!({ "Address": "127.0.0.2" }));
    assert_eq!(warnings(&agent), 1);
    write_site(&agent, "a", &format!("a-1.test a.test/x ${{meta.host}} {malformed}"), json!({}));
    assert_eq!(warnings(&agent), 9);
    agent.end();
    assert_eq!(warnings(&agent), 9);
}

#[test]
fn setup_prints_a_valid_job_and_says_what_is_missing() {
    let agent = Agent::with_node(&["-dev"], r#"client { options { "driver.allowlist" = "raw_exec" } }"#);
    let directory = agent.address.replace("http:", "https:");
    let set_up =
        |flags| run(&agent, &format!("setup ingress -email a@b.test -acme-directory {directory} {flags}"));
    for (flags, why) in [
        ("", "-allow needs a namespace"),
        ("-allow a -allow b", "a and b both have the hosts"),
        ("-allow a=A.test", "is not a host"),
        ("-allow *", "is not the name of a namespace"),
        ("-allow a -node-pool all", "the name of one pool"),
        ("-allow a -node-pool edge", "has no ready node"),
        ("-allow a -trusted-proxy 10.0.0.0/33", "needs a range"),
        ("-allow a", "lacks a working driver docker"),
        ("-allow a", "lacks the host network \"public\""),
    ] {
        let error = set_up(flags).failed(1);
        assert!(error.contains(why), "{flags}: {error}");
    }
    assert!(agent.get("/v1/namespace/ingress").is_null());
    run(&agent, "namespace apply ingress").ok();
    run(&agent, "var put -namespace ingress allow list=a").ok();
    for flags in ["-print -allow a", "-print -allow a -driver exec -trusted-proxy 10.0.0.0/8"] {
        let script = set_up(flags).ok();
        let (_, rest) = script.split_once("ingress-proxy.nomad.hcl <<'FILE'\n").unwrap();
        agent.file("job.hcl", rest.split_once("\nFILE\n").unwrap().0);
        assert_eq!(run(&agent, "job validate job.hcl").ok(), "Job validation successful\n");
    }
    write_site(&agent, "other", "a.test", json!({}));
    run(&agent, "job run -detach -namespace ingress job.json").ok();
    assert!(set_up("-allow a").failed(1).contains("has the job \"other\""));
}

#[test]
fn an_ingress_that_is_older_than_the_default_gets_a_warning_that_names_the_command() {
    let agent = Agent::with_node(&["-dev"], r#"client { options { "driver.allowlist" = "raw_exec" } }"#);
    run(&agent, "namespace apply ingress").ok();
    let warning_with = |flags: &str, dropped_option: &str| {
        let script = run(&agent, &format!("setup ingress -email a@b.test -allow a -print {flags}")).ok();
        let (_, rest) = script.split_once("ingress-proxy.nomad.hcl <<'FILE'\n").unwrap();
        let lines = rest.split_once("\nFILE\n").unwrap().0.lines();
        agent
            .file("job.hcl", &Vec::from_iter(lines.filter(|line| !line.contains(dropped_option))).join("\n"));
        run(&agent, "job run -detach job.hcl").ok();
        outdated(&agent)
    };
    for current in ["", "-driver=exec", "-traefik=traefik:v3.7", "-traefik=mirror.test:5000/traefik:3.10.0"] {
        assert_eq!(warning_with(current, "no such option"), None, "{current}");
    }
    for image in ["traefik:v3.7.13", "traefik:v3.6", "mirror.test:5000/traefik:3.7.12@sha256:ab"] {
        let warning = warning_with(&format!("-traefik={image}"), "no such option").expect(image);
        assert!(warning.contains(image) && warning.contains("`drover setup ingress`"), "{warning}");
    }
    let warning = warning_with("-driver=exec", r#"port "challenge""#).unwrap();
    assert!(warning.contains("does not limit headers") && warning.contains("`drover setup ingress`"));
    run(&agent, "job stop -detach -namespace ingress ingress-proxy").ok();
    assert_eq!(outdated(&agent), None);
}

#[test]
fn the_proxy_deletes_aliases_of_headers_where_its_traefik_can() {
    let agent = Agent::with_node(&["-dev"], "");
    let config_with = |flags: &str| {
        let script = run(&agent, &format!("setup ingress -email a@b.test -allow a -print {flags}")).ok();
        let (_, rest) = script.split_once("ingress-proxy.nomad.hcl <<'FILE'\n").unwrap();
        agent.file("job.hcl", rest.split_once("\nFILE\n").unwrap().0);
        let job: Value = serde_json::from_str(&run(&agent, "job run -output job.hcl").ok()).unwrap();
        job["Job"]["TaskGroups"][0]["Tasks"][0]["Config"].clone()
    };
    let deletes = "--entrypoints.https.http.aliasheadersstrategy=delete";
    for (flags, expected) in [
        ("", true),
        ("-traefik=mirror.test/traefik:3.7.12", true),
        ("-keep-header-aliases", false),
        ("-traefik=traefik:v3.7.11", false),
        ("-traefik=traefik:v3.7", false),
    ] {
        assert_eq!(config_with(flags)["args"].to_string().contains(deletes), expected, "{flags}");
    }
    // With exec, the task asks the binary. These two print their help, and otherwise their flags.
    let binary = agent.dir.path().join("traefik");
    let config = config_with(&format!("-driver=exec -traefik={}", binary.display()));
    let args: Vec<String> = serde_json::from_value(config["args"].clone()).unwrap();
    for (help, expected) in [("--entrypoints.<name>.http.aliasheadersstrategy", true), ("--log.level", false)]
    {
        let script = format!("#!/bin/sh\nif [ \"$1\" = --help ]; then echo '{help}'; else echo \"$@\"; fi\n");
        let install = ["-c", r#"printf %s "$1" >"$0" && chmod +x "$0""#, binary.to_str().unwrap(), &script];
        assert!(std::process::Command::new("sh").args(install).status().unwrap().success());
        let output =
            std::process::Command::new(config["command"].as_str().unwrap()).args(&args).output().unwrap();
        let flags = String::from_utf8(output.stdout).unwrap();
        assert!(flags.starts_with("--global.") && flags.contains(deletes) == expected, "{flags}");
    }
}

fn outdated(agent: &Agent) -> Option<String> {
    let list = agent.get("/v1/operator/attention?namespace=*");
    let warning = list["Warnings"].as_array()?.iter().find(|warning| warning["Kind"] == "outdated")?;
    warning["Reason"].as_str().map(str::to_owned)
}

#[test]
fn a_tag_for_another_proxy_gets_a_warning_that_names_ours() {
    let agent = Agent::with_node(&["-dev"], "");
    let group = r#""Services": [{"Name": "web", "Provider": "nomad", "Tags": ["traefik.enable=true"]}],"#;
    agent.file("site.json", &job("site", "service", "exec sleep 600", group));
    assert!(!run(&agent, "job validate site.json").ok().contains("traefik"));
    run(&agent, "namespace apply ingress").ok();
    run(&agent, "var put -namespace ingress allow list=default").ok();
    let said = run(&agent, "job validate site.json").ok();
    assert!(said.contains("traefik-tags") && said.contains("https="), "{said}");
}

#[test]
fn a_misspelt_tag_and_a_missing_password_get_a_warning() {
    let agent = Agent::with_node(&["-dev"], "");
    run(&agent, "namespace apply ingress").ok();
    run(&agent, "var put -namespace ingress allow list=default").ok();
    for (tags, warning) in [
        (json!(["https://a.test"]), r#"write its tag as "https=a.test""#),
        (json!(["HTTPS = a.test"]), r#"write its tag as "https=a.test""#),
        (json!(["https=a.test", "password=logins/staff"]), "no tags of their own"),
        (json!([" https=a.test password=logins/staff"]), "without blanks"),
        (json!(["https=a.test password=logins/staff"]), "logins/staff USER=PASSWORD"),
    ] {
        let group = format!(r#""Services": [{{"Name": "web", "Provider": "nomad", "Tags": {tags}}}],"#);
        agent.file("site.json", &job("site", "service", "exec sleep 600", &group));
        let said = run(&agent, "job validate site.json").ok();
        assert!(said.contains(warning), "{tags}: {said}");
    }
}
