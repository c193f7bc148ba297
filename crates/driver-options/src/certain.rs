//! Finds the options that every node refuses, whatever it puts in the place of `${…}`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use model::AllocId;
use serde_json::Value;

use crate::reader::meant;
use crate::{ConfigError, docker, exec, java, mock, podman, qemu, raw_exec};

/// Each error or variable takes one more reading of the block.
const READINGS_MAX: usize = 32;

pub struct Checked {
    pub errors: Vec<ConfigError>,
    /// The options without those that are wrong, or that only a node can read.
    pub rest: Parsed,
}

/// The options of the drivers that refer to other parts of a job.
pub enum Parsed {
    Container(Box<docker::Options>),
    Machine(Box<qemu::Config>),
    Other,
}

/// A driver stops at its first error, so it is asked again without that option. An unknown driver has no errors.
pub fn check(driver: &str, written: &BTreeMap<String, Value>) -> Checked {
    let (mut config, mut errors) = (Cow::Borrowed(written), Vec::new());
    for _ in 0..READINGS_MAX {
        let error = match read(driver, &config) {
            Ok(rest) => return Checked { errors, rest },
            Err(error) => error,
        };
        let path = error.path();
        let is_news = match config.to_mut().remove(path[0]).filter(|value| !value.is_null()) {
            Some(value) => !depends_on_node(&error, &value, &path[1..]),
            None => {
                config.to_mut().insert(path[0].to_owned(), "required".into());
                let is_misspelled = |earlier: &ConfigError| matches!(earlier, ConfigError::Unknown { option, known, .. } if meant(option, known) == Some(path[0]));
                written.get(path[0]).is_none_or(Value::is_null) && !errors.iter().any(is_misspelled)
            }
        };
        if is_news && !errors.contains(&error) {
            errors.push(error);
        }
    }
    Checked { errors, rest: Parsed::Other }
}

fn read(driver: &str, config: &BTreeMap<String, Value>) -> Result<Parsed, ConfigError> {
    let container =
        |options: docker::Options| options.check_values().map(|()| Parsed::Container(Box::new(options)));
    match driver {
        docker::NAME => container(docker::read(config)?),
        podman::NAME => container(podman::read(config, AllocId::NIL)?),
        qemu::NAME => Ok(Parsed::Machine(Box::new(qemu::read(config)?))),
        exec::NAME => exec::read(config).map(|_| Parsed::Other),
        java::NAME => java::read(config).map(|_| Parsed::Other),
        raw_exec::NAME => raw_exec::read(config).map(|_| Parsed::Other),
        mock::NAME => mock::read(config).map(|_| Parsed::Other),
        _ => Ok(Parsed::Other),
    }
}

/// `path` leads from `value` to the option of the error. A variable can change a string, but makes no list or block of it.
fn depends_on_node(error: &ConfigError, value: &Value, path: &[&str]) -> bool {
    match (path, value, error) {
        (_, _, ConfigError::Unknown { option, .. }) => !path.is_empty() && option.contains("${"),
        ([_, ..], Value::Array(blocks), _) => blocks.iter().any(|block| depends_on_node(error, block, path)),
        ([name, rest @ ..], block, _) => depends_on_node(error, &block[name], rest),
        (
            [],
            Value::String(text),
            ConfigError::Type { expected: "a number" | "a boolean" | "a duration", .. },
        ) => text.contains("${"),
        ([], _, ConfigError::Invalid { why, .. }) => {
            !why.contains("not supported") && value.to_string().contains("${")
        }
        _ => false,
    }
}
