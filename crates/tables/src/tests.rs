//! Tests of the tables as a whole.

mod damage;
pub(crate) mod fixture;
mod full_disk;
mod fuzz;
mod packs;
