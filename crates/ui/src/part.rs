//! The pieces that several pages are made of.

pub(crate) mod allocations;
pub(crate) mod chart;
pub(crate) mod cluster;
pub(crate) mod counts;
pub(crate) mod deployment;
pub(crate) mod diff;
pub(crate) mod form;
pub(crate) mod hosts;
pub(crate) mod mark;
pub(crate) mod multiregion;
pub(crate) mod replication;
pub(crate) mod table;
pub(crate) mod text;
pub(crate) mod usage;
pub(crate) mod why;
