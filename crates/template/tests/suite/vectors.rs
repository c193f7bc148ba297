//! Compares 706 templates with consul-template's recorded output.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde_json::Value;
use template::{Instance, Options, Source, Template, Variable};

const CASES: &str = include_str!("../../../../tests/vectors/template.json");

/// Templates with another result, and why.
const DIFFERENT: &[(&str, &str)] = &[
    ("", "an empty template gives an empty file; the job's validation refuses one without source and data"),
    ("{{ 1i }}", "complex numbers are refused by name"),
    ("{{ 2+3i }}", "complex numbers are refused by name"),
    ("{{ env \"X\" }}", "consul-template takes the variable `X=Y` for `X`"),
    ("{{ sockaddr \"GetPrivateIP | bad\" }}", "the agent reads the pipeline, and words the error itself"),
    ("{{ spew_sdump (parseJSON \"[1]\") }}", "refused with a hint at spew_sprintf, which shows the same"),
    ("{{ scratch }}", "consul-template prints its locks"),
];

struct Recorded {
    environment: BTreeMap<String, String>,
    variables: BTreeMap<String, BTreeMap<String, String>>,
}

/// The recordings were made with variables only: services and lists had no answer.
impl Source for Recorded {
    fn environment(&self, name: &str) -> Option<String> {
        self.environment.get(name).cloned()
    }
    fn now(&self) -> Timestamp {
        Timestamp::UNIX_EPOCH
    }
    fn file(&self, path: &str) -> Result<Vec<u8>, String> {
        Err(format!("open {path}: no such file or directory"))
    }
    fn variable(&self, namespace: &str, path: &str) -> Option<Option<Variable>> {
        let items = self.variables.get(path)?.clone();
        let (namespace, path) = (namespace.to_owned(), path.to_owned());
        Some(Some(Variable { namespace, path, items, ..Variable::default() }))
    }
    fn variables(&self, _: &str, _: &str) -> Option<Vec<Variable>> {
        None
    }
    fn service(&self, _: &str, _: &str) -> Option<Vec<Instance>> {
        None
    }
    fn services(&self, _: &str) -> Option<BTreeMap<String, Vec<String>>> {
        None
    }
}

fn read<T: serde::de::DeserializeOwned>(value: &Value) -> T {
    serde_json::from_value(value.clone()).expect("the recording has this shape")
}

/// The outcome in the recording's form: output or error, and missing dependencies.
fn outcome(case: &Value) -> (Result<String, String>, Vec<String>) {
    let text = |name: &str| case[name].as_str().unwrap_or_default();
    let template = Template::for_task(text("template"), text("left_delim"), text("right_delim"));
    let template = match template {
        Ok(template) => template,
        Err(error) => return (Err(format!("parse: {error}")), Vec::new()),
    };
    let variables = case.get("vars").map(read).unwrap_or_default();
    let source = Recorded { environment: read(&case["env"]), variables };
    let options = Options {
        namespace: "default",
        region: "global",
        error_on_missing_key: case["err_missing_key"].as_bool().unwrap_or_default(),
        denied: &["executeTemplate", "plugin", "writeToFile"].map(String::from),
    };
    let rendered = template.render(&source, options);
    let text = rendered.text.map(|text| String::from_utf8_lossy(&text).into_owned());
    (text.map_err(|error| format!("execute: {error}")), rendered.missing.into_iter().collect())
}

#[test]
fn output_matches_consul_template() {
    let cases: Vec<Value> = serde_json::from_str(CASES).unwrap();
    assert!(cases.len() > 700);
    let (mut wrong, mut different) = (Vec::new(), 0);
    for case in &cases {
        let template = case["template"].as_str().unwrap();
        let (text, missing) = outcome(case);
        let expected = match case["error"].as_str() {
            Some(error) => Err(error.to_owned()),
            None => Ok(case["output"].as_str().unwrap().to_owned()),
        };
        let waits: Vec<String> = case
            .get("missing")
            .map(|missing| serde_json::from_value(missing.clone()).unwrap())
            .unwrap_or_default();
        let same = text == expected && (missing == waits || expected.is_err());
        let listed = DIFFERENT.iter().any(|(known, _)| *known == template);
        different += usize::from(listed);
        if same == listed {
            wrong.push(format!(
                "{template}\n  expected {expected:?} {waits:?}\n  found    {text:?} {missing:?}"
            ));
        }
    }
    assert!(wrong.is_empty(), "{} of {}:\n{}", wrong.len(), cases.len(), wrong.join("\n"));
    assert_eq!(different, DIFFERENT.len(), "the list of differences names templates that are not there");
}
