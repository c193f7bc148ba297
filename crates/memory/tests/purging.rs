//! What a process keeps of the memory that it has freed.

use std::sync::{Barrier, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;

#[global_allocator]
static ALLOCATOR: memory::Allocator = memory::Allocator;

const BLOCK_BYTES: usize = 1 << 10;
const ALL_BYTES: usize = 64 << 20;

/// Sets the process up as an agent does. The tests measure the whole process, so they take turns.
fn save_memory() -> MutexGuard<'static, ()> {
    static TURN: Mutex<()> = Mutex::new(());
    // Without huge pages in the kernel there is nothing to forbid.
    let _ = memory::forbid_huge_pages();
    memory::return_freed_at_once();
    TURN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// One thread builds a response and goes idle, and the thread of the connection frees the response.
#[test]
fn an_idle_thread_does_not_keep_what_another_has_freed() {
    let _turn = save_memory();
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

#[test]
fn threads_return_their_spare_pages_before_they_go_idle() {
    const THREADS: usize = 16;
    let _turn = save_memory();
    let before = memory::resident().unwrap();
    let (idle, measured) = (Barrier::new(THREADS + 1), Barrier::new(THREADS + 1));
    let work = || {
        let sizes = (10..=16).flat_map(|power| [1 << power; 6]);
        drop(std::hint::black_box(Vec::from_iter(sizes.map(|size| vec![1_u8; size]))));
        memory::return_spare_pages();
        idle.wait();
        measured.wait();
    };
    let kept = thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(work);
        }
        idle.wait();
        let kept = memory::resident().unwrap().saturating_sub(before);
        measured.wait();
        kept
    });
    assert!(
        kept < THREADS as u64 * (384 << 10),
        "each thread has kept {} KiB",
        (kept / THREADS as u64) >> 10
    );
}
