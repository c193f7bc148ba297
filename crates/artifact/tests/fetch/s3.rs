//! Objects of a bucket that a loopback server imitates.

use crate::node::{Node, assert_fails, fetch};
use crate::server::{Answer, Server, not_found, ok};

fn list(keys: &[&str], next: &str) -> Answer {
    let entry = |key| format!("<Contents><Key>{key}</Key><Size>1</Size></Contents>");
    let entries: String = keys.iter().map(entry).collect();
    ok(format!(
        r#"<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{entries}{next}</ListBucketResult>"#
    ))
}

fn bucket() -> Server {
    Server::start(|target| match target {
        "/b/dir/a%20%C3%A9" => ok("newest"),
        "/b/dir/a%20%C3%A9?versionId=7" => ok("seventh"),
        _ if target.ends_with("prefix=dir%2F") => list(&["dir/a é"], ""),
        _ if target.ends_with("prefix=endless%2F") => {
            list(&[], "<NextContinuationToken>n</NextContinuationToken>")
        }
        _ if target.contains("list-type") => list(&[], ""),
        _ => not_found(),
    })
}

#[test]
fn a_key_is_decoded_and_its_version_is_asked_for() {
    let (node, bucket) = (Node::new(), bucket());
    fetch(&node.order(format!("s3::{}/b/dir/a é?version=7", bucket.url), "t/local")).unwrap();
    assert_eq!(node.read("t/local/a é"), "seventh");
}

#[test]
fn a_prefix_needs_no_slash() {
    let (node, bucket) = (Node::new(), bucket());
    for (key, destination) in [("dir", "t/one"), ("dir/", "t/two")] {
        fetch(&node.order(format!("s3::{}/b/{key}", bucket.url), destination)).unwrap();
        assert_eq!(node.read(&format!("{destination}/a é")), "newest");
    }
    assert_fails(
        fetch(&node.order(format!("s3::{}/b/absent", bucket.url), "t/local")),
        "bad response code: 404",
    );
}

#[test]
fn an_empty_object_is_a_folder_if_others_are_below_it() {
    let bucket = Server::start(|target| match target.split_once("prefix=") {
        Some((_, "dir%2F")) => list(&["dir/sub", "dir/sub/deep/a"], ""),
        Some((_, "unlisted%2F" | "unlisted.env%2F")) => ("403 Forbidden".to_owned(), Vec::new()),
        Some((_, "unknown%2F")) => ("503 Slow Down".to_owned(), Vec::new()),
        Some(_) => list(&[], ""),
        None => ok(if target.ends_with("/a") { "text" } else { "" }),
    });
    let node = Node::new();
    let order = |key: &str| node.order(format!("s3::{}/b/{key}", bucket.url), "t/local");
    for (key, file, text) in
        [("dir", "sub/deep/a", "text"), ("empty", "empty", ""), ("unlisted.env", "unlisted.env", "")]
    {
        fetch(&order(key)).unwrap();
        assert_eq!(node.read(&format!("t/local/{file}")), text);
    }
    assert_fails(fetch(&order("unlisted")), "may be a folder");
    assert_fails(fetch(&order("unknown")), "503");
    let mut as_file = order("dir");
    as_file.request.mode = artifact::Mode::File;
    assert_fails(fetch(&as_file), "is a folder");
}

#[test]
fn a_list_cannot_go_on_for_ever() {
    let (node, bucket) = (Node::new(), bucket());
    let mut order = node.order(format!("s3::{}/b/endless/", bucket.url), "t/local");
    order.request.limits.unpacked_files = 3;
    assert_fails(fetch(&order), "more than 3 pages");
}

#[test]
fn the_machines_role_signs_only_where_the_operator_allows_it() {
    let metadata = Server::start(|target| match target.trim_start_matches("/latest/") {
        "api/token" => ok("session"),
        "meta-data/iam/security-credentials/" => ok("web\n"),
        "meta-data/iam/security-credentials/web" => {
            ok(r#"{"AccessKeyId": "ROLE", "SecretAccessKey": "s", "Token": "t"}"#)
        }
        _ => not_found(),
    });
    let private = Server::with_heads(|head| {
        match head.contains("Credential=ROLE/") && head.contains("security-token: t") {
            true => ok("private"),
            false => ("403 Forbidden".to_owned(), Vec::new()),
        }
    });
    let node = Node::new();
    let mut order = node.order(format!("s3::{}/b/key", private.url), "t/local");
    assert_fails(fetch(&order), "403 (the request had no keys; client.artifact.instance_metadata_url");
    assert_eq!(metadata.heads(), [""; 0]);
    order.isolation.instance_metadata_url.clone_from(&metadata.url);
    order.request.headers.insert("Authorization".into(), "Bearer other".into());
    fetch(&order).unwrap();
    assert_eq!(node.read("t/local/key"), "private");
    assert!(!private.heads()[1].contains("Bearer"));
    assert!(metadata.heads()[2].contains("x-aws-ec2-metadata-token: session"));
    order.request.options.insert("aws_profile".into(), "other".into());
    assert_fails(fetch(&order), "aws_profile is not supported");
}
