//! Scheduled backups go to a bucket.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use sha2::{Digest, Sha256};

use super::stand_in::{Answer, Asked, StandIn};
use super::{SECRET, assert_shows_no_secret, isolated, start, start_with};
use crate::setups::agent::{Done, drover, eventually};

type Objects = BTreeMap<String, Vec<u8>>;

const OF_ANOTHER_CLUSTER: &str = "east/drover-20010101T000000.000Z-00000000.snap";

/// Each page of its list has one key.
fn s3(asked: &Asked, objects: &mut Objects) -> Answer {
    let hash = format!("x-amz-content-sha256: {}", hex::encode(Sha256::digest(&asked.body)));
    if !asked.is_signed_by_the_role("s3") || !asked.head.contains(&hash) {
        return (400, String::new());
    }
    let key = asked.target.strip_prefix("/vault/").unwrap();
    match asked.method.as_str() {
        // AWS demands a checksum for a bucket with Object Lock.
        "PUT" if !asked.head.contains("content-md5: ") => return (400, String::new()),
        "PUT" => drop(objects.insert(key.to_owned(), asked.body.clone())),
        "DELETE" => drop(objects.remove(key)),
        _ => {
            let token = key.strip_prefix("?continuation-token=").and_then(|rest| rest.split('&').next());
            let number = token.map_or(0, |token| token.parse().unwrap());
            let next = format!("<NextContinuationToken>{}</NextContinuationToken>", number + 1);
            let page =
                objects.keys().nth(number).map(|key| format!("<Contents><Key>{key}</Key></Contents>{next}"));
            return (200, format!("<ListBucketResult>{}</ListBucketResult>", page.unwrap_or_default()));
        }
    }
    (200, String::new())
}

#[test]
fn backups_outlast_a_refusal_and_only_the_clusters_newest_stay_in_the_bucket() {
    isolated(|| {
        let objects = Arc::new(Mutex::new(Objects::from([(OF_ANOTHER_CLUSTER.to_owned(), Vec::new())])));
        let (is_open, data) = (Arc::new(AtomicBool::new(false)), tempfile::tempdir().unwrap());
        let (kept, allows) = (objects.clone(), is_open.clone());
        let cloud = StandIn::start(move |asked| match allows.load(Ordering::SeqCst) {
            true => s3(asked, &mut kept.lock()),
            false => (403, format!("<Error><Code>AccessDenied</Code><Message>{SECRET}</Message></Error>")),
        });
        let config = |interval: &str| {
            let s3 = format!(
                "bucket = \"vault\"  prefix = \"east\"  region = \"north-1\"  endpoint = \"http://{}\"",
                cloud.address
            );
            let schedule = format!(
                "snapshot_schedule {{ interval = {interval:?}  retain = 2  retain_days = 0  s3 {{ {s3} }} }}"
            );
            format!("server {{ enabled = true  bootstrap_expect = 1  {schedule} }}")
        };
        let mut server = start(&cloud, 2, &data.path().join("a"), &config("1s"));
        server.wait_for_log("cannot write to s3://vault/east/: the answer is 403 (AccessDenied)");
        is_open.store(true, Ordering::SeqCst);
        let first = eventually("a backup", || objects.lock().keys().nth(1).cloned());
        eventually("the first to go", || !objects.lock().contains_key(&first));
        assert_shows_no_secret(&server);
        server.end();

        let server = start(&cloud, 2, &data.path().join("a"), &config("1h"));
        eventually("the schedule", || {
            server.get("/v1/metrics").to_string().contains("snapshot_schedule.last_success")
        });
        assert!(!server.log().contains("wrote a scheduled backup"), "a restart has started the clock again");
        let objects = objects.lock().clone();
        // The server may have ended between a write and its deletion.
        assert!(
            (3..=4).contains(&objects.len()) && objects.contains_key(OF_ANOTHER_CLUSTER),
            "{:?}",
            objects.keys()
        );
        std::fs::write(server.dir.path().join("newest"), objects.values().next_back().unwrap()).unwrap();
        server.run(&["operator", "snapshot", "restore", "newest"]).ok();
    });
}

#[test]
fn the_region_is_the_configurations_or_else_the_environments() {
    isolated(|| {
        for (variables, given, region) in [
            ("AWS_REGION=south-2 AWS_DEFAULT_REGION=west-3", "", "south-2"),
            ("AWS_DEFAULT_REGION=west-3", "", "west-3"),
            ("AWS_REGION=south-2", "east-4", "east-4"),
        ] {
            let (cloud, data) = (StandIn::start(|_| (403, String::new())), tempfile::tempdir().unwrap());
            let config = format!(
                r#"server {{
                  enabled = true  bootstrap_expect = 1
                  snapshot_schedule {{ s3 {{ bucket = "b"  region = "{given}"  endpoint = "http://{0}" }} }}
                  retry_join = ["provider=aws tag_key=a tag_value=b endpoint=http://{0} region={given}"]
                }}"#,
                cloud.address
            );
            let _server = start_with(variables, &cloud, 2, &data.path().join("a"), &config);
            for service in ["s3", "ec2"] {
                let scope = format!("/{service}/aws4_request");
                let asked = eventually(service, || {
                    cloud.asked.lock().iter().find(|asked| asked.head.contains(&scope)).cloned()
                });
                assert!(asked.head.contains(&format!("/{region}{scope}")), "{}", asked.head);
            }
        }
    });
}

#[test]
fn a_wrong_bucket_is_refused_by_its_key() {
    let dir = tempfile::tempdir().unwrap();
    for (lines, part) in [
        ("", "path must name a directory, unless"),
        ("path = \"s3://b/c\"", "path is a URL"),
        ("path = \"/b\"  s3 { bucket = \"b\" }", "path cannot be set beside"),
        ("s3 { bucket = \"b\"  endpoint = \"127.0.0.1\"  bucket_in_host = true }", "s3.bucket_in_host needs"),
        ("s3 { bucket = \"b/c\" }", "s3.bucket must be"),
        ("s3 { bucket = \"b\"  prefix = \"../c\" }", "s3.prefix must not"),
        ("s3 { bucket = \"b\"  region = \"a.b\" }", "s3.region must be"),
        ("s3 { bucket = \"b\"  endpoint = \"ftp://c\" }", "s3.endpoint must be"),
        ("s3 { bucket = \"b\"  secret_access_key = \"c\" }", "s3.access_key_id and secret_access_key"),
    ] {
        let config =
            format!("data_dir = \"/d\"\nserver {{ enabled = true  snapshot_schedule {{ {lines} }} }}");
        std::fs::write(dir.path().join("a.hcl"), config).unwrap();
        let done =
            drover(dir.path()).current_dir(&dir).args(["config", "validate", "a.hcl"]).output().unwrap();
        let error = Done(done).failed(1);
        assert!(error.contains(&format!("server.snapshot_schedule.{part}")), "{lines}: {error}");
    }
}
