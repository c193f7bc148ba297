//! The program's allocator, and huge pages for a process that has become large.
//!
//! # Why there is `unsafe` here
//!
//! An allocator can only be written with it. This one passes every call to mimalloc. Its memory is known only by address,
//! so no safe interface can name it either. The advice about huge pages is harmless: it changes how much the kernel maps
//! at once, never contents or access rights. The allocator's options have only a C interface.

mod allocator;
mod huge_pages;
mod purging;

pub use allocator::{Allocator, Counts, counts};
pub use huge_pages::{allow_huge_pages, forbid_huge_pages, resident};
pub use purging::{return_freed_at_once, return_spare_pages};
