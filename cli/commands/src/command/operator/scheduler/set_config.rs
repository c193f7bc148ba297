//! `operator scheduler set-config`: change the scheduler's configuration.

use super::SCHEDULER;
use crate::args::{General, GoBool, GoUint};
use crate::command::shared::parse_index;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::operator::{SchedulerAnswer, SchedulerConfiguration, SchedulerUpdated};

flags! {
    #[derive(Debug, Default)]
    struct SchedulerSetConfig {
        general: General,
        /// Update the configuration only if its modify index matches
        check_index: Option<String> = value("index"),
        /// binpack or spread
        scheduler_algorithm: Option<String> = value("algorithm"),
        /// Allow tasks to use memory up to memory_max
        memory_oversubscription: Option<GoBool> = value("bool"),
        /// Reject job registrations except from management tokens
        reject_job_registration: Option<GoBool> = value("bool"),
        /// Pause the processing of evaluations
        pause_eval_broker: Option<GoBool> = value("bool"),
        /// Allow batch jobs to preempt other allocations
        preempt_batch_scheduler: Option<GoBool> = value("bool"),
        /// Allow service jobs to preempt other allocations
        preempt_service_scheduler: Option<GoBool> = value("bool"),
        /// Allow sysbatch jobs to preempt other allocations
        preempt_sysbatch_scheduler: Option<GoBool> = value("bool"),
        /// Allow system jobs to preempt other allocations
        preempt_system_scheduler: Option<GoBool> = value("bool"),
        /// Stored for compatibility; has no effect
        node_limit_for_feasibility_checks: Option<GoUint> = value("n"),
    }
}

pub(super) fn command() -> Command {
    Command::new("set-config", "Change the scheduler's configuration", run)
        .example("-scheduler-algorithm=spread")
        .arity(Arity::none())
}

async fn run(args: &SchedulerSetConfig, console: Console) -> Result<u8, Failure> {
    let check = args.check_index.as_deref().filter(|text| !text.is_empty());
    let check = check.map(|text| parse_index("check-index", text)).transpose()?;
    let client = client(&args.general)?;
    let (answer, _) = client
        .get_typed::<SchedulerAnswer>(SCHEDULER, &[])
        .await
        .map_err(|e| Failure::because("Error querying for scheduler configuration", &e))?;
    let config = apply_flags(args, answer.scheduler_config);
    let cas = check.map(|index| index.to_string());
    let query: Vec<_> = cas.iter().map(|index| ("cas", index.as_str())).collect();
    let (done, _) = client
        .put::<_, SchedulerUpdated>(SCHEDULER, &query, &config)
        .await
        .map_err(|e| Failure::because("Error setting scheduler configuration", &e))?;
    if let (Some(index), false) = (check, done.updated) {
        // The doubled "does not match" is Nomad's wording.
        let current = config.modify_index;
        return Err(Failure::new(format!(
            "Error performing check index set: check-index {index} does not match does not match current state value {current}"
        )));
    }
    console.line("Scheduler configuration updated!");
    Ok(0)
}

/// Applies the flags. Settings without a flag keep their value.
fn apply_flags(args: &SchedulerSetConfig, mut config: SchedulerConfiguration) -> SchedulerConfiguration {
    if let Some(algorithm) = args.scheduler_algorithm.as_ref().filter(|name| !name.is_empty()) {
        config.algorithm.clone_from(algorithm);
    }
    let switches = [
        (args.memory_oversubscription, &mut config.memory_oversubscription),
        (args.reject_job_registration, &mut config.reject_job_registration),
        (args.pause_eval_broker, &mut config.pause_eval_broker),
        (args.preempt_batch_scheduler, &mut config.preemption.batch),
        (args.preempt_service_scheduler, &mut config.preemption.service),
        (args.preempt_sysbatch_scheduler, &mut config.preemption.sysbatch),
        (args.preempt_system_scheduler, &mut config.preemption.system),
    ];
    for (given, switch) in switches {
        *switch = given.map_or(*switch, |given| given.0);
    }
    if let Some(limit) = args.node_limit_for_feasibility_checks {
        config.node_limit_for_feasibility_checks = limit.0;
    }
    config
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::parsed;
    use crate::args::{GoBool, GoUint};

    #[test]
    fn settings_without_a_flag_are_kept() {
        let before = SchedulerConfiguration {
            algorithm: "spread".to_owned(),
            pause_eval_broker: true,
            ..SchedulerConfiguration::default()
        };
        let args = SchedulerSetConfig {
            memory_oversubscription: Some(GoBool(true)),
            pause_eval_broker: Some(GoBool(false)),
            node_limit_for_feasibility_checks: Some(GoUint(7)),
            ..SchedulerSetConfig::default()
        };
        let after = apply_flags(&args, before);
        assert_eq!(after.algorithm, "spread");
        assert_eq!((after.memory_oversubscription, after.pause_eval_broker), (true, false));
        assert_eq!(after.node_limit_for_feasibility_checks, 7);
    }

    #[test]
    fn boolean_flags_take_a_value() {
        let args: SchedulerSetConfig = parsed(
            "operator scheduler set-config \
             -memory-oversubscription true -pause-eval-broker=F -scheduler-algorithm spread",
        );
        assert_eq!(args.memory_oversubscription, Some(GoBool(true)));
        assert_eq!(args.pause_eval_broker, Some(GoBool(false)));
        assert_eq!(args.preempt_batch_scheduler, None);
    }
}
