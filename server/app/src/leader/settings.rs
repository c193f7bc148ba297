//! Writes the settings of scheduler and autopilot from the leader's configuration to the state, before either runs.

use model::{AutopilotConfiguration, SchedulerConfiguration};
use state::{Command, Operation};

use crate::{App, CommandError};

/// Each block applies only while the stored configuration has never been changed.
pub(super) async fn write(app: &App) -> Result<(), CommandError> {
    autopilot(app).await?;
    scheduler(app).await
}

async fn autopilot(app: &App) -> Result<(), CommandError> {
    let (stored, file) = (app.state().autopilot_configuration(), &app.options.autopilot);
    let AutopilotConfiguration { create_index, modify_index, .. } = *stored;
    let config = Box::new(AutopilotConfiguration { create_index, modify_index, ..file.clone() });
    if *config == *stored || *file == AutopilotConfiguration::initial() {
        return Ok(());
    }
    if create_index != modify_index {
        tracing::warn!(
            "the autopilot block differs from the stored settings; operator autopilot set-config changes those"
        );
        return Ok(());
    }
    let operation = Operation::SetAutopilotConfiguration { config, cas: Some(modify_index) };
    app.propose(Command::Operate { operation }).await.map(drop)
}

async fn scheduler(app: &App) -> Result<(), CommandError> {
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
