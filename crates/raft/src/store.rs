//! openraft's storage traits: the log over [`wal`], and the state machine over [`state::State`], [`tables`] and snapshots.

pub(crate) mod current;
pub(crate) mod load;
pub(crate) mod log;
pub(crate) mod machine;
pub(crate) mod publish;
#[cfg(test)]
mod tests;
