//! What is left of archives of each format.

use serde_json::Value;

use super::*;

/// A content that begins with `->` is the target of a link.
fn archive(entries: &[(&str, &str)]) -> File {
    let mut builder = tar::Builder::new(tempfile::tempfile().unwrap());
    for (name, content) in entries {
        if let Some(target) = content.strip_prefix("->") {
            let mut header = tar::Header::new_gnu();
            header.set_entry_type(tar::EntryType::Symlink);
            header.set_size(0);
            builder.append_link(&mut header, name, target).unwrap();
        } else {
            append(&mut builder, name, content.len() as u64, &mut content.as_bytes()).unwrap();
        }
    }
    builder.into_inner().unwrap()
}

/// The contents of the configuration and the layers. Asserts that the result has nothing else, and no name.
fn loaded(entries: &[(&str, &str)], image: &str) -> Result<String, String> {
    let mut output = Vec::new();
    without_names(&archive(entries), image, &|| true, &mut output).map_err(|error| error.to_string())?;
    let mut files = BTreeMap::new();
    for entry in tar::Archive::new(&output[..]).entries().unwrap() {
        let entry = entry.unwrap();
        files.insert(entry.path().unwrap().display().to_string(), io::read_to_string(entry).unwrap());
    }
    let [manifest]: [Value; 1] = serde_json::from_str(&files.remove("manifest.json").unwrap()).unwrap();
    assert_eq!(manifest["RepoTags"], json!([]));
    let names =
        Vec::from_iter([&manifest["Config"]].into_iter().chain(manifest["Layers"].as_array().unwrap()));
    assert!(files.keys().all(|name| names.contains(&&json!(name))), "{files:?}");
    Ok(Vec::from_iter(names.iter().map(|name| files[name.as_str().unwrap()].as_str())).join(" "))
}

#[test]
fn an_archive_of_docker_keeps_only_the_named_image() {
    let manifest = json!([
        {"Config": "a.json", "RepoTags": ["shared:1"], "Layers": ["a/layer.tar"]},
        {"Config": "b.json", "RepoTags": ["docker.io/library/own:latest"], "Layers": ["b/layer.tar", "c/layer.tar"]},
    ])
    .to_string();
    let entries = [
        ("manifest.json", "[]"),
        ("a.json", "A"),
        ("b.json", "B"),
        ("a/layer.tar", "one"),
        ("b/layer.tar", "->../a/layer.tar"),
        ("c/layer.tar", "two"),
        ("repositories", r#"{"shared": {"1": "a"}}"#),
        ("./manifest.json", "->hidden"),
        ("hidden", &manifest),
    ];
    assert_eq!(loaded(&entries, "shared:1").unwrap(), "A one");
    assert_eq!(loaded(&entries, "own").unwrap(), "B one two");
    assert!(loaded(&entries, "third").unwrap_err().contains("none of its images is \"third\""));
}

#[test]
fn an_oci_layout_gives_the_image_for_this_cpu() {
    let index = json!({"manifests": [
        {"digest": "sha256:list", "annotations": {"org.opencontainers.image.ref.name": "1"}},
        {"digest": "sha256:absent", "annotations": {"io.containerd.image.name": "docker.io/library/other:2"}},
    ]});
    let of = |architecture, digest| json!({"digest": digest, "platform": {"architecture": architecture}});
    let list = json!({"manifests": [of("unknown", "sha256:absent"), of("amd64", "sha256:m"), of("arm64", "sha256:m")]});
    let manifest = json!({"config": {"digest": "sha256:c"}, "layers": [{"digest": "sha256:l"}]});
    let [index, list, manifest] = [index, list, manifest].map(|one| one.to_string());
    let entries = [
        ("blobs/sha256/list", list.as_str()),
        ("blobs/sha256/m", &manifest),
        ("blobs/sha256/c", "C"),
        ("blobs/sha256/l", "layer"),
        ("index.json", &index),
    ];
    assert_eq!(loaded(&entries, "shared:1").unwrap(), "C layer");
    assert!(loaded(&entries, "other:2").unwrap_err().contains("lacks the file \"blobs/sha256/absent\""));
}

#[test]
fn other_archives_are_refused() {
    let long = "x".repeat(100_000);
    for (name, content, words) in [
        ("repositories", "{}", "neither the manifest.json"),
        ("manifest.json", "->manifest.json", "neither the manifest.json"),
        ("manifest.json", "{", "is not valid"),
        (&long, "", "header is too long"),
    ] {
        let error = loaded(&[(name, content)], "a").unwrap_err();
        assert!(error.contains(words), "{error}");
    }
}
