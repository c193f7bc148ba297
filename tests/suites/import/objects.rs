//! What an import copies, and what a repeated one leaves alone.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use serde_json::{Value, json};

use super::{Pair, Side, assert_lines, batch, service, with};
use crate::setups::agent::eventually;

const TEAM: &str = "?namespace=team";

#[test]
fn an_import_copies_everything_once_and_keeps_what_drover_has_changed() {
    let pair = Pair::start();
    let token = fill(&pair.old);
    fill_with_jobs(&pair.old);
    let (old_index, new_index) = (last_write(&pair.old), last_write(&pair.new));

    let report = pair.import("-dry-run").ok();
    assert_eq!(last_write(&pair.new), new_index, "a dry run wrote");
    assert_lines(
        &report,
        &[
            "job 4 0 0 0 0 2",
            "web team new it starts on Drover first",
            "nightly default new it stops on Nomad first: a schedule",
            "once default left out it has finished",
            "jail default new it would not run",
            "* job \"jail\": task \"t\": Drover has no driver \"pot\"; use one of docker,",
            "* job \"vault\": group \"g\" finds no place (Constraint \"${attr.plugins.secrets.aws.version}",
            "* auth method \"sso\": Nomad does not give out its OIDC client secret",
        ],
    );

    let done = pair.import("");
    assert!(done.errors().contains("==> variable: 2 of 2"), "{}", done.errors());
    assert_lines(&done.ok(), &["job 4 0 0 0 0 2", "ACL token 2 0 0 0 0 0", "namespace 1 1 0 0 0 0"]);
    assert_eq!(last_write(&pair.old), old_index, "an import wrote to its source");
    everything_has_arrived(&pair, &token);

    pair.new.put("/v1/jobs", with(service("untagged", ""), "/Stop", json!(true)));
    eventually("the collection of a job without a tag", || {
        pair.new.put("/v1/system/gc", Value::Null);
        pair.new.get("/v1/job/untagged").is_null()
    });
    assert_eq!(pair.new.get("/v1/jobs?namespace=*").as_array().unwrap().len(), 4, "a job was collected");
    let new_index = last_write(&pair.new);
    assert_lines(&pair.import("").ok(), &["job 0 0 4 0 0 2", "variable 0 0 2 0 0 0"]);
    assert_eq!(last_write(&pair.new), new_index, "a second run wrote");

    // As if the import had been killed before it could record anything.
    pair.new.delete("/v1/var/drover/import/0");
    let report = pair.import("").ok();
    let has_only_unchanged =
        |line: &str| line.split_whitespace().rev().skip(1).take(5).filter(|n| *n != "0").count() == 1;
    assert!(report.lines().skip(1).take_while(|line| !line.is_empty()).all(has_only_unchanged), "{report}");
    assert_lines(&report, &["job 0 0 4 0 0 2", "auth method 0 0 1 0 0 0", "host volume 0 0 1 0 0 0"]);

    changes_in_drover_stay_unless_forced(&pair, &token);
    a_role_is_followed_by_its_id(&pair);
    an_interrupted_import_goes_on(&pair);
    let options = with(service("opt", ""), "/TaskGroups/0/Tasks/0/Config/no_such", json!(1));
    pair.old.put("/v1/jobs", options);
    assert!(pair.import("-dry-run").ok().contains("unknown option \"no_such\"; remove it"));
}

/// The highest index of the tables that an import writes.
fn last_write(side: &Side) -> u64 {
    let lists = "quotas node/pools namespaces acl/policies acl/roles acl/auth-methods acl/binding-rules acl/tokens \
        sentinel/policies vars?namespace=* volumes?type=host&namespace=* jobs?namespace=*";
    let all = lists.split(' ').flat_map(|path| side.get(&format!("/v1/{path}")).as_array().unwrap().clone());
    let indexes = all.map(|one| one.get("JobModifyIndex").unwrap_or(&one["ModifyIndex"]).as_u64().unwrap());
    indexes.chain(side.get("/v1/operator/scheduler/configuration")["Index"].as_u64()).max().unwrap()
}

/// Makes one object of each kind but jobs, and returns the token.
fn fill(old: &Side) -> Value {
    let limits = json!([{"Region": "global", "RegionLimit": {"CPU": 5000}}]);
    old.put("/v1/quota/small", json!({"Name": "small", "Limits": limits}));
    old.put("/v1/node/pool/edge", json!({"Name": "edge", "Meta": {"a": "b"}}));
    old.put("/v1/namespace/team", json!({"Name": "team", "Quota": "small"}));
    old.put("/v1/namespace/default", json!({"Name": "default", "Description": "ours"}));
    old.put("/v1/operator/scheduler/configuration", json!({"SchedulerAlgorithm": "spread"}));
    old.put(
        "/v1/acl/policy/read",
        json!({"Name": "read", "Rules": "namespace \"team\" { policy = \"read\" }"}),
    );
    old.put("/v1/acl/role", json!({"Name": "readers", "Policies": [{"Name": "read"}]}));
    let config =
        json!({"OIDCDiscoveryURL": "http://127.0.0.1:1", "OIDCClientID": "a", "OIDCClientSecret": "s"});
    let method = json!({"Name": "sso", "Type": "OIDC", "TokenLocality": "local", "MaxTokenTTL": "1h", "Config": config});
    old.put("/v1/acl/auth-method", method);
    old.put("/v1/acl/binding-rule", json!({"AuthMethod": "sso", "BindType": "role", "BindName": "readers"}));
    old.put(&format!("/v1/var/a/b{TEAM}"), json!({"Items": {"password": "ü\n\"1", "empty": ""}}));
    old.put("/v1/var/c", json!({"Items": {"k": "1"}}));
    old.put("/v1/volume/host/create", json!({"Volume": {"Name": "data"}}));
    let policy = "main = rule { job.id is not \"nightly\" }";
    let strict =
        json!({"Name": "strict", "Scope": "submit-job", "EnforcementLevel": "advisory", "Policy": policy});
    old.put("/v1/sentinel/policy/strict", strict);
    let roles = json!([{"Name": "readers"}]);
    old.put("/v1/acl/token", json!({"Name": "ci", "Type": "client", "Roles": roles, "ExpirationTTL": "2h"}))
}

fn fill_with_jobs(old: &Side) {
    let mut web = with(service("web", "sleep 600"), "/Namespace", json!("team"));
    web["Submission"] = json!({"Source": "job \"web\" {}", "Format": "hcl2", "VariableFlags": {"a": "b"}});
    old.put("/v1/jobs", web);
    old.scale_web(TEAM, 2);
    let yearly = json!({"Spec": "@yearly", "SpecType": "cron", "Enabled": true});
    old.put("/v1/jobs", with(batch("nightly", "true"), "/Periodic", yearly));
    old.put("/v1/job/nightly/periodic/force", Value::Null);
    old.put("/v1/jobs", batch("once", "true"));
    old.put("/v1/jobs", with(service("jail", ""), "/TaskGroups/0/Tasks/0/Driver", json!("pot")));
    let secrets = json!([{"Name": "s", "Provider": "aws", "Path": "p"}]);
    old.put("/v1/jobs", with(service("vault", ""), "/TaskGroups/0/Tasks/0/Secrets", secrets));
    eventually("the end of the batch job", || old.get("/v1/job/once")["Status"] == "dead");
}

fn everything_has_arrived(Pair { old, new }: &Pair, token: &Value) {
    let accessor = format!("/v1/acl/token/{}", token["AccessorID"].as_str().unwrap());
    for (path, pointers) in [
        ("/v1/quota/small", "/Limits"),
        ("/v1/node/pool/edge", "/Meta"),
        ("/v1/namespace/team", "/Quota"),
        ("/v1/namespace/default", "/Description"),
        (
            "/v1/operator/scheduler/configuration",
            "/SchedulerConfig/SchedulerAlgorithm /SchedulerConfig/PreemptionConfig",
        ),
        ("/v1/acl/policy/read", "/Rules"),
        ("/v1/acl/role/name/readers", "/ID /Policies"),
        ("/v1/acl/auth-method/sso", "/MaxTokenTTL /Config/OIDCClientID"),
        ("/v1/acl/binding-rules", "/0/ID /0/Hash"),
        (&accessor, "/SecretID /Roles /CreateTime /ExpirationTime"),
        ("/v1/var/a/b?namespace=team", "/Items"),
        ("/v1/volumes?type=host", "/0/Name /0/HostPath"),
        ("/v1/sentinel/policy/strict", "/Policy /EnforcementLevel"),
        ("/v1/job/web?namespace=team", "/TaskGroups"),
        ("/v1/job/web/submission?namespace=team&version=0", "/Source /VariableFlags"),
    ] {
        let (theirs, ours) = (old.get(path), new.get(path));
        for pointer in pointers.split(' ') {
            assert_eq!(ours.pointer(pointer), Some(theirs.pointer(pointer).expect(path)), "{path} {pointer}");
        }
    }
    let status = |path| new.send(token["SecretID"].as_str().unwrap(), "GET", path, &Value::Null).0;
    assert_eq!((status("/v1/job/web?namespace=team"), status("/v1/job/nightly")), (200, 403));
    assert_eq!(new.get("/v1/job/web?namespace=team")["TaskGroups"][0]["Count"], 2);
    assert!(new.get("/v1/jobs?namespace=*").as_array().unwrap().iter().all(|job| job["Stop"] == true));
    assert_eq!(new.get("/v1/allocations?namespace=*"), json!([]));
}

fn changes_in_drover_stay_unless_forced(pair @ Pair { old, new }: &Pair, token: &Value) {
    let accessor = format!("/v1/acl/token/{}", token["AccessorID"].as_str().unwrap());
    let (shared, item) = (format!("/v1/var/a/b{TEAM}"), |path: &str| new.get(path)["Items"]["k"].clone());
    old.put("/v1/var/c", json!({"Items": {"k": "later"}}));
    old.put(&shared, json!({"Items": {"k": "theirs"}}));
    new.put(&shared, json!({"Items": {"k": "ours"}}));
    old.scale_web(TEAM, 1);
    old.delete("/v1/node/pool/edge");
    new.delete(&accessor);
    assert_lines(
        &pair.import("").ok(),
        &[
            "variable 0 1 0 1 0 0",
            "job 0 1 3 0 0 2",
            "* variable \"a/b\" in namespace \"team\": it was changed in Drover",
            "* node pool \"edge\": Nomad no longer has it",
        ],
    );
    assert_eq!(
        (item("/v1/var/c"), item(&shared), new.get(&accessor)),
        (json!("later"), json!("ours"), Value::Null)
    );
    let web = new.get(&format!("/v1/job/web{TEAM}"));
    assert_eq!((&web["TaskGroups"][0]["Count"], &web["VersionTag"]["Name"]), (&json!(1), &json!("imported")));

    pair.import("-force").ok();
    assert_eq!((item(&shared), &new.get(&accessor)["SecretID"]), (json!("theirs"), &token["SecretID"]));
}

fn a_role_is_followed_by_its_id(pair @ Pair { old, new }: &Pair) {
    let id = old.get("/v1/acl/role/name/readers")["ID"].clone();
    let path = format!("/v1/acl/role/{}", id.as_str().unwrap());
    old.put("/v1/acl/policy/gone", json!({"Name": "gone", "Rules": "node { policy = \"read\" }"}));
    old.put(&path, json!({"ID": id, "Name": "nobody", "Policies": [{"Name": "gone"}]}));
    old.delete("/v1/acl/policy/gone");
    assert_lines(&pair.import("").ok(), &["ACL role 0 1 0 0 0 0"]);
    assert_eq!(new.get(&path)["Name"], "nobody");
    assert_eq!(new.get("/v1/acl/roles").as_array().unwrap().len(), 1);
    assert_lines(&pair.import("").ok(), &["ACL role 0 0 1 0 0 0"]);
}

fn an_interrupted_import_goes_on(pair: &Pair) {
    for number in 0..100 {
        pair.old.put(&format!("/v1/var/many/{number}"), json!({"Items": {"k": number.to_string()}}));
    }
    let mut child = pair.command("").stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut progress = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(progress.any(|line| line.unwrap().contains("ACL token")));
    child.kill().unwrap();
    child.wait().unwrap();
    pair.import("").ok();
    assert_lines(&pair.import("").ok(), &["variable 0 0 102 0 0 0"]);
    assert_eq!(pair.new.get("/v1/var/many/99")["Items"]["k"], "99");
}
