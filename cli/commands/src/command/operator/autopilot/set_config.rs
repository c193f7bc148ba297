//! `operator autopilot set-config`: change the autopilot configuration.

use super::AUTOPILOT;
use crate::args::{General, GoBool, GoDuration, GoUint};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::operator::Autopilot;

flags! {
    #[derive(Debug, Default)]
    struct AutopilotSetConfig {
        general: General,
        /// Remove servers that have been silent for -server-stabilization-time
        cleanup_dead_servers: Option<GoBool> = value("bool"),
        /// Maximum number of log entries that a healthy server may lag behind
        max_trailing_logs: Option<GoUint> = value("n"),
        /// Minimum number of servers to keep when removing dead ones
        min_quorum: Option<GoUint> = value("n"),
        /// Maximum time that a healthy server may go without contact to the leader
        last_contact_threshold: Option<GoDuration> = value("duration"),
        /// Silence after which a server counts as dead
        server_stabilization_time: Option<GoDuration> = value("duration"),
        /// Keep one voter in each redundancy zone, and let its other servers stand by
        enable_redundancy_zones: Option<GoBool> = value("bool"),
        /// Stored for compatibility; has no effect
        disable_upgrade_migration: Option<GoBool> = value("bool"),
        /// Stored for compatibility; has no effect
        enable_custom_upgrades: Option<GoBool> = value("bool"),
    }
}

pub(super) fn command() -> Command {
    Command::new("set-config", "Change the autopilot configuration", run)
        .example("-min-quorum=3")
        .arity(Arity::none())
}

async fn run(args: &AutopilotSetConfig, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let (mut config, _) = client
        .get_typed::<Autopilot>(AUTOPILOT, &[])
        .await
        .map_err(|e| Failure::because("Error querying Autopilot configuration", &e))?;
    let switches = [
        (args.cleanup_dead_servers, &mut config.cleanup_dead_servers),
        (args.enable_redundancy_zones, &mut config.enable_redundancy_zones),
        (args.disable_upgrade_migration, &mut config.disable_upgrade_migration),
        (args.enable_custom_upgrades, &mut config.enable_custom_upgrades),
    ];
    for (given, switch) in switches {
        *switch = given.map_or(*switch, |given| given.0);
    }
    let numbers =
        [(args.max_trailing_logs, &mut config.max_trailing_logs), (args.min_quorum, &mut config.min_quorum)];
    for (given, number) in numbers {
        *number = given.map_or(*number, |given| given.0);
    }
    let durations = [
        (args.last_contact_threshold, &mut config.last_contact_threshold),
        (args.server_stabilization_time, &mut config.server_stabilization_time),
    ];
    for (given, duration) in durations {
        duration.0 = given.map_or(duration.0, |given| given.0);
    }
    let index = config.modify_index.to_string();
    let (done, _) = client
        .put::<_, bool>(AUTOPILOT, &[("cas", &index)], &config)
        .await
        .map_err(|e| Failure::because("Error setting Autopilot configuration", &e))?;
    if !done {
        return Err(Failure::new("Configuration could not be atomically updated, please try again"));
    }
    console.line("Configuration updated!");
    Ok(0)
}
