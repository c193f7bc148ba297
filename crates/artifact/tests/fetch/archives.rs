//! An archive gets no setuid bit, and no memory or work for what it only claims. It unpacks as in Nomad.

use artifact::Mode;
use tar::EntryType;

use crate::node::{Node, agent, assert_fails, fetch, names};
use crate::packed;

fn decompress(node: &Node, name: &str, content: &[u8]) -> Result<(), String> {
    let mut order = node.order(node.write(name, content, 0o644), "t/local/out");
    order.request.mode = Mode::File;
    fetch(&order)
}

#[test]
fn modes_are_kept_without_setuid_and_setgid() {
    let node = Node::new();
    let tar = packed::tar(&[("d/tool", 0o6755, "x"), ("own", 0o2640, "y")]);
    fetch(&node.order(node.write("public/a.tar", tar, 0o644), "t/local")).unwrap();
    fetch(&node.order(node.write("public/a.zip", packed::zip(&[("z", 0o750, "")]), 0o644), "t/local"))
        .unwrap();
    fetch(&node.order(node.write("public/plain", "z", 0o6755), "t/local")).unwrap();
    for (name, mode) in [("d", 0o755), ("d/tool", 0o755), ("own", 0o640), ("z", 0o750), ("plain", 0o755)] {
        assert_eq!(node.stat(&format!("t/local/{name}")), (mode, agent()), "{name}");
    }
    assert_eq!(names(&node.root.join(".drover/t")), [""; 0]);
}

#[test]
fn long_tar_headers_are_refused() {
    use EntryType::{Directory, GNULongLink, GNULongName, XGlobalHeader, XHeader};
    let node = Node::new();
    for kind in [GNULongName, GNULongLink, XHeader, XGlobalHeader, Directory] {
        let tar = [packed::header(kind, "a", 3 << 30), vec![b'a'; 2 << 20]].concat();
        let order = node.order(node.write("public/a.tar", tar, 0o644), "t/local");
        assert_fails(fetch(&order), "the headers of an entry are longer than 1048576 bytes");
    }
}

#[test]
fn entries_that_make_no_file_count_too() {
    let node = Node::new();
    let empty = packed::header(EntryType::XGlobalHeader, "a", 0).repeat(100);
    let mut order = node.order(node.write("public/a.tar", empty, 0o644), "t/local");
    order.request.limits.unpacked_files = 10;
    assert_fails(fetch(&order), "more than 10 files");
    let padded = [packed::header(EntryType::Directory, "a", 1 << 19), vec![0; 1 << 19]].concat();
    node.write("public/a.tar", padded.repeat(4), 0o644);
    order.request.limits.unpacked_bytes = 1 << 20;
    order.request.limits.download_bytes = 4 << 20;
    assert_fails(fetch(&order), "more than 1048576 bytes");
}

#[test]
fn long_names_and_large_files_pass_but_depth_is_limited() {
    let node = Node::new();
    let (name, content) = (format!("{}f", "d/".repeat(200)), "x".repeat(3 << 20));
    let tar = packed::tar(&[(&name, 0o644, &content), ("last", 0o644, "y")]);
    fetch(&node.order(node.write("public/a.tar", tar, 0o644), "t/local")).unwrap();
    assert!(node.read(&format!("t/local/{name}")) == content && node.read("t/local/last") == "y");
    let deep = packed::tar(&[(&format!("{}f", "d/".repeat(300)), 0o644, "")]);
    assert_fails(
        fetch(&node.order(node.write("public/a.tar", deep, 0o644), "t/local")),
        "more than 256 directories",
    );
}

#[test]
fn a_dictionary_or_window_must_fit_the_memory_limit() {
    let node = Node::new();
    let limit = "a download may use 512 MiB of memory (client.artifact.memory_limit)";
    // These are the sizes of `xz -9` and `zstd --long`.
    decompress(&node, "public/a.xz", &packed::xz(26)).unwrap();
    assert_eq!(node.read("t/local/out"), "x");
    decompress(&node, "public/a.zst", &packed::zstd(27, "y")).unwrap();
    assert_eq!(node.read("t/local/out"), "y");
    assert_fails(decompress(&node, "public/a.xz", &packed::xz(29)), limit);
    assert_fails(decompress(&node, "public/a.zst", &packed::zstd(31, "y")), limit);
    assert_fails(
        decompress(&node, "public/a.zst", &[packed::zstd(10, "y"), packed::zstd(31, "y")].concat()),
        limit,
    );
}

#[test]
fn the_largest_allowed_zstd_window_can_be_filled() {
    let node = Node::new();
    // Each of these blocks repeats one byte 128 KiB times.
    let (frame, blocks) = (packed::zstd(27, ""), [2, 0, 16, b'x'].repeat(1100));
    decompress(&node, "public/a.zst", &[&frame[..6], &blocks, &frame[6..]].concat()).unwrap();
    assert_eq!(node.root.join("t/local/out").metadata().unwrap().len(), 1100 << 17);
}

#[test]
fn more_memory_allows_a_larger_zstd_window() {
    let node = Node::new();
    let mut order = node.order(node.write("public/a.zst", packed::zstd(28, "y"), 0o644), "t/local/out");
    order.isolation.memory_bytes = 1 << 30;
    order.request.mode = Mode::File;
    fetch(&order).unwrap();
    assert_eq!(node.read("t/local/out"), "y");
}

#[test]
fn a_zstd_block_that_expands_beyond_its_limit_is_refused() {
    let node = Node::new();
    // Each of 16,384 sequences repeats the byte before it 64 KiB times (RFC 8878, section 3.1.1.3.2).
    let sequences = [&[0, 0xC0, 0, 0x54, 0, 2, 52][..], &vec![0; 16_384 * 18 / 8], &[1]].concat();
    let last_compressed_block = (u32::try_from(sequences.len()).unwrap() << 3 | 5).to_le_bytes();
    let header = &packed::zstd(17, "")[..6];
    let frame = [header, &[8, 0, 0, b'x'], &last_compressed_block[..3], &sequences].concat();
    assert_fails(decompress(&node, "public/a.zst", &frame), "131072");
}

#[test]
fn a_decoder_that_outgrows_the_memory_limit_ends_with_its_name() {
    let node = Node::new();
    // A zip file with a directory of a million entries, all of them zeros.
    let (count, start) = (1_000_000_u64, 1_000_000_u64);
    let end = start + count * 46;
    let numbers = [count, count, count * 46, start].map(u64::to_le_bytes).concat();
    let record = [&b"PK\x06\x06"[..], &44_u64.to_le_bytes(), &[45, 0, 45, 0], &[0; 8], &numbers].concat();
    let locator = [&b"PK\x06\x07\0\0\0\0"[..], &end.to_le_bytes(), &[1, 0, 0, 0]].concat();
    let last = [&b"PK\x05\x06\0\0\0\0"[..], &[0xFF; 12], &[0, 0]].concat();
    let zip = [vec![0; end as usize], record, locator, last].concat();
    let mut order = node.order(node.write("public/a.zip", zip, 0o644), "t/local");
    order.isolation.memory_bytes = 128 << 20;
    assert_fails(fetch(&order), "a download may use 128 MiB of memory");
}

#[test]
fn every_frame_of_a_zstd_file_is_read() {
    let node = Node::new();
    let skippable = b"\x53\x2A\x4D\x18\x02\0\0\0no".to_vec();
    let frames = [skippable.clone(), packed::zstd(10, "one "), skippable, packed::zstd(10, "two")];
    decompress(&node, "public/a.zst", &frames.concat()).unwrap();
    assert_eq!(node.read("t/local/out"), "one two");
}

#[test]
fn the_mode_file_unpacks_an_archive_of_one_file() {
    let node = Node::new();
    decompress(&node, "public/a.zip", &packed::zip(&[("bin/tool", 0o755, "zip")])).unwrap();
    assert_eq!((node.read("t/local/out"), node.stat("t/local/out").0), ("zip".into(), 0o755));
    decompress(&node, "public/a.tar", &packed::tar(&[("tool", 0o755, "tar")])).unwrap();
    assert_eq!(node.read("t/local/out"), "tar");
    let two = packed::tar(&[("a", 0o644, ""), ("b", 0o644, "")]);
    assert_fails(decompress(&node, "public/a.tar", &two), "expected a single file");
}

#[test]
fn a_pattern_selects_one_folder_and_the_path_decides_about_unpacking() {
    let node = Node::new();
    let tar = packed::tar(&[
        ("app-1.2/bin/tool", 0o755, "x"),
        ("app-1.2/doc/page", 0o644, "y"),
        ("app-1.2/[a]/b", 0o644, "z"),
    ]);
    let path = node.write("public/a.tar", tar, 0o644);
    let fetch = |rest: &str| fetch(&node.order(format!("{}{rest}", path.display()), "t/local"));
    fetch("//*/bin?filename=a.bin").unwrap();
    fetch("//app-*/[a]").unwrap();
    assert_eq!(names(&node.root.join("t/local")), ["b", "tool"]);
    assert_fails(fetch("//*/*"), "matches several");
    assert_fails(fetch("//x*"), "the source has no");
}
