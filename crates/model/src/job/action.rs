//! The `action`, `pre_stop`, `dispatch_payload` and `schedule` blocks of a task.

use crate::wire::{List, Ns, wire};

wire! {
    /// A command that runs in a task before each stop or restart. Nomad does not have this.
    PreStop {
        /// The arguments of the command.
        "Args" args: List<String>,
        /// The program to run.
        "Command" command: String,
        /// How long the command may take: 10 seconds by default, and the node's `max_kill_timeout` at most.
        "Timeout" timeout: Option<Ns>,
    }
    /// A command that users may run in a task by name.
    Action {
        /// The arguments of the command.
        "Args" args: List<String>,
        /// The program to run.
        "Command" command: String,
        /// The name, unique in the task.
        "Name" name: String,
    }
    /// Where a task gets the payload of a dispatch.
    DispatchPayload {
        /// The file's path, relative to the task's `local` directory.
        "File" file: String,
    }
    /// When a task runs. Outside of these times it is `pending` and keeps its resources.
    Schedule as "TaskSchedule" {
        /// The start and end of each run.
        "Cron" cron: Option<ScheduleCron>,
    }
    /// The start and end of each run of a task.
    ScheduleCron {
        /// The minute and hour at which the task stops, such as `0 16`.
        "End" end: String,
        /// When the task starts: minute, hour, day, month, weekday and optionally year.
        "Start" start: String,
        /// The time zone of both times. Without one, the node's applies.
        "Timezone" timezone: String,
    }
}

impl PreStop {
    /// The time that it asks for, ns.
    pub fn timeout_ns(&self) -> i64 {
        self.timeout.map_or(10_000_000_000, |timeout| timeout.0)
    }
}
