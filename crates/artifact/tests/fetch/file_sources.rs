//! What a `file` source reaches. Each refusal must hold with Landlock and without it.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use crate::node::{Node, assert_fails, chmod, fetch, names, require_root};

const HIDDEN: &str = "may not lead into /proc, /sys, /dev or the agent's own";

fn assert_refused(node: &Node, source: impl AsRef<Path>, hidden: &[PathBuf], words: &str) {
    for without_landlock in [false, true] {
        let mut order = node.order(&source, "t/local");
        order.isolation.hidden = hidden.to_vec();
        order.isolation.disable_filesystem_isolation = without_landlock;
        assert_fails(fetch(&order), words);
        assert_eq!(names(&node.root.join("t/local")), [""; 0]);
    }
}

#[test]
fn a_public_directory_is_copied_without_what_is_hidden() {
    let node = Node::new();
    node.write("public/d/inner/a", "a", 0o644);
    let config = node.write("public/d/agent.hcl", "token", 0o644);
    for (name, target) in [("link", "../d/inner/a"), ("status", "/proc/self/status"), ("dangling", "gone")] {
        symlink(target, node.path("public/d").join(name)).unwrap();
    }
    let mut order = node.order(node.path("public/d"), "t/local");
    order.isolation.hidden = vec![config, node.path("missing")];
    fetch(&order).unwrap();
    assert_eq!(names(&node.root.join("t/local")), ["inner", "link"]);
    assert_eq!([node.read("t/local/inner/a"), node.read("t/local/link")], ["a", "a"]);
}

#[test]
fn the_kernels_directories_are_refused_also_through_links() {
    let node = Node::new();
    let canary = node.write("public/canary", "canary", 0o644);
    let through_proc = format!("/proc/self/root{}", canary.display());
    symlink(&through_proc, node.path("public/link")).unwrap();
    symlink("../../../proc", node.path("public/up")).unwrap();
    for source in [&through_proc, "file:///proc/self/status", "/proc/self/cwd", "/sys/kernel", "/dev/null"] {
        assert_refused(&node, source, &[], HIDDEN);
    }
    assert_refused(&node, node.path("public/link"), &[], HIDDEN);
    assert_refused(&node, node.path("public/up/self/status"), &[], HIDDEN);
}

#[test]
fn the_agents_paths_are_refused_whatever_their_modes_and_names() {
    let node = Node::new();
    chmod(&node.path("data"), 0o755);
    let other = node.write("data/alloc/2/t/secrets/pw", "canary", 0o644);
    let (state, config) =
        (node.write("data/state", "canary", 0o644), node.write("public/a.hcl", "canary", 0o644));
    symlink(node.path("data"), node.path("public/data")).unwrap();
    fs::hard_link(&config, node.path("public/second")).unwrap();
    assert_refused(&node, other, &[], HIDDEN);
    let hidden = [node.path("public/data"), config.clone()];
    for source in [state, config, node.path("public/data/state"), node.path("public/second")] {
        assert_refused(&node, source, &hidden, HIDDEN);
    }
}

#[test]
fn what_only_root_or_its_group_may_read_is_refused() {
    if !require_root() {
        return;
    }
    let node = Node::new();
    assert_refused(&node, node.write("public/own", "canary", 0o640), &[], "Permission denied");
    assert_refused(&node, node.write("data/open", "canary", 0o644), &[], "Permission denied");
}

#[test]
fn links_cannot_multiply_a_directory() {
    let node = Node::new();
    for level in 0..40 {
        let dir = node.path(&format!("public/{level}"));
        fs::create_dir(&dir).unwrap();
        chmod(&dir, 0o755);
        for name in ["a", "b"] {
            symlink(format!("../{}", level + 1), dir.join(name)).unwrap();
        }
    }
    let mut order = node.order(node.path("public/0"), "t/local");
    order.request.limits.unpacked_files = 50;
    assert_fails(fetch(&order), "too many entries");
}

#[test]
fn file_sources_are_off_without_a_listed_directory() {
    let node = Node::new();
    let file = node.write("public/a", "a", 0o644).display().to_string();
    for source in [format!("file://{file}"), format!("file::{file}"), format!("git::file://{file}"), file] {
        let mut order = node.order(source, "t/local");
        order.isolation.file_source_dirs.clear();
        assert_fails(fetch(&order), "client.artifact.file_source_dirs");
    }
}

#[test]
fn nothing_leads_out_of_a_listed_directory() {
    let node = Node::new();
    let secret = node.write("public/listed-not/dump", "canary", 0o644);
    node.write("public/listed/a", "a", 0o644);
    node.write("public/listed/sums", "0cc175b9c0f1b6a831c399e269772661  a", 0o644);
    let listed = node.path("public/listed");
    for (name, target) in [("out", secret.as_path()), ("up", Path::new("..")), ("inner", Path::new("a"))] {
        symlink(target, listed.join(name)).unwrap();
    }
    // The operator's own path may have a link.
    symlink(&listed, node.path("public/alias")).unwrap();
    for without_landlock in [false, true] {
        let get = |rest: &str| {
            let mut order = node.order(format!("file://{}/{rest}", listed.display()), "t/local");
            order.isolation.file_source_dirs = vec![node.path("public/alias")];
            order.isolation.disable_filesystem_isolation = without_landlock;
            fetch(&order)
        };
        let with_sums = |path: &Path| format!("a?checksum=file:{}", path.display());
        let ways =
            ["out", "up", "up/listed-not/dump", "../listed-not/dump", "..%2Flisted-not%2Fdump", "../missing"];
        for way in ways.map(str::to_owned).into_iter().chain([with_sums(&secret)]) {
            assert_fails(get(&way), "client.artifact.file_source_dirs");
        }
        get(&with_sums(&listed.join("sums"))).unwrap();
        get("").unwrap();
        assert_eq!(names(&node.root.join("t/local")), ["a", "inner", "sums"]);
    }
}
