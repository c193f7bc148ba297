//! What a request passes on its way to a handler: `listener`, `read`, `cors`, `cross_site`, `entry` with `throttle`,
//! `router` with `destination`, and `guard`. `catch_panic` and `gzip` act on the answer.

pub(crate) mod catch_panic;
pub(crate) mod cors;
pub(crate) mod cross_site;
pub(crate) mod destination;
pub(crate) mod entry;
pub(crate) mod guard;
pub(crate) mod gzip;
pub(crate) mod job_names;
pub(crate) mod listener;
pub(crate) mod read;
pub(crate) mod router;
pub(crate) mod strangers;
pub(crate) mod throttle;
