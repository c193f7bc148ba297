//! The options of the mock driver.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{ConfigError, ConfigReader};

pub const NAME: &str = "mock_driver";
const OPTIONS: &[&str] = &[
    "run_for",
    "start_error",
    "start_error_recoverable",
    "start_block_for",
    "exit_code",
    "exit_signal",
    "exit_err_msg",
    "signal_error",
    "kill_after",
    "stdout_string",
    "stdout_repeat",
    "stdout_repeat_duration",
];
/// Limit on repetitions of `stdout_string`, which bounds the log file.
const REPEAT_MAX: i64 = 10_000;

#[derive(Debug, Clone, Default)]
pub struct MockConfig {
    pub run_for_ns: i64,
    pub start_error: String,
    pub start_error_recoverable: bool,
    pub start_block_for_ns: i64,
    pub exit_code: i64,
    pub exit_signal: i64,
    pub exit_message: String,
    pub signal_error: String,
    pub kill_after_ns: i64,
    pub stdout_string: String,
    pub stdout_repeat: i64,
    pub stdout_repeat_duration_ns: i64,
}

pub fn read(config: &BTreeMap<String, Value>) -> Result<MockConfig, ConfigError> {
    let reader = ConfigReader::open(NAME, config, OPTIONS, &[])?;
    Ok(MockConfig {
        run_for_ns: reader.duration_ns("run_for")?,
        start_error: reader.text("start_error")?,
        start_error_recoverable: reader.flag("start_error_recoverable")?,
        start_block_for_ns: reader.duration_ns("start_block_for")?,
        exit_code: reader.number("exit_code")?,
        exit_signal: reader.number("exit_signal")?,
        exit_message: reader.text("exit_err_msg")?,
        signal_error: reader.text("signal_error")?,
        kill_after_ns: reader.duration_ns("kill_after")?,
        stdout_string: reader.text("stdout_string")?,
        stdout_repeat: reader.number("stdout_repeat")?.clamp(0, REPEAT_MAX),
        stdout_repeat_duration_ns: reader.duration_ns("stdout_repeat_duration")?,
    })
}
