//! The binary for workstations. It has every command that needs only the API, and builds for macOS too.

use std::process::ExitCode;

use commands::command::Supplied;
use commands::command::needs_linux::{
    AGENT, CLUSTER_INIT, CLUSTER_JOIN, CLUSTER_RESET, CONFIG_VALIDATE, DEMO,
};

fn main() -> ExitCode {
    let root = commands::command::root(Supplied {
        revision: env!("DROVER_REVISION"),
        agent: AGENT.refused(),
        demo: DEMO.refused(),
        cluster_setup: vec![CLUSTER_INIT.refused(), CLUSTER_JOIN.refused(), CLUSTER_RESET.refused()],
        config_validate: CONFIG_VALIDATE.refused(),
        import: import::command(None),
        operator_snapshot: backups::command(),
        operator_upgrade_check: import::upgrade_check(),
    });
    commands::run(&root, std::env::args_os().skip(1).collect())
}
