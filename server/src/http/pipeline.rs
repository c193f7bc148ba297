//! What a request passes on its way to a handler: `listener`, `read`, `cors`, `cross_site`, `address`, `entry` with
//! `throttle`, `router` with `destination`, and `guard`. `catch_panic` and `gzip` act on the answer.

pub(crate) mod address;
pub mod body_names;
pub(crate) mod budget;
mod callers;
pub mod catch_panic;
pub mod cors;
pub mod cross_site;
pub(crate) mod destination;
pub(crate) mod entry;
pub(crate) mod guard;
pub mod gzip;
pub mod listener;
pub mod read;
pub(crate) mod router;
pub(crate) mod strangers;
pub mod throttle;
pub(crate) mod turns;
