//! How the cluster tells what is wrong: conditions, reasons, notifications, metrics and traces.

mod conditions;
mod links_and_memory;
mod metrics;
mod notifications;
mod reasons;
mod trace;
mod warnings;
