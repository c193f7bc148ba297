//! When the allocator returns freed memory to the system.

use std::ffi::{c_int, c_long};
use std::sync::atomic::{AtomicBool, Ordering};

/// `mi_option_purge_delay`, in milliseconds. The bindings do not name it, so a test checks the number.
const PURGE_DELAY: c_int = 15;
/// Blocks between these sizes share pages of 4 MiB. Each thread has its own, and returns one only when it is empty and
/// that thread has noticed. A larger block has a page to itself.
const SHARED_MIN: usize = 84 << 10;
const SHARED_MAX: usize = 512 << 10;

static RETURNS_AT_ONCE: AtomicBool = AtomicBool::new(false);

#[expect(unsafe_code, reason = "see the crate's header")]
// SAFETY: these are the signatures in `mimalloc.h`. Both check the option's number, and touch one machine word.
unsafe extern "C" {
    safe fn mi_option_set(option: c_int, value: c_long);
    #[cfg(test)]
    safe fn mi_option_get(option: c_int) -> c_long;
}

/// Returns freed pages at once, and not after a second. That costs page faults, but the process then holds only what it uses.
pub fn return_freed_at_once() {
    mi_option_set(PURGE_DELAY, 0);
    RETURNS_AT_ONCE.store(true, Ordering::Relaxed);
}

/// The size to ask for, so that a large block can be returned on its own. What is never written takes no memory.
#[inline]
pub(crate) fn returnable(size: usize) -> usize {
    if size > SHARED_MIN { of_large(size) } else { size }
}

#[cold]
fn of_large(size: usize) -> usize {
    if RETURNS_AT_ONCE.load(Ordering::Relaxed) { size.max(SHARED_MAX + 1) } else { size }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_option_is_the_one_whose_default_is_a_second() {
        assert_eq!(mi_option_get(PURGE_DELAY), 1_000);
        return_freed_at_once();
        assert_eq!(mi_option_get(PURGE_DELAY), 0);
    }
}
