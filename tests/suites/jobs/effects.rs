//! What a plan says about the running version and the other jobs, and the hints that ask the cluster.

use serde_json::json;
use tests::eventually::eventually;

use crate::setups::cluster::allocs;
use crate::setups::job_file::{JobFile, block, service};
use crate::setups::shell::at_terminal;
use crate::setups::site::Site;

fn uses(volume: &str) -> String {
    block(&format!("volume \"{volume}\""), &format!("type = \"host\", source = \"{volume}\""))
}

fn serves(name: &str, port: u16, tag: &str) -> String {
    let service = block(
        "service",
        &format!("name = \"{name}\", port = \"p\", provider = \"nomad\", tags = [\"{tag}\"]"),
    );
    format!("shutdown_delay = \"1ms\"\nnetwork {{\nport \"p\" {{ static = {port} }}\n}}\n{service}")
}

async fn create_volume(site: &Site, name: &str, node: &str) {
    let on_node = block("constraint", &format!("attribute = \"${{node.unique.name}}\", value = \"{node}\""));
    site.write("volume.hcl", &format!("type = \"host\"\nname = \"{name}\"\n{on_node}"));
    site.prints("volume create volume.hcl", 0, "Created").await;
}

async fn start(site: &Site, id: &str, job: &JobFile) {
    site.write("job.hcl", &job.text());
    site.prints("job run -detach job.hcl", 0, "successful").await;
    allocs(&site.cluster, id, "running", 1).await;
}

async fn plan(site: &Site, job: &JobFile) -> String {
    site.write("job.hcl", &job.text());
    site.command("job plan job.hcl").await.1
}

async fn explained(site: &Site, id: &str, part: &str) -> String {
    eventually(part, async || {
        let (_, text) = site.command(&format!("job explain {id}")).await;
        if text.contains(part) { Ok(text) } else { Err(text) }
    })
    .await
}

#[tokio::test]
async fn a_release_that_drops_something_in_use_needs_consent() {
    let site = Site::start(1).await;
    create_volume(&site, "data", "client1").await;
    let web = service("web").with(uses("data")).with(serves("web", 29_801, "https=www.example.org"));
    assert!(plan(&site, &web).await.contains("`drover setup ingress` adds one [no-ingress]"));
    start(&site, "web", &web).await;
    assert!(!plan(&site, &web.changed()).await.contains("[drops-"));

    let public = serves("web", 29_801, "a")
        .replace("{ static = 29801 }", "{\nstatic = 29801\nhost_network = \"public\"\n}");
    let text = plan(&site, &service("web").with(public)).await;
    assert!(text.contains("port 29801 leaves the host network \"default\""), "{text}");

    let text = plan(&site, &service("web")).await;
    for part in
        ["\"data\"", "[drops-data]", "www.example.org", "[drops-host]", "[drops-service]", "[drops-port]"]
    {
        assert!(text.contains(part), "{part}: {text}");
    }
    site.prints("job run -strict -accept=drops-data job.hcl", 1, "add -accept=drops-host").await;
    site.prints("job plan -accept=drop job.hcl", 255, "-accept takes: drops-data").await;
    let (status, screen) = at_terminal(&site.cluster, "job run -detach job.hcl", "n").await;
    assert!(status == 1 && screen.contains("Submit it anyway?"), "{screen}");
    assert_eq!(site.get("/v1/job/web").await["Version"], 0);
    let all = ["data", "host", "service", "port"].map(|what| format!("drops-{what}")).join(",");
    let (status, screen) =
        at_terminal(&site.cluster, &format!("job run -detach -strict -accept={all} job.hcl"), "n").await;
    assert!(status == 0 && screen.contains("[drops-host]"), "{screen}");
}

#[tokio::test]
async fn no_version_starts_without_its_data_unless_the_request_accepts_that() {
    let site = Site::start(1).await;
    create_volume(&site, "data", "client1").await;
    let own = |label: &str| block(&format!("volume {label:?}"), "type = \"host\", create = true");
    // Only a job's own volume is unknown to Nomad, whose clients therefore go on with a warning for the others.
    for (id, before, after, api_refuses) in [
        ("own", service("own").with(own("data")), service("own").with(own("renamed")).text(), true),
        ("host", service("host").with(uses("data")), service("host").text(), false),
        (
            "task",
            service("task").migrating(),
            service("task").migrating().text().replace("\"t\"", "\"u\""),
            false,
        ),
        (
            "disk",
            service("disk").migrating(),
            service("disk").migrating().text().replace("\"g\"", "\"h\""),
            false,
        ),
    ] {
        start(&site, id, &before).await;
        site.write("job.hcl", &after);
        for flags in ["", "-yes ", "-accept=drops-host "] {
            site.prints(&format!("job run -detach {flags}job.hcl"), 1, "add -accept=drops-data").await;
        }
        assert_eq!(site.get(&format!("/v1/job/{id}")).await["Version"], 0);
        let job = site.put("/v1/jobs/parse", json!({ "JobHCL": after })).await;
        match site.cluster.put(0, "/v1/jobs", &json!({ "Job": job })).await {
            Ok(answer) => assert!(!api_refuses && answer.to_string().contains("[drops-data]"), "{answer}"),
            Err(refusal) => assert!(api_refuses && refusal.to_string().contains("Accept"), "{refusal}"),
        }
        site.prints("job run -detach -accept=drops-data job.hcl", 0, "successful").await;
        assert_eq!(site.get(&format!("/v1/job/{id}")).await["Version"], 1);
    }
    for id in ["own", "task", "disk"] {
        site.prints(&format!("job revert -detach {id} 0"), 1, "Its warnings:\n* Group").await;
        site.prints(&format!("job revert -detach -accept=drops-data {id} 0"), 0, "").await;
    }
}

#[tokio::test]
async fn a_volume_that_is_written_as_in_compose_needs_consent() {
    let site = Site::start(0).await;
    let config = json!({ "image": "db:1", "volumes": ["pgdata:/data"] });
    let group = json!({ "Name": "g", "Tasks": [{ "Name": "t", "Driver": "docker", "Config": config }] });
    site.write("job.json", &json!({ "Job": { "ID": "db", "TaskGroups": [group] } }).to_string());
    site.prints("job run -detach -json job.json", 1, "add -accept=volume-not-kept").await;
    assert!(site.list("/v1/jobs").await.is_empty());
    let (status, screen) = at_terminal(&site.cluster, "job run -detach -json job.json", "y").await;
    assert!(status == 0 && screen.contains("Submit it anyway?"), "{screen}");
    site.prints("job run -detach -json -accept=volume-not-kept job.json", 0, "successful").await;
}

#[tokio::test]
async fn the_data_of_a_stopped_or_purged_job_is_deleted_only_after_a_question() {
    let site = Site::start(1).await;
    create_volume(&site, "data", "client1").await;
    create_volume(&site, "unused", "client1").await;
    start(&site, "db", &service("db").with(uses("data"))).await;
    start(&site, "own", &service("own").with(block("volume \"files\"", "type = \"host\", create = true")))
        .await;
    site.prints("job stop db", 0, "").await;
    site.prints("job stop -purge own", 0, "").await;
    let volumes = async || site.list("/v1/volumes?type=host").await;
    let id = volumes().await[0]["ID"].as_str().unwrap().to_owned();
    site.prints(&format!("volume delete -y -type host {}", &id[..8]), 1, "give the whole ID").await;
    for (name, job) in [("data", "db"), ("default/own/files", "own")] {
        let line = format!("volume delete -type host {name}");
        site.prints(&line, 1, "add -y").await;
        let (status, screen) = at_terminal(&site.cluster, &line, "n").await;
        assert!(status == 1 && screen.contains(&format!("the data of the job {job:?}")), "{screen}");
    }
    assert_eq!(volumes().await.len(), 3);
    assert_eq!(at_terminal(&site.cluster, "volume delete -type host data", "y").await.0, 0);
    site.prints("volume delete -type host unused", 0, "Successfully").await;
    eventually("the deletion", async || {
        match site.command("volume delete -y -type host default/own/files").await {
            (0, _) => Ok(()),
            (_, text) => Err(text),
        }
    })
    .await;
    assert!(volumes().await.is_empty());
}

#[tokio::test]
async fn a_plan_names_the_job_that_has_a_volume_a_host_a_service_or_a_port() {
    let site = Site::start(1).await;
    create_volume(&site, "db_data", "client1").await;
    let stack = |id| service(id).with(uses("db_data")).with(serves("db", 29_802, "https=www.example.org"));
    start(&site, "wiki", &stack("wiki")).await;
    // The node's loopback device may have two addresses.
    let text = plan(&site, &stack("forge").count(2)).await;
    for name in ["data", "host", "service", "port"] {
        let warning = text.lines().find(|line| line.ends_with(&format!("[shares-{name}]")));
        assert!(warning.is_some_and(|line| line.contains("the job \"wiki\"")), "{name}: {text}");
    }
    let (status, screen) = at_terminal(&site.cluster, "job run -detach job.hcl", "n").await;
    assert!(status == 1 && screen.contains("Submit it anyway?"), "{screen}");
    site.prints("job run -detach job.hcl", 0, "Warning: Group \"g\": the job \"wiki\" writes to").await;
    let text = explained(&site, "forge", "port 29802 belongs to the job wiki").await;
    assert!(!text.contains("<none>"), "{text}");
    assert!(!plan(&site, &stack("forge").changed()).await.contains("[shares-data]"));
    let caller = service("report").runs("psql postgres://db:5432/shop");
    assert!(plan(&site, &caller).await.contains("2 jobs, such as the job \"forge\" and the job \"wiki\""));
    let looks_up = stack("wiki").runs("psql -h db.service.consul");
    assert!(plan(&site, &looks_up).await.contains("[ambiguous-name]"));
    assert!(
        plan(&site, &service("forge"))
            .await
            .contains("so calls to it will reach another job's [drops-service]")
    );
}

#[tokio::test]
async fn a_plan_does_not_name_a_job_that_the_token_may_not_read() {
    let site = Site::with_acls().await;
    site.put("/v1/namespace/secret", json!({ "Name": "secret" })).await;
    let parsed = async |job: JobFile| {
        let job = job.with(serves("web", 29_803, "https=www.example.org"));
        json!({ "Job": site.put("/v1/jobs/parse", json!({ "JobHCL": job.text() })).await })
    };
    site.put("/v1/jobs?namespace=secret", parsed(service("hidden")).await).await;
    let rules = "namespace \"default\" { policy = \"write\" }";
    site.put("/v1/acl/policy/team", json!({ "Name": "team", "Rules": rules })).await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["team"] })).await;
    site.write("job.hcl", &service("web").with(serves("web", 29_803, "https=www.example.org")).text());
    let (_, text) =
        site.command(&format!("job plan -token={} job.hcl", token["SecretID"].as_str().unwrap())).await;
    assert!(text.contains("another job asks for the host") && !text.contains("hidden"), "{text}");
    let own = site.put("/v1/job/web/plan", parsed(service("web")).await).await;
    assert!(
        own["Warnings"].as_str().unwrap().contains("the job \"hidden\" in the namespace \"secret\""),
        "{own}"
    );
}

#[tokio::test]
async fn a_token_that_may_not_read_the_job_still_hears_that_a_release_drops_something() {
    let site = Site::with_acls().await;
    let parsed = async |job: JobFile| json!({ "Job": site.put("/v1/jobs/parse", json!({ "JobHCL": job.text() })).await });
    // A stopped job counts as one that has run.
    let mut stopped = parsed(service("web").with(uses("ledger"))).await;
    stopped["Job"]["Stop"] = true.into();
    site.put("/v1/jobs", stopped).await;
    let rules = "namespace \"default\" { capabilities = [\"submit-job\"] }";
    site.put("/v1/acl/policy/pipeline", json!({ "Name": "pipeline", "Rules": rules })).await;
    let token = site.put("/v1/acl/token", json!({ "Type": "client", "Policies": ["pipeline"] })).await;
    site.write("job.hcl", &service("web").text());
    let line = format!("job run -detach -strict -token={} job.hcl", token["SecretID"].as_str().unwrap());
    let (status, text) = site.command(&line).await;
    assert!(status == 1 && text.contains("[drops-data]") && !text.contains("ledger"), "{text}");
}

#[tokio::test]
async fn hints_name_the_fix_for_a_missing_bash_and_a_second_agent() {
    let site = Site::start(1).await;
    start(&site, "web", &service("web")).await;
    let (status, text) = site.command("alloc exec -i=false -job web /missing/bash").await;
    assert!(status != 0 && text.contains("if the task has no bash, try sh"), "{text}");

    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    site.write("ports.hcl", &format!("ports {{ http = {} }}", taken.local_addr().unwrap().port()));
    site.prints("agent -dev -config=ports.hcl", 1, "If \"drover agent-info\" answers, it is an agent").await;
}

#[tokio::test]
async fn hints_say_what_the_cluster_has() {
    let site = Site::start(2).await;
    create_volume(&site, "data", "client1").await;
    create_volume(&site, "media", "client2").await;
    let crash = "echo 'could not translate host name \"cache\" to address'; exit 1";
    let jobs = [
        service("papers").with(uses("data")).with(uses("media")),
        service("store").with(uses("none")).with(serves("cache", 29_804, "plain")),
        service("app").runs(crash),
    ];
    for job in jobs {
        site.write("job.hcl", &job.text());
        site.prints("job run -detach job.hcl", 0, "successful").await;
    }
    let text = explained(&site, "papers", "\"data\" is on client1; \"media\" is on client2").await;
    assert!(text.contains("must be on one node") && !text.contains("For a new one"), "{text}");
    explained(&site, "store", "For a new one, write create = true").await;
    let text = explained(&site, "app", "the service \"cache\" of the job store has no instance").await;
    assert!(
        text.contains("Last lines of standard output") && !text.contains("give it a service block"),
        "{text}"
    );
}

#[tokio::test]
async fn a_beginners_mistake_gets_the_fix() {
    let site = Site::start(2).await;
    site.put("/v1/namespace/staging", json!({ "Name": "staging" })).await;
    site.write("api.hcl", &service("api").count(0).text());
    site.prints("job run -detach -namespace=staging api.hcl", 0, "successful").await;
    site.write("slow.hcl", &service("slow").with(block("restart", "interval = 10")).text());
    site.write("unset.hcl", "variable \"x\" {}\njob \"a\" {}\n");
    site.write("broken.hcl", &service("broken").with_option("comand = \"x\"").text());
    site.write("volume.hcl", "type = \"host\"\nname = \"data\"\n");
    site.prints("volume create volume.hcl", 0, "Created").await;
    for (line, wanted, unwanted) in [
        ("job status api", "Add -namespace=staging", "Hint"),
        ("volume create data", "takes a file", "Created"),
        ("volume create volume.hcl", "Make a second, empty one", "Created"),
        ("job validate -strict slow.hcl", "Write interval = \"10s\"", "successful"),
        ("job validate unset.hcl", "Unset variable", "<nil>"),
        ("job run broken.hcl", "This job cannot start.", "Monitoring"),
        ("context add 10.0.0.1 production", "The name comes before the address", "lookup"),
        ("job logs --since 10m web", "-tail -n", "Usage"),
    ] {
        let (status, screen) = at_terminal(&site.cluster, line, "n").await;
        assert!(status == 1 && screen.contains(wanted) && !screen.contains(unwanted), "{line}: {screen}");
    }
}

#[tokio::test]
async fn a_release_that_opens_a_restricted_path_needs_consent() {
    let site = Site::start(1).await;
    let web = |second_tag: &str| {
        service("web").with(serves("web", 29_809, &format!(r#"https=a.test","{second_tag}"#)))
    };
    start(&site, "web", &web("https=a.test/admin password=logins/a allow=::1")).await;
    for (second_tag, opens) in [
        ("https=a.test/admin password=logins/b allow=::2", false),
        ("https=a.test password=logins/a allow=::1", false),
        ("https=a.test/admin password=logins/a", true),
        ("https=a.test/admin", true),
        ("other", true),
    ] {
        let text = plan(&site, &web(second_tag)).await;
        assert_eq!(text.contains("[drops-restriction]"), opens, "{second_tag}: {text}");
    }
    site.prints("job run -strict -accept=drops-host,no-ingress job.hcl", 1, "add -accept=drops-restriction")
        .await;
}

#[tokio::test]
async fn a_second_host_that_opens_a_restricted_path_needs_consent() {
    let site = Site::start(1).await;
    let web = |tags: &[&str]| service("web").with(serves("web", 29_819, &tags.join(r#"",""#)));
    let first = ["https=a.test", "https=a.test/admin allow=::1"];
    let with = |more: &[&str]| web(&[&first, more].concat());
    let warning =
        r#""a.test/admin" has a restriction, and the same service serves "b.test/admin" without one"#;
    let text = plan(&site, &with(&["https=b.test"])).await;
    assert!(text.contains(warning), "a new job: {text}");

    start(&site, "web", &with(&[])).await;
    for (more, opens) in [
        (&["https=b.test"][..], true),
        (&["https=b.test", "https=b.test/admin allow=::2"], false),
        (&["https=b.test allow=::2"], false),
        (&["https=b.test/api"], false),
    ] {
        let text = plan(&site, &with(more)).await;
        assert_eq!(text.contains(&format!("{warning} [drops-restriction]")), opens, "{more:?}: {text}");
    }
    start(&site, "web", &with(&["https=b.test"])).await;
    let text = plan(&site, &with(&["https=b.test", "other"])).await;
    assert!(!text.contains("[drops-restriction]"), "it is told once: {text}");
}
