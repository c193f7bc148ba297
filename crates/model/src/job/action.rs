//! The `action`, `dispatch_payload` and `schedule` blocks of a task.

use crate::wire::{List, wire};

wire! {
    /// A predefined command that users can run in a task.
    Action { "Args" args: List<String>, "Command" command: String, "Name" name: String }
    /// Where a dispatched payload is written.
    DispatchPayload { "File" file: String }
    /// When a task may run.
    Schedule { "Cron" cron: Option<ScheduleCron> }
    /// A time window, as two cron expressions.
    ScheduleCron { "End" end: String, "Start" start: String, "Timezone" timezone: String }
}
