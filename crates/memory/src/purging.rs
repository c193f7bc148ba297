//! When the allocator returns freed memory to the system.

use std::sync::atomic::{AtomicBool, Ordering};

use mimalloc::sys::{
    mi_collect, mi_option_generic_collect, mi_option_page_max_reclaim, mi_option_purge_delay, mi_option_set,
};

static RETURNS_AT_ONCE: AtomicBool = AtomicBool::new(false);

/// Lets the process hold only what it uses, which costs page faults.
pub fn return_freed_at_once() {
    let settings = [
        // An empty page goes back to the system at once, and not after a second.
        (mi_option_purge_delay, 0),
        // A thread gives up its full pages, and would take each back when it frees a block there. Only a page's owner
        // notices that the page is empty, so each idle thread would keep what the others have freed.
        (mi_option_page_max_reclaim, 0),
        // A busy thread looks for its empty pages ten times as often.
        (mi_option_generic_collect, 1_000),
    ];
    for (option, value) in settings {
        // SAFETY: the function checks the option's number, and writes one machine word.
        #[expect(unsafe_code, reason = "see the crate's header")]
        unsafe {
            mi_option_set(option, value);
        }
    }
    RETURNS_AT_ONCE.store(true, Ordering::Relaxed);
}

/// Call this before a thread may go idle. Each thread keeps a few empty pages for every size of block, and an idle one
/// never returns them. It does nothing unless [`return_freed_at_once`] was called.
pub fn return_spare_pages() {
    if RETURNS_AT_ONCE.load(Ordering::Relaxed) {
        // SAFETY: the function frees only pages without a block in use, and any thread may call it.
        #[expect(unsafe_code, reason = "see the crate's header")]
        unsafe {
            mi_collect(true);
        }
    }
}
