//! This program has one test, because the test measures the whole process.

use std::sync::mpsc;
use std::thread;

#[global_allocator]
static ALLOCATOR: memory::Allocator = memory::Allocator;

const BLOCK_BYTES: usize = 1 << 10;
const ALL_BYTES: usize = 64 << 20;

/// One thread builds a response and goes idle, and the thread of the connection frees the response.
#[test]
fn an_idle_thread_does_not_keep_what_another_has_freed() {
    // As in an agent. Without huge pages in the kernel there is nothing to forbid.
    let _ = memory::forbid_huge_pages();
    memory::return_freed_at_once();
    let before = memory::resident().unwrap();
    let (send_blocks, blocks) = mpsc::channel();
    let (wake, woken) = mpsc::channel();
    let builder = thread::spawn(move || {
        let all = Vec::from_iter((0..ALL_BYTES / BLOCK_BYTES).map(|_| vec![1_u8; BLOCK_BYTES]));
        // The builder frees some blocks of each page itself, as it would its temporary values.
        send_blocks.send(Vec::from_iter(all.into_iter().step_by(2))).unwrap();
        woken.recv().unwrap()
    });
    drop(blocks.recv().unwrap());
    let kept = memory::resident().unwrap().saturating_sub(before);
    wake.send(()).unwrap();
    builder.join().unwrap();
    assert!(kept < ALL_BYTES as u64 / 4, "the process has kept {} MiB", kept >> 20);
}
