//! The task's own `/etc/resolv.conf`, where its group has one.

use super::{HookFailure, Preparation};
use crate::task::resolv_conf::Dns;

pub(super) fn write(preparation: &Preparation) -> Result<(), HookFailure> {
    let (site, host) = (&preparation.site, &preparation.context.host);
    let written = Dns::of(&site.alloc, &host.node.now(), &host.region).write(&site.dirs);
    written.map_err(|error| HookFailure::of_step("network_dns", &error.to_string()))
}
