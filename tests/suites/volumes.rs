//! Host volumes and CSI volumes.

pub(crate) mod csi;
mod dynamic;
mod files;
mod handover;
mod kept_writers;
mod of_images;
mod own;
