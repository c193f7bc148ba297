//! When the allocator returns freed memory to the system.

use std::ffi::{c_int, c_long};

/// `mi_option_purge_delay`, in milliseconds. The bindings do not name it, so a test checks the number.
const PURGE_DELAY: c_int = 15;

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
