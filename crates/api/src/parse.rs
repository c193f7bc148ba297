//! Types of `/v1/jobs/parse`.

use model::openapi_schema::{Described, SchemaRegistry, reference};
use serde_json::Value;

use crate::job::Job;
use crate::shape::shape;

shape! {
    /// A job file to turn into JSON.
    ParseRequest as "JobParseRequest" {
        /// If true, the response has the defaults filled in.
        "Canonicalize" canonicalize: bool,
        /// The text of the job file. Required.
        "JobHCL" job_hcl: String,
        /// Values for the file's variables by name, as `-var` gives them. They override `Variables`.
        "VariableFlags" variable_flags: model::wire::Dict,
        /// Values for the file's variables, written as in a variables file.
        "Variables" variables: String,
        /// Has no effect, because one parser reads both syntaxes.
        "hclv1" hcl_v1: bool,
    }
}

/// The schema of the response: a job as Nomad's clients write it. It has blocks that servers do not store and lacks
/// some legacy request fields.
pub struct ParsedJob;

/// Legacy fields that a parsed job does not have.
const LEGACY_FIELDS: [&str; 2] = ["ConsulToken", "VaultToken"];

impl Described for ParsedJob {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        const NAME: &str = "ParsedJob";
        Job::schema(registry);
        let mut schema = registry.schemas[Job::OBJECT.name].clone();
        schema["description"] = "A job as its file says it, in the form that a registration takes.".into();
        if let Some(fields) = schema["properties"].as_object_mut() {
            LEGACY_FIELDS.iter().for_each(|gone| drop(fields.remove(*gone)));
        }
        if let Some(always) = schema["required"].as_array_mut() {
            always.retain(|name| !LEGACY_FIELDS.iter().any(|gone| name == gone));
        }
        registry.schemas.insert(NAME.to_owned(), schema);
        reference(NAME)
    }
}
