//! The read buffers that all connections share.

use std::cell::{Cell, RefCell};

use tokio::io::ReadBuf;

/// The bytes of one read. A connection whose reader stops keeps that many.
const LARGE: usize = 64 << 10;
/// The same while more than [`FEW`] connections are open.
const SMALL: usize = 8 << 10;
const FEW: usize = 32;

thread_local! {
    static SCRATCH: RefCell<Vec<Box<[u8]>>> = const { RefCell::new(Vec::new()) };
    pub(super) static OPEN: Cell<usize> = const { Cell::new(0) };
}

pub(crate) fn with_scratch<T>(work: impl FnOnce(&mut ReadBuf<'_>) -> T) -> T {
    let mut buffer = SCRATCH.with_borrow_mut(Vec::pop).unwrap_or_else(|| vec![0; LARGE].into());
    let result = work(&mut ReadBuf::new(&mut buffer[..if OPEN.get() > FEW { SMALL } else { LARGE }]));
    SCRATCH.with_borrow_mut(|spare| spare.push(buffer));
    result
}
