//! Writes the scheduler settings from the leader's configuration file to the state, before anything is scheduled.

use model::SchedulerConfiguration;
use state::{Command, Operation};

use crate::{App, CommandError};

/// `default_scheduler_config` applies only while the stored configuration has never been changed.
pub(super) async fn write(app: &App) -> Result<(), CommandError> {
    let (stored, file) = (app.state().scheduler_configuration(), &app.options.scheduler);
    let SchedulerConfiguration { create_index, modify_index, .. } = *stored;
    let base = if create_index == modify_index { file } else { &*stored };
    let wanted = SchedulerConfiguration {
        tracked_versions: file.tracked_versions,
        create_index,
        modify_index,
        ..base.clone()
    };
    if wanted != *stored {
        let operation =
            Operation::SetSchedulerConfiguration { config: Box::new(wanted), cas: Some(modify_index) };
        app.propose(Command::Operate { operation }).await?;
    }
    Ok(())
}
