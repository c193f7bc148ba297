//! Types of `/v1/jobs/parse`.

use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use crate::job::Job;
use crate::job::block::{Migrate, Reschedule};
use crate::shape::shape;

shape! {
    /// `hclv1` is accepted and ignored, because one parser reads both syntaxes.
    ParseRequest {
        "Canonicalize" canonicalize: bool,
        "JobHCL" job_hcl: String,
        "Variables" variables: String,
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
        let path = concat!(module_path!(), "::ParsedJob");
        let job = Job::schema(registry);
        let name = job["$ref"].as_str().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
        let mut schema = registry.schemas[name].clone();
        let further = [
            ("Migrate", Option::<Migrate>::schema(registry)),
            ("Reschedule", Option::<Reschedule>::schema(registry)),
        ];
        if let Some(fields) = schema["properties"].as_object_mut() {
            LEGACY_FIELDS.iter().for_each(|gone| drop(fields.remove(*gone)));
            fields.extend(further.map(|(name, schema)| (name.to_owned(), schema)));
        }
        if let Some(always) = schema["required"].as_array_mut() {
            always.retain(|name| !LEGACY_FIELDS.iter().any(|gone| name == gone));
        }
        let name = path.replace("::", ".");
        registry.schemas.insert(name.clone(), schema);
        json!({ "$ref": format!("#/components/schemas/{name}") })
    }
}
