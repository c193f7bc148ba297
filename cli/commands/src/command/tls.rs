//! `tls`: create and inspect authorities and certificates.

mod ca_create;
mod cert_create;
mod info;
mod issue;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![
        Command::group(
            "ca",
            "Manage certificate authorities",
            vec![ca_create::command(), info::of_authority()],
        ),
        Command::group("cert", "Manage certificates", vec![cert_create::command(), info::of_certificate()]),
    ];
    Command::group("tls", "Create certificates for a cluster", subcommands)
}
