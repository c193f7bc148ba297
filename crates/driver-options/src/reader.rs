//! Parses a driver's configuration strictly: unknown options and wrong types are errors that name the option.
//!
//! Job files have several spellings, and all are accepted: a block may be an object or a list of one, and a number or
//! boolean may be a string.

use std::collections::BTreeMap;

use gotext::spelling::closest;
use model::go_duration;
use serde_json::{Map, Value};
use sorting::Inserted;

/// An invalid driver configuration. In each variant, `at` names the driver and the enclosing blocks.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    /// The driver has no such option.
    #[error("{at}: unknown option {option:?}{}", suggestion(.option, .known))]
    Unknown {
        at: String,
        option: String,
        /// The options that the block has.
        known: Vec<String>,
    },
    /// Nomad has the option, but Drover does not support it.
    #[error("{at}: option {option:?} is not supported")]
    NotBuilt { at: String, option: String },
    #[error("{at}: option {option:?} is required")]
    Missing { at: String, option: String },
    /// The value has the wrong type.
    #[error("{at}: option {option:?} has to be {expected}")]
    Type { at: String, option: String, expected: &'static str },
    /// The value has the right type but is not valid.
    #[error("{at}: option {option:?}: {why}")]
    Invalid { at: String, option: String, why: String },
}

impl ConfigError {
    fn unknown(at: &str, option: String, known: &[&str]) -> Self {
        ConfigError::Unknown {
            at: at.to_owned(),
            option,
            known: known.iter().map(|name| (*name).to_owned()).collect(),
        }
    }

    /// The enclosing blocks, and then the option.
    pub fn path(&self) -> Vec<&str> {
        let (Self::Unknown { at, option, .. }
        | Self::NotBuilt { at, option }
        | Self::Missing { at, option }
        | Self::Type { at, option, .. }
        | Self::Invalid { at, option, .. }) = self;
        at.split(": ").skip(1).chain([option.as_str()]).collect()
    }
}

/// Docker and Podman have different words for some options, which are too far apart to pass for a misspelling.
const SYNONYMS: [&[&str]; 6] = [
    &["work_dir", "working_dir", "workdir"],
    &["command", "cmd"],
    &["args", "arguments"],
    &["dns_servers", "dns"],
    &["readonly_rootfs", "read_only"],
    &["target", "destination"],
];

/// The known option that an unknown one probably stands for.
pub(crate) fn meant<'a>(option: &str, known: &'a [String]) -> Option<&'a str> {
    let mut known = known.iter().map(String::as_str);
    let are_synonyms =
        |name: &&str| SYNONYMS.iter().any(|words| words.contains(&option) && words.contains(name));
    closest(option, known.clone()).or_else(|| known.find(are_synonyms))
}

fn suggestion(option: &str, known: &[String]) -> String {
    meant(option, known).map(|meant| format!("; did you mean {meant:?}?")).unwrap_or_default()
}

/// One configuration, or one block of it, read option by option.
pub struct ConfigReader {
    /// The driver and the enclosing blocks, for error messages.
    at: String,
    config: BTreeMap<String, Value>,
}

impl ConfigReader {
    /// Rejects options that are not `known`. Those in `not_built` get a distinct error.
    pub fn open(
        at: &str,
        config: &BTreeMap<String, Value>,
        known: &[&str],
        not_built: &[&str],
    ) -> Result<Self, ConfigError> {
        if let Some(option) = config.keys().find(|option| !known.contains(&option.as_str())).cloned() {
            return Err(match not_built.contains(&option.as_str()) {
                true => ConfigError::NotBuilt { at: at.to_owned(), option },
                false => ConfigError::unknown(at, option, known),
            });
        }
        Ok(ConfigReader { at: at.to_owned(), config: config.clone() })
    }

    /// For options that a driver has made from those of a job, which it has already checked by their names.
    pub(crate) fn unchecked(at: &str, config: BTreeMap<String, Value>) -> Self {
        ConfigReader { at: at.to_owned(), config }
    }

    /// Drops options that are not `known` and returns them as errors to report.
    pub fn lenient(at: &str, config: &BTreeMap<String, Value>, known: &[&str]) -> (Self, Vec<ConfigError>) {
        let (config, others): (BTreeMap<_, _>, BTreeMap<_, _>) =
            config.clone().into_iter().partition(|(option, _)| known.contains(&option.as_str()));
        let unknown = others.into_keys().map(|option| ConfigError::unknown(at, option, known));
        (ConfigReader { at: at.to_owned(), config }, unknown.collect())
    }

    fn get(&self, option: &str) -> Option<&Value> {
        self.config.get(option).filter(|value| !value.is_null())
    }

    fn wrong<T>(&self, option: &str, expected: &'static str) -> Result<T, ConfigError> {
        Err(ConfigError::Type { at: self.at.clone(), option: option.to_owned(), expected })
    }

    /// An error about the value of an option.
    pub fn invalid(&self, option: &str, why: impl Into<String>) -> ConfigError {
        ConfigError::Invalid { at: self.at.clone(), option: option.to_owned(), why: why.into() }
    }

    /// The options that the block has.
    pub(crate) fn options(&self) -> impl Iterator<Item = &str> {
        self.config.keys().map(String::as_str)
    }

    pub fn has(&self, option: &str) -> bool {
        self.get(option).is_some()
    }

    /// True for a value other than `false`, 0 or an empty one, which job files write to leave an option out.
    pub fn is_set(&self, option: &str) -> bool {
        self.get(option).is_some_and(|value| match value {
            Value::Array(items) => !items.is_empty(),
            Value::Object(items) => !items.is_empty(),
            other => !matches!(scalar(other).as_deref(), Some("" | "0" | "false")),
        })
    }

    /// A string; empty when absent.
    pub fn text(&self, option: &str) -> Result<String, ConfigError> {
        match self.get(option) {
            None => Ok(String::new()),
            Some(value) => scalar(value).map_or_else(|| self.wrong(option, "a string"), Ok),
        }
    }

    pub fn required_text(&self, option: &str) -> Result<String, ConfigError> {
        match self.text(option)? {
            text if text.is_empty() => {
                Err(ConfigError::Missing { at: self.at.clone(), option: option.to_owned() })
            }
            text => Ok(text),
        }
    }

    /// A list of strings. Numbers and booleans are converted.
    pub fn texts(&self, option: &str) -> Result<Vec<String>, ConfigError> {
        const EXPECTED: &str = "a list of strings";
        let items = match self.get(option) {
            None => return Ok(Vec::new()),
            Some(Value::Array(items)) => items,
            Some(_) => return self.wrong(option, EXPECTED),
        };
        items.iter().map(scalar).collect::<Option<_>>().map_or_else(|| self.wrong(option, EXPECTED), Ok)
    }

    /// An integer, which may be written as a string.
    pub fn number(&self, option: &str) -> Result<i64, ConfigError> {
        let number = match self.get(option) {
            None => Some(0),
            Some(Value::Number(number)) => {
                number.as_i64().or_else(|| number.as_f64().map(|float| float as i64))
            }
            Some(Value::String(text)) => text.trim().parse().ok(),
            Some(_) => None,
        };
        number.map_or_else(|| self.wrong(option, "a number"), Ok)
    }

    /// A boolean, which may be written as a string.
    pub fn flag(&self, option: &str) -> Result<bool, ConfigError> {
        self.optional_flag(option).map(|flag| flag.unwrap_or(false))
    }

    pub fn optional_flag(&self, option: &str) -> Result<Option<bool>, ConfigError> {
        match self.get(option) {
            None => Ok(None),
            Some(Value::Bool(flag)) => Ok(Some(*flag)),
            Some(Value::String(text)) if matches!(text.as_str(), "true" | "1") => Ok(Some(true)),
            Some(Value::String(text)) if matches!(text.as_str(), "false" | "0") => Ok(Some(false)),
            Some(_) => self.wrong(option, "a boolean"),
        }
    }

    /// A Go duration such as `1m30s`, or nanoseconds; in ns.
    pub fn duration_ns(&self, option: &str) -> Result<i64, ConfigError> {
        let ns = match self.get(option) {
            None => Some(0),
            Some(Value::Number(number)) => number.as_i64(),
            Some(Value::String(text)) => go_duration::parse(text).ok(),
            Some(_) => None,
        };
        ns.map_or_else(|| self.wrong(option, "a duration"), Ok)
    }

    /// A string map, written as an attribute or as one or more blocks.
    pub fn map(&self, option: &str) -> Result<BTreeMap<String, String>, ConfigError> {
        const EXPECTED: &str = "a map of strings";
        let Some(objects) = self.objects(option) else { return self.wrong(option, EXPECTED) };
        let pairs = objects.into_iter().flatten();
        let pairs = pairs.map(|(name, value)| Some((name.clone(), scalar(value)?)));
        pairs.collect::<Option<_>>().map_or_else(|| self.wrong(option, EXPECTED), Ok)
    }

    /// Blocks of one name, each with options of its own.
    pub fn blocks(&self, option: &str, known: &[&str]) -> Result<Vec<ConfigReader>, ConfigError> {
        let Some(objects) = self.objects(option) else { return self.wrong(option, "a block") };
        if objects.is_empty() {
            return Ok(Vec::new());
        }
        let at = format!("{}: {option}", self.at);
        let block = |object: &Map<String, Value>| {
            let config = object.iter().map(|(name, value)| (name.clone(), value.clone())).inserted();
            ConfigReader::open(&at, &config, known, &[])
        };
        objects.into_iter().map(block).collect()
    }

    /// A block that may appear at most once.
    pub fn block(&self, option: &str, known: &[&str]) -> Result<Option<ConfigReader>, ConfigError> {
        let mut blocks = self.blocks(option, known)?;
        if blocks.len() > 1 {
            return Err(self.invalid(option, "the block may appear only once"));
        }
        Ok(blocks.pop())
    }

    fn objects(&self, option: &str) -> Option<Vec<&Map<String, Value>>> {
        match self.get(option) {
            None => Some(Vec::new()),
            Some(Value::Object(object)) => Some(vec![object]),
            Some(Value::Array(items)) => items.iter().map(Value::as_object).collect(),
            Some(_) => None,
        }
    }
}

fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Bool(flag) => Some(flag.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn open(config: Value) -> Result<ConfigReader, ConfigError> {
        let config = serde_json::from_value(config).unwrap();
        ConfigReader::open("docker", &config, &["command", "labels", "mount", "tty"], &["load"])
    }

    #[test]
    fn misspelled_option_gets_a_suggestion() {
        let error = |config| open(config).err().unwrap().to_string();
        assert_eq!(
            error(json!({"comand": ""})),
            "docker: unknown option \"comand\"; did you mean \"command\"?"
        );
        assert_eq!(error(json!({"xyz": ""})), "docker: unknown option \"xyz\"");
        assert_eq!(error(json!({"load": ""})), "docker: option \"load\" is not supported");
    }

    #[test]
    fn blocks_and_maps_come_in_several_shapes() {
        for labels in [json!({"a": 1}), json!([{"a": "1"}])] {
            let reader = open(json!({"labels": labels, "tty": "true"})).unwrap();
            assert_eq!(reader.map("labels").unwrap(), BTreeMap::from([("a".into(), "1".into())]));
            assert!(reader.flag("tty").unwrap());
        }
        let reader = open(json!({"mount": [{"type": "bind"}, {"typ": "bind"}]})).unwrap();
        let error = reader.blocks("mount", &["type"]).err().unwrap().to_string();
        assert_eq!(error, "docker: mount: unknown option \"typ\"; did you mean \"type\"?");
        assert!(open(json!({"labels": "a"})).unwrap().map("labels").is_err());
    }
}
