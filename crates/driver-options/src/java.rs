//! The options of the `java` driver.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::exec::{ISOLATION, Isolation};
use crate::{ConfigError, ConfigReader};

pub const NAME: &str = "java";
const OPTIONS: &[&str] = &["class", "class_path", "jar_path", "jvm_options", "args"];

/// Returns the arguments of `java`.
pub fn read(config: &BTreeMap<String, Value>) -> Result<(Vec<String>, Isolation), ConfigError> {
    let reader = ConfigReader::open(NAME, config, &[OPTIONS, ISOLATION].concat(), &[])?;
    let mut args = reader.texts("jvm_options")?;
    let (jar, class, class_path) =
        (reader.text("jar_path")?, reader.text("class")?, reader.text("class_path")?);
    if !class_path.is_empty() {
        args.extend(["-cp".to_owned(), class_path]);
    }
    if !jar.is_empty() {
        args.extend(["-jar".to_owned(), jar]);
    } else if !class.is_empty() {
        args.push(class);
    } else {
        return Err(reader.invalid("jar_path", "jar_path or class must be specified"));
    }
    args.extend(reader.texts("args")?);
    Ok((args, Isolation::read(&reader)?))
}
